# What an engineer who knows Kubernetes would answer about each pending pod in the folder waiting: the
# cause, and a command that helps or a part of the step that a person has to take.
- pod: memory/orders-0
  cause: 'no node has room for it: a1 lacks 5288Mi memory'
  command: >-
    kubectl cordon a1 && echo '{"apiVersion":"policy/v1","deleteOptions":{"preconditions":{"uid":"pod-apps-web-7d9f-aaaaa"}},"kind":"Eviction","metadata":{"name":"web-7d9f-aaaaa"}}' | kubectl create --raw /api/v1/namespaces/apps/pods/web-7d9f-aaaaa/eviction -f - && kubectl uncordon a1
- pod: apart/etcd-3
  cause: it must not share a node with pod etcd-0 on node a1, pod etcd-1 on node b1 and pod etcd-2 on node c1
  manual: add a node
- pod: zone/queue-0
  cause: its volume is in zone c, and c1 lacks 1152Mi memory
  command: >-
    kubectl cordon c1 && echo '{"apiVersion":"policy/v1","deleteOptions":{"preconditions":{"uid":"pod-apps-web-7d9f-ccccc"}},"kind":"Eviction","metadata":{"name":"web-7d9f-ccccc"}}' | kubectl create --raw /api/v1/namespaces/apps/pods/web-7d9f-ccccc/eviction -f - && kubectl uncordon c1
- pod: class/metrics-0
  cause: claim data-metrics-0 has no StorageClass, and no class is the default
  command: >-
    kubectl annotate --overwrite storageclass/zonal storageclass.kubernetes.io/is-default-class=true
- pod: taint/warehouse-0
  cause: 'it does not tolerate the taint dedicated=analytics:NoSchedule'
  command: >-
    kubectl patch --namespace taint statefulset.apps warehouse --type merge --patch '{"spec":{"template":{"spec":{"tolerations":[{"effect":"NoSchedule","key":"dedicated","operator":"Equal","value":"analytics"}]}}}}' && echo '{"apiVersion":"policy/v1","deleteOptions":{"preconditions":{"uid":"pod-taint-warehouse-0"}},"kind":"Eviction","metadata":{"name":"warehouse-0"}}' | kubectl create --raw /api/v1/namespaces/taint/pods/warehouse-0/eviction -f -
- pod: selector/cache-0
  cause: no node has the label disk=sdd, which its node selector requires
  command: >-
    kubectl patch --namespace selector statefulset.apps cache --type merge --patch '{"spec":{"template":{"spec":{"nodeSelector":{"disk":"ssd"}}}}}' && echo '{"apiVersion":"policy/v1","deleteOptions":{"preconditions":{"uid":"pod-selector-cache-0"}},"kind":"Eviction","metadata":{"name":"cache-0"}}' | kubectl create --raw /api/v1/namespaces/selector/pods/cache-0/eviction -f -
- pod: gate/ledger-0
  cause: it has the scheduling gate example.com/licence
  command: >-
    kubectl patch --namespace gate pod/ledger-0 --type json --patch '[{"op":"remove","path":"/spec/schedulingGates"}]'
- pod: scheduler/vault-0
  cause: its schedulerName is stork, and no such scheduler seems to run
  command: >-
    kubectl patch --namespace scheduler statefulset.apps vault --type merge --patch '{"spec":{"template":{"spec":{"schedulerName":"default-scheduler"}}}}' && echo '{"apiVersion":"policy/v1","deleteOptions":{"preconditions":{"uid":"pod-scheduler-vault-0"}},"kind":"Eviction","metadata":{"name":"vault-0"}}' | kubectl create --raw /api/v1/namespaces/scheduler/pods/vault-0/eviction -f -
- pod: claim/blog-5c7b-ddddd
  cause: its claim blog-data does not exist
  command: >-
    echo '{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"blog-data","namespace":"claim"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"10Gi"}},"storageClassName":"zonal"}}' | kubectl create --filename -
- pod: quota/users-1
  cause: ResourceQuota compute allows only requests.memory=1Gi in namespace quota
  command: >-
    kubectl patch --namespace quota resourcequota/compute --type merge --patch '{"spec":{"hard":{"requests.memory":"1536Mi"}}}'
- pod: priority-class/stock-0
  cause: its PriorityClass important does not exist
  command: >-
    kubectl create priorityclass important --value 1000000
- pod: cordon/search-0
  cause: node fast-1, on which it would fit, is cordoned
  command: >-
    kubectl uncordon fast-1
- pod: lost/files-2
  cause: the volume of claim data-files-2 is on node old-1, which no longer exists
  command: >-
    kubectl patch pv/lost-files-2 --type json --patch '[{"op":"test","path":"/spec/claimRef/namespace","value":"lost"},{"op":"add","path":"/spec/persistentVolumeReclaimPolicy","value":"Retain"}]' && kubectl taint nodes a1 b1 quorate.dev/closed-24f4cb9f:NoSchedule && kubectl delete --namespace lost pvc/data-files-2 --wait=false && echo '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"files-2"}}' | kubectl create --raw /api/v1/namespaces/lost/pods/files-2/eviction -f - && kubectl taint nodes a1 b1 quorate.dev/closed-24f4cb9f:NoSchedule-
- pod: policy/ledger-3
  cause: no zone may have more than 1 of the 4 members of policy/ledger
  manual: add a node in another zone
- pod: priority/payments-0
  cause: it needs the room of pod report-a, which has a lower priority and leaves node a1 soon
  command: >-
    kubectl describe --namespace priority pod/payments-0
- pod: large/lake-0
  cause: it requests 200Gi memory, and the largest node that it may use has 32Gi
  command: >-
    kubectl edit --namespace large statefulset.apps lake
- pod: device/vectors-0
  cause: it requests nvidia.com/gpu, which no node has
  command: >-
    kubectl get daemonsets --all-namespaces
- pod: port/pg-0
  cause: pod proxy uses the host port 5432 of node a1
  manual: pod proxy
- pod: affinity/graph-0
  cause: no node has the label topology.kubernetes.io/zone=d, which its node affinity requires
  command: >-
    kubectl patch --namespace affinity statefulset.apps graph --type merge --patch '{"spec":{"template":{"spec":{"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"topology.kubernetes.io/zone","operator":"In","values":["a"]}]}]}}}}}}}' && echo '{"apiVersion":"policy/v1","deleteOptions":{"preconditions":{"uid":"pod-affinity-graph-0"}},"kind":"Eviction","metadata":{"name":"graph-0"}}' | kubectl create --raw /api/v1/namespaces/affinity/pods/graph-0/eviction -f -
- pod: volume/mail-0
  cause: the PersistentVolume deleted of claim data-mail-0 does not exist
  manual: restore the data from a backup
- pod: no-class/forum-0
  cause: claim data-forum-0 has the StorageClass fast, which does not exist
  command: >-
    kubectl patch --dry-run=client --output json storageclass/zonal --type merge --patch '{"metadata":{"annotations":null,"name":"fast","resourceVersion":null,"uid":null}}' | kubectl create --filename -
- pod: provisioner/wiki-0
  cause: example.com/nfs has not created a volume for claim data-wiki-0
  command: >-
    kubectl describe --namespace provisioner pvc/data-wiki-0
- pod: near/session-0
  cause: it must be near pods with app=cachee, and there are none
  command: >-
    kubectl patch --namespace near statefulset.apps session --type merge --patch '{"spec":{"template":{"spec":{"affinity":{"podAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"podAffinityTerm":{"labelSelector":{"matchLabels":{"app":"cachee"}},"topologyKey":"kubernetes.io/hostname"},"weight":100}],"requiredDuringSchedulingIgnoredDuringExecution":null}}}}}}' && echo '{"apiVersion":"policy/v1","deleteOptions":{"preconditions":{"uid":"pod-near-session-0"}},"kind":"Eviction","metadata":{"name":"session-0"}}' | kubectl create --raw /api/v1/namespaces/near/pods/session-0/eviction -f -
- pod: operator/facts-1
  cause: 'it does not tolerate the taint dedicated=analytics:NoSchedule'
  command: >-
    kubectl patch --namespace operator pod/facts-1 --type json --patch '[{"op":"add","path":"/spec/tolerations","value":[{"effect":"NoSchedule","key":"dedicated","operator":"Equal","value":"analytics"}]}]'
- pod: spread/events-2
  cause: it can only go to node c1, which lacks 104Mi memory
  command: >-
    kubectl cordon c1 && echo '{"apiVersion":"policy/v1","deleteOptions":{"preconditions":{"uid":"pod-apps-web-7d9f-ccccc"}},"kind":"Eviction","metadata":{"name":"web-7d9f-ccccc"}}' | kubectl create --raw /api/v1/namespaces/apps/pods/web-7d9f-ccccc/eviction -f - && kubectl uncordon c1
- pod: account/audit-0
  cause: its ServiceAccount audit does not exist
  command: >-
    kubectl create serviceaccount --namespace account audit
- pod: security/legacy-0
  cause: 'the API server rejects it: violates PodSecurity "restricted:latest": runAsNonRoot != true (pod or container "db" must set securityContext.runAsNonRoot=true)'
  command: >-
    kubectl edit --namespace security statefulset.apps legacy
