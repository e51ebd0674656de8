# MySQL with the labels and the default placement of MOCO.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: mysql }
spec:
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: mysql
      app.kubernetes.io/created-by: moco
      app.kubernetes.io/instance: mysql
  template:
    metadata: { labels: *labels }
    spec:
      priorityClassName: standard
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: *labels }
      containers:
        - name: mysql
          image: mysql:8.4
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
metadata: { name: mysql }
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: mysql
      app.kubernetes.io/created-by: moco
      app.kubernetes.io/instance: mysql
