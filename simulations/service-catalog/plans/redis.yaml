# Redis and Sentinel with the labels and the default placement of Bitnami's chart.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: redis }
spec:
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: redis
      app.kubernetes.io/component: node
      app.kubernetes.io/instance: redis
  template:
    metadata: { labels: *labels }
    spec:
      priorityClassName: standard
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: *labels }
      containers:
        - name: redis
          image: redis:8.2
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
metadata: { name: redis }
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: redis
      app.kubernetes.io/component: node
      app.kubernetes.io/instance: redis
