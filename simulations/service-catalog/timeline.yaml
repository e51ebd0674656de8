# A month of a platform that offers databases as a service. docs/reference/simulate.md describes the fields.
apiVersion: quorate.dev/v1alpha1
kind: Timeline
days: 30
forNodes: 60

manifests: [classes.yaml]
drivers:
  - { name: zonal.example.com, topologyKeys: [topology.kubernetes.io/zone] }
  - { name: local.example.com, topologyKeys: [kubernetes.io/hostname] }
  - { name: network.example.com }

drains: 30
upgrades: 1
outages:
  - { level: kubernetes.io/hostname, count: 4, duration: 1h }
  - { level: topology.kubernetes.io/zone, count: 1, duration: 2h }
autoscaler: { extraNodes: 2 }

databases:
  initial: 60
  orders: 60
  scalings: 15
  deletions: 60
  plans:
    - name: mysql-standard
      manifest: plans/mysql.yaml
      weight: 3
      replicas: [3, 5]
      values: { disk: zonal, cpu: "2", memory: 8Gi }
    - name: mysql-large
      manifest: plans/mysql.yaml
      weight: 1
      replicas: [3]
      values: { disk: local, cpu: "4", memory: 16Gi }
    - name: mariadb-small
      manifest: plans/mariadb.yaml
      weight: 2
      replicas: [3]
      values: { disk: network, cpu: "1", memory: 4Gi }
    - name: mariadb-standard
      manifest: plans/mariadb.yaml
      weight: 2
      replicas: [3, 5]
      values: { disk: zonal, cpu: "2", memory: 8Gi }
    - name: postgresql-single
      manifest: plans/postgresql.yaml
      weight: 2
      replicas: [1]
      values: { disk: zonal, cpu: "1", memory: 4Gi }
    - name: postgresql-standard
      manifest: plans/postgresql.yaml
      weight: 3
      replicas: [2, 3]
      values: { disk: zonal, cpu: "2", memory: 8Gi }
    - name: postgresql-large
      manifest: plans/postgresql.yaml
      weight: 1
      replicas: [3]
      values: { disk: local, cpu: "4", memory: 16Gi }
    - name: mongodb-standard
      manifest: plans/mongodb.yaml
      weight: 2
      replicas: [3, 5]
      values: { disk: zonal, cpu: "2", memory: 8Gi }
    - name: mongodb-large
      manifest: plans/mongodb.yaml
      weight: 1
      replicas: [5, 3]
      values: { disk: local, cpu: "3", memory: 12Gi }
    - name: redis-small
      manifest: plans/redis.yaml
      weight: 2
      replicas: [3]
      values: { disk: network, cpu: 500m, memory: 2Gi }
    - name: redis-standard
      manifest: plans/redis.yaml
      weight: 1
      replicas: [3]
      values: { disk: zonal, cpu: "1", memory: 8Gi }
    - name: rabbitmq-small
      manifest: plans/rabbitmq.yaml
      weight: 1
      replicas: [3]
      values: { disk: network, cpu: "1", memory: 2Gi }
    - name: rabbitmq-standard
      manifest: plans/rabbitmq.yaml
      weight: 1
      replicas: [3]
      values: { disk: zonal, cpu: "2", memory: 4Gi }

applications:
  fillPercent: 85
  replacements: 150
  rollouts: 150
  plans:
    - name: web
      manifest: plans/application.yaml
      weight: 8
      replicas: [2, 3, 4, 6, 8]
      values: { priority: standard, cpu: 500m, memory: 2Gi }
    - name: api
      manifest: plans/application.yaml
      weight: 5
      replicas: [2, 3, 4, 6]
      values: { priority: standard, cpu: "1", memory: 4Gi }
    - name: worker
      manifest: plans/application.yaml
      weight: 2
      replicas: [2, 3, 4]
      values: { priority: standard, cpu: "2", memory: 6Gi }
    - name: gateway
      manifest: plans/application.yaml
      weight: 1
      replicas: [3]
      values: { priority: platform, cpu: "1", memory: 2Gi }
    - name: batch
      manifest: plans/batch.yaml
      weight: 3
      replicas: [2, 4, 8]
      values: { cpu: "1", memory: 4Gi }
