# The cluster of a platform that offers databases as a service. timeline.yaml has its month.
apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: How long databases are stopped or exposed in a month, with Quorate and with its rivals.
seed: 1
nodes:
  - name: zone-a
    count: 20
    labels: { topology.kubernetes.io/zone: zone-a }
    allocatable: { cpu: "16", memory: 64Gi, pods: "110" }
  - name: zone-b
    count: 20
    labels: { topology.kubernetes.io/zone: zone-b }
    allocatable: { cpu: "16", memory: 64Gi, pods: "110" }
  - name: zone-c
    count: 20
    labels: { topology.kubernetes.io/zone: zone-c }
    allocatable: { cpu: "16", memory: 64Gi, pods: "110" }
