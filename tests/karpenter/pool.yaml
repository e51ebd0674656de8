# Each scenario has a namespace and a NodePool of its own.
apiVersion: v1
kind: Namespace
metadata: { name: $scenario }
---
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: { name: $scenario }
spec:
  template:
    metadata: { labels: { scenario: $scenario } }
    spec:
      nodeClassRef: { group: karpenter.kwok.sh, kind: KWOKNodeClass, name: default }
      requirements: [{ key: topology.kubernetes.io/zone, operator: In, values: [a, b, c] }]
  disruption:
    consolidationPolicy: WhenEmptyOrUnderutilized
    consolidateAfter: 0s
    budgets: [{ nodes: 100% }]
