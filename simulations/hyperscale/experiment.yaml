# 20,000 nodes and 300,000 pods. 100,002 of them are members of databases, with claims.
apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: How the scheduler copes with four times the largest cluster that Kubernetes supports.
seed: 1
nodes:
  - name: zone-a
    count: 6667
    labels: { topology.kubernetes.io/zone: zone-a }
    allocatable: &allocatable { cpu: "16", memory: 64Gi, pods: "110" }
    drivers: &drivers
      - name: zonal.example.com
        topologyKeys: [topology.kubernetes.io/zone]
        allocatable: { count: 25 }
  - name: zone-b
    count: 6667
    labels: { topology.kubernetes.io/zone: zone-b }
    allocatable: *allocatable
    drivers: *drivers
  - name: zone-c
    count: 6666
    labels: { topology.kubernetes.io/zone: zone-c }
    allocatable: *allocatable
    drivers: *drivers
manifests: [class.yaml]
workloads:
  - { manifest: tenant.yaml, count: 16667 }
arrivals: { intervalMilliseconds: 1 }
