# The cluster of a trace with all of its nodes, and with fewer.
apiVersion: quorate.dev/v1alpha1
kind: Experiment
description: A trace at three densities. No pods are deleted.
seed: 1
trace:
  format: openb
  nodes: nodes.csv
  pods: pods.csv
runs:
  - { name: all nodes, nodesPercent: 100 }
  - { name: two thirds, nodesPercent: 67 }
  - { name: one third, nodesPercent: 33 }
