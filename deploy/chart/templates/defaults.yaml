{{- /* An object and no flag, so that the commands and dumps have these values too. */}}
{{- if and (or .Values.patience .Values.requiredLevel) (not (.Values.shadow).enabled) }}
{{- $crd := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "clusterplacementpolicies.quorate.dev" }}
{{- range ($crd.spec).versions }}
{{- if has "selector" (dig "schema" "openAPIV3Schema" "properties" "spec" "required" list .) }}
{{- fail "patience and requiredLevel need newer CustomResourceDefinitions, which Helm does not upgrade. Run this first: quorate crds | kubectl apply --server-side --force-conflicts -f -" }}
{{- end }}
{{- end }}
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
