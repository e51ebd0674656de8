name: cassandra
title: Cassandra (plain StatefulSet)
parts:
- name: nodes
  match:
    matchLabels: {app: cassandra}
    matchExpressions:
    - {key: app.kubernetes.io/name, operator: DoesNotExist}
    - {key: cassandra.datastax.com/cluster, operator: DoesNotExist}
  initialPrimary: none
  engine: cassandra
  rule: copies
  replicationFactor: 3
  needed: 2
  why: >-
    With replication factor 3, QUORUM needs 2 copies. Without racks, any two nodes can hold
    copies of the same data.
  remedy:
    object: {group: apps, kind: StatefulSet}
    schedulerName: spec.template.spec.schedulerName
    spread: {field: spec.template.spec.topologySpreadConstraints}
    replicas: spec.replicas
scheduler: {field: spec.template.spec.schedulerName, note: in the StatefulSet}
defaultPlacement: none
verified:
  by: guess
  fixture: config/presets/fixtures/cassandra/statefulset.yaml
