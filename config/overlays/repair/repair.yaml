# Generated from deploy/chart/templates/repair.yaml.
# Has only placeholders, which show autoscalers which zone needs a node, and the anchors that keep it.
apiVersion: v1
kind: Namespace
metadata:
  name: quorate-placeholders
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: placeholders
  namespace: quorate-placeholders
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
spec:
  # 100 placeholders and 1,000 anchors.
  hard: { pods: "1100" }
---
# The additional permissions of `quorate run --repair`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-repair
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
rules:
  # To store each move before it starts. Give nobody else these verbs: a new leader continues what it finds.
  - apiGroups: [quorate.dev]
    resources: [moves]
    verbs: [create, patch, delete]
  # To see that the next pod of a member is admitted. Without these, repair only proposes moves.
  - apiGroups: [""]
    resources: [resourcequotas, limitranges]
    verbs: [list, watch]
  - apiGroups: [admissionregistration.k8s.io]
    resources:
      - validatingadmissionpolicies
      - validatingadmissionpolicybindings
      - validatingwebhookconfigurations
    verbs: [list, watch]
  # To move members and stateless pods, as far as their PodDisruptionBudgets allow.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # To see that the nodes of a move are alive. Their Leases are in kube-node-lease.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: quorate-repair
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: quorate-repair
subjects:
  - kind: ServiceAccount
    name: quorate
    namespace: quorate-system
---
# To create placeholders. The role of the scheduler allows to delete them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorate-repair
  namespace: quorate-placeholders
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [create]
  # To see whether an autoscaler has promised a node for a placeholder.
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quorate-repair
  namespace: quorate-placeholders
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quorate-repair
subjects:
  - kind: ServiceAccount
    name: quorate
    namespace: quorate-system
