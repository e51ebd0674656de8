# Labels and annotations that an API server would reject, or far too many of them.
- name: a label of a megabyte
  generate: long-label
  expect: { unschedulable: "metadata.labels: the pod needs about" }
- name: a hundred thousand labels
  generate: many-labels
  expect: { unschedulable: "metadata.labels: the pod needs about" }
- name: a label key of a megabyte
  generate: long-label-key
  expect: { unschedulable: "metadata.labels: the pod needs about" }
- name: annotations of a megabyte
  generate: long-annotation
  expect: schedules
- name: a hundred thousand annotations
  generate: many-annotations
  expect: schedules
- name: an empty key
  metadata: { labels: { "": x } }
  expect: schedules
- name: a key with control characters
  metadata: { labels: { "a\e[31m": x } }
  expect: schedules
- name: a value with control characters
  metadata: { labels: { app: "\0\e]0;title\a" } }
  expect: schedules
- name: a value that turns the reading direction
  metadata: { labels: { app: "\u202Eevil" } }
  expect: schedules
- name: a value that is no character
  text: '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"odd","labels":{"app":"\ud800"}}}'
  expect: { refused: { field: metadata.labels.app, value: hex escape } }
- name: bytes that are no text
  generate: not-utf8
  expect: { refused: { field: not UTF-8, value: byte } }
- name: a number for a value
  metadata: { labels: { app: 7 } }
  expect: { refused: { field: metadata.labels.app, value: found a number } }
- name: a truth value for a value
  metadata: { labels: { app: true } }
  expect: { refused: { field: metadata.labels.app, value: found a boolean } }
- name: a list for a value
  metadata: { labels: { app: [a] } }
  expect: { refused: { field: metadata.labels.app, value: found a list } }
- name: a value that is null
  text: |
    { "apiVersion": "v1", "kind": "Pod", "metadata": { "name": "odd", "namespace": "db",
      "labels": { "app": null } }, "spec": { "schedulerName": "quorate" } }
  expect: schedules
- name: labels that are a list
  metadata: { labels: [app] }
  expect: { refused: { field: metadata.labels, value: found a list } }
- name: labels that are null
  metadata: { labels: null }
  expect: schedules
- name: one label twice
  text: |
    { "apiVersion": "v1", "kind": "Pod", "metadata": { "name": "odd", "namespace": "db",
      "labels": { "app": "a", "app": "b" } }, "spec": { "schedulerName": "quorate" } }
  expect: schedules
- name: one label twice in YAML
  text: |
    apiVersion: v1
    kind: Pod
    metadata: { name: odd, labels: { app: a, app: b } }
  expect: { refused: { field: line 3, value: duplicate key } }
- name: one field twice
  text: '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"odd","name":"even"}}'
  expect: { refused: { field: metadata, value: name } }
- name: an annotation that is a number
  metadata: { annotations: { a: 1 } }
  expect: { refused: { field: metadata.annotations.a, value: "1" } }
- name: an annotation of deep JSON
  generate: deep-annotation
  expect: schedules
- name: a node with a hundred thousand labels
  generate: many-node-labels
  expect: schedules
- name: a name with control characters
  metadata: { name: "odd\e[31m" }
  expect: schedules
- name: a name of a megabyte
  generate: long-name
  expect: schedules
- name: no name
  metadata: { name: null }
  expect: { refused: { field: metadata.name, value: missing } }
- name: a name that is a number
  metadata: { name: 7 }
  expect: { refused: { field: metadata.name, value: found a number } }
- name: a namespace that does not exist
  metadata: { namespace: nowhere }
  expect: schedules
