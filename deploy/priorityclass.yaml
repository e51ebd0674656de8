# Generated from chart/templates/priorityclass.yaml.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: quorate
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
description: The replicas of Quorate, and its holds for new volumes. They get free room first, and never evict a pod.
# The highest value that is not reserved for the system.
value: 1000000000
preemptionPolicy: Never
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: quorate-placeholder
  labels:
    app.kubernetes.io/name: quorate
    app.kubernetes.io/instance: quorate
description: Placeholders of Quorate. They give way to ordinary pods, and never evict one.
# The Cluster Autoscaler adds no node for pods below -10.
value: -1
preemptionPolicy: Never
