{{- if .Values.monitoring.serviceMonitor }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Replicas that are not ready have the most interesting metrics.
  publishNotReadyAddresses: true
  selector:
    {{- include "quorate.labels" . | nindent 4 }}
  ports:
    {{- $protocol := include "quorate.protocol" . }}
    - { name: {{ $protocol }}, port: 10261, targetPort: {{ $protocol }} }
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "quorate.labels" . | nindent 6 }}
  endpoints:
    - port: {{ include "quorate.protocol" . }}
      # Otherwise, the namespace of Quorate would replace that of each database.
      honorLabels: true
      # Prometheus gave the label `pod` of this metric that name as long as it did not honor labels.
      metricRelabelings:
        - sourceLabels: [__name__, pod]
          regex: quorate_repair_evictions_total;(.+)
          targetLabel: exported_pod
          action: replace
      {{- if include "quorate.usesHttps" . }}
      scheme: https
      tlsConfig:
        {{- toYaml .Values.https.monitorConfig | nindent 8 }}
      {{- with .Values.https.monitorTokenSecret }}
      authorization:
        credentials: { name: {{ quote . }}, key: token }
      {{- else }}
      # The token of Prometheus.
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      {{- end }}
      {{- end }}
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $lease := printf "name=%q" (include "quorate.lease" .) }}
  {{- $forecast := printf "cronjob=\"%s-forecast\"" .Release.Name }}
  {{- $text := .Files.Get "files/alerts.yaml" | replace "name=\"quorate\"" $lease }}
  {{- $file := $text | replace "cronjob=\"quorate-forecast\"" $forecast | fromYaml }}
  {{- $base := .Values.monitoring.runbookBaseUrl | default "docs/runbooks" | trimSuffix "/" }}
  {{- $otherMode := ternary "QuorateNotScheduling" "QuorateNotWatching" (not (not (.Values.shadow).enabled)) }}
  {{- range $file.groups }}
  {{- $rules := list }}
  {{- range .rules }}
  {{- $_ := set . "expr" (.expr | splitList "\n# Without the chart:" | first) }}
  {{- /* By default, the routes of an AlertmanagerConfig get only the alerts of its own namespace. */}}
  {{- $_ := set .labels "namespace" (printf "{{ or $labels.namespace %q }}" $.Release.Namespace) }}
  {{- if and (eq .alert "QuorateUpgradeBlocked") ($.Values.forecast).enabled }}
  {{- /* Without kube-state-metrics, the alert would be silent for ever. */}}
  {{- $_ := set . "expr" (printf "%s\nor absent(kube_cronjob_info{%s})" .expr $forecast) }}
  {{- end }}
  {{- $_ := set .annotations "runbook_url" (printf "%s/%s" $base (base .annotations.runbook_url)) }}
  {{- if ne .alert $otherMode }}
  {{- $rules = append $rules . }}
  {{- end }}
  {{- end }}
  {{- $_ := set . "rules" $rules }}
  {{- end }}
  {{- toYaml $file | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-dashboard
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    # The sidecar of Grafana looks for this label.
    grafana_dashboard: "1"
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
data:
  quorate.json: |
    {{- .Files.Get "files/dashboard.json" | nindent 4 }}
{{- end }}
