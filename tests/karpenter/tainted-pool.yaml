# A pool for jobs in zone c. Only its taint keeps the members away.
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: { name: $scenario-jobs }
spec:
  template:
    metadata: { labels: { scenario: $scenario } }
    spec:
      nodeClassRef: { group: karpenter.kwok.sh, kind: KWOKNodeClass, name: default }
      requirements: [{ key: topology.kubernetes.io/zone, operator: In, values: [c] }]
      taints: [{ key: example.com/jobs, effect: NoSchedule }]
