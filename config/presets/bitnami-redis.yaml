name: bitnami-redis
title: Redis (Bitnami chart)
variants: [bitnami]
parts:
- name: sentinel-nodes
  match:
    matchLabels: {app.kubernetes.io/name: redis, app.kubernetes.io/component: node}
  cluster: app.kubernetes.io/instance
  initialPrimary: ordinal0
  engine: redis
  rule: majority
  copies:
    basis: design
    text: each member has all the data
    source: 'redis/redis-doc, docs/management/sentinel.md, "Configuring Sentinel"'
  why: >-
    With sentinel.enabled, each node runs a server and a sentinel. A failover needs a majority
    of the sentinels.
  remedy:
    schedulerName: replica.schedulerName
    ownHosts: {field: replica.podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: replica.topologySpreadConstraints}
    antiAffinity: replica.affinity.podAntiAffinity
    replicas: replica.replicaCount
- name: replicas
  match:
    matchLabels: {app.kubernetes.io/name: redis}
    matchExpressions:
    - {key: app.kubernetes.io/component, operator: In, values: [master, replica]}
  cluster: app.kubernetes.io/instance
  initialPrimary: label
  initialPrimaryLabel: {key: app.kubernetes.io/component, value: master}
  engine: redis
  rule: promotion
  copies:
    basis: design
    text: each replica has all the data, but only the master takes writes
    source: 'redis/redis-doc, docs/management/replication.md, "Read-only replica"'
  why: >-
    Without sentinels, each replica has the data, but nothing promotes one automatically: you
    have to do it.
  remedy:
    schedulerName: replica.schedulerName
    spread: {field: replica.topologySpreadConstraints}
    antiAffinity: replica.affinity.podAntiAffinity
    replicas: replica.replicaCount
    labelled:
      app.kubernetes.io/component=master:
        schedulerName: master.schedulerName
        spread: {field: master.topologySpreadConstraints}
        antiAffinity: master.affinity.podAntiAffinity
        replicas: replica.replicaCount
scheduler:
  fields: [master.schedulerName, replica.schedulerName]
  note: paths are values of the chart
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 23.1.1
  source: "bitnami/charts:bitnami/redis/templates/sentinel/statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod templates, bitnami/common/templates/_labels.tpl and values.yaml. Chart
    23.1.1.
