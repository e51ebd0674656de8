apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: The pods of operators on machines of three sizes, in unequal zones.
pools:
  - {name: general, zones: {a: 6, b: 4, c: 3}, cpu: 15440m, memory: 56891Mi}
  - {name: large, zones: {a: 1, b: 1}, cpu: 31400m, memory: 117512Mi}
  - {name: small, zones: {b: 1, c: 2}, cpu: 7460m, memory: 28517Mi}
manifests: [manifests/apps.yaml, manifests/operators.yaml]
