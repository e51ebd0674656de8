{{- $isWanted := ne (toJson (.Values.ownPods).admissionPolicy) "false" }}
{{- if and $isWanted (include "quorate.hasOwnPods" .) (semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version) }}
{{- /* During an upgrade, the old leader still uses the image that ownPods.image overrides. */}}
{{- $images := list (.Values.ownPods).image "registry.k8s.io/pause:3.10" }}
{{- $classes := list (printf "%s-placeholder" .Release.Name) }}
# Limits Quorate to holds, placeholders and anchors. Pod Security alone would allow any image, with the
# volume of any tenant. The policy sees a pod after mutating webhooks, so it allows what clusters often add:
# labels, annotations, tolerations, pull secrets, resources, a user, and variables with a plain value.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .Release.Name }}-own-pods
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    # The roles let Quorate create pods only here. The policy never runs for the pods of other namespaces.
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ list (include "quorate.holdNamespace" .) (printf "%s-placeholders" .Release.Name | trunc 63) | compact | toJson }}
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods], scope: Namespaced }
  matchConditions:
    # `quorate check` sends its dry runs as the user, and must get the same answer as the scheduler.
    - name: quorate-or-dry-run
      expression: >-
        request.userInfo.username == {{ printf "system:serviceaccount:%s:%s" .Release.Namespace (include "quorate.serviceAccount" .) | toJson }}
        || (has(request.dryRun) && request.dryRun)
  variables:
    - name: images
      expression: {{ include "quorate.allowedValues" (dict "values" $images "args" .Values.extraArgs "flags" "own-pod-image") }}
    - name: classes
      expression: {{ include "quorate.allowedValues" (dict "values" $classes "args" .Values.extraArgs "flags" "(repair-)?placeholder-priority-class") }}
    - name: kinds
      expression: >-
        ['hold', 'placeholder', 'anchor'].filter(kind,
        has(object.metadata.labels) && ('quorate.dev/' + kind) in object.metadata.labels)
  validations:
    - message: the pod must have the label of either a hold, a placeholder or an anchor
      expression: size(variables.kinds) == 1
    - message: the pod must have one container, and no init containers
      expression: size(object.spec.containers) == 1 && !has(object.spec.initContainers)
    - messageExpression: >-
        'the image ' + object.spec.containers[0].image + ' is not allowed; if a webhook rewrites images, set ownPods.image'
      expression: object.spec.containers[0].image in variables.images
    - message: the container must have no command, arguments, working directory, hooks or ports
      expression: >-
        !object.spec.containers.exists(c, has(c.command) || has(c.args) || has(c.workingDir) || has(c.lifecycle)
        || has(c.ports))
    # Some clusters demand probes. One over the network could make the kubelet call any host.
    - message: the only probes may be a liveness and a readiness probe that run /pause -v
      expression: >-
        object.spec.containers.all(c, !has(c.startupProbe) && [c.?livenessProbe, c.?readinessProbe].all(probe,
        !probe.hasValue() || probe.value().?exec.?command.orValue([]) == ['/pause', '-v']))
    - message: environment variables must have plain values
      expression: >-
        !object.spec.containers.exists(c, has(c.envFrom) || (has(c.env) && c.env.exists(e, has(e.valueFrom))))
    - message: the pod must have the ServiceAccount default, and no token
      expression: >-
        object.spec.?serviceAccountName.orValue('default') == 'default'
        && !object.spec.?automountServiceAccountToken.orValue(true)
    - message: the pod must have no volumes, resource claims, RuntimeClass or finalizers
      expression: >-
        !has(object.spec.volumes) && !has(object.spec.resourceClaims) && !has(object.spec.runtimeClassName)
        && !has(object.metadata.finalizers)
    - message: the pod must have no privileges, and a read-only file system
      expression: >-
        !object.spec.?hostNetwork.orValue(false) && !object.spec.?hostPID.orValue(false)
        && !object.spec.?hostIPC.orValue(false) && object.spec.containers.all(c,
        !c.?securityContext.?allowPrivilegeEscalation.orValue(true) && !c.?securityContext.?capabilities.?add.hasValue()
        && c.?securityContext.?readOnlyRootFilesystem.orValue(false))
    - message: a hold must have the scheduling gate quorate.dev/hold
      expression: >-
        !('hold' in variables.kinds)
        || (has(object.spec.schedulingGates) && object.spec.schedulingGates.exists(gate, gate.name == 'quorate.dev/hold'))
    - message: an anchor must have a nodeName, and no other pod may have one
      expression: has(object.spec.nodeName) == ('anchor' in variables.kinds)
    - message: a placeholder or an anchor must have the PriorityClass of placeholders
      expression: >-
        'hold' in variables.kinds || object.spec.?priorityClassName.orValue('') in variables.classes
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .Release.Name }}-own-pods
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
spec:
  policyName: {{ .Release.Name }}-own-pods
  validationActions: [Deny]
{{- end }}
