# A database with the name of its StorageClass.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: $name
  labels: &labels
    app.kubernetes.io/name: etcd
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: $name
spec:
  replicas: 3
  podManagementPolicy: $order
  selector: { matchLabels: *labels }
  template:
    metadata: { labels: *labels }
    spec:
      schedulerName: $scheduler
      topologySpreadConstraints: $spread
      nodeSelector: { scenario: $scenario }
      containers:
        - name: etcd
          image: test.invalid/etcd
          resources: { requests: { cpu: $cpu, memory: 1Gi } }
          readinessProbe: { httpGet: { path: /readyz, port: 2379 } }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        storageClassName: $name
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
