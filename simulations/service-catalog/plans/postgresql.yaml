# PostgreSQL with the labels of Zalando's operator, which sets no affinity.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: postgresql }
spec:
  selector:
    matchLabels: &labels
      application: spilo
      cluster-name: postgresql
  template:
    metadata: { labels: *labels }
    spec:
      priorityClassName: standard
      containers:
        - name: postgresql
          image: spilo-17:4.0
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
metadata: { name: postgresql }
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      application: spilo
      cluster-name: postgresql
