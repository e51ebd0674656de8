# Replaces the majority of Kafka's controllers with the copies of its topics.
apiVersion: quorate.dev/v1alpha1
kind: PlacementPolicy
metadata: {name: events, namespace: db}
spec:
  selector:
    matchLabels: {app.kubernetes.io/instance: events, app.kubernetes.io/name: kafka}
  requirements:
  - {name: controllers, rule: copies, replicationFactor: 3, needed: 1}
