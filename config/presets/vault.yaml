name: vault
title: Vault (HashiCorp Helm chart)
parts:
- name: servers
  match:
    matchLabels: {app.kubernetes.io/name: vault, component: server}
  cluster: app.kubernetes.io/instance
  role: {key: vault-active, primary: ["true"]}
  initialPrimary: none
  restart: sealed
  engine: vault
  rule: majority
  copies:
    basis: assumed
    text: it uses integrated (Raft) storage
    source: https://developer.hashicorp.com/vault/docs/platform/k8s/helm/examples/ha-with-raft
  why: >-
    With integrated storage, the servers are one Raft group. With other storage, one server
    would be enough, so a majority is the safe assumption.
  remedy:
    spread: {field: server.topologySpreadConstraints}
    replicas: server.ha.replicas
scheduler: {none: true, note: paths are values of the chart}
defaultPlacement: required anti-affinity on hostname
verified:
  by: source
  release: v0.34.1
  source: "hashicorp/vault-helm:templates/server-statefulset.yaml@v0.34.1"
  note: >-
    Pod template; the default affinity is in values.yaml, vault-active in
    templates/server-ha-active-service.yaml; no schedulerName anywhere.
