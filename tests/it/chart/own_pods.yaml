# The pods for the test of the admission policy. Each is `idle`, with the fields of its kind and of its case.
idle:
  apiVersion: v1
  kind: Pod
  metadata: { generateName: own- }
  spec:
    priorityClassName: quorate-placeholder
    automountServiceAccountToken: false
    securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
    containers:
      - name: pause
        image: "mirror.example/pause:1"
        securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }

kinds:
  hold:
    metadata: { labels: { quorate.dev/hold: quorate } }
    spec: { priorityClassName: "", schedulingGates: [{ name: quorate.dev/hold }] }
  placeholder:
    metadata: { labels: { quorate.dev/placeholder: "true" } }
    spec: { schedulerName: quorate-placeholder, activeDeadlineSeconds: 600 }
  anchor:
    metadata: { labels: { quorate.dev/anchor: "true" }, annotations: { quorate.dev/member: db/etcd-0 } }
    spec: { nodeName: n1, tolerations: [{ operator: Exists }] }

cases:
  - { kind: hold }
  - { kind: placeholder }
  - { kind: anchor }
  - { kind: hold, spec: { priorityClassName: system-node-critical } }
  - { kind: anchor, spec: { imagePullSecrets: [{ name: mirror }] }, container: { resources: { limits: { cpu: 10m } } } }
  - { kind: anchor, container: { env: [{ name: HTTP_PROXY, value: proxy.example }] } }
  - { kind: anchor, container: { livenessProbe: { exec: { command: [/pause, -v] } }, readinessProbe: { exec: { command: [/pause, -v] } } } }
  # From the leader of the previous release.
  - { kind: hold, container: { image: "registry.k8s.io/pause:3.10" } }
  - { kind: placeholder, spec: { schedulerName: default-scheduler }, container: { image: "registry.k8s.io/pause:3.10" } }

  - { refused: the label, kind: hold, metadata: { labels: null } }
  - { refused: the label, kind: anchor, metadata: { labels: { quorate.dev/anchor: "true", quorate.dev/hold: quorate } } }
  - { refused: the image other is not allowed, kind: anchor, container: { image: other } }
  - { refused: one container, kind: anchor, spec: { containers: [{ name: a, image: a }, { name: b, image: b }] } }
  - { refused: no init containers, kind: anchor, spec: { initContainers: [{ name: a, image: a }] } }
  - { refused: no command, kind: anchor, container: { command: [sh] } }
  - { refused: arguments, kind: anchor, container: { args: [version] } }
  - { refused: probes, kind: anchor, container: { livenessProbe: { exec: { command: [sh] } } } }
  - { refused: probes, kind: anchor, container: { readinessProbe: { exec: { command: [sh] } } } }
  - { refused: probes, kind: anchor, container: { readinessProbe: { exec: { command: [/pause] } } } }
  - { refused: probes, kind: anchor, container: { startupProbe: { exec: { command: [/pause, -v] } } } }
  - { refused: probes, kind: anchor, container: { readinessProbe: { httpGet: { host: other.invalid, port: 80 } } } }
  - { refused: probes, kind: anchor, container: { livenessProbe: { tcpSocket: { host: other.invalid, port: 80 } } } }
  - { refused: probes, kind: anchor, container: { livenessProbe: { grpc: { port: 80 } } } }
  - { refused: hooks, kind: anchor, container: { lifecycle: { postStart: { exec: { command: [sh] } } } } }
  - { refused: ports, kind: anchor, container: { ports: [{ containerPort: 80 }] } }
  - { refused: plain values, kind: anchor, container: { envFrom: [{ secretRef: { name: a } }] } }
  - { refused: plain values, kind: anchor, container: { env: [{ name: A, valueFrom: { secretKeyRef: { name: a, key: a } } }] } }
  - { refused: no token, kind: anchor, spec: { automountServiceAccountToken: null } }
  - { refused: ServiceAccount default, kind: anchor, spec: { serviceAccountName: other } }
  - refused: no volumes
    kind: anchor
    spec:
      volumes:
        - name: data
          ephemeral:
            volumeClaimTemplate:
              spec: { volumeName: tenant, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
  - { refused: finalizers, kind: hold, metadata: { finalizers: [example.com/keep] } }
  - { refused: no privileges, kind: anchor, spec: { hostNetwork: true } }
  - { refused: no privileges, kind: anchor, container: { securityContext: null } }
  - { refused: scheduling gate, kind: hold, spec: { schedulingGates: null } }
  - { refused: scheduling gate, kind: hold, spec: { schedulingGates: null, nodeName: n1 } }
  - { refused: nodeName, kind: placeholder, spec: { nodeName: n1 } }
  - { refused: nodeName, kind: anchor, spec: { nodeName: null } }
  - { refused: PriorityClass, kind: anchor, spec: { priorityClassName: system-node-critical } }
  - { refused: PriorityClass, kind: placeholder, spec: { priorityClassName: "" } }
