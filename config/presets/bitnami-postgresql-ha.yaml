name: bitnami-postgresql-ha
title: PostgreSQL HA with repmgr (Bitnami chart)
variants: [bitnami, repmgr]
parts:
- name: servers
  match:
    matchLabels: {app.kubernetes.io/name: postgresql-ha, app.kubernetes.io/component: postgresql}
  cluster: app.kubernetes.io/instance
  initialPrimary: ordinal0
  engine: postgresql
  rule: majority
  copies:
    basis: design
    text: each server but a witness has all the data
    source: 'EnterpriseDB/repmgr, repmgrd-physical.c, "do_election"'
  why: >-
    repmgr can promote a standby that does not reach the primary. To avoid two primaries, a
    majority is assumed, including the witness.
  remedy:
    schedulerName: postgresql.schedulerName
    ownHosts: {field: postgresql.podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: postgresql.topologySpreadConstraints}
    antiAffinity: postgresql.affinity.podAntiAffinity
    replicas: postgresql.replicaCount
scheduler:
  fields: [postgresql.schedulerName, witness.schedulerName]
  note: paths are values of the chart
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 16.3.4
  source: "bitnami/charts:bitnami/postgresql-ha/templates/postgresql/statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod template and values.yaml; the witness has the same component and the label
    role witness. Chart 16.3.4.
