{{- if and .Values.resourceQuota .Values.priorityClassName }}
# Some clusters, such as those of GKE, allow critical pods only in namespaces with a quota for them.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  # So many pods never exist: the quota allows them, and limits nothing.
  hard: { pods: 1G }
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [{{ .Values.priorityClassName }}]
{{- end }}
{{- with and .Values.resourceQuota (include "quorate.holdNamespace" .) }}
---
# A hold can have the critical class of its member. A quota delays the pods that it counts, so this one
# counts no others.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ $.Release.Name }}-holds
  namespace: {{ quote . }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
spec:
  hard: { pods: 1G }
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [system-cluster-critical, system-node-critical]
{{- end }}
