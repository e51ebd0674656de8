# Generated from chart/templates/rbac.yaml.
# The permissions that `quorate run` needs. Tests check that none is missing or unused.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
rules:
  # To see pending and running pods. `get` finds out whether a binding without an answer has succeeded.
  # `delete` evicts pods for a pod with a higher priority that fits on no node. Without it, that pod waits.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, delete]
  # To see nodes, and the objects that scheduling rules refer to.
  - apiGroups: [""]
    resources: [nodes, namespaces, services, replicationcontrollers]
    verbs: [list, watch]
  - apiGroups: [apps]
    resources: [replicasets, statefulsets]
    verbs: [list, watch]
  # To place the pods of a PodGroup together. Kubernetes has them only with the feature gate GenericWorkload.
  # Without this permission, pods with a PodGroup stay pending.
  - apiGroups: [scheduling.k8s.io]
    resources: [podgroups]
    verbs: [list, watch]
  # To evict as few pods as possible that a budget protects.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  # To bind claims with WaitForFirstConsumer: Quorate writes the node into the claim, or the claim into a
  # free volume.
  - apiGroups: [""]
    resources: [persistentvolumeclaims, persistentvolumes]
    verbs: [list, watch, patch]
  # To see which nodes can reach a volume, how many volumes a node can attach, and how much storage is
  # left.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csidrivers, csinodes, csistoragecapacities, volumeattachments]
    verbs: [list, watch]
  # To bind pods.
  - apiGroups: [""]
    resources: [pods/binding]
    verbs: [create]
  # To write the condition PodScheduled, which autoscalers read, the condition DisruptionTarget of pods that
  # are evicted, and nominatedNodeName: the node of a pod that waits for volumes or for other pods to leave,
  # or a fence after a binding without an answer.
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  # To read placement policies and write their status. The kinds are defined in `crds/`.
  - apiGroups: [quorate.dev]
    resources: [placementpolicies, clusterplacementpolicies]
    verbs: [list, watch]
  - apiGroups: [quorate.dev]
    resources: [placementpolicies/status, clusterplacementpolicies/status]
    verbs: [patch]
  # To see the moves of repair. Writing them needs the role that repair.enabled adds.
  - apiGroups: [quorate.dev]
    resources: [moves]
    verbs: [list, watch]
  # To write events. `patch` counts an event that repeats.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  # To refuse to start while a Lease of this name in another namespace would give the same pods a second leader.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [quorate]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: quorate
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: quorate
subjects:
  - kind: ServiceAccount
    name: quorate
    namespace: quorate-system
---
# To ask the API server who can read the metrics.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: quorate-metrics
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:auth-delegator
subjects:
  - kind: ServiceAccount
    name: quorate
    namespace: quorate-system
---
# For leader election. A role cannot limit `create` to a name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorate
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [quorate]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorate
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorate
subjects:
  - kind: ServiceAccount
    name: quorate
    namespace: quorate-system
