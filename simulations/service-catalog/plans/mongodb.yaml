# MongoDB with the labels and the default placement of Percona's operator.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: mongodb }
spec:
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: percona-server-mongodb
      app.kubernetes.io/component: mongod
      app.kubernetes.io/replset: rs0
      app.kubernetes.io/instance: mongodb
  template:
    metadata: { labels: *labels }
    spec:
      priorityClassName: standard
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: *labels }
      containers:
        - name: mongodb
          image: percona-server-mongodb:8.0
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
metadata: { name: mongodb }
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: percona-server-mongodb
      app.kubernetes.io/component: mongod
      app.kubernetes.io/replset: rs0
      app.kubernetes.io/instance: mongodb
