{{- /* If priorityClassName is the name of the release, the user has created this class. */}}
{{- $isForHolds := and (include "quorate.holdNamespace" .) (ne (toString .Values.priorityClassName) .Release.Name) }}
{{- if or (kindIs "invalid" .Values.priorityClassName) $isForHolds }}
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
description: The replicas of Quorate, and its holds for new volumes. They get free room first, and never evict a pod.
# The highest value that is not reserved for the system.
value: 1000000000
preemptionPolicy: Never
{{- end }}
{{- if or (include "quorate.hasPlaceholdersBesideHolds" .) (and (.Values.repair).enabled (include "quorate.placeholderNamespace" .)) }}
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: {{ $.Release.Name }}-placeholder
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
description: Placeholders of Quorate. They give way to ordinary pods, and never evict one.
# The Cluster Autoscaler adds no node for pods below -10.
value: -1
preemptionPolicy: Never
{{- end }}
