apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: The pods of operators in three equal zones, among stateless applications.
pools:
  - {name: general, zones: {a: 6, b: 6, c: 6}, cpu: 15440m, memory: 56891Mi}
manifests: [manifests/apps.yaml, manifests/operators.yaml]
