{{/* The labels of all objects. */}}
{{- define "quorate.labels" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* The image with its tag and its digest. */}}
{{- define "quorate.image" -}}
{{- $help := .Files.Get "files/no-image.txt" | replace "VERSION" .Chart.AppVersion }}
{{- required (printf "\n\n%s" $help) .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* The name of the ConfigMap with the configuration. */}}
{{- define "quorate.configMap" -}}
{{ .Values.existingConfigMap | default .Release.Name }}
{{- end }}

{{/* The name of the Lease, and its namespace if the values fix one. */}}
{{- define "quorate.lease" -}}
{{ dig "leaderElection" "resourceName" "quorate" .Values.config }}
{{- end }}
{{- define "quorate.leaseNamespace" -}}
{{ dig "leaderElection" "resourceNamespace" "" .Values.config }}
{{- end }}

{{/* The flag, after a comma, that puts the Lease into the namespace of the release. */}}
{{- define "quorate.leaseFlags" -}}
{{- if not (or (include "quorate.leaseNamespace" .) (.Values.shadow).enabled) }}, --leader-elect-own-namespace={{ .Release.Namespace }}{{ end }}
{{- end }}

{{/* The `spec.schedulerName` of the first profile. */}}
{{- define "quorate.schedulerName" -}}
{{ dig "schedulerName" "quorate" (first (.Values.config.profiles | default (list dict))) }}
{{- end }}

{{/* The ServiceAccount of the scheduler. */}}
{{- define "quorate.serviceAccount" -}}
{{ (.Values.serviceAccount).name | default .Release.Name }}
{{- end }}

{{/* Not empty if the chart creates roles and their bindings. */}}
{{- define "quorate.createsRoles" -}}
{{- if dig "create" true (.Values.rbac | default dict) }}true{{ end }}
{{- end }}

{{/* The part of a pod that is the same for the scheduler, the audit and the test. The image has the
user, so that OpenShift can choose another one. */}}
{{- define "quorate.podSecurity" -}}
{{- $defaults := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- include "quorate.overridden" (list $defaults .Values.podSecurityContext) }}
{{- end }}
{{- define "quorate.containerSecurity" -}}
{{- $defaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{- include "quorate.overridden" (list $defaults .Values.securityContext) }}
{{- end }}

{{/* The first map of a list as YAML, with the fields of the second in place of its own. */}}
{{- define "quorate.overridden" -}}
{{- $fields := first . }}
{{- range $name, $value := last . }}
{{- $_ := set $fields $name $value }}
{{- end }}
{{- toYaml $fields }}
{{- end }}

{{/* A list of labels or annotations as one map in YAML. A later map wins. */}}
{{- define "quorate.merged" -}}
{{- $all := dict }}
{{- range . }}
{{- range $key, $value := . }}
{{- $_ := set $all $key $value }}
{{- end }}
{{- end }}
{{- toYaml $all }}
{{- end }}

{{/* Not empty if the endpoints use HTTPS, and the metrics need a token. `--reuse-values` passes on the defaults of
the previous chart as if they were chosen. Those without monitorTokenSecret have `enabled: false`, which must not
keep the metrics open. */}}
{{- define "quorate.usesHttps" -}}
{{- if not (and (eq (toJson .Values.https.enabled) "false") (hasKey .Values.https "monitorTokenSecret")) }}true{{ end }}
{{- end }}

{{/* The protocol of the endpoints, which is also the name of their port. */}}
{{- define "quorate.protocol" -}}
{{ if include "quorate.usesHttps" . }}https{{ else }}http{{ end }}
{{- end }}

{{/* The namespace of holds; empty if there are none. */}}
{{- define "quorate.holdNamespace" -}}
{{- $holds := .Values.holds | default dict }}
{{- if and (dig "enabled" true $holds) (not (.Values.shadow).enabled) }}
{{- $holds.namespace | default (printf "%s-holds" (replace "." "-" .Release.Name)) }}
{{- end }}
{{- end }}

{{/* Not empty if members that wait ask for nodes also without repair. */}}
{{- define "quorate.hasPlaceholdersBesideHolds" -}}
{{- if and (include "quorate.holdNamespace" .) (dig "placeholders" "enabled" true (.Values.repair | default dict)) }}true{{ end }}
{{- end }}

{{/* The flags of shadow mode or of holds, each after a comma. */}}
{{- define "quorate.modeFlags" -}}
{{- $namespace := include "quorate.holdNamespace" . }}
{{- if include "quorate.hasPlaceholdersBesideHolds" . }}, --placeholder-priority-class={{ .Release.Name }}-placeholder{{ end }}
{{- if (.Values.shadow).enabled }}, {{ printf "--shadow=%s" (dig "schedulers" (list "default-scheduler") .Values.shadow | join ",") | quote }}
{{- else if ne $namespace "quorate-holds" }}, --hold-namespace={{ $namespace }}
{{- end }}
{{- if and $namespace (ne .Release.Name "quorate") }}, --hold-priority-class={{ .Release.Name }}{{ end }}
{{- end }}

{{/* The namespace of placeholder pods; empty if there are none. */}}
{{- define "quorate.placeholderNamespace" -}}
{{- if and (.Values.repair.placeholders).enabled (not .Values.repair.dryRun) }}
{{- .Release.Name }}-placeholders
{{- end }}
{{- end }}

{{/* The flags of repair, each after a comma. */}}
{{- define "quorate.repairFlags" -}}
{{- if (.Values.repair).enabled }}, --repair{{ if .Values.repair.dryRun }}=dry-run{{ end }}
{{- if hasKey .Values.repair "evictionsPerHour" }}, --repair-evictions-per-hour={{ int .Values.repair.evictionsPerHour }}{{ end }}
{{- with include "quorate.placeholderNamespace" . }}, --repair-placeholder-namespace={{ . }}, --repair-placeholder-priority-class={{ $.Release.Name }}-placeholder
{{- end }}
{{- end }}
{{- end }}

{{/* Not empty if Quorate creates holds, placeholders or anchors. */}}
{{- define "quorate.hasOwnPods" -}}
{{- if or (include "quorate.holdNamespace" .) (and (.Values.repair).enabled (include "quorate.placeholderNamespace" .)) }}true{{ end }}
{{- end }}

{{/* The flags for these pods, each after a comma. Helm can keep a key that was set to null. */}}
{{- define "quorate.ownPodFlags" -}}
{{- with and (include "quorate.hasOwnPods" .) .Values.ownPods }}
{{- with .image }}, {{ printf "--own-pod-image=%s" . | toJson }}{{ end }}
{{- range $key, $value := .labels }}
{{- if not (kindIs "invalid" $value) }}, {{ printf "--own-pod-label=%s=%s" $key $value | toJson }}{{ end }}
{{- end }}
{{- range .imagePullSecrets }}, {{ printf "--own-pod-pull-secret=%s" . | toJson }}{{ end }}
{{- range $name, $amount := .requests }}
{{- if $amount }}, {{ printf "--own-pod-request=%s=%s" $name (toJson $amount | trimAll "\"") | toJson }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A CEL list as a YAML string: `values`, and what `args` gives to the flags that match `flags`. */}}
{{- define "quorate.allowedValues" -}}
{{- $values := .values }}
{{- range regexFindAll (printf "--%s[= ][^ ]+" .flags) (join " " .args) -1 }}
{{- $values = append $values (regexSplit "[= ]" . 2 | last) }}
{{- end }}
{{- compact $values | uniq | toJson | replace "'" "''" | squote }}
{{- end }}

{{/* The kinds that the commands list. */}}
{{- define "quorate.readingRules" -}}
- apiGroups: [""]
  resources:
    - nodes
    - namespaces
    - pods
    - services
    - replicationcontrollers
    - persistentvolumeclaims
    - persistentvolumes
    - resourcequotas
    - limitranges
  verbs: [list]
- apiGroups: [apps]
  resources: [replicasets, statefulsets]
  verbs: [list]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list]
- apiGroups: [scheduling.k8s.io]
  resources: [priorityclasses, podgroups]
  verbs: [list]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses, csidrivers, csinodes, csistoragecapacities, volumeattachments]
  verbs: [list]
- apiGroups: [quorate.dev]
  resources: [placementpolicies, clusterplacementpolicies, moves]
  verbs: [list]
{{- end }}

{{/* Not empty if an extension of the API server is on. */}}
{{- define "quorate.isExtended" -}}
{{- if or (.Values.webhook).enabled (.Values.evictionGuard).enabled (.Values.apiService).enabled }}true{{ end }}
{{- end }}
{{- define "quorate.extensionPort" -}}
{{ (.Values.extensions).port | default 10262 | int }}
{{- end }}

{{/* The flags of the extensions, each after a comma. */}}
{{- define "quorate.extensionFlags" -}}
{{- if include "quorate.isExtended" . }}, --extension-port={{ include "quorate.extensionPort" . }}, --extension-service={{ .Release.Namespace }}/{{ .Release.Name }}-extension
{{- if (.Values.webhook).enabled }}, --webhook{{ if eq (.Values.webhook.failurePolicy | default "") "Fail" }}=fail-closed{{ end }}{{ end }}
{{- if (.Values.evictionGuard).enabled }}, --eviction-guard{{ with .Values.evictionGuard.refusalLimit }}={{ . }}{{ end }}
{{- if eq (.Values.evictionGuard.failurePolicy | default "") "Fail" }}, --eviction-guard-fail-closed{{ end }}
{{- end }}
{{- if (.Values.apiService).enabled }}, --api-service{{ end }}
{{- if ((.Values.extensions).certManager).enabled }}, --extension-cert-dir=/etc/quorate-extension{{ end }}
{{- end }}
{{- end }}

{{/* The labels and annotations of an object that has a caBundle. */}}
{{- define "quorate.trustingMetadata" -}}
labels:
  {{- include "quorate.labels" . | nindent 2 }}
annotations:
  # Otherwise AKS changes the namespaceSelector of a webhook, and the next upgrade has a conflict.
  admissions.enforcer/disabled: "true"
{{- if ((.Values.extensions).certManager).enabled }}
  cert-manager.io/inject-ca-from: {{ .Release.Namespace }}/{{ .Release.Name }}-extension
{{- end }}
{{- end }}
