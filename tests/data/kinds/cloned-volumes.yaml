apiVersion: apps/v1
kind: StatefulSet
metadata: {name: locks, namespace: db}
spec:
  replicas: 3
  serviceName: locks
  selector: {matchLabels: {app: locks}}
  template:
    metadata: {labels: {app: locks}}
    spec:
      schedulerName: quorate
      containers: [{name: etcd, image: "quay.io/coreos/etcd:v3.5.9"}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], storageClassName: disk, resources: {requests: {storage: 1Gi}}, dataSource: {kind: PersistentVolumeClaim, name: seed}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disk}
provisioner: ebs.csi.aws.com
volumeBindingMode: WaitForFirstConsumer
