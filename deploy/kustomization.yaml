# The same objects as in the Helm chart, for `kubectl apply -k`. docs/install.md compares both.
# `namespace:` cannot move these objects, which are in two namespaces. Set it in config/overlays/namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - chart/crds/placementpolicies.yaml
  - chart/crds/clusterplacementpolicies.yaml
  - chart/crds/moves.yaml
  - namespace.yaml
  - serviceaccount.yaml
  - rbac.yaml
  - holds.yaml
  - ownpods.yaml
  - priorityclass.yaml
  - customresources.yaml
  - userroles.yaml
  - resourcequota.yaml
  - deployment.yaml
configMapGenerator:
  # With the name of the Lease, Kustomize would add its hash to the resourceNames of the role too.
  - name: quorate-config
    namespace: quorate-system
    files: [quorate.yaml]
# Where your nodes can pull the image. docs/development/building.md shows how to build one.
images:
  - name: quorate
    newName: quorate
