{{- with .Values.presets }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-presets
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
data:
  {{- range $name, $text := . }}
  {{ $name }}.yaml: {{ toJson $text }}
  {{- end }}
{{- end }}
