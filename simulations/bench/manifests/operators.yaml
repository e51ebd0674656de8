# Twenty databases, with the owners, labels and placement rules that their operators and charts give
# them by default. The mix and the sizes are an assumption. src/sim/bench/suite.rs names the situation of each.
apiVersion: v1
kind: List
items:
# CloudNativePG creates the pods itself. Its Service -r selects them, so kube-scheduler spreads them.
# In 1.30, a Job that no Service selects chooses each zone. This is the operator without these Jobs:
# https://github.com/cloudnative-pg/cloudnative-pg/pull/11319
- {apiVersion: v1, kind: Service, metadata: {name: accounts-r}, spec: {selector: {cnpg.io/cluster: accounts, cnpg.io/podRole: instance}}}
- {apiVersion: v1, kind: Service, metadata: {name: billing-r}, spec: {selector: {cnpg.io/cluster: billing, cnpg.io/podRole: instance}}}
- {apiVersion: v1, kind: Service, metadata: {name: catalog-r}, spec: {selector: {cnpg.io/cluster: catalog, cnpg.io/podRole: instance}}}
- {apiVersion: v1, kind: Service, metadata: {name: orders-r}, spec: {selector: {cnpg.io/cluster: orders, cnpg.io/podRole: instance}}}
- {apiVersion: v1, kind: Service, metadata: {name: payments-r}, spec: {selector: {cnpg.io/cluster: payments, cnpg.io/podRole: instance}}}
- {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: accounts, uid: accounts}, spec: {instances: 2}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: accounts-1
    labels: &accounts {cnpg.io/cluster: accounts, cnpg.io/podRole: instance}
    ownerReferences: &of-accounts [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: accounts, uid: accounts, controller: true}]
  spec: &accounts-spec
    containers: [{name: postgres, image: postgresql, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
    affinity:
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *accounts}}}
- {apiVersion: v1, kind: Pod, metadata: {name: accounts-2, labels: *accounts, ownerReferences: *of-accounts}, spec: *accounts-spec}
- {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: billing, uid: billing}, spec: {instances: 2}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: billing-1
    labels: &billing {cnpg.io/cluster: billing, cnpg.io/podRole: instance}
    ownerReferences: &of-billing [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: billing, uid: billing, controller: true}]
  spec: &billing-spec
    containers: [{name: postgres, image: postgresql, resources: {requests: {cpu: 2000m, memory: 8192Mi}}}]
    affinity:
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *billing}}}
- {apiVersion: v1, kind: Pod, metadata: {name: billing-2, labels: *billing, ownerReferences: *of-billing}, spec: *billing-spec}
- {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: catalog, uid: catalog}, spec: {instances: 3}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: catalog-1
    labels: &catalog {cnpg.io/cluster: catalog, cnpg.io/podRole: instance}
    ownerReferences: &of-catalog [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: catalog, uid: catalog, controller: true}]
  spec: &catalog-spec
    containers: [{name: postgres, image: postgresql, resources: {requests: {cpu: 250m, memory: 1024Mi}}}]
    affinity:
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *catalog}}}
- {apiVersion: v1, kind: Pod, metadata: {name: catalog-2, labels: *catalog, ownerReferences: *of-catalog}, spec: *catalog-spec}
- {apiVersion: v1, kind: Pod, metadata: {name: catalog-3, labels: *catalog, ownerReferences: *of-catalog}, spec: *catalog-spec}
- {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: orders, uid: orders}, spec: {instances: 3}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: orders-1
    labels: &orders {cnpg.io/cluster: orders, cnpg.io/podRole: instance}
    ownerReferences: &of-orders [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: orders, uid: orders, controller: true}]
  spec: &orders-spec
    containers: [{name: postgres, image: postgresql, resources: {requests: {cpu: 1000m, memory: 4096Mi}}}]
    affinity:
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *orders}}}
- {apiVersion: v1, kind: Pod, metadata: {name: orders-2, labels: *orders, ownerReferences: *of-orders}, spec: *orders-spec}
- {apiVersion: v1, kind: Pod, metadata: {name: orders-3, labels: *orders, ownerReferences: *of-orders}, spec: *orders-spec}
- {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: payments, uid: payments}, spec: {instances: 3}}
- apiVersion: v1
  kind: Pod
  metadata:
    name: payments-1
    labels: &payments {cnpg.io/cluster: payments, cnpg.io/podRole: instance}
    ownerReferences: &of-payments [{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: payments, uid: payments, controller: true}]
  spec: &payments-spec
    containers: [{name: postgres, image: postgresql, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
    affinity:
      podAntiAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *payments}}}
- {apiVersion: v1, kind: Pod, metadata: {name: payments-2, labels: *payments, ownerReferences: *of-payments}, spec: *payments-spec}
- {apiVersion: v1, kind: Pod, metadata: {name: payments-3, labels: *payments, ownerReferences: *of-payments}, spec: *payments-spec}
# Zalando's operator, MOCO, and Bitnami's charts.
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: users}
  spec:
    replicas: 2
    selector: {matchLabels: &users {application: spilo, cluster-name: users}}
    volumeClaimTemplates: &claims [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}}]
    template:
      metadata: {labels: *users}
      spec:
        containers: [{name: main, image: spilo-17, resources: {requests: {cpu: 1000m, memory: 4096Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: ledger}
  spec:
    replicas: 2
    selector: {matchLabels: &ledger {application: spilo, cluster-name: ledger}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *ledger}
      spec:
        containers: [{name: main, image: spilo-17, resources: {requests: {cpu: 4000m, memory: 16384Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: stock}
  spec:
    replicas: 3
    podManagementPolicy: Parallel
    selector: {matchLabels: &stock {app.kubernetes.io/name: mysql, app.kubernetes.io/instance: stock, app.kubernetes.io/created-by: moco}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *stock}
      spec:
        containers: [{name: main, image: mysql, resources: {requests: {cpu: 2000m, memory: 8192Mi}}}]
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *stock}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: wiki}
  spec:
    replicas: 3
    podManagementPolicy: Parallel
    selector: {matchLabels: &wiki {app.kubernetes.io/name: mysql, app.kubernetes.io/instance: wiki, app.kubernetes.io/created-by: moco}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *wiki}
      spec:
        containers: [{name: main, image: mysql, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *wiki}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: locks}
  spec:
    replicas: 3
    podManagementPolicy: Parallel
    selector: {matchLabels: &locks {app.kubernetes.io/name: etcd, app.kubernetes.io/instance: locks, app.kubernetes.io/component: etcd}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *locks}
      spec:
        containers: [{name: main, image: etcd, resources: {requests: {cpu: 250m, memory: 1024Mi}}}]
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 1, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *locks}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: registry}
  spec:
    replicas: 3
    podManagementPolicy: Parallel
    selector: {matchLabels: &registry {app.kubernetes.io/name: etcd, app.kubernetes.io/instance: registry, app.kubernetes.io/component: etcd}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *registry}
      spec:
        containers: [{name: main, image: etcd, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 1, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *registry}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: cache}
  spec:
    replicas: 6
    podManagementPolicy: Parallel
    selector: {matchLabels: &cache {app.kubernetes.io/name: redis-cluster, app.kubernetes.io/instance: cache}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *cache}
      spec:
        containers: [{name: main, image: redis-cluster, resources: {requests: {cpu: 500m, memory: 6144Mi}}, env: [{name: REDIS_CLUSTER_REPLICAS, value: "1"}]}]
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 1, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *cache}}}
# Altinity's operator has a StatefulSet for each pod, as in tests/data/operators/altinity-clickhouse.json.
# kube-scheduler spreads only within one StatefulSet, whatever a Service selects.
- apiVersion: clickhouse.altinity.com/v1
  kind: ClickHouseInstallation
  metadata: {name: clicks}
  spec:
    configuration:
      clusters: [{name: main, layout: {shardsCount: 2, replicasCount: 3}}]
      zookeeper: {nodes: [{host: keeper-clicks, port: 2181}]}
- apiVersion: clickhouse-keeper.altinity.com/v1
  kind: ClickHouseKeeperInstallation
  metadata: {name: clicks}
  spec: {configuration: {clusters: [{name: keeper, layout: {replicasCount: 3}}]}}
- {apiVersion: v1, kind: Service, metadata: {name: keeper-clicks}, spec: {selector: {clickhouse-keeper.altinity.com/chk: clicks}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: chi-clicks-main-0-0}
  spec:
    replicas: 1
    selector: {matchLabels: &chi-clicks-main-0-0 {clickhouse.altinity.com/chi: clicks, clickhouse.altinity.com/cluster: main, clickhouse.altinity.com/shard: "0", clickhouse.altinity.com/replica: "0"}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *chi-clicks-main-0-0}
      spec:
        containers: [{name: main, image: clickhouse-server, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: chi-clicks-main-0-1}
  spec:
    replicas: 1
    selector: {matchLabels: &chi-clicks-main-0-1 {clickhouse.altinity.com/chi: clicks, clickhouse.altinity.com/cluster: main, clickhouse.altinity.com/shard: "0", clickhouse.altinity.com/replica: "1"}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *chi-clicks-main-0-1}
      spec:
        containers: [{name: main, image: clickhouse-server, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: chi-clicks-main-0-2}
  spec:
    replicas: 1
    selector: {matchLabels: &chi-clicks-main-0-2 {clickhouse.altinity.com/chi: clicks, clickhouse.altinity.com/cluster: main, clickhouse.altinity.com/shard: "0", clickhouse.altinity.com/replica: "2"}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *chi-clicks-main-0-2}
      spec:
        containers: [{name: main, image: clickhouse-server, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: chi-clicks-main-1-0}
  spec:
    replicas: 1
    selector: {matchLabels: &chi-clicks-main-1-0 {clickhouse.altinity.com/chi: clicks, clickhouse.altinity.com/cluster: main, clickhouse.altinity.com/shard: "1", clickhouse.altinity.com/replica: "0"}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *chi-clicks-main-1-0}
      spec:
        containers: [{name: main, image: clickhouse-server, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: chi-clicks-main-1-1}
  spec:
    replicas: 1
    selector: {matchLabels: &chi-clicks-main-1-1 {clickhouse.altinity.com/chi: clicks, clickhouse.altinity.com/cluster: main, clickhouse.altinity.com/shard: "1", clickhouse.altinity.com/replica: "1"}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *chi-clicks-main-1-1}
      spec:
        containers: [{name: main, image: clickhouse-server, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: chi-clicks-main-1-2}
  spec:
    replicas: 1
    selector: {matchLabels: &chi-clicks-main-1-2 {clickhouse.altinity.com/chi: clicks, clickhouse.altinity.com/cluster: main, clickhouse.altinity.com/shard: "1", clickhouse.altinity.com/replica: "2"}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *chi-clicks-main-1-2}
      spec:
        containers: [{name: main, image: clickhouse-server, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: chk-clicks-keeper-0-0}
  spec:
    replicas: 1
    selector: {matchLabels: &chk-clicks-keeper-0-0 {clickhouse-keeper.altinity.com/chk: clicks, clickhouse-keeper.altinity.com/cluster: keeper, clickhouse-keeper.altinity.com/replica: "0"}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *chk-clicks-keeper-0-0}
      spec:
        containers: [{name: main, image: clickhouse-keeper, resources: {requests: {cpu: 200m, memory: 512Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: chk-clicks-keeper-0-1}
  spec:
    replicas: 1
    selector: {matchLabels: &chk-clicks-keeper-0-1 {clickhouse-keeper.altinity.com/chk: clicks, clickhouse-keeper.altinity.com/cluster: keeper, clickhouse-keeper.altinity.com/replica: "1"}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *chk-clicks-keeper-0-1}
      spec:
        containers: [{name: main, image: clickhouse-keeper, resources: {requests: {cpu: 200m, memory: 512Mi}}}]
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: chk-clicks-keeper-0-2}
  spec:
    replicas: 1
    selector: {matchLabels: &chk-clicks-keeper-0-2 {clickhouse-keeper.altinity.com/chk: clicks, clickhouse-keeper.altinity.com/cluster: keeper, clickhouse-keeper.altinity.com/replica: "2"}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *chk-clicks-keeper-0-2}
      spec:
        containers: [{name: main, image: clickhouse-keeper, resources: {requests: {cpu: 200m, memory: 512Mi}}}]
# Percona's operator has a StatefulSet for each role in a replica set, as in tests/data/operators/psmdb.json.
- apiVersion: psmdb.percona.com/v1
  kind: PerconaServerMongoDB
  metadata: {name: carts, uid: carts}
  spec:
    replsets:
    - {name: rs0, size: 3}
    - {name: rs1, size: 4, arbiter: {enabled: true, size: 1}, nonvoting: {enabled: true, size: 2}}
    sharding: {enabled: true, configsvrReplSet: {size: 3}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: carts-cfg, ownerReferences: &of-carts [{apiVersion: psmdb.percona.com/v1, kind: PerconaServerMongoDB, name: carts, uid: carts, controller: true}]}
  spec:
    replicas: 3
    selector: {matchLabels: &carts-cfg {app.kubernetes.io/name: percona-server-mongodb, app.kubernetes.io/instance: carts, app.kubernetes.io/replset: cfg, app.kubernetes.io/component: cfg}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *carts-cfg}
      spec:
        containers: [{name: main, image: percona-server-mongodb, resources: {requests: {cpu: 200m, memory: 512Mi}}}]
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *carts-cfg}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: carts-rs0, ownerReferences: *of-carts}
  spec:
    replicas: 3
    selector: {matchLabels: &carts-rs0 {app.kubernetes.io/name: percona-server-mongodb, app.kubernetes.io/instance: carts, app.kubernetes.io/replset: rs0, app.kubernetes.io/component: mongod}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *carts-rs0}
      spec:
        containers: [{name: main, image: percona-server-mongodb, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *carts-rs0}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: carts-rs1, ownerReferences: *of-carts}
  spec:
    replicas: 4
    selector: {matchLabels: &carts-rs1 {app.kubernetes.io/name: percona-server-mongodb, app.kubernetes.io/instance: carts, app.kubernetes.io/replset: rs1, app.kubernetes.io/component: mongod}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *carts-rs1}
      spec:
        containers: [{name: main, image: percona-server-mongodb, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *carts-rs1}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: carts-rs1-arbiter, ownerReferences: *of-carts}
  spec:
    replicas: 1
    selector: {matchLabels: &carts-rs1-arbiter {app.kubernetes.io/name: percona-server-mongodb, app.kubernetes.io/instance: carts, app.kubernetes.io/replset: rs1, app.kubernetes.io/component: arbiter}}
    template:
      metadata: {labels: *carts-rs1-arbiter}
      spec:
        containers: [{name: main, image: percona-server-mongodb, resources: {requests: {cpu: 200m, memory: 512Mi}}}]
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *carts-rs1-arbiter}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: carts-rs1-nv, ownerReferences: *of-carts}
  spec:
    replicas: 2
    selector: {matchLabels: &carts-rs1-nv {app.kubernetes.io/name: percona-server-mongodb, app.kubernetes.io/instance: carts, app.kubernetes.io/replset: rs1, app.kubernetes.io/component: nonVoting}}
    volumeClaimTemplates: *claims
    template:
      metadata: {labels: *carts-rs1-nv}
      spec:
        containers: [{name: main, image: percona-server-mongodb, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *carts-rs1-nv}}
# The simulator derives the pods of these resources.
- apiVersion: postgres-operator.crunchydata.com/v1beta1
  kind: PostgresCluster
  metadata: {name: geo}
  spec: {instances: [{name: main, replicas: 2, resources: {requests: {cpu: 1000m, memory: 4096Mi}}}]}
- apiVersion: psmdb.percona.com/v1
  kind: PerconaServerMongoDB
  metadata: {name: profiles}
  spec: {replsets: [{name: rs0, size: 3, resources: {requests: {cpu: 1000m, memory: 4096Mi}}}]}
- apiVersion: psmdb.percona.com/v1
  kind: PerconaServerMongoDB
  metadata: {name: sessions}
  spec: {replsets: [{name: rs0, size: 3, resources: {requests: {cpu: 250m, memory: 1024Mi}}}]}
- apiVersion: rabbitmq.com/v1beta1
  kind: RabbitmqCluster
  metadata: {name: jobs}
  spec: {replicas: 3, resources: {requests: {cpu: 500m, memory: 2048Mi}}}
- apiVersion: rabbitmq.com/v1beta1
  kind: RabbitmqCluster
  metadata: {name: mail}
  spec: {replicas: 3, resources: {requests: {cpu: 250m, memory: 1024Mi}}}
- apiVersion: kafka.strimzi.io/v1
  kind: Kafka
  metadata: {name: events}
  spec: {kafka: {config: {default.replication.factor: 3, min.insync.replicas: 2}}}
- apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: controller, labels: {strimzi.io/cluster: events}}
  spec: {replicas: 3, roles: [controller], resources: {requests: {cpu: 200m, memory: 512Mi}}}
- apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: broker, labels: {strimzi.io/cluster: events}}
  spec: {replicas: 3, roles: [broker], resources: {requests: {cpu: 2000m, memory: 3072Mi}}}
