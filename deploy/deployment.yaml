# Generated from chart/templates/deployment.yaml.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quorate
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
spec:
  # One replica schedules. The others take over if it fails.
  replicas: 2
  strategy:
    # A new replica takes the room of an old one, so that an upgrade also ends on full nodes.
    rollingUpdate: { maxSurge: 0, maxUnavailable: 1 }
  selector:
    matchLabels:
      app.kubernetes.io/name: quorate
      app.kubernetes.io/instance: quorate
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quorate
        app.kubernetes.io/instance: quorate
    spec:
      serviceAccountName: quorate
      automountServiceAccountToken: true
      priorityClassName: quorate
      # Prefer different nodes, so that one failure does not stop all replicas.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: quorate
                    app.kubernetes.io/instance: quorate
      # Enough time to complete bindings and release the lease.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: quorate
          image: quorate:0.1.0
          imagePullPolicy: IfNotPresent
          args: [run, --config=/etc/quorate/quorate.yaml, --log-format=json, --log-level=info, --leader-elect-own-namespace=quorate-system, --placeholder-priority-class=quorate-placeholder, --secure-port=10261]
          ports:
            - { name: https, containerPort: 10261 }
          livenessProbe:
            httpGet: { path: /livez, port: https, scheme: HTTPS }
          readinessProbe:
            httpGet: { path: /readyz, port: https, scheme: HTTPS }
          resources:
            # The request equals the limit, so that the kubelet evicts other pods first.
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - { name: config, mountPath: /etc/quorate, readOnly: true }
      volumes:
        - name: config
          configMap: { name: quorate-config }
