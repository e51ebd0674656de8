apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: The cloud with Cluster Autoscaler, which removes the nodes of a failed zone.
seed: 1
nodes:
  - name: zone-a
    count: 10
    labels: { topology.kubernetes.io/zone: zone-a }
    allocatable: { cpu: "16", memory: 64Gi, pods: "110" }
  - name: zone-b
    count: 10
    labels: { topology.kubernetes.io/zone: zone-b }
    allocatable: { cpu: "16", memory: 64Gi, pods: "110" }
  - name: zone-c
    count: 10
    labels: { topology.kubernetes.io/zone: zone-c }
    allocatable: { cpu: "16", memory: 64Gi, pods: "110" }
