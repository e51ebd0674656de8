name: bitnami-mysql
title: MySQL and MariaDB (Bitnami charts mysql and mariadb)
variants: [bitnami]
parts:
- name: servers
  match:
    matchExpressions:
    - {key: app.kubernetes.io/name, operator: In, values: [mysql, mariadb]}
    - {key: app.kubernetes.io/component, operator: In, values: [primary, secondary]}
    - {key: helm.sh/chart, operator: Exists}
  cluster: app.kubernetes.io/instance
  initialPrimary: label
  initialPrimaryLabel: {key: app.kubernetes.io/component, value: primary}
  engine: mysql
  rule: promotion
  copies:
    basis: design
    text: each secondary has all the data, but only the primary takes writes
    source: >-
      bitnami/charts, bitnami/mysql/templates/secondary/statefulset.yaml, "MYSQL_REPLICATION_MODE"
  why: >-
    Each secondary has the data, but nothing promotes one automatically: you have to do it.
  remedy:
    schedulerName: secondary.schedulerName
    spread: {field: secondary.topologySpreadConstraints}
    replicas: secondary.replicaCount
    antiAffinity: secondary.affinity.podAntiAffinity
    labelled:
      app.kubernetes.io/component=primary:
        schedulerName: primary.schedulerName
        spread: {field: primary.topologySpreadConstraints}
        antiAffinity: primary.affinity.podAntiAffinity
        replicas: secondary.replicaCount
scheduler:
  fields: [primary.schedulerName, secondary.schedulerName]
  note: paths are values of the charts. The label shows the initial primary, not the current one
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 14.0.5
  source: "bitnami/charts:bitnami/mysql/templates/secondary/statefulset.yaml@5165628ae066"
  note: >-
    Labels of the pod templates of both charts and values.yaml. Charts mysql 14.0.5, mariadb
    23.0.1.
