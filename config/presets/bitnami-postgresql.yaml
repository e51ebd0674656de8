name: bitnami-postgresql
title: PostgreSQL (Bitnami chart)
variants: [bitnami]
parts:
- name: servers
  match:
    matchLabels: {app.kubernetes.io/name: postgresql}
    matchExpressions:
    - {key: app.kubernetes.io/component, operator: In, values: [primary, read]}
    - {key: helm.sh/chart, operator: Exists}
  cluster: app.kubernetes.io/instance
  initialPrimary: label
  initialPrimaryLabel: {key: app.kubernetes.io/component, value: primary}
  engine: postgresql
  rule: promotion
  copies:
    basis: design
    text: each replica has all the data, but only the primary takes writes
    source: >-
      bitnami/charts, bitnami/postgresql/templates/read/statefulset.yaml,
      "POSTGRES_REPLICATION_MODE"
  why: >-
    Each read replica has the data, but nothing promotes one automatically: you have to do it.
  remedy:
    schedulerName: readReplicas.schedulerName
    spread: {field: readReplicas.topologySpreadConstraints}
    replicas: readReplicas.replicaCount
    antiAffinity: readReplicas.affinity.podAntiAffinity
    labelled:
      app.kubernetes.io/component=primary:
        schedulerName: primary.schedulerName
        spread: {field: primary.topologySpreadConstraints}
        antiAffinity: primary.affinity.podAntiAffinity
        replicas: readReplicas.replicaCount
scheduler:
  fields: [primary.schedulerName, readReplicas.schedulerName]
  note: paths are values of the chart
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 17.1.0
  source: "bitnami/charts:bitnami/postgresql/templates/read/statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod templates, bitnami/common/templates/_labels.tpl and values.yaml. Chart
    17.1.0.
