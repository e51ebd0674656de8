apiVersion: quorate.dev/v1alpha1
kind: Infrastructure
levels: [{key: topology.kubernetes.io/zone, global: true}, {key: kubernetes.io/hostname, global: true}]
