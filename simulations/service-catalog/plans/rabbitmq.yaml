# RabbitMQ with the labels and the default placement of its Cluster Operator.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: rabbitmq }
spec:
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: rabbitmq
      app.kubernetes.io/component: rabbitmq
      app.kubernetes.io/part-of: rabbitmq
  template:
    metadata: { labels: *labels }
    spec:
      priorityClassName: standard
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: *labels }
      containers:
        - name: rabbitmq
          image: rabbitmq:4.1
          resources:
            requests: { cpu: "$(cpu)", memory: "$(memory)" }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: $(disk)
        resources: { requests: { storage: 50Gi } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: rabbitmq }
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: rabbitmq
      app.kubernetes.io/component: rabbitmq
      app.kubernetes.io/part-of: rabbitmq
