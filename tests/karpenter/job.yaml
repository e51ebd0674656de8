# Its port gives each job a node of its own, on which a member would have room.
apiVersion: v1
kind: Pod
metadata:
  generateName: job-
  labels: { job: "true" }
  annotations: { karpenter.sh/do-not-disrupt: "true" }
spec:
  nodeSelector: { karpenter.sh/nodepool: $scenario-jobs }
  tolerations: [{ key: example.com/jobs, operator: Exists }]
  containers: [{ name: main, image: test.invalid/job, ports: [{ containerPort: 80, hostPort: 80 }] }]
