# Pods in rare, outdated or impossible states.
- name: a pod that is being deleted
  metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" }
  expect: { unschedulable: being deleted }
- name: a pod that was deleted before there were clocks
  metadata: { deletionTimestamp: "0001-01-01T00:00:00Z" }
  expect: { unschedulable: being deleted }
- name: a pod with a finalizer
  metadata: { finalizers: [example.com/never] }
  expect: schedules
- name: a pod behind a gate
  spec: { schedulingGates: [{ name: example.com/wait }] }
  expect: { unschedulable: example.com/wait }
- name: a pod behind a gate without a name
  spec: { schedulingGates: [{}] }
  expect: { unschedulable: waiting for scheduling gates }
- name: a pod behind ten thousand gates
  generate: many-gates
  expect: { unschedulable: waiting for scheduling gates }
- name: a pod that has succeeded
  status: { phase: Succeeded }
  expect: ignored
- name: a pod that has failed
  status: { phase: Failed }
  expect: ignored
- name: a phase that does not exist
  status: { phase: Confused }
  expect: schedules
- name: a pod that runs nowhere
  status: { phase: Running }
  expect: schedules
- name: a pod that is bound and pending
  spec: { nodeName: n0 }
  status: { phase: Pending }
  expect: ignored
- name: a pod on a node that is not there
  spec: { nodeName: absent }
  expect: ignored
- name: a mirror of a static pod
  metadata: { annotations: { kubernetes.io/config.mirror: x } }
  spec: { nodeName: n1 }
  expect: ignored
- name: a pod nominated to a node that is not there
  status: { nominatedNodeName: ghost }
  expect: schedules
- name: a pod nominated to a node that is full of another
  objects:
    - apiVersion: v1
      kind: Pod
      metadata: { name: first, namespace: db, uid: u-first }
      spec: { priority: 5, containers: [{ name: c, resources: { requests: { cpu: "3900m" } } }] }
      status: { nominatedNodeName: n1 }
  status: { nominatedNodeName: n1 }
  expect: schedules
- name: the highest priority
  spec: { priority: 2147483647 }
  expect: schedules
- name: the lowest priority
  spec: { priority: -2147483648 }
  expect: schedules
- name: a priority beyond 32 bits
  spec: { priority: 2147483648 }
  expect: { refused: { field: spec.priority, value: expected an integer of 32 bits } }
- name: a priority that is a text
  spec: { priority: high }
  expect: { refused: { field: spec.priority, value: found a string } }
- name: a creation time that is null
  metadata: { creationTimestamp: null }
  expect: schedules
- name: a creation at the end of time
  metadata: { creationTimestamp: "9999-12-30T00:00:00Z" }
  expect: schedules
- name: a creation after the end of time
  metadata: { creationTimestamp: "99999-01-01T00:00:00Z" }
  expect: { refused: { field: metadata.creationTimestamp, value: expected a time } }
- name: a creation on the thirtieth of February
  metadata: { creationTimestamp: "2026-02-30T00:00:00Z" }
  expect: { refused: { field: metadata.creationTimestamp, value: expected a time } }
- name: a creation that is a number
  metadata: { creationTimestamp: 1700000000 }
  expect: { refused: { field: metadata.creationTimestamp, value: found a number } }
- name: a resource version that is no number
  metadata: { resourceVersion: newest }
  expect: schedules
- name: a generation below zero
  metadata: { generation: -1 }
  expect: schedules
- name: a generation beyond 64 bits
  metadata: { generation: 9223372036854775808 }
  expect: { refused: { field: metadata.generation, value: expected an integer of 64 bits } }
- name: a pod without a spec
  spec: null
  expect: schedules
  watched: ignored
- name: a spec that is a list
  pod: { spec: [] }
  expect: { refused: { field: spec, value: found a list } }
- name: metadata that is a text
  pod: { metadata: odd }
  expect: { refused: { field: metadata, value: odd } }
- name: a status that is a text
  status: running
  expect: { refused: { field: status, value: found a string } }
- name: a claim that is not there
  spec: { volumes: [{ name: d, persistentVolumeClaim: { claimName: absent } }] }
  expect: { unschedulable: ersistent }
- name: a volume that is null
  spec: { volumes: [null] }
  expect: { refused: { field: "spec.volumes[0]", value: "null" } }
- name: a volume of two kinds
  spec: { volumes: [{ name: d, emptyDir: {}, persistentVolumeClaim: { claimName: absent } }] }
  expect: { unschedulable: ersistent }
- name: a claim for devices
  spec: { resourceClaims: [{ name: gpu }] }
  expect: { unschedulable: spec.resourceClaims }
- name: a PodGroup that does not exist
  spec: { schedulingGroup: { podGroupName: g } }
  expect: { unschedulable: 'PodGroup "g" is not known' }
- name: a condition that is null
  status: { conditions: [null] }
  expect: { refused: { field: "status.conditions[0]", value: "null" } }
- name: ten thousand conditions
  generate: many-pod-conditions
  expect: schedules
- name: fields that nobody knows
  spec: { flux: { capacitor: 88 } }
  expect: schedules
- name: a field in small letters
  spec: { nodename: n0 }
  expect: schedules
