# Applications that stay beside a service in zone a. They are three tenths of the stateless load.
apiVersion: apps/v1
kind: Deployment
metadata: {name: batch, namespace: apps}
spec:
  replicas: 32
  selector: {matchLabels: {app: batch}}
  template:
    metadata: {labels: {app: batch}}
    spec:
      nodeSelector: {topology.kubernetes.io/zone: a}
      containers: [{name: main, image: app, resources: {requests: {cpu: 1000m, memory: 4096Mi}}}]
