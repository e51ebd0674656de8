# MariaDB Galera with the labels and the default placement of Bitnami's chart.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: mariadb }
spec:
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: mariadb-galera
      app.kubernetes.io/instance: mariadb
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
        - name: mariadb
          image: mariadb-galera:11.4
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
metadata: { name: mariadb }
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: mariadb-galera
      app.kubernetes.io/instance: mariadb
