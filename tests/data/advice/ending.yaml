# Manifests whose advice is hard to get right. All pods tolerate the taint of the test's nodes.
kafka-with-two-pools:
- apiVersion: kafka.strimzi.io/v1
  kind: Kafka
  metadata: {name: db}
  spec:
    kafka:
      config: {default.replication.factor: 3, min.insync.replicas: 2}
      template: {pod: {tolerations: &all [{operator: Exists}]}}
- apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: controllers, labels: {strimzi.io/cluster: db}}
  spec: {replicas: 3, roles: [controller], storage: &disk {type: persistent-claim, size: 5Gi}}
- apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: brokers, labels: {strimzi.io/cluster: db}}
  spec: {replicas: 3, roles: [broker], storage: *disk}
kafka-with-an-own-template:
- apiVersion: kafka.strimzi.io/v1
  kind: Kafka
  metadata: {name: db}
  spec: {kafka: {config: {default.replication.factor: 3, min.insync.replicas: 2}}}
- apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: all, labels: {strimzi.io/cluster: db}}
  spec: {replicas: 3, roles: [controller, broker], storage: *disk, template: {pod: {tolerations: *all}}}
percona-with-an-arbiter:
- apiVersion: psmdb.percona.com/v1
  kind: PerconaServerMongoDB
  metadata: {name: db}
  spec: {replsets: [{name: rs0, size: 2, tolerations: *all, arbiter: {enabled: true, size: 1, tolerations: *all}}]}
postgres-with-a-pooler-and-a-budget:
- {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: db}, spec: {instances: 1, affinity: {tolerations: *all}}}
- apiVersion: postgresql.cnpg.io/v1
  kind: Pooler
  metadata: {name: db-rw}
  spec: {cluster: {name: db}, instances: 2, template: {spec: {containers: [], tolerations: *all}}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web}
  spec:
    selector: &web {matchLabels: {app: web}}
    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web}], tolerations: *all}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {minAvailable: 1, selector: *web}}
crunchy-with-a-pooler:
- apiVersion: postgres-operator.crunchydata.com/v1
  kind: PostgresCluster
  metadata: {name: db}
  spec: {instances: [{name: main, replicas: 3, tolerations: *all}], proxy: {pgBouncer: {replicas: 2, tolerations: *all}}}
mongodb-chart-with-an-arbiter:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db-mongodb}
  spec:
    replicas: 2
    selector:
      matchLabels: &mongodb {app.kubernetes.io/name: mongodb, app.kubernetes.io/instance: db, app.kubernetes.io/component: mongodb}
    template:
      metadata: {labels: *mongodb}
      spec: &mongod {containers: [{name: mongodb, image: "bitnami/mongodb:8"}], tolerations: *all}
    volumeClaimTemplates: &claims [{metadata: {name: data}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db-mongodb-arbiter}
  spec:
    selector:
      matchLabels: &arbiter {app.kubernetes.io/name: mongodb, app.kubernetes.io/instance: db, app.kubernetes.io/component: arbiter}
    template: {metadata: {labels: *arbiter}, spec: *mongod}
redis-chart:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db-redis-master}
  spec:
    selector:
      matchLabels: &master {app.kubernetes.io/name: redis, app.kubernetes.io/instance: db, app.kubernetes.io/component: master}
    template:
      metadata: {labels: *master}
      spec: &redis {containers: [{name: redis, image: "bitnami/redis:8"}], tolerations: *all}
    volumeClaimTemplates: *claims
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: db-redis-replicas}
  spec:
    replicas: 3
    selector:
      matchLabels: &replica {app.kubernetes.io/name: redis, app.kubernetes.io/instance: db, app.kubernetes.io/component: replica}
    template: {metadata: {labels: *replica}, spec: *redis}
    volumeClaimTemplates: *claims
