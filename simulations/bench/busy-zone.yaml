apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: The pods of operators in three equal zones, one of which has more applications.
pools:
  - {name: general, zones: {a: 6, b: 6, c: 6}, cpu: 15440m, memory: 56891Mi}
manifests: [manifests/apps.yaml, manifests/zone-a.yaml, manifests/operators.yaml]
