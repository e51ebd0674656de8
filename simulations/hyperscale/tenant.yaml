# One tenant: RabbitMQ and etcd with three members each, and an application of twelve pods.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: rabbitmq, namespace: tenant-$(number) }
spec:
  replicas: 3
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: queue
      app.kubernetes.io/component: rabbitmq
      app.kubernetes.io/part-of: rabbitmq
  template:
    metadata: { labels: *labels }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: *labels }
      containers:
        - name: rabbitmq
          image: rabbitmq:4.1
          resources:
            requests: { cpu: "2", memory: 4Gi }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: zonal
        resources: { requests: { storage: 50Gi } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: etcd, namespace: tenant-$(number) }
spec:
  replicas: 3
  selector:
    matchLabels: &labels
      app.kubernetes.io/name: etcd
      app.kubernetes.io/component: etcd
      app.kubernetes.io/instance: store
  template:
    metadata: { labels: *labels }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: *labels }
      containers:
        - name: etcd
          image: etcd:3.6
          resources:
            requests: { cpu: "1", memory: 2Gi }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: zonal
        resources: { requests: { storage: 50Gi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: application, namespace: tenant-$(number) }
spec:
  replicas: 12
  selector:
    matchLabels: &labels
      app: application
  template:
    metadata: { labels: *labels }
    spec:
      containers:
        - name: application
          image: example.com/application:1
          resources:
            requests: { cpu: 500m, memory: 1Gi }
