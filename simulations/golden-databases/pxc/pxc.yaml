# A MySQL cluster with Galera, on separate hosts.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ledger-pxc
  ownerReferences:
    - {apiVersion: pxc.percona.com/v1, kind: PerconaXtraDBCluster, name: ledger, controller: true}
spec:
  replicas: 3
  serviceName: ledger-pxc
  selector:
    matchLabels:
      app.kubernetes.io/name: percona-xtradb-cluster
      app.kubernetes.io/instance: ledger
      app.kubernetes.io/component: pxc
      app.kubernetes.io/managed-by: percona-xtradb-cluster-operator
      app.kubernetes.io/part-of: percona-xtradb-cluster
  template:
    metadata:
      labels:
        app.kubernetes.io/name: percona-xtradb-cluster
        app.kubernetes.io/instance: ledger
        app.kubernetes.io/component: pxc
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
                  app.kubernetes.io/component: pxc
      initContainers:
        - {name: init, image: registry.example/init, resources: {requests: {cpu: 50m}}}
      containers:
        - name: pxc
          image: registry.example/pxc
          resources:
            requests: {cpu: 500m, memory: 1Gi}
          volumeMounts: [{name: datadir, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: datadir}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
