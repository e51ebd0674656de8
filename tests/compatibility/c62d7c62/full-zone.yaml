apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: The host of zone c is too small, so another zone gets two of three members.
pools:
  - {name: db, zones: {a: 2, b: 2}, cpu: 8, memory: 32Gi}
  - {name: small, zones: {c: 1}, cpu: 1, memory: 32Gi}
databases:
  - {engine: etcd, size: 3, cpu: 2, memory: 4Gi}
