apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: csi.quorate.dev}
spec: {attachRequired: false, fsGroupPolicy: File}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: csi}
provisioner: csi.quorate.dev
volumeBindingMode: WaitForFirstConsumer
