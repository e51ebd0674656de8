# Eighteen databases, with the owners, labels and placement rules that their operators and charts give
# them by default. The mix and the sizes are an assumption.
apiVersion: v1
kind: List
items:
# CloudNativePG creates the pods itself, and a Job that no Service selects chooses each zone. So
# kube-scheduler does not spread them over zones, as it would the pods of a StatefulSet.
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
