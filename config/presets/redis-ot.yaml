name: redis-ot
title: Redis Operator (Opstree)
parts:
- name: shards
  match:
    matchLabels: {redis_setup_type: cluster}
    matchExpressions:
    - {key: role, operator: In, values: [leader, follower]}
  cluster: cluster
  role: {key: redis-role, primary: [master]}
  initialPrimary: label
  initialPrimaryLabel: {key: role, value: leader}
  restart: primary
  election: any
  rule: copies
  replicationFactor: 2
  needed: 1
  pairedByOrdinal: true
  copies:
    basis: assumed
    text: each leader has a follower
    source: >-
      OT-CONTAINER-KIT/redis-operator, api/rediscluster/v1beta2/rediscluster_types.go,
      "GetReplicaCounts"
  why: >-
    A shard has a leader and one follower, and needs one of them. The operator starts each follower
    with the leader of the same ordinal (ExecuteRedisReplicationCommand).
  remedy:
    spread: {field: spec.redisLeader.topologySpreadConstraints}
    replicas: spec.clusterSize
- name: masters
  match:
    matchLabels: {redis_setup_type: cluster}
    matchExpressions:
    - {key: role, operator: In, values: [leader, follower]}
  cluster: cluster
  role: {key: redis-role, primary: [master]}
  initialPrimary: label
  initialPrimaryLabel: {key: role, value: leader}
  restart: primary
  election: any
  rule: mastersMajority
  copies:
    basis: design
    text: a majority of the masters decides a failover
    source: 'valkey-io/valkey-doc, topics/cluster-spec.md, "Availability"'
  why: The masters of all shards vote on a failover, and a majority of them must be reachable.
  remedy:
    spread: {field: spec.redisLeader.topologySpreadConstraints}
    replicas: spec.clusterSize
- name: replication
  match:
    matchLabels: {redis_setup_type: replication, role: replication}
  cluster: app
  role: {key: redis-role, primary: [master]}
  initialPrimary: none
  restart: primary
  election: any
  rule: promotion
  copies:
    basis: assumed
    text: sentinels watch these pods and promote a replica
    source: >-
      OT-CONTAINER-KIT/redis-operator,
      internal/controller/redisreplication/redisreplication_controller.go, "reconcileRedis"
  why: Replication is asynchronous, and any replica can be promoted.
  remedy:
    object: {group: redis.redis.opstreelabs.in, kind: RedisReplication}
    spread: {field: spec.topologySpreadConstraints}
    replicas: spec.clusterSize
- name: sentinel
  match:
    matchLabels: {redis_setup_type: sentinel, role: sentinel}
  cluster: app
  initialPrimary: none
  restart: harmless
  election: any
  rule: majority
  copies:
    basis: design
    text: the sentinels have no data and only decide failovers
    source: 'valkey-io/valkey-doc, topics/sentinel.md, "Configuring Sentinel"'
  why: A failover needs a majority of all sentinels.
  remedy:
    object: {group: redis.redis.opstreelabs.in, kind: RedisSentinel}
    spread: {field: spec.topologySpreadConstraints}
    replicas: spec.clusterSize
scheduler: {none: true}
defaultPlacement: none
customResource: {group: redis.redis.opstreelabs.in, kind: RedisCluster, size: spec.clusterSize}
verified:
  by: schema
  release: v0.26.0
  source: "OT-CONTAINER-KIT/redis-operator:internal/controller/common/labels.go@v0.26.0"
  note: >-
    GetRedisLabels; internal/k8sutils/redis-cluster.go adds the label cluster,
    internal/controller/common/redis/heal.go patches redis-role; no CRD has schedulerName.
