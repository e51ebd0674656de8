# The proxies of a MySQL cluster. They have no disks and no quorum.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ledger-haproxy
  ownerReferences:
    - {apiVersion: pxc.percona.com/v1, kind: PerconaXtraDBCluster, name: ledger, controller: true}
spec:
  replicas: 2
  serviceName: ledger-haproxy
  selector:
    matchLabels:
      app.kubernetes.io/name: percona-xtradb-cluster
      app.kubernetes.io/instance: ledger
      app.kubernetes.io/component: haproxy
      app.kubernetes.io/managed-by: percona-xtradb-cluster-operator
      app.kubernetes.io/part-of: percona-xtradb-cluster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: percona-xtradb-cluster
        app.kubernetes.io/instance: ledger
        app.kubernetes.io/component: haproxy
        app.kubernetes.io/managed-by: percona-xtradb-cluster-operator
        app.kubernetes.io/part-of: percona-xtradb-cluster
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/instance: ledger
                  app.kubernetes.io/component: haproxy
      initContainers:
        - {name: init, image: registry.example/init, resources: {requests: {cpu: 50m}}}
      containers:
        - name: haproxy
          image: registry.example/haproxy
          resources:
            requests: {cpu: 200m, memory: 256Mi}
