name: bitnami-cassandra
title: Cassandra (Bitnami chart)
variants: [bitnami]
parts:
- name: nodes
  match:
    matchLabels: {app.kubernetes.io/name: cassandra}
    matchExpressions:
    - {key: app.kubernetes.io/instance, operator: Exists}
    - {key: cassandra.datastax.com/cluster, operator: DoesNotExist}
    - {key: batch.kubernetes.io/job-name, operator: DoesNotExist}
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  engine: cassandra
  rule: copies
  replicationFactor: 3
  needed: 2
  copies:
    basis: assumed
    text: each keyspace has 3 replicas, and clients use LOCAL_QUORUM
    source: >-
      apache/cassandra, src/java/org/apache/cassandra/config/Config.java, "default_keyspace_rf";
      https://docs.datastax.com/en/cql/cassandra/developing/keyspace-create.html
  why: >-
    With replication factor 3, QUORUM needs 2 copies. Without racks, any two nodes can hold
    copies of the same data.
  remedy:
    ownHosts: {field: podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: topologySpreadConstraints}
    antiAffinity: affinity.podAntiAffinity
    replicas: replicaCount
scheduler: {field: schedulerName, note: paths are values of the chart}
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 12.3.13
  source: "bitnami/charts:bitnami/cassandra/templates/statefulset.yaml@5165628ae066"
  note: Labels of the pod template (no component) and values.yaml. Chart 12.3.13.
