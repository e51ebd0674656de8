# A replica set of MongoDB without constraints.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: catalog-rs0
  ownerReferences:
    - {apiVersion: psmdb.percona.com/v1, kind: PerconaServerMongoDB, name: catalog, controller: true}
spec:
  replicas: 5
  serviceName: catalog-rs0
  selector:
    matchLabels:
      app.kubernetes.io/name: percona-server-mongodb
      app.kubernetes.io/instance: catalog
      app.kubernetes.io/component: mongod
      app.kubernetes.io/managed-by: percona-server-mongodb-operator
      app.kubernetes.io/part-of: percona-server-mongodb
      app.kubernetes.io/replset: rs0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: percona-server-mongodb
        app.kubernetes.io/instance: catalog
        app.kubernetes.io/component: mongod
        app.kubernetes.io/managed-by: percona-server-mongodb-operator
        app.kubernetes.io/part-of: percona-server-mongodb
        app.kubernetes.io/replset: rs0
    spec:
      initContainers:
        - {name: init, image: registry.example/init, resources: {requests: {cpu: 50m}}}
      containers:
        - name: mongod
          image: registry.example/mongod
          resources:
            requests: {cpu: 500m, memory: 1Gi}
          volumeMounts: [{name: mongod-data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: mongod-data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
