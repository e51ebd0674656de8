# Claims, volumes, drivers, CSINodes and capacities.
- name: a claim for less than nothing
  objects: [{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: c, namespace: db }, spec: { resources: { requests: { storage: -1Gi } } } }]
  expect: { refused: { field: spec.resources.requests.storage, value: '"-1Gi"' } }
- name: a claim for no amount
  objects: [{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: c, namespace: db }, spec: { resources: { requests: { storage: lots } } } }]
  expect: { refused: { field: spec.resources.requests.storage, value: '"lots"' } }
- name: a claim without anything
  objects: [{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: c, namespace: db } }]
  expect: schedules
- name: a claim without a name
  objects: [{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { namespace: db } }]
  expect: { refused: { field: metadata.name, value: missing } }
- name: a claim whose access modes are a text
  objects: [{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: c, namespace: db }, spec: { accessModes: ReadWriteOnce } }]
  expect: { refused: { field: spec.accessModes, value: found a string } }
- name: a claim whose selector cannot be read
  objects: [{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: c, namespace: db }, spec: { selector: { matchExpressions: [{ key: a, operator: Near }] } } }]
  expect: schedules
- name: a claim that has lost its volume
  objects: [{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: c, namespace: db, uid: c }, spec: { volumeName: gone }, status: { phase: Lost } }]
  spec: { volumes: [{ name: d, persistentVolumeClaim: { claimName: c } }] }
  expect: { unschedulable: ersistent }
- name: a claim that is being deleted
  objects: [{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: c, namespace: db, uid: c, deletionTimestamp: "2026-01-01T00:00:00Z" } }]
  spec: { volumes: [{ name: d, persistentVolumeClaim: { claimName: c } }] }
  expect: { unschedulable: ersistent }
- name: one claim that is not there by three names
  spec:
    volumes:
      - { name: a, persistentVolumeClaim: { claimName: absent } }
      - { name: b, persistentVolumeClaim: { claimName: absent } }
      - { name: a, persistentVolumeClaim: { claimName: absent } }
  expect: { unschedulable: ersistent }
- name: a claim without a name among the volumes
  spec: { volumes: [{ name: a, persistentVolumeClaim: {} }] }
  expect: { unschedulable: ersistent }
- name: ten thousand claims that are not there
  generate: many-claims
  expect: { unschedulable: "spec.volumes: the pod needs about" }
- name: ten thousand volumes that need nothing
  generate: many-volumes
  expect: { unschedulable: "spec.volumes: the pod needs about" }
- name: a volume of less than nothing
  objects: [{ apiVersion: v1, kind: PersistentVolume, metadata: { name: v }, spec: { capacity: { storage: "-1" } } }]
  expect: { refused: { field: spec.capacity.storage, value: '"-1"' } }
- name: a volume without anything
  objects: [{ apiVersion: v1, kind: PersistentVolume, metadata: { name: v } }]
  expect: schedules
- name: a volume whose nodes cannot be read
  objects:
    - apiVersion: v1
      kind: PersistentVolume
      metadata: { name: v }
      spec: { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: Near }] }] } } }
  expect: schedules
- name: a volume of no node
  objects: [{ apiVersion: v1, kind: PersistentVolume, metadata: { name: v }, spec: { nodeAffinity: { required: { nodeSelectorTerms: [] } } } }]
  expect: schedules
- name: a volume of a claim that is not there
  objects: [{ apiVersion: v1, kind: PersistentVolume, metadata: { name: v }, spec: { claimRef: { namespace: nowhere, name: nobody, uid: none } } }]
  expect: schedules
- name: a volume whose claim is a text
  objects: [{ apiVersion: v1, kind: PersistentVolume, metadata: { name: v }, spec: { claimRef: db/c } }]
  expect: { refused: { field: spec.claimRef, value: found a string } }
- name: two claims that have one volume
  objects:
    - { apiVersion: v1, kind: PersistentVolume, metadata: { name: v }, spec: { capacity: { storage: 1Gi } } }
    - { apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: a, namespace: db, uid: a }, spec: { volumeName: v }, status: { phase: Bound } }
    - { apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: b, namespace: db, uid: b }, spec: { volumeName: v }, status: { phase: Bound } }
  expect: schedules
- name: a class that binds some time or other
  objects: [{ apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: s }, provisioner: p, volumeBindingMode: Sometimes }]
  expect: schedules
- name: a class whose provisioner is a number
  objects: [{ apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: s }, provisioner: 7 }]
  expect: { refused: { field: provisioner, value: found a number } }
- name: a class of ten thousand topologies
  generate: many-topologies
  expect: schedules
- name: two default classes
  objects:
    - { apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: a, annotations: { storageclass.kubernetes.io/is-default-class: "true" } }, provisioner: p }
    - { apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: b, annotations: { storageclass.kubernetes.io/is-default-class: "true" } }, provisioner: p }
  expect: schedules
- name: a driver that takes less than no volumes
  objects: [{ apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: { name: n0 }, spec: { drivers: [{ name: d, allocatable: { count: -1 } }] } }]
  expect: schedules
- name: a driver that takes more volumes than can be counted
  objects: [{ apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: { name: n0 }, spec: { drivers: [{ name: d, allocatable: { count: 2147483648 } }] } }]
  expect: { refused: { field: "spec.drivers[0].allocatable.count", value: expected an integer of 32 bits } }
- name: one driver twice on a node
  objects: [{ apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: { name: n0 }, spec: { drivers: [{ name: d, allocatable: { count: 0 } }, { name: d, allocatable: { count: 9 } }] } }]
  expect: schedules
- name: drivers of a node that is not there
  objects: [{ apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: { name: ghost }, spec: { drivers: null } }]
  expect: schedules
- name: room of less than nothing
  objects: [{ apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: { name: r, namespace: db }, storageClassName: s, capacity: -1Gi }]
  expect: { refused: { field: capacity, value: '"-1Gi"' } }
- name: volumes of less than nothing at most
  objects: [{ apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: { name: r, namespace: db }, storageClassName: s, maximumVolumeSize: -1 }]
  expect: { refused: { field: maximumVolumeSize, value: "-1" } }
- name: room on nodes that cannot be read
  objects: [{ apiVersion: storage.k8s.io/v1, kind: CSIStorageCapacity, metadata: { name: r, namespace: db }, storageClassName: s, nodeTopology: { matchExpressions: [{ key: zone, operator: Near }] } }]
  expect: schedules
- name: an attachment of nothing to a node that is not there
  objects: [{ apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: { name: a }, spec: { attacher: d, nodeName: ghost, source: {} } }]
  expect: schedules
- name: ten thousand attachments
  generate: many-attachments
  expect: schedules
