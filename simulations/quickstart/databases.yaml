# InfluxDB and Prometheus require separate hosts. The three other databases have no constraints.
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: influxdb
  namespace: timeseries
spec:
  replicas: 4
  serviceName: influxdb
  selector:
    matchLabels: { app.kubernetes.io/name: influxdb }
  template:
    metadata:
      labels: { app.kubernetes.io/name: influxdb }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: influxdb }
      containers:
        - name: influxdb
          image: influxdb:2.7
          resources:
            requests: { cpu: "1", memory: 4Gi }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: prometheus
  namespace: timeseries
spec:
  replicas: 5
  serviceName: prometheus
  selector:
    matchLabels: { app.kubernetes.io/name: prometheus }
  template:
    metadata:
      labels: { app.kubernetes.io/name: prometheus }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: prometheus }
      containers:
        - name: prometheus
          image: prom/prometheus:v3.1.0
          resources:
            requests: { cpu: 500m, memory: 2Gi }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders
  namespace: shop
spec:
  replicas: 3
  serviceName: orders
  selector:
    matchLabels: { app.kubernetes.io/name: orders }
  template:
    metadata:
      labels: { app.kubernetes.io/name: orders }
    spec:
      containers:
        - name: orders
          image: bitnami/postgresql-repmgr:17
          resources:
            requests: { cpu: "1", memory: 4Gi }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: billing
  namespace: shop
spec:
  replicas: 3
  serviceName: billing
  selector:
    matchLabels: { app.kubernetes.io/name: billing }
  template:
    metadata:
      labels: { app.kubernetes.io/name: billing }
    spec:
      containers:
        - name: billing
          image: bitnami/postgresql-repmgr:17
          resources:
            requests: { cpu: "1", memory: 4Gi }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: sessions
  namespace: shop
spec:
  replicas: 3
  serviceName: sessions
  selector:
    matchLabels: { app.kubernetes.io/name: sessions }
  template:
    metadata:
      labels: { app.kubernetes.io/name: sessions }
    spec:
      containers:
        - name: sessions
          image: bitnami/postgresql-repmgr:17
          resources:
            requests: { cpu: "1", memory: 4Gi }
