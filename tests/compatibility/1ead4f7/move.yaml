apiVersion: quorate.dev/v1alpha1
kind: Move
metadata: { name: queue-1, namespace: shop }
spec:
  database: queue
  pod: queue-server-1
  podUid: 5e1c7a52-0d0b-4a0e-9a54-3f6f0c1d2b77
  from: a2
  to: c1
  displaced:
    - { namespace: web, name: front-0, uid: 9b0f3c1e-6f0a-4c53-8d11-7a2e5b4c9d10 }
  needsPerson: [primary]
status:
  phase: MakingRoom
  message: front-0 leaves c1
