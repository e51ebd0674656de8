{{- if and .Values.customResources.enabled (include "quorate.createsRoles" $) }}
{{- $known := (.Files.Get "files/presets.yaml" | fromYaml).customResources }}
{{- $names := .Values.customResources.presets | default (keys $known | sortAlpha) }}
# To see how many members a database should have. Some operators write this only into their custom
# resources.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Name }}-databases
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
rules:
  {{- range $name := $names }}
  {{- if not (hasKey $known $name) }}
  {{- fail (printf "customResources.presets: %s is not a preset that reads custom resources. These do: %s" $name (keys $known | sortAlpha | join ", ")) }}
  {{- end }}
  # {{ $name }}
  {{- range $group, $resources := get $known $name }}
  - apiGroups: [{{ $group }}]
    resources: [{{ join ", " $resources }}]
    verbs: [list, watch]
  {{- end }}
  {{- end }}
  # To see in which zones Cluster API and Karpenter can add nodes, and which nodes have drifted.
  - apiGroups: [cluster.x-k8s.io]
    resources: [machinedeployments]
    verbs: [list, watch]
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims, nodepools]
    verbs: [list, watch]
  # To see whether Cluster Autoscaler has ordered nodes, or may remove some. Only the one in kube-system is read.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [cluster-autoscaler-status]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Name }}-databases
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ .Release.Name }}-databases
subjects:
  - kind: ServiceAccount
    name: {{ include "quorate.serviceAccount" $ }}
    namespace: {{ .Release.Namespace }}
  {{- if or .Values.audit.enabled (.Values.forecast).enabled }}
  - kind: ServiceAccount
    name: {{ .Release.Name }}-audit
    namespace: {{ .Release.Namespace }}
  {{- end }}
{{- end }}
