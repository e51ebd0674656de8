# Generated from chart/templates/poddisruptionbudget.yaml.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quorate
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
spec:
  # When nodes are drained, stop only one replica at a time.
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: quorate
