# A stateless service with a budget.
apiVersion: apps/v1
kind: Deployment
metadata: { name: application }
spec:
  selector:
    matchLabels: &labels
      app: application
  template:
    metadata: { labels: *labels }
    spec:
      priorityClassName: $(priority)
      containers:
        - name: application
          image: example.com/application:1
          resources:
            requests: { cpu: "$(cpu)", memory: "$(memory)" }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: application }
spec:
  maxUnavailable: 25%
  selector:
    matchLabels:
      app: application
