# The config servers of a sharded MongoDB, on separate hosts.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: catalog-cfg
  ownerReferences:
    - {apiVersion: psmdb.percona.com/v1, kind: PerconaServerMongoDB, name: catalog, controller: true}
spec:
  replicas: 3
  serviceName: catalog-cfg
  selector:
    matchLabels:
      app.kubernetes.io/name: percona-server-mongodb
      app.kubernetes.io/instance: catalog
      app.kubernetes.io/component: cfg
      app.kubernetes.io/managed-by: percona-server-mongodb-operator
      app.kubernetes.io/part-of: percona-server-mongodb
      app.kubernetes.io/replset: cfg
  template:
    metadata:
      labels:
        app.kubernetes.io/name: percona-server-mongodb
        app.kubernetes.io/instance: catalog
        app.kubernetes.io/component: cfg
        app.kubernetes.io/managed-by: percona-server-mongodb-operator
        app.kubernetes.io/part-of: percona-server-mongodb
        app.kubernetes.io/replset: cfg
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/instance: catalog
                  app.kubernetes.io/component: cfg
      initContainers:
        - {name: init, image: registry.example/init, resources: {requests: {cpu: 50m}}}
      containers:
        - name: cfg
          image: registry.example/cfg
          resources:
            requests: {cpu: 250m, memory: 512Mi}
          volumeMounts: [{name: mongod-data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: mongod-data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
