name: bitnami-zookeeper
title: ZooKeeper (Bitnami chart)
variants: [bitnami]
parts:
- name: ensemble
  match:
    matchLabels: {app.kubernetes.io/name: zookeeper, app.kubernetes.io/component: zookeeper}
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  restart: harmless
  election: majority
  rule: majority
  copies:
    basis: design
    text: each member has all the data
    source: >-
      apache/zookeeper, zookeeper-docs/src/main/resources/markdown/zookeeperOver.md, "Design Goals"
  why: An ensemble needs a majority of its members.
  remedy:
    ownHosts: {field: podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: topologySpreadConstraints}
    antiAffinity: affinity.podAntiAffinity
    replicas: replicaCount
scheduler: {field: schedulerName, note: paths are values of the chart}
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 13.8.8
  source: "bitnami/charts:bitnami/zookeeper/templates/statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod template, bitnami/common/templates/_labels.tpl and values.yaml. Chart
    13.8.8.
