# Generated from chart/templates/customresources.yaml.
# To see how many members a database should have. Some operators write this only into their custom
# resources.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: quorate-databases
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
rules:
  # aerospike
  - apiGroups: [asdb.aerospike.com]
    resources: [aerospikeclusters]
    verbs: [list, watch]
  # arangodb
  - apiGroups: [database.arangodb.com]
    resources: [arangodeployments]
    verbs: [list, watch]
  # cass-operator
  - apiGroups: [cassandra.datastax.com]
    resources: [cassandradatacenters]
    verbs: [list, watch]
  # clickhouse-altinity
  - apiGroups: [clickhouse-keeper.altinity.com]
    resources: [clickhousekeeperinstallations]
    verbs: [list, watch]
  - apiGroups: [clickhouse.altinity.com]
    resources: [clickhouseinstallations]
    verbs: [list, watch]
  # clickhouse-operator
  - apiGroups: [clickhouse.com]
    resources: [clickhouseclusters]
    verbs: [list, watch]
  # cloudnative-pg
  - apiGroups: [postgresql.cnpg.io]
    resources: [clusters]
    verbs: [list, watch]
  # cockroach-operator
  - apiGroups: [crdb.cockroachlabs.com]
    resources: [crdbclusters]
    verbs: [list, watch]
  # crunchy-postgres
  - apiGroups: [postgres-operator.crunchydata.com]
    resources: [postgresclusters]
    verbs: [list, watch]
  # dragonfly
  - apiGroups: [dragonflydb.io]
    resources: [dragonflies]
    verbs: [list, watch]
  # elasticsearch-eck
  - apiGroups: [elasticsearch.k8s.elastic.co]
    resources: [elasticsearches]
    verbs: [list, watch]
  # etcd-aenix
  - apiGroups: [etcd.aenix.io]
    resources: [etcdclusters]
    verbs: [list, watch]
  # etcd-cozystack
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdclusters]
    verbs: [list, watch]
  # foundationdb
  - apiGroups: [apps.foundationdb.org]
    resources: [foundationdbclusters]
    verbs: [list, watch]
  # kubeblocks
  - apiGroups: [workloads.kubeblocks.io]
    resources: [instancesets]
    verbs: [list, watch]
  # mariadb-operator
  - apiGroups: [k8s.mariadb.com]
    resources: [mariadbs]
    verbs: [list, watch]
  # minio
  - apiGroups: [minio.min.io]
    resources: [tenants]
    verbs: [list, watch]
  # moco
  - apiGroups: [moco.cybozu.com]
    resources: [mysqlclusters]
    verbs: [list, watch]
  # mongodb-community
  - apiGroups: [mongodbcommunity.mongodb.com]
    resources: [mongodbcommunity]
    verbs: [list, watch]
  # mongodb-enterprise
  - apiGroups: [mongodb.com]
    resources: [mongodb]
    verbs: [list, watch]
  # mysql-innodbcluster
  - apiGroups: [mysql.oracle.com]
    resources: [innodbclusters]
    verbs: [list, watch]
  # opensearch
  - apiGroups: [opensearch.opster.io]
    resources: [opensearchclusters]
    verbs: [list, watch]
  - apiGroups: [opensearch.org]
    resources: [opensearchclusters]
    verbs: [list, watch]
  # percona-postgresql
  - apiGroups: [pgv2.percona.com]
    resources: [perconapgclusters]
    verbs: [list, watch]
  # percona-server-mongodb
  - apiGroups: [psmdb.percona.com]
    resources: [perconaservermongodbs]
    verbs: [list, watch]
  # percona-server-mysql
  - apiGroups: [ps.percona.com]
    resources: [perconaservermysqls]
    verbs: [list, watch]
  # percona-xtradb-cluster
  - apiGroups: [pxc.percona.com]
    resources: [perconaxtradbclusters]
    verbs: [list, watch]
  # rabbitmq
  - apiGroups: [rabbitmq.com]
    resources: [rabbitmqclusters]
    verbs: [list, watch]
  # redis-ot
  - apiGroups: [redis.redis.opstreelabs.in]
    resources: [redisclusters, redisreplications, redissentinels]
    verbs: [list, watch]
  # redis-spotahome
  - apiGroups: [databases.spotahome.com]
    resources: [redisfailovers]
    verbs: [list, watch]
  # rook-ceph
  - apiGroups: [ceph.rook.io]
    resources: [cephblockpools, cephclusters, cephfilesystems, cephobjectstores, cephobjectzones]
    verbs: [list, watch]
  # scylladb
  - apiGroups: [scylla.scylladb.com]
    resources: [scyllaclusters]
    verbs: [list, watch]
  # solr
  - apiGroups: [solr.apache.org]
    resources: [solrclouds]
    verbs: [list, watch]
  # stackgres
  - apiGroups: [stackgres.io]
    resources: [sgclusters]
    verbs: [list, watch]
  # strimzi
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkanodepools, kafkas]
    verbs: [list, watch]
  # tidb-operator-v1
  - apiGroups: [pingcap.com]
    resources: [tidbclusters]
    verbs: [list, watch]
  # tidb-operator-v2
  - apiGroups: [core.pingcap.com]
    resources: [pdgroups, tikvgroups]
    verbs: [list, watch]
  # typesense
  - apiGroups: [ts.opentelekomcloud.com]
    resources: [typesenseclusters]
    verbs: [list, watch]
  # valkey
  - apiGroups: [valkey.io]
    resources: [valkeyclusters]
    verbs: [list, watch]
  # victoriametrics
  - apiGroups: [operator.victoriametrics.com]
    resources: [vmclusters]
    verbs: [list, watch]
  # vitess
  - apiGroups: [planetscale.com]
    resources: [vitessclusters]
    verbs: [list, watch]
  # zalando-postgres
  - apiGroups: [acid.zalan.do]
    resources: [postgresqls]
    verbs: [list, watch]
  # To see in which zones Cluster API and Karpenter can add nodes, and which nodes have drifted.
  - apiGroups: [cluster.x-k8s.io]
    resources: [machinedeployments]
    verbs: [list, watch]
  - apiGroups: [karpenter.sh]
    resources: [nodeclaims, nodepools]
    verbs: [list, watch]
  # To see whether Cluster Autoscaler has ordered nodes, or may remove some. Only the one in kube-system is read.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [cluster-autoscaler-status]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: quorate-databases
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: quorate-databases
subjects:
  - kind: ServiceAccount
    name: quorate
    namespace: quorate-system
