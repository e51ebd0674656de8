apiVersion: quorate.dev/v1alpha1
kind: PlacementPolicy
metadata: { name: ledger, namespace: default }
spec:
  selector:
    matchLabels: { app: ledger }
  rule: promotion
  patience: 2m
  preemption: Protect
  levels:
    - { key: topology.kubernetes.io/zone, mode: Required }
    - { key: kubernetes.io/hostname }
