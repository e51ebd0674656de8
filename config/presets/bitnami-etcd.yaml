name: bitnami-etcd
title: etcd (Bitnami chart)
variants: [bitnami]
parts:
- name: members
  match:
    matchLabels: {app.kubernetes.io/name: etcd, app.kubernetes.io/component: etcd}
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  restart: harmless
  election: majority
  rule: majority
  copies:
    basis: design
    text: each member has all the data
    source: https://etcd.io/docs/v3.4/op-guide/failures/
  why: etcd is one Raft group of all members.
  remedy:
    ownHosts: {field: podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: topologySpreadConstraints}
    antiAffinity: affinity.podAntiAffinity
    replicas: replicaCount
scheduler: {field: schedulerName, note: paths are values of the chart}
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 12.0.20
  source: "bitnami/charts:bitnami/etcd/templates/statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod template, bitnami/common/templates/_labels.tpl and values.yaml. Chart
    12.0.20.
