# Owners and the workloads that create pods.
- name: an owner that owns itself
  metadata: { uid: u-odd, ownerReferences: [{ apiVersion: v1, kind: Pod, name: odd, uid: u-odd, controller: true }] }
  expect: schedules
- name: owners in a circle
  metadata: { uid: u-odd, ownerReferences: [{ apiVersion: apps/v1, kind: ReplicaSet, name: a, uid: u-a, controller: true }] }
  objects:
    - apiVersion: apps/v1
      kind: ReplicaSet
      metadata: { name: a, namespace: db, uid: u-a, ownerReferences: [{ kind: ReplicaSet, name: b, uid: u-b, controller: true }] }
      spec: { replicas: 0 }
    - apiVersion: apps/v1
      kind: ReplicaSet
      metadata: { name: b, namespace: db, uid: u-b, ownerReferences: [{ kind: ReplicaSet, name: a, uid: u-a, controller: true }] }
      spec: { replicas: 0 }
  expect: schedules
- name: an owner that is not there
  metadata: { ownerReferences: [{ apiVersion: apps/v1, kind: StatefulSet, name: gone, uid: u-gone, controller: true }] }
  expect: schedules
- name: an owner of another namespace
  metadata: { ownerReferences: [{ apiVersion: apps/v1, kind: StatefulSet, name: other/set, uid: u-x, controller: true }] }
  expect: schedules
- name: two owners that both control
  metadata:
    ownerReferences:
      - { apiVersion: apps/v1, kind: StatefulSet, name: a, uid: u-a, controller: true }
      - { apiVersion: apps/v1, kind: ReplicaSet, name: b, uid: u-b, controller: true }
  expect: schedules
- name: an owner without anything
  metadata: { ownerReferences: [{}] }
  expect: schedules
- name: an owner that is null
  metadata: { ownerReferences: [null] }
  expect: { refused: { field: "metadata.ownerReferences[0]", value: "null" } }
- name: owners that are a map
  metadata: { ownerReferences: { a: b } }
  expect: { refused: { field: metadata.ownerReferences, value: map } }
- name: ten thousand owners
  generate: many-owners
  expect: schedules
- name: a set of nobody
  workload: { kind: StatefulSet, replicas: 0 }
  expect: schedules
- name: a set of one
  workload: { kind: StatefulSet, replicas: 1 }
  expect: schedules
- name: a set of less than nobody
  workload: { kind: StatefulSet, replicas: -1 }
  expect: { refused: { field: spec.replicas, value: "-1" } }
- name: a set of two thousand million
  workload: { kind: StatefulSet, replicas: 2147483647 }
  expect: { refused: { field: spec.replicas, value: "2147483647" } }
- name: a deployment of two thousand million
  workload: { kind: Deployment, replicas: 2147483647 }
  expect: { refused: { field: spec.replicas, value: "2147483647" } }
- name: a replica set of two thousand million
  workload: { kind: ReplicaSet, replicas: 2147483647 }
  expect: { refused: { field: spec.replicas, value: "2147483647" } }
- name: a job of two thousand million
  workload: { kind: Job, parallelism: 2147483647 }
  expect: { refused: { field: spec.parallelism, value: "2147483647" } }
- name: a job of less than nothing
  workload: { kind: Job, parallelism: 1, completions: -5 }
  expect: { refused: { field: spec.completions, value: "-5" } }
- name: a job without a template
  workload: { kind: Job, parallelism: 3, template: null }
  expect: schedules
- name: replicas beyond 32 bits
  workload: { kind: StatefulSet, replicas: 2147483648 }
  expect: { refused: { field: spec.replicas, value: expected an integer of 32 bits } }
- name: replicas that are a text
  workload: { kind: StatefulSet, replicas: three }
  expect: { refused: { field: spec.replicas, value: found a string } }
- name: replicas that are null
  workload: { kind: StatefulSet, replicas: null }
  expect: schedules
- name: a thousand sets of the largest size
  generate: many-workloads
  expect: { refused: { field: pods, value: "200000" } }
- name: ordinals that start at the largest number
  workload: { kind: StatefulSet, replicas: 2, ordinals: { start: 2147483647 } }
  expect: schedules
- name: ordinals that start below zero
  workload: { kind: StatefulSet, replicas: 2, ordinals: { start: -2147483648 } }
  expect: schedules
- name: a set without a template
  workload: { kind: StatefulSet, replicas: 3, template: null }
  expect: schedules
- name: a set with an empty template
  workload: { kind: StatefulSet, replicas: 3, template: {} }
  expect: schedules
- name: a set without a selector
  workload: { kind: StatefulSet, replicas: 1, selector: null }
  expect: schedules
- name: a set that selects everything
  workload: { kind: StatefulSet, replicas: 1, selector: {} }
  expect: schedules
- name: a set whose selector cannot be read
  workload: { kind: StatefulSet, replicas: 1, selector: { matchExpressions: [{ key: a, operator: Near }] } }
  expect: schedules
- name: a set with two claims of one name
  workload: { kind: StatefulSet, replicas: 1, volumeClaimTemplates: [{ metadata: { name: d } }, { metadata: { name: d } }] }
  expect: schedules
- name: a set whose selector has ten thousand conditions
  generate: many-set-conditions
  expect: { unschedulable: have 10000 conditions; at most 256 are supported }
- name: a service that selects everything
  objects: [{ apiVersion: v1, kind: Service, metadata: { name: all, namespace: db }, spec: { selector: {} } }]
  expect: schedules
- name: a service without a selector
  objects: [{ apiVersion: v1, kind: Service, metadata: { name: none, namespace: db }, spec: { selector: null } }]
  expect: schedules
- name: ten thousand services
  generate: many-services
  expect: schedules
- name: a priority class that is not there
  spec: { priorityClassName: absent }
  expect: schedules
- name: two global priority classes
  objects:
    - { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: { name: a }, value: 1, globalDefault: true }
    - { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: { name: b }, value: 2, globalDefault: true }
  expect: schedules
- name: a daemon set whose affinity cannot be read
  objects:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: { name: d, namespace: db }
      spec:
        template:
          spec:
            affinity:
              nodeAffinity:
                requiredDuringSchedulingIgnoredDuringExecution:
                  nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: Near }] }]
            containers: [{ name: c }]
  expect: schedules
