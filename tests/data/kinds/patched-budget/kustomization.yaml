resources: [locks.yaml]
patches:
- target: {kind: PodDisruptionBudget, name: locks}
  patch: '[{op: replace, path: /spec/maxUnavailable, value: 0}]'
