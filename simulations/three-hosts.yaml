# Three hosts after a rolling upgrade, with three databases of CloudNativePG. The operator's
# anti-affinity is only preferred, and both instances of shop/orders have ended up on host a.
# All hosts reach the disks. The cluster is synthetic, and has only the fields that matter here.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: network}
provisioner: disk.example.com
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: Node
metadata: {name: a, labels: {kubernetes.io/hostname: a}}
status:
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
  conditions: [{type: Ready, status: "True"}]
---
apiVersion: v1
kind: Node
metadata: {name: b, labels: {kubernetes.io/hostname: b}}
status:
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
  conditions: [{type: Ready, status: "True"}]
---
apiVersion: v1
kind: Node
metadata: {name: c, labels: {kubernetes.io/hostname: c}}
status:
  allocatable: {cpu: "8", memory: 32Gi, pods: "110"}
  conditions: [{type: Ready, status: "True"}]
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders, namespace: shop, uid: orders}
spec: {instances: 2}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: orders-primary, namespace: shop}
spec:
  minAvailable: 1
  selector: {matchLabels: {cnpg.io/cluster: orders, cnpg.io/instanceRole: primary}}
---
apiVersion: v1
kind: Pod
metadata:
  name: orders-1
  namespace: shop
  labels: {cnpg.io/cluster: orders, cnpg.io/podRole: instance, cnpg.io/instanceName: orders-1, cnpg.io/instanceRole: primary}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: orders, uid: orders, controller: true}]
spec:
  nodeName: a
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {cnpg.io/cluster: orders}}}}
  containers: [{name: postgres, image: "postgresql:17", readinessProbe: {tcpSocket: {port: 5432}}, resources: {requests: {cpu: "1", memory: 4Gi}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: orders-1}}]
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: orders-1, namespace: shop, annotations: {pv.kubernetes.io/bind-completed: "yes"}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}, storageClassName: network, volumeName: orders-1}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: orders-1}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 10Gi}
  claimRef: {namespace: shop, name: orders-1}
  csi: {driver: disk.example.com, volumeHandle: orders-1}
  storageClassName: network
---
apiVersion: v1
kind: Pod
metadata:
  name: orders-2
  namespace: shop
  labels: {cnpg.io/cluster: orders, cnpg.io/podRole: instance, cnpg.io/instanceName: orders-2, cnpg.io/instanceRole: replica}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: orders, uid: orders, controller: true}]
spec:
  nodeName: a
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {cnpg.io/cluster: orders}}}}
  containers: [{name: postgres, image: "postgresql:17", readinessProbe: {tcpSocket: {port: 5432}}, resources: {requests: {cpu: "1", memory: 4Gi}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: orders-2}}]
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: orders-2, namespace: shop, annotations: {pv.kubernetes.io/bind-completed: "yes"}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}, storageClassName: network, volumeName: orders-2}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: orders-2}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 10Gi}
  claimRef: {namespace: shop, name: orders-2}
  csi: {driver: disk.example.com, volumeHandle: orders-2}
  storageClassName: network
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: users, namespace: auth, uid: users}
spec: {instances: 2}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: users-primary, namespace: auth}
spec:
  minAvailable: 1
  selector: {matchLabels: {cnpg.io/cluster: users, cnpg.io/instanceRole: primary}}
---
apiVersion: v1
kind: Pod
metadata:
  name: users-1
  namespace: auth
  labels: {cnpg.io/cluster: users, cnpg.io/podRole: instance, cnpg.io/instanceName: users-1, cnpg.io/instanceRole: primary}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: users, uid: users, controller: true}]
spec:
  nodeName: b
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {cnpg.io/cluster: users}}}}
  containers: [{name: postgres, image: "postgresql:17", readinessProbe: {tcpSocket: {port: 5432}}, resources: {requests: {cpu: "1", memory: 4Gi}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: users-1}}]
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: users-1, namespace: auth, annotations: {pv.kubernetes.io/bind-completed: "yes"}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}, storageClassName: network, volumeName: users-1}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: users-1}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 10Gi}
  claimRef: {namespace: auth, name: users-1}
  csi: {driver: disk.example.com, volumeHandle: users-1}
  storageClassName: network
---
apiVersion: v1
kind: Pod
metadata:
  name: users-2
  namespace: auth
  labels: {cnpg.io/cluster: users, cnpg.io/podRole: instance, cnpg.io/instanceName: users-2, cnpg.io/instanceRole: replica}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: users, uid: users, controller: true}]
spec:
  nodeName: c
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {cnpg.io/cluster: users}}}}
  containers: [{name: postgres, image: "postgresql:17", readinessProbe: {tcpSocket: {port: 5432}}, resources: {requests: {cpu: "1", memory: 4Gi}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: users-2}}]
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: users-2, namespace: auth, annotations: {pv.kubernetes.io/bind-completed: "yes"}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}, storageClassName: network, volumeName: users-2}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: users-2}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 10Gi}
  claimRef: {namespace: auth, name: users-2}
  csi: {driver: disk.example.com, volumeHandle: users-2}
  storageClassName: network
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: wiki, namespace: team, uid: wiki}
spec: {instances: 1}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: wiki-primary, namespace: team}
spec:
  minAvailable: 1
  selector: {matchLabels: {cnpg.io/cluster: wiki, cnpg.io/instanceRole: primary}}
---
apiVersion: v1
kind: Pod
metadata:
  name: wiki-1
  namespace: team
  labels: {cnpg.io/cluster: wiki, cnpg.io/podRole: instance, cnpg.io/instanceName: wiki-1, cnpg.io/instanceRole: primary}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: wiki, uid: wiki, controller: true}]
spec:
  nodeName: b
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {cnpg.io/cluster: wiki}}}}
  containers: [{name: postgres, image: "postgresql:17", readinessProbe: {tcpSocket: {port: 5432}}, resources: {requests: {cpu: "1", memory: 4Gi}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: wiki-1}}]
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: wiki-1, namespace: team, annotations: {pv.kubernetes.io/bind-completed: "yes"}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}, storageClassName: network, volumeName: wiki-1}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: wiki-1}
spec:
  accessModes: [ReadWriteOnce]
  capacity: {storage: 10Gi}
  claimRef: {namespace: team, name: wiki-1}
  csi: {driver: disk.example.com, volumeHandle: wiki-1}
  storageClassName: network
