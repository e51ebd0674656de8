apiVersion: quorate.dev/v1alpha1
kind: Timeline
days: 30

manifests: [../../service-catalog/classes.yaml, ../classes.yaml]
drivers:
  - { name: zonal.example.com, topologyKeys: [topology.kubernetes.io/zone] }
  - { name: local.example.com, topologyKeys: [kubernetes.io/hostname] }
  - { name: network.example.com }

drains: 15
upgrades: 1
parallelDrains: 3
outages:
  - { level: kubernetes.io/hostname, count: 3, duration: 1h }
  - { level: topology.kubernetes.io/zone, count: 1, duration: 6h }
autoscaler: { extraNodes: 10, minNodes: 1 }

databases:
  initial: 30
  orders: 30
  scalings: 8
  deletions: 30
  lostDisks: 3
  plans:
    - name: mysql
      manifest: ../../service-catalog/plans/mysql.yaml
      weight: 3
      replicas: [3, 5]
      values: { disk: zonal, cpu: "2", memory: 8Gi }
    - name: postgresql
      manifest: ../../service-catalog/plans/postgresql.yaml
      weight: 3
      replicas: [2, 3]
      values: { disk: zonal, cpu: "2", memory: 8Gi }
    - name: mongodb
      manifest: ../../service-catalog/plans/mongodb.yaml
      weight: 1
      replicas: [5, 3]
      values: { disk: zonal, cpu: "3", memory: 12Gi }
    - name: redis
      manifest: ../../service-catalog/plans/redis.yaml
      weight: 2
      replicas: [3]
      values: { disk: network, cpu: "1", memory: 4Gi }
    - name: mariadb
      manifest: ../../service-catalog/plans/mariadb.yaml
      weight: 2
      replicas: [3]
      values: { disk: network, cpu: "2", memory: 8Gi }
    - name: etcd
      manifest: ../plans/etcd.yaml
      weight: 2
      replicas: [3]
      values: { disk: zonal, cpu: "1", memory: 4Gi }

applications:
  fillPercent: 95
  replacements: 60
  rollouts: 40
  plans:
    - name: web
      manifest: ../../service-catalog/plans/application.yaml
      weight: 4
      replicas: [2, 3, 4, 6]
      values: { priority: application, cpu: "1", memory: 4Gi }
    - name: cached
      manifest: ../plans/cached.yaml
      weight: 4
      replicas: [2, 3, 4]
      values: { priority: application, cpu: "2", memory: 6Gi }
    - name: gateway
      manifest: ../../service-catalog/plans/application.yaml
      weight: 1
      replicas: [3]
      values: { priority: platform, cpu: "1", memory: 2Gi }
    - name: batch
      manifest: ../../service-catalog/plans/batch.yaml
      weight: 2
      replicas: [2, 4, 8]
      values: { cpu: "1", memory: 4Gi }
