# A node that does not belong to Karpenter, with room for five large members.
apiVersion: v1
kind: Node
metadata:
  name: $scenario-$zone
  labels:
    kubernetes.io/hostname: $scenario-$zone
    topology.kubernetes.io/zone: $zone
    scenario: $scenario
status: { capacity: { cpu: 16, memory: 32Gi, pods: 110 } }
