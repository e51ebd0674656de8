# The kinds of disks and the priorities of the platform.
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: zonal }
provisioner: zonal.example.com
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: local }
provisioner: local.example.com
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: network }
provisioner: network.example.com
volumeBindingMode: WaitForFirstConsumer
---
# Other pods preempt these, but the autoscaler still adds nodes for them.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: batch }
value: -5
---
# Databases and most applications.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: standard }
value: 0
---
# Gateways, without which no application is reached.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: platform }
value: 1000
