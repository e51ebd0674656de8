apiVersion: apps/v1
kind: StatefulSet
metadata: {name: "ring$(number)-a"}
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector:
    matchLabels: &rack {cassandra.datastax.com/cluster: "ring$(number)", cassandra.datastax.com/datacenter: dc, cassandra.datastax.com/rack: a}
  template:
    metadata: {labels: *rack}
    spec:
      nodeSelector: {topology.kubernetes.io/zone: a}
      containers: [{name: main, image: cassandra, resources: {requests: {cpu: 3, memory: 12000Mi}}}]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *rack}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: "ring$(number)-b"}
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector:
    matchLabels: &rack {cassandra.datastax.com/cluster: "ring$(number)", cassandra.datastax.com/datacenter: dc, cassandra.datastax.com/rack: b}
  template:
    metadata: {labels: *rack}
    spec:
      nodeSelector: {topology.kubernetes.io/zone: b}
      containers: [{name: main, image: cassandra, resources: {requests: {cpu: 3, memory: 12000Mi}}}]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *rack}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: "ring$(number)-c"}
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector:
    matchLabels: &rack {cassandra.datastax.com/cluster: "ring$(number)", cassandra.datastax.com/datacenter: dc, cassandra.datastax.com/rack: c}
  template:
    metadata: {labels: *rack}
    spec:
      nodeSelector: {topology.kubernetes.io/zone: c}
      containers: [{name: main, image: cassandra, resources: {requests: {cpu: 3, memory: 12000Mi}}}]
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: *rack}}]
