# Generated from chart/templates/resourcequota.yaml.
# Some clusters, such as those of GKE, allow critical pods only in namespaces with a quota for them.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: quorate
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
spec:
  # So many pods never exist: the quota allows them, and limits nothing.
  hard: { pods: 1G }
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [system-cluster-critical]
---
# A hold can have the critical class of its member. A quota delays the pods that it counts, so this one
# counts no others.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: quorate-holds
  namespace: "quorate-holds"
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
spec:
  hard: { pods: 1G }
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values: [system-cluster-critical, system-node-critical]
