# Stateless neighbours with 75 CPUs, a quarter of each cluster. Their sizes are an assumption.
apiVersion: apps/v1
kind: Deployment
metadata: {name: reports, namespace: apps}
spec:
  replicas: 13
  selector: {matchLabels: {app: reports}}
  template:
    metadata: {labels: {app: reports}}
    spec:
      containers: [{name: main, image: app, resources: {requests: {cpu: 2000m, memory: 6144Mi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: search, namespace: apps}
spec:
  replicas: 22
  selector: {matchLabels: {app: search}}
  template:
    metadata: {labels: {app: search}}
    spec:
      containers: [{name: main, image: app, resources: {requests: {cpu: 1000m, memory: 4096Mi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: apps}
spec:
  replicas: 40
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers: [{name: main, image: app, resources: {requests: {cpu: 500m, memory: 2048Mi}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: apps}
spec:
  replicas: 28
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: main, image: app, resources: {requests: {cpu: 250m, memory: 512Mi}}}]
