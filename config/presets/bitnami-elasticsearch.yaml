name: bitnami-elasticsearch
title: Elasticsearch and OpenSearch (Bitnami charts)
variants: [bitnami]
parts:
- name: masters
  match:
    matchLabels: {app.kubernetes.io/component: master}
    matchExpressions:
    - {key: app.kubernetes.io/name, operator: In, values: [elasticsearch, opensearch]}
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  engine: elasticsearch
  rule: majority
  copies:
    basis: design
    text: the masters only coordinate; their data is counted separately
    source: >-
      elastic/elasticsearch, docs/reference/high-availability/cluster-design.asciidoc, "Designing
      for resilience"
  why: Master-eligible nodes elect a master by majority.
  remedy:
    schedulerName: master.schedulerName
    ownHosts: {field: master.podAntiAffinityPreset, value: hard}
    spread: {field: master.topologySpreadConstraints}
    antiAffinity: master.affinity.podAntiAffinity
    replicas: master.replicaCount
    labelled:
      app.kubernetes.io/component=data:
        schedulerName: data.schedulerName
        spread: {field: data.topologySpreadConstraints}
        antiAffinity: data.affinity.podAntiAffinity
        replicas: data.replicaCount
- name: data
  match:
    matchLabels: {app.kubernetes.io/component: data}
    matchExpressions:
    - {key: app.kubernetes.io/name, operator: In, values: [elasticsearch, opensearch]}
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  engine: elasticsearch
  rule: copies
  replicationFactor: 2
  needed: 1
  copies:
    basis: assumed
    text: each index has two copies
    source: >-
      elastic/elasticsearch, docs/reference/high-availability/cluster-design.asciidoc, "Two-node
      clusters"
  why: By default, a shard has two copies, and one is enough.
  remedy:
    schedulerName: data.schedulerName
    ownHosts: {field: data.podAntiAffinityPreset, value: hard}
    spread: {field: data.topologySpreadConstraints}
    antiAffinity: data.affinity.podAntiAffinity
    replicas: data.replicaCount
    labelled:
      app.kubernetes.io/component=master:
        schedulerName: master.schedulerName
        spread: {field: master.topologySpreadConstraints}
        antiAffinity: master.affinity.podAntiAffinity
        replicas: master.replicaCount
scheduler:
  fields: [master.schedulerName, data.schedulerName]
  note: paths are values of the charts
defaultPlacement: none (podAntiAffinityPreset is empty for both)
verified:
  by: source
  release: 22.1.7
  source: "bitnami/charts:bitnami/elasticsearch/templates/master/statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod templates of both charts and values.yaml. Charts elasticsearch 22.1.7 and
    opensearch 2.0.11.
