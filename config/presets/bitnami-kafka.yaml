name: bitnami-kafka
title: Apache Kafka (Bitnami chart)
variants: [bitnami]
parts:
- name: controllers
  match:
    matchLabels:
      app.kubernetes.io/name: kafka
      app.kubernetes.io/component: controller-eligible
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  engine: kafka
  rule: majority
  copies:
    basis: design
    text: the controllers only coordinate; topics are counted separately
    source: https://kafka.apache.org/33/operations/kraft
  why: >-
    The KRaft controllers are one Raft group. Unless controllerOnly is set, they are also
    brokers.
  remedy:
    schedulerName: controller.schedulerName
    ownHosts: {field: controller.podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: controller.topologySpreadConstraints}
    antiAffinity: controller.affinity.podAntiAffinity
    replicas: controller.replicaCount
    labelled:
      app.kubernetes.io/component=broker:
        schedulerName: broker.schedulerName
        spread: {field: broker.topologySpreadConstraints}
        antiAffinity: broker.affinity.podAntiAffinity
        replicas: broker.replicaCount
- name: brokers
  match:
    matchLabels: {app.kubernetes.io/name: kafka, app.kubernetes.io/component: broker}
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  engine: kafka
  rule: copies
  replicationFactor: 3
  needed: 2
  copies:
    basis: unknown
    text: each topic has 3 copies (the default is 1)
    source: >-
      apache/kafka, server/src/main/java/org/apache/kafka/server/config/ReplicationConfigs.java,
      "REPLICATION_FACTOR_DEFAULT"; bitnami/charts,
      bitnami/kafka/templates/controller-eligible/configmap.yaml
  why: >-
    With 3 replicas and min.insync.replicas 2, writes with acks=all survive the loss of one
    broker. Only Kafka knows which brokers hold a partition.
  remedy:
    schedulerName: broker.schedulerName
    ownHosts: {field: broker.podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: broker.topologySpreadConstraints}
    antiAffinity: broker.affinity.podAntiAffinity
    replicas: broker.replicaCount
    labelled:
      app.kubernetes.io/component=controller-eligible:
        schedulerName: controller.schedulerName
        spread: {field: controller.topologySpreadConstraints}
        antiAffinity: controller.affinity.podAntiAffinity
        replicas: controller.replicaCount
scheduler:
  fields: [controller.schedulerName, broker.schedulerName]
  note: paths are values of the chart
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 32.4.4
  source: "bitnami/charts:bitnami/kafka/templates/controller-eligible/statefulset.yaml@5165628ae066"
  note: >-
    Labels of both pod templates, bitnami/common/templates/_labels.tpl and values.yaml. Chart 32.4.4.
