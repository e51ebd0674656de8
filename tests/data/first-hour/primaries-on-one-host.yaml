# Host a has all primaries, one etcd has two members, and a policy selects no pod.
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
metadata: {name: one, namespace: db, uid: one}
spec: {instances: 2}
---
apiVersion: v1
kind: Pod
metadata:
  name: one-1
  namespace: db
  labels: {cnpg.io/cluster: one, cnpg.io/podRole: instance, cnpg.io/instanceRole: primary}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: one, uid: one, controller: true}]
spec: {nodeName: a, containers: [{name: main, image: postgres}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: one-2
  namespace: db
  labels: {cnpg.io/cluster: one, cnpg.io/podRole: instance, cnpg.io/instanceRole: replica}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: one, uid: one, controller: true}]
spec: {nodeName: b, containers: [{name: main, image: postgres}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: two, namespace: db, uid: two}
spec: {instances: 2}
---
apiVersion: v1
kind: Pod
metadata:
  name: two-1
  namespace: db
  labels: {cnpg.io/cluster: two, cnpg.io/podRole: instance, cnpg.io/instanceRole: primary}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: two, uid: two, controller: true}]
spec: {nodeName: a, containers: [{name: main, image: postgres}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: two-2
  namespace: db
  labels: {cnpg.io/cluster: two, cnpg.io/podRole: instance, cnpg.io/instanceRole: replica}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: two, uid: two, controller: true}]
spec: {nodeName: b, containers: [{name: main, image: postgres}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: three, namespace: db, uid: three}
spec: {instances: 2}
---
apiVersion: v1
kind: Pod
metadata:
  name: three-1
  namespace: db
  labels: {cnpg.io/cluster: three, cnpg.io/podRole: instance, cnpg.io/instanceRole: primary}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: three, uid: three, controller: true}]
spec: {nodeName: a, containers: [{name: main, image: postgres}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: three-2
  namespace: db
  labels: {cnpg.io/cluster: three, cnpg.io/podRole: instance, cnpg.io/instanceRole: replica}
  ownerReferences: [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: three, uid: three, controller: true}]
spec: {nodeName: b, containers: [{name: main, image: postgres}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: pair, namespace: db, uid: pair}
spec: {replicas: 2}
---
apiVersion: v1
kind: Pod
metadata:
  name: pair-0
  namespace: db
  labels: {app: pair}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: pair, uid: pair, controller: true}]
spec: {nodeName: b, containers: [{name: main, image: etcd}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: pair-1
  namespace: db
  labels: {app: pair}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: pair, uid: pair, controller: true}]
spec: {nodeName: c, containers: [{name: main, image: etcd}]}
status: {phase: Running, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: quorate.dev/v1alpha1
kind: PlacementPolicy
metadata: {name: typo, namespace: db}
spec: {selector: {matchLabels: {app: pear}}}
