name: opensearch
title: OpenSearch Operator
parts:
- name: cluster-managers
  match:
    matchExpressions:
    - {key: opensearch.org/opensearch-cluster, operator: Exists}
    - {key: opensearch.org/opensearch-nodepool, operator: Exists}
    - {key: opensearch.role, operator: In, values: [cluster_manager, master]}
  cluster: opensearch.org/opensearch-cluster
  initialPrimary: none
  restart: harmless
  election: majority
  rule: majority
  size:
    field: "spec.nodePools[component=opensearch.org/opensearch-nodepool].replicas"
  copies:
    basis: design
    text: the cluster managers only coordinate; their shards are counted separately
    source: >-
      opensearch-project/opensearch-k8s-operator, opensearch-operator/pkg/builders/cluster.go,
      "NewSTSForNodePool"
  why: >-
    Cluster-manager-eligible nodes elect a manager by majority. Nodes that also hold data count
    too.
  remedy:
    spread: {field: "spec.nodePools[].topologySpreadConstraints"}
    replicas: "spec.nodePools[].replicas"
    replace:
      by: guess
      source: none found in opensearch-project/opensearch-k8s-operator
      commands: [evict-and-delete-claims]
- name: data
  match:
    matchExpressions:
    - {key: opensearch.org/opensearch-cluster, operator: Exists}
    - {key: opensearch.org/opensearch-nodepool, operator: Exists}
    - {key: opensearch.role, operator: NotIn, values: [cluster_manager, master]}
  holdsShards: true
  cluster: opensearch.org/opensearch-cluster
  initialPrimary: none
  restart: readyEarly
  election: inSync
  rule: copies
  replicationFactor: 2
  needed: 1
  size:
    field: "spec.nodePools[component=opensearch.org/opensearch-nodepool].replicas"
  copies:
    basis: assumed
    text: each index has two copies
    source: >-
      opensearch-project/documentation-website, _getting-started/intro.md, "Primary and replica
      shards"
  why: By default, a shard has two copies, and one is enough.
  remedy:
    spread: {field: "spec.nodePools[].topologySpreadConstraints"}
    replicas: "spec.nodePools[].replicas"
    replace:
      by: guess
      source: none found in opensearch-project/opensearch-k8s-operator
      commands: [evict-and-delete-claims]
scheduler: {none: true}
defaultPlacement: preferred anti-affinity on hostname, weight 100
customResource:
  group: opensearch.org
  kind: OpenSearchCluster
  plural: opensearchclusters
  size: "spec.nodePools[].replicas"
  health: status.health
owners:
- {group: opensearch.opster.io, kind: OpenSearchCluster}
verified:
  by: schema
  release: v2.8.0
  source: "opensearch-project/opensearch-k8s-operator:opensearch-operator/pkg/builders/cluster.go@v2.8.0"
  note: >-
    Until release 2.8 the API group was opensearch.opster.io and label keys began with opster.io.
    NewSTSForNodePool sets the cluster, the node pool and opensearch.role; keys in
    pkg/helpers/constants.go. No label shows which pools have data, but the variable node.roles does.
