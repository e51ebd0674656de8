name: bitnami-redis-cluster
title: Redis Cluster and Valkey Cluster (Bitnami charts)
variants: [bitnami, redisCluster]
parts:
- name: nodes
  match:
    matchExpressions:
    - {key: app.kubernetes.io/name, operator: In, values: [redis-cluster, valkey-cluster]}
    - {key: batch.kubernetes.io/job-name, operator: DoesNotExist}
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  engine: redis
  rule: copies
  replicationFactor: 2
  needed: 1
  copies:
    basis: assumed
    text: each master has a replica, paired as at creation
    source: 'redis/redis-doc, docs/reference/cluster-spec.md, "Availability"'
  why: >-
    A shard with one replica has two pods and needs one of them. No label shows the shard, so
    any two pods could belong together. This is stricter than a majority of the masters, which
    no label shows either.
  remedy:
    schedulerName: redis.schedulerName
    ownHosts: {field: redis.podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: redis.topologySpreadConstraints}
    antiAffinity: redis.affinity.podAntiAffinity
    replicas: cluster.nodes
    labelled:
      app.kubernetes.io/name=valkey-cluster:
        schedulerName: valkey.schedulerName
        spread: {field: valkey.topologySpreadConstraints}
        antiAffinity: valkey.affinity.podAntiAffinity
        replicas: cluster.nodes
scheduler:
  fields: [redis.schedulerName, valkey.schedulerName]
  note: paths are values of the charts; in valkey-cluster they begin with valkey
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 13.0.5
  source: "bitnami/charts:bitnami/redis-cluster/templates/redis-statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod template (no component) and values.yaml. Charts redis-cluster 13.0.5 and
    valkey-cluster 3.0.25.
