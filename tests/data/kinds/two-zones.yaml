apiVersion: quorate.dev/v1alpha1
kind: Experiment
pools:
  - { name: general, zones: { a: 2, b: 2 }, cpu: 8, memory: 32Gi }
databases:
  - { engine: etcd, size: 3, count: 1, cpu: 1, memory: 1Gi }
