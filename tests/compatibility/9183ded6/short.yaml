apiVersion: quorate.dev/v1alpha1
kind: Experiment
pools:
  - name: db
    zones: {a: 3, b: 3, c: 2}
    cpu: 8
    memory: 32Gi
databases:
  - {engine: etcd, size: 3, count: 4, cpu: 2, memory: 4Gi}
  - {engine: postgresql, size: 2, count: 2, cpu: 2, memory: 8Gi}
