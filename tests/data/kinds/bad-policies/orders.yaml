apiVersion: quorate.dev/v1alpha1
kind: PlacementPolicy
metadata: {name: orders, namespace: db}
spec:
  desiredSize: {{ replicas }}
