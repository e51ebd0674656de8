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
