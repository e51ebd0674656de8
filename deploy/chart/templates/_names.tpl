{{/* The labels of all objects. */}}
{{- define "quorate.labels" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* The image with its tag. */}}
{{- define "quorate.image" -}}
{{- $help := .Files.Get "files/no-image.txt" }}
{{- required (printf "\n\n%s" $help) .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* The name of the ConfigMap with the configuration. */}}
{{- define "quorate.configMap" -}}
{{ .Values.existingConfigMap | default .Release.Name }}
{{- end }}

{{/* The name and the namespace of the Lease. */}}
{{- define "quorate.lease" -}}
{{ dig "leaderElection" "resourceName" "quorate" .Values.config }}
{{- end }}
{{- define "quorate.leaseNamespace" -}}
{{ dig "leaderElection" "resourceNamespace" "kube-system" .Values.config }}
{{- end }}

{{/* The `spec.schedulerName` of the first profile. */}}
{{- define "quorate.schedulerName" -}}
{{ dig "schedulerName" "quorate" (first (.Values.config.profiles | default (list dict))) }}
{{- end }}

{{/* The part of a pod that is the same for the scheduler, the audit and the test. */}}
{{- define "quorate.podSecurity" -}}
runAsNonRoot: true
runAsUser: 65532
runAsGroup: 65532
seccompProfile: { type: RuntimeDefault }
{{- end }}
{{- define "quorate.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: { drop: [ALL] }
{{- end }}

{{/* The protocol of the endpoints, which is also the name of their port. */}}
{{- define "quorate.protocol" -}}
{{ ternary "https" "http" .Values.https.enabled }}
{{- end }}

{{/* The namespace of placeholder pods; empty if there are none. */}}
{{- define "quorate.placeholderNamespace" -}}
{{- if and (.Values.repair.placeholders).enabled (not .Values.repair.dryRun) }}
{{- .Release.Name }}-placeholders
{{- end }}
{{- end }}

{{/* The flags of repair, each after a comma. After `helm upgrade --reuse-values`, values can be missing. */}}
{{- define "quorate.repairFlags" -}}
{{- if (.Values.repair).enabled }}, --repair{{ if .Values.repair.dryRun }}=dry-run{{ end }}
{{- if hasKey .Values.repair "evictionsPerHour" }}, --repair-evictions-per-hour={{ int .Values.repair.evictionsPerHour }}{{ end }}
{{- with include "quorate.placeholderNamespace" . }}, --repair-placeholder-namespace={{ . }}, --repair-placeholder-priority-class={{ $.Release.Name }}-placeholder
{{- with $.Values.repair.placeholders.image }}, {{ printf "--repair-placeholder-image=%s" . | quote }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
