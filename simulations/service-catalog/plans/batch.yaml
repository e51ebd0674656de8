# Workers of a queue, with a low priority and without a budget.
apiVersion: apps/v1
kind: Deployment
metadata: { name: batch }
spec:
  selector:
    matchLabels: &labels
      app: batch
  template:
    metadata: { labels: *labels }
    spec:
      priorityClassName: batch
      containers:
        - name: batch
          image: example.com/batch:1
          resources:
            requests: { cpu: "$(cpu)", memory: "$(memory)" }
