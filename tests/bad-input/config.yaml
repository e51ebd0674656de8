# Configurations and experiments.
- name: an unknown field of the configuration
  config: "paralelism: 3"
  expect: { refused: { field: paralelism, value: unknown field } }
- name: a plugin twice
  config: "profiles: [{ plugins: { filter: { enabled: [{ name: NodeAffinity }, { name: NodeAffinity }] } } }]"
  expect: { refused: { field: "filter.enabled[1].name", value: NodeAffinity } }
- name: a negative weight
  config: "profiles: [{ plugins: { score: { enabled: [{ name: NodeAffinity, weight: -1 }] } } }]"
  expect: { refused: { field: "score.enabled[0].weight", value: "-1" } }
- name: a weight of nothing
  config: "profiles: [{ plugins: { score: { disabled: [{ name: NodeAffinity }], enabled: [{ name: NodeAffinity, weight: 0 }] } } }]"
  expect: schedules
- name: the largest weight
  config: "profiles: [{ plugins: { score: { disabled: [{ name: NodeAffinity }], enabled: [{ name: NodeAffinity, weight: 2147483647 }] } } }]"
  expect: schedules
- name: a weight of a plugin beyond 32 bits
  config: "profiles: [{ plugins: { score: { enabled: [{ name: NodeAffinity, weight: 9999999999 }] } } }]"
  expect: { refused: { field: "score.enabled[0].weight", value: "9999999999" } }
- name: an empty configuration
  rawConfig: ""
  expect: { refused: { field: the document, value: not a mapping } }
- name: a configuration that is a list
  rawConfig: "[]"
  expect: { refused: { field: the document, value: not a mapping } }
- name: a configuration of another version
  rawConfig: "apiVersion: quorate.dev/v9\nkind: SchedulerConfiguration\n"
  expect: { refused: { field: apiVersion, value: quorate.dev/v9 } }
- name: two configurations in one file
  rawConfig: "apiVersion: quorate.dev/v1alpha1\nkind: SchedulerConfiguration\n---\nkind: x\n"
  expect: { refused: { field: not readable as YAML, value: document } }
- name: a configuration of a hundred megabytes
  generate: huge-config
  expect: { refused: { field: config.yaml, value: bytes } }
- name: a configuration as deep as the sea
  generate: deep-config
  expect: { refused: { field: not readable as YAML, value: "" } }
- name: a configuration that grows by its aliases
  generate: laughing-config
  expect: { refused: { field: not readable as YAML, value: "" } }
- name: no profile at all
  config: "profiles: []"
  expect: schedules
- name: two profiles of one name
  config: "profiles: [{ schedulerName: a }, { schedulerName: a }]"
  expect: { refused: { field: "profiles[1].schedulerName", value: '"a"' } }
- name: a profile of no name
  config: "profiles: [{ schedulerName: '' }]"
  expect: { refused: { field: "profiles[0].schedulerName", value: "" } }
- name: no plugin left
  config: "profiles: [{ plugins: { multiPoint: { disabled: [{ name: '*' }] } } }]"
  expect: { refused: { field: queueSort, value: "[]" } }
- name: arguments of a plugin out of range
  config: "profiles: [{ pluginConfig: [{ name: InterPodAffinity, args: { hardPodAffinityWeight: 101 } }] }]"
  expect: { refused: { field: hardPodAffinityWeight, value: "101" } }
- name: a back-off of a century
  config: "podInitialBackoffSeconds: 3153600000\npodMaxBackoffSeconds: 3153600000"
  spec: { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector: { matchExpressions: [{ key: a, operator: Near }] } }] } } }
  expect: { unschedulable: not a valid label selector operator }
- name: an unknown field of an experiment
  experiment: "nodse: []"
  expect: { refused: { field: nodse, value: "" } }
- name: an experiment of no nodes
  experiment: "nodes: []"
  expect: { refused: { field: nodes, value: none } }
- name: a group of no nodes
  experiment: "nodes: [{ name: a, count: 0, allocatable: { cpu: '1' } }]"
  expect: { refused: { field: "nodes[0].count", value: "0" } }
- name: a group of a negative number of nodes
  experiment: "nodes: [{ name: a, count: -1, allocatable: { cpu: '1' } }]"
  expect: { refused: { field: count, value: "-1" } }
- name: a group of four thousand million nodes
  experiment: "nodes: [{ name: a, count: 4294967295, allocatable: { cpu: '1' } }]"
  expect: { refused: { field: "nodes[0].count", value: "4294967295" } }
- name: too many groups of the largest size
  generate: many-groups
  expect: { refused: { field: nodes, value: "50000" } }
- name: a group that offers less than nothing
  experiment: "nodes: [{ name: a, count: 1, allocatable: { cpu: '-1' } }]"
  expect: { refused: { field: cpu, value: "-1" } }
- name: more than all nodes
  experiment: "nodes: [{ name: a, count: 1, allocatable: { cpu: '1' } }]\nruns: [{ name: r, nodesPercent: 101 }]"
  expect: { refused: { field: "runs[0].nodesPercent", value: "101" } }
- name: a manifest that is not there
  experiment: "nodes: [{ name: a, count: 1, allocatable: { cpu: '1' } }]\nmanifests: [absent.yaml]"
  expect: { refused: { field: absent.yaml, value: "" } }
- name: a trace that is not there
  experiment: "trace: { format: openb, nodes: absent.csv, pods: absent.csv }"
  expect: { refused: { field: absent.csv, value: "" } }
- name: a trace of an unknown format
  experiment: "trace: { format: borg, nodes: a.csv, pods: b.csv }"
  expect: { refused: { field: trace.format, value: borg } }
