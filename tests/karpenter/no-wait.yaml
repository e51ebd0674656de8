# The third member starts in an unsafe zone, so that repair has to ask for a node and move it.
apiVersion: quorate.dev/v1alpha1
kind: PlacementPolicy
metadata: {name: network}
spec:
  selector:
    matchLabels: {app.kubernetes.io/instance: network}
  patience: 0s
