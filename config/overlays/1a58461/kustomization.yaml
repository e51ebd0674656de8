# Upgrades an installation that was first made from commit 1a58461 (docs/reference/upgrading.md). Its Deployment has
# a shorter selector, and selectors cannot change. Kustomize allows no overlay inside of deploy/.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../../deploy]
patches:
  - target: { kind: Deployment, name: quorate }
    patch: |
      - { op: remove, path: /spec/selector/matchLabels/app.kubernetes.io~1instance }
