{{- /* An object and no flag, so that the commands and dumps have these values too. */}}
{{- if and (or .Values.patience .Values.requiredLevel) (not (.Values.shadow).enabled) }}
apiVersion: quorate.dev/v1alpha1
kind: ClusterPlacementPolicy
metadata:
  name: {{ .Release.Name }}-defaults
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  {{- with .Values.patience }}
  patience: {{ quote . }}
  {{- end }}
  {{- with .Values.requiredLevel }}
  levels:
    - key: {{ quote . }}
      mode: Required
  {{- end }}
{{- end }}
