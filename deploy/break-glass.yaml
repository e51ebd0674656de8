# Sends new pods that name Quorate to kube-scheduler. It changes no pod template, so no pod restarts.
# Not part of an installation: docs/runbooks/QuorateNotScheduling.md says when to apply it.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: quorate-break-glass
spec:
  failurePolicy: Ignore
  # Runs again after the policies that set the name.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods] }
  mutations:
    # The condition is not in matchConditions, because a policy that did not match does not run again.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          object.spec.schedulerName == 'quorate'
          ? [JSONPatch{op: 'replace', path: '/spec/schedulerName', value: 'default-scheduler'}]
          : []
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: quorate-break-glass
spec:
  policyName: quorate-break-glass
