apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: Four equal hosts without zones.
nodes:
  - {name: host, count: 4, allocatable: {cpu: 7550m, memory: 30300Mi}}
databases:
  - {engine: mongodb, size: 3, cpu: 200m, memory: 960Mi}
  - {engine: mongodb, size: 3, count: 2, cpu: 400m, memory: 1936Mi}
  - {engine: etcd, size: 3, cpu: 200m, memory: 960Mi}
  - {engine: etcd, size: 3, cpu: 900m, memory: 3984Mi}
  - {engine: etcd, size: 3, cpu: 400m, memory: 1936Mi}
  - {engine: postgresql, size: 2, cpu: 200m, memory: 960Mi}
