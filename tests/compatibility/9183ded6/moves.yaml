apiVersion: quorate.dev/v1alpha1
kind: Move
metadata: { name: cache-1, namespace: shop, labels: { quorate.dev/command: plan } }
spec: { kind: swap, partner: cache-4, database: cache, pod: cache-3, podUid: 7c2d1b0e-3a55-4f7e-8c19-0e6b5d4a3f21, from: b1, to: c1 }
status: { phase: Evicting, message: cache-3 and cache-4 exchange their masters }
---
apiVersion: quorate.dev/v1alpha1
kind: Move
metadata: { name: etcd-1, namespace: shop, labels: { quorate.dev/command: plan } }
spec: { kind: rebuild, database: etcd, pod: etcd-2, podUid: 2f8e6d4c-1b0a-4978-a6c5-d4e3f2a1b0c9, to: c1 }
status: { phase: Returning, message: etcd-2 gets a new volume }
---
apiVersion: quorate.dev/v1alpha1
kind: Move
metadata: { name: queue-1, namespace: shop, labels: { quorate.dev/command: plan } }
spec:
  kind: switchover
  partner: queue-server-0
  database: queue
  pod: queue-server-1
  podUid: 5e1c7a52-0d0b-4a0e-9a54-3f6f0c1d2b77
  from: a2
  to: c1
status:
  phase: Succeeded
  message: queue-server-1 is the primary
