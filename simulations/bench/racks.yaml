apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: The pods of operators in four unequal racks, without zones.
nodes:
  - {name: a, count: 3, labels: {topology.kubernetes.io/rack: a}, allocatable: {cpu: 31, memory: 125000Mi}}
  - {name: b, count: 3, labels: {topology.kubernetes.io/rack: b}, allocatable: {cpu: 31, memory: 125000Mi}}
  - {name: c, count: 2, labels: {topology.kubernetes.io/rack: c}, allocatable: {cpu: 31, memory: 125000Mi}}
  - {name: d, count: 2, labels: {topology.kubernetes.io/rack: d}, allocatable: {cpu: 31, memory: 125000Mi}}
manifests: [manifests/apps.yaml, manifests/operators.yaml]
