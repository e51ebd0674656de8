# Generated from chart/templates/serviceaccount.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quorate
  namespace: quorate-system
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
# Only the Deployment mounts the token, not other pods in this namespace.
automountServiceAccountToken: false
