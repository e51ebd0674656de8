{{- /*
Quorate creates its Lease itself, so Helm does not delete it. This hook does: Helm deletes objects with
this name before it creates the hook, and deletes the hook again. By then Quorate has no permission to
create the Lease once more. In shadow mode, the Lease can only be that of another release.
*/}}
{{- if and (ne (toJson .Values.leaseHook) "false") (not (.Values.shadow).enabled) }}
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: {{ include "quorate.lease" . }}
  namespace: {{ include "quorate.leaseNamespace" . | default .Release.Namespace }}
  annotations:
    helm.sh/hook: post-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
