# A pod that nobody removes: it has the priority of the members, and no controller.
apiVersion: v1
kind: Pod
metadata:
  name: filler-$zone
  labels: { filler: "true" }
  annotations: { karpenter.sh/do-not-disrupt: "true" }
spec:
  nodeSelector: { scenario: $scenario, topology.kubernetes.io/zone: $zone }
  containers: [{ name: main, image: test.invalid/filler, resources: { requests: { cpu: $cpu } } }]
