name: bitnami-rabbitmq
title: RabbitMQ (Bitnami chart)
variants: [bitnami]
parts:
- name: nodes
  match:
    matchLabels: {app.kubernetes.io/name: rabbitmq}
    matchExpressions:
    - {key: app.kubernetes.io/instance, operator: Exists}
    - {key: app.kubernetes.io/part-of, operator: NotIn, values: [rabbitmq]}
    - {key: batch.kubernetes.io/job-name, operator: DoesNotExist}
  cluster: app.kubernetes.io/instance
  initialPrimary: none
  restart: harmless
  election: majority
  rule: copies
  replicationFactor: 3
  needed: 2
  copies:
    basis: unknown
    text: all queues are quorum queues (classic ones have 1 copy)
    source: https://rabbitmq.com/classic-queues.html
  why: >-
    By default, a quorum queue has 3 replicas and needs 2. Any two nodes can hold replicas of
    the same queue.
  remedy:
    ownHosts: {field: podAntiAffinityPreset, value: hard, weight: 1}
    spread: {field: topologySpreadConstraints}
    antiAffinity: affinity.podAntiAffinity
    replicas: replicaCount
scheduler: {field: schedulerName, note: paths are values of the chart}
defaultPlacement: preferred anti-affinity on hostname, weight 1 (podAntiAffinityPreset soft)
verified:
  by: source
  release: 16.0.16
  source: "bitnami/charts:bitnami/rabbitmq/templates/statefulset.yaml@5165628ae066"
  note: Labels of the pod template (no component) and values.yaml. Chart 16.0.16.
