# Spread constraints, and nodes with unusual labels.
- name: a spread without a topology key
  spread: [{ maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {} }]
  expect: { unschedulable: missing required label }
- name: a spread over a key that no node has
  spread: [{ maxSkew: 1, topologyKey: nowhere, whenUnsatisfiable: DoNotSchedule, labelSelector: {} }]
  expect: { unschedulable: missing required label }
- name: a spread over a key that half the nodes have
  spread: [{ maxSkew: 1, topologyKey: half, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: odd } } }]
  expect: schedules
- name: a spread over a key of one domain
  spread: [{ maxSkew: 1, topologyKey: everywhere, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: odd } } }]
  expect: schedules
- name: a spread in which every node is its own zone
  spread: [{ maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: odd } } }]
  expect: schedules
- name: a skew of nothing
  spread: [{ maxSkew: 0, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: neighbour } } }]
  expect: schedules
- name: a negative skew
  spread: [{ maxSkew: -1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: odd } } }]
  expect: { unschedulable: didn't match pod topology spread constraints }
- name: a skew of the largest number
  spread: [{ maxSkew: 2147483647, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {} }]
  expect: schedules
- name: a skew of the smallest number
  spread: [{ maxSkew: -2147483648, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {} }]
  expect: { unschedulable: didn't match pod topology spread constraints }
- name: a skew beyond 32 bits
  spread: [{ maxSkew: 2147483648, topologyKey: zone, whenUnsatisfiable: DoNotSchedule }]
  expect: { refused: { field: "spec.topologySpreadConstraints[0].maxSkew", value: expected an integer of 32 bits } }
- name: a skew that is a fraction
  spread: [{ maxSkew: 1.5, topologyKey: zone, whenUnsatisfiable: DoNotSchedule }]
  expect: { refused: { field: "spec.topologySpreadConstraints[0].maxSkew", value: found a fraction } }
- name: more domains wanted than there can be
  metadata: { labels: { app: odd } }
  spread: [{ maxSkew: 1, minDomains: 2147483647, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: placed } } }]
  expect: schedules
- name: fewer domains wanted than none
  spread: [{ maxSkew: 1, minDomains: -1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: odd } } }]
  expect: schedules
- name: a constraint of an unknown kind
  spread: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: Perhaps, labelSelector: {} }]
  expect: schedules
- name: one constraint twice
  spread:
    - { maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: odd } } }
    - { maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: odd } } }
  expect: schedules
- name: an unknown operator in a spread
  spread: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchExpressions: [{ key: app, operator: Near }] } }]
  expect: { unschedulable: '"Near" is not a valid label selector operator' }
- name: an unknown operator in a wish to spread
  spread: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: { matchExpressions: [{ key: app, operator: Near }] } }]
  expect: { unschedulable: '"Near" is not a valid label selector operator' }
- name: unknown policies
  spread: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, nodeAffinityPolicy: Perhaps, nodeTaintsPolicy: "", labelSelector: { matchLabels: { app: odd } } }]
  expect: schedules
- name: match label keys that the pod does not have
  spread: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, matchLabelKeys: [a, "", a], labelSelector: { matchLabels: { app: odd } } }]
  expect: schedules
- name: ten thousand match label keys that the pod has
  generate: many-match-label-keys
  expect: { unschedulable: spec.topologySpreadConstraints }
- name: ten thousand constraints
  generate: many-constraints
  expect: { unschedulable: spec.topologySpreadConstraints }
- name: as many constraints as are allowed
  generate: allowed-constraints
  expect: { unschedulable: missing required label }
- name: constraints that are a map
  spread: { zone: 1 }
  expect: { refused: { field: spec.topologySpreadConstraints, value: map } }
- name: a node that is alone in a zone with an empty name
  node: { metadata: { labels: { zone: "" } } }
  spread: [{ maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: placed } } }]
  expect: schedules
- name: a node that calls itself by the hostname of another
  node: { metadata: { labels: { kubernetes.io/hostname: n0 } } }
  spread: [{ maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: placed } } }]
  expect: schedules
