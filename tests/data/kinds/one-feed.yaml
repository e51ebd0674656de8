apiVersion: quorate.dev/v1alpha1
kind: Infrastructure
domains: [{name: feed}]
hosts: [{selector: {matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}, on: [feed]}]
