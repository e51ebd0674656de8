# Nodes with missing or invalid resources, and pods that request resources that do not exist.
- name: a node that offers nothing
  node: { status: { allocatable: null, capacity: null } }
  expect: schedules
- name: a node without a status
  node: { status: null }
  expect: schedules
- name: a node that offers less than nothing
  node: { status: { allocatable: { cpu: "-4" } } }
  expect: { refused: { field: status.allocatable.cpu, value: '"-4"' } }
- name: a node that has less than nothing
  node: { status: { capacity: { memory: "-1Gi" } } }
  expect: { refused: { field: status.capacity.memory, value: '"-1Gi"' } }
- name: a node that offers no pods
  node: { status: { allocatable: { cpu: "64", memory: 1Ti, pods: "0" } } }
  spec: { nodeSelector: { odd: node } }
  expect: { unschedulable: Too many pods }
- name: a node that offers half a pod
  node:
    spec: { taints: [{ key: odd, effect: NoSchedule }] }
    status: { allocatable: { cpu: "64", memory: 1Ti, pods: "0.5" } }
  spec: { nodeSelector: { odd: node }, tolerations: [{ key: odd, operator: Exists }] }
  expect: schedules
- name: a node that offers more than it has
  node: { status: { capacity: { cpu: "1" }, allocatable: { cpu: "64" } } }
  requests: { cpu: "32" }
  expect: schedules
- name: a node that has everything and offers nothing
  node: { status: { capacity: { cpu: "64" }, allocatable: { cpu: "0" } } }
  spec: { nodeSelector: { odd: node } }
  expect: { unschedulable: Insufficient cpu }
- name: a node of the largest size
  node:
    status:
      allocatable:
        { cpu: "9223372036854775807", memory: "9223372036854775807", pods: "9223372036854775807" }
  requests: { cpu: "1000000", memory: 1Pi }
  expect: schedules
- name: an amount of a node that is a text
  node: { status: { allocatable: { cpu: many } } }
  expect: { refused: { field: status.allocatable.cpu, value: '"many"' } }
- name: amounts of a node that are a list
  node: { status: { allocatable: ["4"] } }
  expect: { refused: { field: status.allocatable, value: found a list } }
- name: no requests at all
  requests: null
  expect: schedules
- name: no containers at all
  spec: { containers: null }
  expect: schedules
- name: an empty list of containers
  spec: { containers: [] }
  expect: schedules
- name: a container that is null
  spec: { containers: [null] }
  expect: { refused: { field: "spec.containers[0]", value: "null" } }
- name: a container that is a text
  spec: { containers: [nginx] }
  expect: { refused: { field: "spec.containers[0]", value: found a string } }
- name: limits without requests
  spec: { containers: [{ name: c, resources: { limits: { cpu: "1" } } }] }
  expect: schedules
- name: limits of more than there is, without requests
  spec: { containers: [{ name: c, resources: { limits: { cpu: "1000" } } }] }
  requests: null
  expect: { unschedulable: Insufficient cpu }
  watched: schedules
- name: a request of nothing
  requests: { cpu: "0", memory: "0" }
  expect: schedules
- name: an extended resource that no node offers
  requests: { example.com/gpu: "1" }
  expect: { unschedulable: Insufficient example.com/gpu }
- name: an extended resource of nothing
  requests: { example.com/gpu: "0" }
  expect: schedules
- name: half an extended resource
  requests: { example.com/gpu: "0.5" }
  expect: { unschedulable: Insufficient example.com/gpu }
- name: a resource without a domain
  requests: { gpu: "1" }
  expect: schedules
- name: a resource without a name
  requests: { "": "1" }
  expect: schedules
- name: a resource with control characters
  requests: { "example.com/\e[31m": "1" }
  expect: schedules
- name: a resource with a very long name
  generate: long-resource
  expect: { unschedulable: "spec.containers: the pod needs about" }
- name: ten thousand resources
  generate: many-resources
  expect: { unschedulable: spec.containers }
- name: hundreds of resources of nothing
  generate: many-zero-resources
  expect: schedules
- name: huge pages that no node offers
  requests: { hugepages-2Mi: 4Mi }
  expect: { unschedulable: Insufficient hugepages-2Mi }
- name: huge pages of a size that does not exist
  requests: { hugepages-: 4Mi }
  expect: { unschedulable: Insufficient hugepages- }
- name: containers that together need more than 64 bits
  spec:
    containers:
      - { name: a, resources: { requests: { memory: "9223372036854775807" } } }
      - { name: b, resources: { requests: { memory: "9223372036854775807" } } }
  expect: { unschedulable: Insufficient memory }
- name: an overhead of everything
  spec: { overhead: { cpu: "9223372036854775807" } }
  expect: { unschedulable: Insufficient cpu }
- name: a negative overhead
  spec: { overhead: { cpu: "-1" } }
  expect: { refused: { field: spec.overhead.cpu, value: '"-1"' } }
- name: a pod that asks for less than its containers
  spec: { resources: { requests: { cpu: 1m } } }
  requests: { cpu: "2" }
  expect: schedules
- name: a pod that asks for more than there is
  spec: { resources: { requests: { cpu: "2000" } } }
  expect: { unschedulable: Insufficient cpu }
- name: a pod that asks for less than nothing
  spec: { resources: { requests: { cpu: "-2000" } } }
  expect: { refused: { field: spec.resources.requests.cpu, value: '"-2000"' } }
- name: a start that asks for more than there is
  spec: { initContainers: [{ name: i, resources: { requests: { cpu: "2000" } } }] }
  expect: { unschedulable: Insufficient cpu }
- name: a thousand containers
  generate: many-containers
  expect: { unschedulable: "spec.containers: the pod needs about" }
- name: a thousand containers, each with a status
  generate: many-statuses
  expect: { unschedulable: "spec.containers: the pod needs about" }
- name: a placed pod with amounts of more than 64 bits
  objects:
    - apiVersion: v1
      kind: Pod
      metadata: { name: giant, namespace: db, uid: giant }
      spec:
        nodeName: n1
        containers:
          - { name: a, resources: { requests: { memory: "9223372036854775807" } } }
          - { name: b, resources: { requests: { memory: "9223372036854775807" } } }
  expect: schedules
- name: a placed pod that would give its node back more than it has
  objects:
    - apiVersion: v1
      kind: Pod
      metadata: { name: giver, namespace: db, uid: giver }
      spec:
        nodeName: n1
        containers: [{ name: a, resources: { requests: { cpu: "-1000" } } }]
  expect: { refused: { field: requests.cpu, value: '"-1000"' } }
- name: a host port that cannot be
  spec: { containers: [{ name: c, ports: [{ hostPort: -1 }, { hostPort: 70000 }] }] }
  expect: schedules
- name: a host port of more than 32 bits
  spec: { containers: [{ name: c, ports: [{ hostPort: 4294967296 }] }] }
  expect: { refused: { field: "ports[0].hostPort", value: expected an integer of 32 bits } }
- name: ten thousand host ports
  generate: many-ports
  expect: { unschedulable: "spec.containers: the pod needs about" }
