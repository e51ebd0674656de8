{{/* Refuses values that contradict each other. Those without an effect get only a warning in the notes: in
an emergency, one switch must turn a part off, and for Argo CD each rendering is an installation. */}}
{{- define "quorate.checkValues" -}}
{{- if (.Values.shadow).enabled }}
{{- range list "repair" "admission" "webhook" "evictionGuard" "apiService" }}
{{- if (get $.Values . | default dict).enabled }}
{{- fail (printf "%s.enabled cannot be used with shadow.enabled: in shadow mode, Quorate changes nothing" .) }}
{{- end }}
{{- end }}
{{- end }}
{{- $patience := .Values.patience }}
{{- if not (or (kindIs "invalid" $patience) (regexMatch "^([0-9]+([.][0-9]+)?(ms|s|m|h|d))*$" (toString $patience))) }}
{{- fail (printf "patience: %s: expected a duration such as 5m or 7d, or 0s" (toJson $patience)) }}
{{- end }}
{{- if regexMatch "(^|[a-z])([0-9]{5,}([.][0-9]+)?d|[0-9]{7,}([.][0-9]+)?h|[0-9]{9,})" (toString $patience) }}
{{- fail (printf "patience: %q: the number is too large; expected at most 9999d" $patience) }}
{{- end }}
{{- with .Values.requiredLevel }}
{{- if not (regexMatch "^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$" .) }}
{{- fail (printf "requiredLevel: %q: expected the key of a node label, such as topology.kubernetes.io/zone" .) }}
{{- end }}
{{- end }}
{{- $holds := include "quorate.holdNamespace" . }}
{{- $taken := list "default" .Release.Namespace (include "quorate.leaseNamespace" .) (printf "%s-placeholders" .Release.Name) }}
{{- if and $holds (or (has $holds $taken) (hasPrefix "kube-" ((.Values.holds).namespace | default ""))) }}
{{- fail (printf "holds.namespace: %s has another use. Holds need a namespace of their own, which the chart creates and deletes" $holds) }}
{{- end }}
{{- with ((.Values.repair).placeholders).image }}
{{- fail (printf "repair.placeholders.image is now ownPods.image. Use --set ownPods.image=%s,repair.placeholders.image=" (($.Values.ownPods).image | default .)) }}
{{- end }}
{{- range $key, $_ := (.Values.ownPods).labels }}
{{- if hasPrefix "quorate.dev/" $key }}
{{- fail (printf "ownPods.labels: %s: keys under quorate.dev/ are reserved" $key) }}
{{- end }}
{{- end }}
{{- range .Values.extraContainers }}
{{- if or .readinessProbe .startupProbe }}
{{- fail (printf "extraContainers: %s: a readiness or startup probe would make the whole replica unready. Use a livenessProbe" .name) }}
{{- end }}
{{- end }}
{{- range list "webhook" "evictionGuard" }}
{{- $hook := get $.Values . | default dict }}
{{- if and $.Values.extraContainers $hook.enabled (eq (toString $hook.failurePolicy) "Fail") }}
{{- fail (printf "extraContainers cannot be used with %s.failurePolicy=Fail: a sidecar that crashes would block pods that do not need it. Run it in a Deployment of its own" .) }}
{{- end }}
{{- end }}
{{- end }}

{{/* A line for each value that differs from its default and has no effect. Each entry of the list has
the name of a value, its default, whether it has an effect, and what it needs for that. */}}
{{- define "quorate.valuesWithoutEffect" -}}
{{- $v := .Values }}
{{- $repairs := ($v.repair).enabled }}
{{- $isExtended := include "quorate.isExtended" . }}
{{- $extension := "webhook.enabled, evictionGuard.enabled or apiService.enabled" }}
{{- $usesHttps := include "quorate.usesHttps" . }}
{{- $hasOwnPods := include "quorate.hasOwnPods" . }}
{{- $ownPods := "holds.enabled or the placeholders of repair, outside of shadow mode" }}
{{- $auditResources := dict "requests" (dict "cpu" "100m" "memory" "256Mi") "limits" (dict "memory" "1Gi") }}
{{- range list
  (list "enabled" true false "a parent chart that names it in a condition")
  (list "patience" "" (not ($v.shadow).enabled) "shadow.enabled=false")
  (list "requiredLevel" "" (not ($v.shadow).enabled) "shadow.enabled=false")
  (list "shadow.schedulers" (list "default-scheduler") ($v.shadow).enabled "shadow.enabled")
  (list "serviceAccount.annotations" dict (dig "create" true ($v.serviceAccount | default dict)) "serviceAccount.create")
  (list "rbac.extraRules" list (and (include "quorate.createsRoles" .) (not ($v.shadow).enabled)) "rbac.create, outside of shadow mode")
  (list "holds.namespace" "" (include "quorate.holdNamespace" .) "holds.enabled, outside of shadow mode")
  (list "ownPods.image" "" $hasOwnPods $ownPods)
  (list "ownPods.labels" dict $hasOwnPods $ownPods)
  (list "ownPods.imagePullSecrets" list $hasOwnPods $ownPods)
  (list "ownPods.requests" dict $hasOwnPods $ownPods)
  (list "repair.dryRun" false $repairs "repair.enabled")
  (list "repair.evictionsPerHour" 60 $repairs "repair.enabled")
  (list "customResources.presets" list $v.customResources.enabled "customResources.enabled")
  (list "admission.presets" list $v.admission.enabled "admission.enabled")
  (list "admission.spread" false $v.admission.enabled "admission.enabled")
  (list "webhook.failurePolicy" "Ignore" ($v.webhook).enabled "webhook.enabled")
  (list "evictionGuard.refusalLimit" "1h" ($v.evictionGuard).enabled "evictionGuard.enabled")
  (list "evictionGuard.failurePolicy" "Ignore" ($v.evictionGuard).enabled "evictionGuard.enabled")
  (list "extensions.hostNetwork" false $isExtended $extension)
  (list "extensions.port" 10262 $isExtended $extension)
  (list "extensions.certManager.enabled" false $isExtended $extension)
  (list "extensions.certManager.issuerRef" dict (($v.extensions).certManager).enabled "extensions.certManager.enabled")
  (list "audit.schedule" "0 6 * * *" $v.audit.enabled "audit.enabled")
  (list "audit.resources" $auditResources $v.audit.enabled "audit.enabled")
  (list "audit.podLabels" dict $v.audit.enabled "audit.enabled")
  (list "audit.podAnnotations" dict $v.audit.enabled "audit.enabled")
  (list "forecast.schedule" "*/15 * * * *" ($v.forecast).enabled "forecast.enabled")
  (list "forecast.failOn" list ($v.forecast).enabled "forecast.enabled")
  (list "forecast.accept" "" ($v.forecast).enabled "forecast.enabled")
  (list "forecast.extraArgs" list ($v.forecast).enabled "forecast.enabled")
  (list "forecast.resources" $auditResources ($v.forecast).enabled "forecast.enabled")
  (list "forecast.podLabels" dict ($v.forecast).enabled "forecast.enabled")
  (list "forecast.podAnnotations" dict ($v.forecast).enabled "forecast.enabled")
  (list "https.enabled" true (not $usesHttps) "--reset-then-reuse-values, so the metrics need HTTPS and a token")
  (list "https.secretName" "" $usesHttps "https.enabled")
  (list "https.monitorTokenSecret" "" (and $usesHttps $v.monitoring.serviceMonitor) "https.enabled and monitoring.serviceMonitor")
  (list "https.monitorConfig" (dict "insecureSkipVerify" true) (and $usesHttps $v.monitoring.serviceMonitor) "https.enabled and monitoring.serviceMonitor")
  (list "monitoring.runbookBaseUrl" "" $v.monitoring.alerts "monitoring.alerts")
  (list "monitoring.labels" dict (or $v.monitoring.serviceMonitor $v.monitoring.alerts $v.monitoring.dashboard) "monitoring.serviceMonitor, monitoring.alerts or monitoring.dashboard")
  (list "networkPolicy.apiServerPorts" (list 443 6443) $v.networkPolicy.enabled "networkPolicy.enabled")
  (list "networkPolicy.extraEgress" list $v.networkPolicy.enabled "networkPolicy.enabled")
  (list "networkPolicy.apiServerCidrs" list (and $v.networkPolicy.enabled $isExtended) (printf "networkPolicy.enabled, and %s" $extension))
}}
{{- $value := $v }}
{{- range splitList "." (index . 0) }}
{{- $value = index ($value | default dict) . }}
{{- end }}
{{- if not (or (index . 2) (kindIs "invalid" $value) (eq (toJson $value) (toJson (index . 1)))) }}
{{ index . 0 }} has no effect without {{ index . 3 }}.
{{- end }}
{{- end }}
{{- end }}

{{/* New replicas would not start beside this Lease, and the old ones would lose the right to renew it. */}}
{{- define "quorate.checkLease" -}}
{{- $name := include "quorate.lease" . }}
{{- if and (include "quorate.leaseFlags" .) (ne .Release.Namespace "kube-system") (lookup "coordination.k8s.io/v1" "Lease" "kube-system" $name) }}
{{- fail (printf "the Lease kube-system/%s exists, and its holder would lead beside this release. Scale Quorate to zero, wait until its pods are gone, run `kubectl delete lease %s --namespace kube-system`, and scale it up again. To keep that Lease instead, set config.leaderElection.resourceNamespace=kube-system" $name $name) }}
{{- end }}
{{- end }}

{{/* After `helm uninstall`, the namespaces of holds and placeholders take some seconds to end, and nothing
can be created in them. This asks until they are gone. Helm has no way to sleep, and waits for the
deletion of a hook only with --wait. */}}
{{- define "quorate.awaitOldNamespaces" -}}
{{- $placeholders := and (.Values.repair).enabled (include "quorate.placeholderNamespace" .) }}
{{- $deadline := now | dateModify "60s" }}
{{- range $name := compact (list (include "quorate.holdNamespace" .) $placeholders) }}
{{- $isEnding := true }}
{{- range until 20000 }}
{{- if and $isEnding (now.Before $deadline) }}
{{- $isEnding = ((lookup "v1" "Namespace" "" $name).metadata).deletionTimestamp }}
{{- end }}
{{- end }}
{{- if $isEnding }}
{{- fail (printf "the namespace %s is still being deleted. `kubectl describe namespace %s` shows why" $name $name) }}
{{- end }}
{{- end }}
{{- end }}
