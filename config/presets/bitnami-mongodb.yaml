name: bitnami-mongodb
title: MongoDB (Bitnami charts mongodb and mongodb-sharded)
variants: [bitnami]
parts:
- name: replset
  match:
    matchLabels: {app.kubernetes.io/name: mongodb}
    matchExpressions:
    - {key: app.kubernetes.io/component, operator: In, values: [mongodb, arbiter, hidden]}
  cluster: app.kubernetes.io/instance
  initialPrimary: ordinal0
  engine: mongodb
  rule: majority
  copies:
    basis: design
    text: each member but an arbiter has all the data
    source: >-
      https://mongodb.com/docs/upcoming/core/replica-set-members;
      https://mongodb.com/docs/manual/reference/mongodb-defaults/
  why: A replica set elects its primary by majority. The arbiter votes too.
  remedy:
    schedulerName: schedulerName
    ownHosts: {field: podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: topologySpreadConstraints}
    antiAffinity: affinity.podAntiAffinity
    replicas: replicaCount
    labelled:
      app.kubernetes.io/component=arbiter:
        schedulerName: arbiter.schedulerName
        spread: {field: arbiter.topologySpreadConstraints}
        antiAffinity: arbiter.affinity.podAntiAffinity
      app.kubernetes.io/component=hidden:
        schedulerName: hidden.schedulerName
        spread: {field: hidden.topologySpreadConstraints}
        antiAffinity: hidden.affinity.podAntiAffinity
        replicas: hidden.replicaCount
- name: shard
  match:
    matchLabels: {app.kubernetes.io/name: mongodb-sharded}
    matchExpressions:
    - {key: app.kubernetes.io/component, operator: In, values: [shardsvr, shardsvr-arbiter]}
  cluster: app.kubernetes.io/instance
  part: [shard]
  initialPrimary: ordinal0
  engine: mongodb
  rule: majority
  copies:
    basis: design
    text: each member but an arbiter has all the data of its shard
    source: >-
      https://mongodb.com/docs/upcoming/core/replica-set-members;
      https://mongodb.com/docs/manual/reference/mongodb-defaults/
  why: Each shard is a replica set. The arbiter votes too.
  remedy:
    schedulerName: shardsvr.dataNode.schedulerName
    spread: {field: shardsvr.dataNode.affinity}
    replicas: shardsvr.dataNode.replicaCount
    labelled:
      app.kubernetes.io/component=shardsvr-arbiter:
        schedulerName: shardsvr.arbiter.schedulerName
        spread: {field: shardsvr.arbiter.affinity}
- name: config
  match:
    matchLabels:
      app.kubernetes.io/name: mongodb-sharded
      app.kubernetes.io/component: configsvr
  cluster: app.kubernetes.io/instance
  initialPrimary: ordinal0
  engine: mongodb
  rule: majority
  copies:
    basis: design
    text: each config server has all the metadata
    source: >-
      https://mongodb.com/docs/upcoming/core/replica-set-members;
      https://mongodb.com/docs/manual/reference/mongodb-defaults/
  why: The config servers are a replica set.
  remedy:
    schedulerName: configsvr.schedulerName
    ownHosts: {field: configsvr.podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: configsvr.affinity}
    replicas: configsvr.replicaCount
scheduler:
  fields:
  - schedulerName
  - arbiter.schedulerName
  - hidden.schedulerName
  - configsvr.schedulerName
  - shardsvr.dataNode.schedulerName
  - shardsvr.arbiter.schedulerName
  note: values of the charts; the first three are those of mongodb, the rest of mongodb-sharded
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 17.0.2
  source: "bitnami/charts:bitnami/mongodb-sharded/templates/shard/shard-data-statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod templates of both charts and values.yaml. Charts mongodb 17.0.2 and
    mongodb-sharded 9.4.14.
