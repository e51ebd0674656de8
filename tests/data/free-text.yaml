# Made-up objects with a password in each free text, for tests/it/free_text.rs.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cache
  namespace: shop
  creationTimestamp: "2026-01-01T00:00:00Z"
  annotations:
    kubectl.kubernetes.io/last-applied-configuration: '{"password": "invented-password"}'
spec:
  replicas: 3
  selector: {matchLabels: {app: cache}}
  volumeClaimTemplates:
    - metadata: {name: data, annotations: {note: invented-password}}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata: {labels: {app: cache}, annotations: {note: invented-password}}
    spec:
      tolerations: [{key: pool, operator: Exists, tolerationSeconds: 5}]
      containers:
        - name: redis
          image: redis:7
          command: [sh, -c, "redis-cli -a invented-password ping; DB_HOST=me:invented-password@db exec redis-server"]
          args: [--requirepass, invented-password, --masterauth=invented-password]
          workingDir: /invented-password
          env:
            - {name: REDIS_PASSWORD, value: invented-password}
            - {name: DATABASE_URL, value: "postgres://me:invented-password@db/shop"}
            - {name: DB_HOST, value: "Server=db;Pass=invented-password"}
            - {name: POSTGRESQL_HOST, value: "host=db password = invented-password"}
            - {name: SPILO_CONFIGURATION, value: "password: invented-password"}
          ports: [{containerPort: 6379}]
          readinessProbe: {exec: {command: [redis-cli, -a, invented-password]}}
          livenessProbe: {httpGet: {path: /invented-password, port: 80, httpHeaders: [{name: Token, value: invented-password}]}}
          lifecycle: {preStop: {exec: {command: [echo, invented-password]}}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes:
        - {name: share, csi: {driver: smb, volumeAttributes: {options: invented-password}}}
        - {name: flex, flexVolume: {driver: cifs, options: {password: invented-password}}}
        - {name: git, gitRepo: {repository: "https://me:invented-password@example.com/a"}}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {kubernetes.io/hostname: n1}, annotations: {note: invented-password}}
spec: {providerID: invented-password}
status:
  allocatable: {cpu: 8, memory: 8Gi, pods: 110}
  conditions: [{type: Ready, status: "True", message: invented-password}]
---
apiVersion: v1
kind: Pod
metadata:
  name: cache-0
  namespace: shop
  labels: {app: cache}
  annotations: {note: invented-password}
  ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: cache, controller: true}]
spec:
  nodeName: n1
  containers: [{name: redis, image: "redis:7", args: [--requirepass, invented-password], env: [{name: TOKEN, value: invented-password}]}]
status:
  phase: Running
  containerStatuses:
    - name: redis
      state: {waiting: {reason: CrashLoopBackOff, message: invented-password}}
      lastState: {terminated: {exitCode: 1, message: invented-password}}
---
apiVersion: v1
kind: Event
metadata: {name: cache-0.1, namespace: shop}
involvedObject: {kind: Pod, namespace: shop, name: cache-0}
type: Warning
reason: Unhealthy
message: "Readiness probe failed: invented-password"
---
apiVersion: v1
kind: Event
metadata: {name: cache.1, namespace: shop}
involvedObject: {kind: StatefulSet, namespace: shop, name: other}
type: Normal
reason: FailedCreate
message: invented-password
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: share}
spec:
  capacity: {storage: 1Gi}
  mountOptions: [password=invented-password]
  csi: {driver: smb, volumeHandle: share, volumeAttributes: {options: invented-password}}
status: {message: invented-password}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: share}
provisioner: smb
parameters: {restuserkey: invented-password}
mountOptions: [password=invented-password]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: cache, namespace: shop, annotations: {note: invented-password}}
spec: {maxUnavailable: 0, selector: {matchLabels: {app: cache}}}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: quota, namespace: shop, annotations: {note: invented-password}}
spec: {hard: {pods: 50}}
---
apiVersion: quorate.dev/v1alpha1
kind: PlacementPolicy
metadata: {name: cache, namespace: shop, annotations: {note: invented-password}}
spec: {selector: {matchLabels: {app: cache}}, patience: 5m, levels: [{key: kubernetes.io/hostname, mode: Preferred}]}
---
apiVersion: quorate.dev/v1alpha1
kind: DumpInfo
forbidden: []
answers: []
---
apiVersion: v1
kind: Secret
metadata: {name: login, namespace: shop}
stringData: {password: invented-password}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: shop}
data: {redis.conf: requirepass invented-password}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders, namespace: shop, annotations: {note: invented-password}}
spec:
  instances: 2
  description: invented-password
  affinity: {tolerations: [{key: pool}], nodeSelector: {}}
  resources: {requests: {}}
  bootstrap: {initdb: {postInitSQL: ["CREATE USER a PASSWORD 'invented-password'"]}}
  postgresql: {parameters: {ldapbindpasswd: invented-password}}
  env: [{name: TOKEN, value: invented-password}]
status: {phaseReason: invented-password, conditions: [{type: Ready, message: invented-password}]}
---
apiVersion: elasticsearch.k8s.elastic.co/v1
kind: Elasticsearch
metadata: {name: search, namespace: shop}
spec:
  nodeSets:
    - name: all
      count: 3
      config: {bind_password: invented-password}
      podTemplate: {spec: {containers: [{name: elasticsearch, env: [{name: TOKEN, value: invented-password}]}]}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: queue, namespace: shop}
spec:
  chart: {spec: {chart: rabbitmq}}
  values: {auth: {password: invented-password}}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: wiki, namespace: argocd}
spec:
  destination: {namespace: wiki}
  source:
    repoURL: https://me:invented-password@example.com/wiki.git
    path: chart
    helm: {values: "password: invented-password", parameters: [{name: password, value: invented-password}]}
