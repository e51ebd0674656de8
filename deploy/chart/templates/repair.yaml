{{- if (.Values.repair).enabled }}
{{- if include "quorate.createsRoles" $ }}
# The additional permissions of `quorate run --repair`.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Name }}-repair
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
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
  {{- if not .Values.repair.dryRun }}
  # To move members and stateless pods, as far as their PodDisruptionBudgets allow.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # To see that the nodes of a move are alive. Their Leases are in kube-node-lease.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Name }}-repair
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ .Release.Name }}-repair
subjects:
  - kind: ServiceAccount
    name: {{ include "quorate.serviceAccount" $ }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- with $namespace := include "quorate.placeholderNamespace" . }}
---
# Has only placeholders, which show autoscalers which zone needs a node, and the anchors that keep it.
apiVersion: v1
kind: Namespace
metadata:
  name: {{ $namespace }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: placeholders
  namespace: {{ $namespace }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
spec:
  # 100 placeholders and 1,000 anchors.
  hard: { pods: "1100" }
{{- if include "quorate.createsRoles" $ }}
---
# To create placeholders. The role of the scheduler allows to delete them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $.Release.Name }}-repair
  namespace: {{ $namespace }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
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
  name: {{ $.Release.Name }}-repair
  namespace: {{ $namespace }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $.Release.Name }}-repair
subjects:
  - kind: ServiceAccount
    name: {{ include "quorate.serviceAccount" $ }}
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
{{- end }}
