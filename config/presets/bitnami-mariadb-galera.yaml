name: bitnami-mariadb-galera
title: MariaDB Galera (Bitnami chart)
variants: [bitnami, galera]
parts:
- name: members
  match:
    matchLabels: {app.kubernetes.io/name: mariadb-galera}
    matchExpressions:
    - {key: batch.kubernetes.io/job-name, operator: DoesNotExist}
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  restart: harmless
  election: majority
  rule: majority
  copies:
    basis: design
    text: each member has all the data
    source: >-
      https://mariadb.com/docs/galera-cluster/galera-architecture/quorum-control-with-weighted-votes
  why: Galera continues in the part of the cluster that has a majority of the members.
  remedy:
    ownHosts: {field: podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: topologySpreadConstraints}
    antiAffinity: affinity.podAntiAffinity
    replicas: replicaCount
scheduler: {field: schedulerName, note: paths are values of the chart}
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 16.0.2
  source: "bitnami/charts:bitnami/mariadb-galera/templates/statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod template, bitnami/common/templates/_labels.tpl and values.yaml. Chart
    16.0.2.
