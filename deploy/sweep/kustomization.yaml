apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - job.yaml
# Where your nodes can pull the image. docs/development/building.md shows how to build one.
images:
  - name: quorate
    newName: quorate
