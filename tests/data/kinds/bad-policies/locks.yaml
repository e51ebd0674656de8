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
    spec: {accessModes: [ReadWriteOnce], storageClassName: disk, resources: {requests: {storage: 1Gi}}}
---
apiVersion: quorate.dev/v1alpha1
kind: PlacementPolicy
metadata: {name: locks, namespace: db}
spec: {selector: {matchLabels: {app: locks}}, rule: majorty}
