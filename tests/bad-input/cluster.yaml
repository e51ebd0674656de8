# Clusters that are full, inconsistent or empty.
- name: a cluster without nodes
  cluster: none
  expect: { unschedulable: no nodes available to schedule pods }
- name: a cluster of one node
  cluster: one
  expect: schedules
- name: a cluster that is cordoned
  cluster: cordoned
  expect: { unschedulable: node(s) were unschedulable }
- name: a cluster with a taint on every node
  cluster: tainted
  expect: { unschedulable: "node(s) had untolerated taint" }
- name: a cluster of nodes without labels
  cluster: unlabelled
  expect: schedules
- name: a cluster that is full
  cluster: full
  expect: { unschedulable: Insufficient cpu }
- name: a node without a name
  node: { metadata: { name: null } }
  expect: { refused: { field: metadata.name, value: missing } }
- name: a node without metadata
  node: { metadata: null }
  expect: { refused: { field: metadata.name, value: missing } }
- name: a node of the name of another
  node: { metadata: { name: n0 } }
  expect: { refused: { field: Node n0, value: already defined } }
- name: a node with a namespace
  node: { metadata: { namespace: db } }
  expect: schedules
- name: a pod of the name of another
  objects: [{ apiVersion: v1, kind: Pod, metadata: { name: before, namespace: db, uid: again }, spec: { schedulerName: quorate } }]
  expect: { refused: { field: Pod db/before, value: already defined } }
- name: a pod with the uid of another
  metadata: { uid: u-before }
  expect: { refused: { field: metadata.uid, value: u-before } }
- name: a node with ten thousand images
  generate: many-images
  expect: schedules
- name: a node with images of negative size
  node: { status: { images: [{ names: [a], sizeBytes: -9223372036854775808 }, { names: [a, a], sizeBytes: 9223372036854775807 }] } }
  spec: { containers: [{ name: c, image: a }] }
  expect: schedules
- name: a node with a thousand taints
  generate: many-taints
  expect: schedules
- name: a taint that is null
  node: { spec: { taints: [null] } }
  expect: { refused: { field: "spec.taints[0]", value: "null" } }
- name: a node that is cordoned by a text
  node: { spec: { unschedulable: "yes" } }
  expect: { refused: { field: spec.unschedulable, value: found a string } }
- name: a namespace that is a pod
  objects: [{ apiVersion: v1, kind: Namespace, metadata: { name: db }, spec: { containers: [] } }]
  expect: schedules
- name: a kind that is unknown
  objects: [{ apiVersion: example.com/v1, kind: Widget, metadata: { name: w } }]
  expect: schedules
- name: a kind that is a number
  objects: [{ apiVersion: v1, kind: 7, metadata: { name: w } }]
  expect: { refused: { field: kind, value: found a number } }
- name: an object without a kind
  objects: [{ apiVersion: v1, metadata: { name: w } }]
  expect: { refused: { field: kind, value: missing } }
- name: a list within a list
  objects: [{ apiVersion: v1, kind: List, items: [] }]
  expect: { refused: { field: "items[", value: List } }
- name: a node of half a cluster
  text: '{"apiVersion":"v1","kind":"Node","metadata":{"name":"n'
  expect: { refused: { field: line 1, value: EOF } }
- name: an empty file
  text: ""
  expect: ignored
- name: a file of nothing but a number
  text: "7"
  expect: { refused: { field: document 1, value: a number } }
- name: a page of HTML
  text: "<html><body>503 Service Unavailable</body></html>"
  expect: { refused: { field: document 1, value: found a string } }
- name: a million brackets
  generate: deep-json
  expect: { refused: { field: document 1, value: line 1 } }
- name: a spec as deep as the sea
  generate: deep-spec
  expect: { refused: { field: spec, value: found a list } }
- name: a YAML of deep lists
  generate: deep-yaml
  expect: { refused: { field: document 1, value: "line" } }
- name: a YAML that grows by its aliases
  generate: billion-laughs
  expect: { refused: { field: document 1, value: "line" } }
- name: a YAML tag of another language
  text: "!!python/object:os.system\n- rm"
  expect: { refused: { field: document 1, value: "" } }
- name: a list whose items are a text
  text: '{"apiVersion":"v1","kind":"List","items":"none"}'
  expect: { refused: { field: items, value: found a string } }
- name: a list with a hole
  text: '{"apiVersion":"v1","kind":"List","items":[null]}'
  expect: { refused: { field: "items[0]", value: "null" } }
- name: five thousand nodes that vanish
  generate: vanishing-nodes
  expect: schedules
