# Objects of which `quorate dump` must keep enough for the same answers.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: clusters.postgresql.cnpg.io}
spec:
  group: postgresql.cnpg.io
  scope: Namespaced
  names: {kind: Cluster, plural: clusters}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
apiVersion: quorate.dev/v1alpha1
kind: PlacementPolicy
metadata: {name: queue, namespace: shop}
spec: {selector: {matchLabels: {app: queue}}, rule: majority, desiredSize: 3}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: queue, namespace: shop}
spec: {selector: {matchLabels: {app: queue}}, maxUnavailable: 0}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: disks.example}
spec: {storageCapacity: true}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: disks
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: disks.example
volumeBindingMode: WaitForFirstConsumer
parameters: {password: invented-password}
---
apiVersion: storage.k8s.io/v1
kind: CSIStorageCapacity
metadata: {name: c1, namespace: shop}
storageClassName: disks
nodeTopology: {matchLabels: {kubernetes.io/hostname: c1}}
capacity: 1Gi
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-queue-1, namespace: shop}
spec: {storageClassName: disks, accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: queue-0, namespace: shop, labels: {app: queue}}
spec: {nodeName: a1, containers: [{name: main, image: none}]}
---
apiVersion: v1
kind: Pod
metadata: {name: queue-1, namespace: shop, labels: {app: queue}}
spec:
  containers: [{name: main, image: none}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data-queue-1}}]
