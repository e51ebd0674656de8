# Node affinity and pod affinity: malformed, contradictory, or far too much of it.
- name: no term at all
  spec: { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [] } } } }
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: a term without conditions
  spec: { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{}] } } } }
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: a selector that is null
  spec: { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: null } } }
  expect: schedules
- name: an unknown operator on nodes
  required: [{ key: zone, operator: Near, values: [z0] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: an operator in small letters
  required: [{ key: zone, operator: in, values: [z0] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: greater than a text
  required: [{ key: size, operator: Gt, values: [large] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: greater than a number beyond 64 bits
  required: [{ key: size, operator: Gt, values: ["99999999999999999999"] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: greater than two numbers
  required: [{ key: size, operator: Gt, values: ["1", "2"] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: one of nothing
  required: [{ key: zone, operator: In, values: [] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: exists with a value
  required: [{ key: zone, operator: Exists, values: [z0] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: a key that is none
  required: [{ key: "a b", operator: Exists }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: a value that is none
  required: [{ key: zone, operator: In, values: ["a b"] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: terms that contradict each other
  required: [{ key: zone, operator: In, values: [z0] }, { key: zone, operator: NotIn, values: [z0] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: a node that is not there
  fields: [{ key: metadata.name, operator: In, values: [absent] }]
  expect: { unschedulable: "didn't satisfy plugin" }
- name: two nodes at once
  fields:
    - { key: metadata.name, operator: In, values: [n0] }
    - { key: metadata.name, operator: In, values: [n1] }
  expect: { unschedulable: pod affinity terms conflict }
- name: no node by name
  fields: [{ key: metadata.name, operator: In, values: [] }]
  expect: { unschedulable: pod affinity terms conflict }
- name: a field that nodes do not have
  fields: [{ key: spec.taints, operator: In, values: [x] }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: a field that exists
  fields: [{ key: metadata.name, operator: Exists }]
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: operators that are numbers
  required: [{ key: zone, operator: 7 }]
  expect: { refused: { field: "matchExpressions[0].operator", value: found a number } }
- name: a node selector that is a list
  spec: { nodeSelector: [zone] }
  expect: { refused: { field: spec.nodeSelector, value: found a list } }
- name: a node selector of nobody
  spec: { nodeSelector: { zone: nowhere } }
  expect: { unschedulable: "didn't match Pod's node affinity/selector" }
- name: ten thousand node selector terms
  generate: many-node-terms
  expect: { unschedulable: spec.affinity.nodeAffinity }
- name: a hundred thousand values of one condition
  generate: many-values
  expect: { unschedulable: "spec.affinity: the pod needs about" }
- name: a preferred term that cannot be read
  spec:
    affinity:
      nodeAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
          - { weight: 1, preference: { matchExpressions: [{ key: zone, operator: Near }] } }
  expect: { unschedulable: not a valid node selector operator }
- name: a weight of the largest number
  spec:
    affinity:
      nodeAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
          - { weight: 2147483647, preference: { matchExpressions: [{ key: zone, operator: Exists }] } }
          - { weight: -2147483648, preference: { matchExpressions: [{ key: zone, operator: In, values: [z1] }] } }
  expect: schedules
- name: a weight beyond 32 bits
  spec:
    affinity:
      nodeAffinity:
        preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 2147483648, preference: {} }]
  expect: { refused: { field: "[0].weight", value: expected an integer of 32 bits } }
- name: ten thousand preferred terms
  generate: many-preferred-terms
  expect: { unschedulable: spec.affinity.nodeAffinity }
- name: pod affinity without a selector
  affinity: [{ topologyKey: kubernetes.io/hostname }]
  expect: { unschedulable: didn't match pod affinity rules }
- name: pod anti-affinity without a selector
  antiAffinity: [{ topologyKey: kubernetes.io/hostname }]
  expect: schedules
- name: pod anti-affinity towards everybody
  antiAffinity: [{ topologyKey: everywhere, labelSelector: {}, namespaceSelector: {} }]
  expect: { unschedulable: didn't match pod anti-affinity rules }
- name: pod affinity towards nobody
  affinity: [{ topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: nobody } } }]
  expect: { unschedulable: didn't match pod affinity rules }
- name: pod affinity towards itself
  metadata: { labels: { app: odd } }
  affinity: [{ topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: odd } } }]
  expect: schedules
- name: pod anti-affinity towards itself
  metadata: { labels: { app: odd } }
  antiAffinity: [{ topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: odd } } }]
  expect: schedules
- name: pod affinity and anti-affinity towards the same pods
  affinity: [{ topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: placed } } }]
  antiAffinity: [{ topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: placed } } }]
  expect: { unschedulable: didn't match pod anti-affinity rules }
- name: an unknown operator on pods
  antiAffinity: [{ topologyKey: zone, labelSelector: { matchExpressions: [{ key: app, operator: Near }] } }]
  expect: { unschedulable: '"Near" is not a valid label selector operator' }
- name: a label value that is none in a selector
  antiAffinity: [{ topologyKey: zone, labelSelector: { matchLabels: { app: "-x-" } } }]
  expect: { unschedulable: '"-x-" is not a valid label value' }
- name: a selector with a value of a megabyte
  generate: long-selector-value
  expect: { unschedulable: "spec.affinity: the pod needs about" }
- name: an empty topology key
  antiAffinity: [{ topologyKey: "", labelSelector: { matchLabels: { app: placed } } }]
  expect: schedules
- name: a topology key that no node has
  affinity: [{ topologyKey: nowhere, labelSelector: { matchLabels: { app: placed } } }]
  expect: { unschedulable: didn't match pod affinity rules }
- name: ten thousand terms
  generate: many-terms
  expect: { unschedulable: spec.affinity.podAntiAffinity }
- name: ten thousand terms of ten thousand topology keys
  generate: many-topology-keys
  expect: { unschedulable: spec.affinity.podAntiAffinity }
- name: as many broad terms as are allowed
  generate: broad-terms
  expect: schedules
- name: as many topology keys as are allowed
  generate: allowed-topology-keys
  expect: schedules
- name: a term with a hundred thousand namespaces
  generate: many-namespaces
  expect: { unschedulable: "spec.affinity: the pod needs about" }
- name: a term with ten thousand conditions
  generate: many-conditions
  expect: { unschedulable: spec.affinity.podAntiAffinity }
- name: affinity that is a list
  spec: { affinity: [] }
  expect: { refused: { field: spec.affinity, value: found a list } }
- name: affinity that is a text
  spec: { affinity: near }
  expect: { refused: { field: spec.affinity, value: found a string } }
- name: ten thousand tolerations
  generate: many-tolerations
  expect: { unschedulable: spec.tolerations }
- name: as many tolerations as are allowed
  generate: allowed-tolerations
  expect: schedules
- name: a toleration with an unknown operator
  spec: { tolerations: [{ key: a, operator: Maybe, effect: Sometimes }] }
  expect: schedules
- name: a taint with an unknown effect
  node: { spec: { taints: [{ key: a, effect: Sometimes }] } }
  expect: schedules
