{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/instance: {{ .Release.Name }}
  policyTypes: [Ingress, Egress]
  ingress:
    # Metrics. Their labels name databases and namespaces.
    - ports:
        - { port: {{ include "quorate.protocol" . }}, protocol: TCP }
    {{- if include "quorate.isExtended" . }}
    # The calls of the API server.
    - ports:
        - { port: extension, protocol: TCP }
      {{- with .Values.networkPolicy.apiServerCidrs }}
      from:
        {{- range . }}
        - ipBlock: { cidr: {{ quote . }} }
        {{- end }}
      {{- end }}
    {{- end }}
  egress:
    # The API server. A NetworkPolicy cannot name it.
    - ports:
        {{- range .Values.networkPolicy.apiServerPorts }}
        - { port: {{ . }}, protocol: TCP }
        {{- end }}
    - ports:
        - { port: 53, protocol: UDP }
        - { port: 53, protocol: TCP }
    {{- with deepCopy (.Values.networkPolicy.extraEgress | default list) }}
    {{- range . }}{{ range .ports }}{{ $_ := set . "protocol" (.protocol | default "TCP") }}{{ end }}{{ end }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
