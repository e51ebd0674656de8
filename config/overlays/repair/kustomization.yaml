# Installs Quorate with repair, as the chart does with repair.enabled (docs/install.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../../deploy, repair.yaml]
patches:
  - target: { kind: Deployment, name: quorate }
    patch: |
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --repair }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --repair-placeholder-namespace=quorate-placeholders }
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --repair-placeholder-priority-class=quorate-placeholder }
