# What all scenarios share.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: network }
provisioner: stand-in.quorate.dev
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: karpenter.kwok.sh/v1alpha1
kind: KWOKNodeClass
metadata: { name: default }
spec: { nodeRegistrationDelay: 20s }
---
# What the chart creates for holds and placeholders.
apiVersion: v1
kind: Namespace
metadata:
  name: quorate-holds
  labels: { pod-security.kubernetes.io/enforce: restricted }
---
apiVersion: v1
kind: Namespace
metadata:
  name: quorate-placeholders
  labels: { pod-security.kubernetes.io/enforce: restricted }
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: { name: quorate-placeholder }
value: -1
preemptionPolicy: Never
