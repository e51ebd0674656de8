# Generated from config/presets: what `quorate presets admission --with-spread` prints for each
# preset, and the custom resources that `quorate presets rbac` lists.
admission:
  aerospike:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-aerospike-nodes
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: aerospike.com/cr
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app: aerospike-cluster
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['aerospike.com/cr'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'aerospike-cluster'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['aerospike.com/cr'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'aerospike-cluster'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-aerospike-nodes
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-aerospike-nodes
  cockroach-operator:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-cockroach-operator-nodes
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/component: database
            app.kubernetes.io/name: cockroachdb
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/component': 'database', 'app.kubernetes.io/name': 'cockroachdb'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/component': 'database', 'app.kubernetes.io/name': 'cockroachdb'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-cockroach-operator-nodes
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-cockroach-operator-nodes
  consul:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-consul-servers
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: release
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app: consul
            component: server
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'consul', 'component': 'server'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'consul', 'component': 'server'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-consul-servers
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-consul-servers
  crunchy-postgres:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-crunchy-postgres-instances
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: postgres-operator.crunchydata.com/cluster
            operator: Exists
          - key: postgres-operator.crunchydata.com/instance-set
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            postgres-operator.crunchydata.com/data: postgres
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['postgres-operator.crunchydata.com/cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'postgres-operator.crunchydata.com/data': 'postgres'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'postgres-operator.crunchydata.com/instance-set', operator: 'Exists'}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['postgres-operator.crunchydata.com/cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'postgres-operator.crunchydata.com/data': 'postgres'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'postgres-operator.crunchydata.com/instance-set', operator: 'Exists'}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-crunchy-postgres-instances
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-crunchy-postgres-instances
  dragonfly:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-dragonfly-replicas
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: app
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/name: dragonfly
            app.kubernetes.io/part-of: dragonfly
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'dragonfly', 'app.kubernetes.io/part-of': 'dragonfly'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'dragonfly', 'app.kubernetes.io/part-of': 'dragonfly'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-dragonfly-replicas
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-dragonfly-replicas
  etcd-cozystack:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-etcd-cozystack-members
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: app.kubernetes.io/instance
            operator: Exists
          - key: batch.kubernetes.io/job-name
            operator: DoesNotExist
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/managed-by: etcd-operator
            app.kubernetes.io/name: etcd
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/managed-by': 'etcd-operator', 'app.kubernetes.io/name': 'etcd'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'batch.kubernetes.io/job-name', operator: 'DoesNotExist'}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/managed-by': 'etcd-operator', 'app.kubernetes.io/name': 'etcd'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'batch.kubernetes.io/job-name', operator: 'DoesNotExist'}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-etcd-cozystack-members
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-etcd-cozystack-members
  etcd-operator:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-etcd-operator-members
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: app
            operator: Exists
          - key: controller
            operator: Exists
          - key: pod-anti-affinity
            operator: DoesNotExist
          - key: pod-template-hash
            operator: DoesNotExist
          - key: app.kubernetes.io/name
            operator: DoesNotExist
          - key: batch.kubernetes.io/job-name
            operator: DoesNotExist
          - key: quorate.dev/break-glass
            operator: DoesNotExist
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['controller'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'app', operator: 'Exists'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'pod-anti-affinity', operator: 'DoesNotExist'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'pod-template-hash', operator: 'DoesNotExist'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'app.kubernetes.io/name', operator: 'DoesNotExist'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'batch.kubernetes.io/job-name', operator: 'DoesNotExist'}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['controller'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'app', operator: 'Exists'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'pod-anti-affinity', operator: 'DoesNotExist'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'pod-template-hash', operator: 'DoesNotExist'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'app.kubernetes.io/name', operator: 'DoesNotExist'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'batch.kubernetes.io/job-name', operator: 'DoesNotExist'}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-etcd-operator-members
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-etcd-operator-members
  kubeadm-etcd:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-kubeadm-etcd-members
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            component: etcd
            tier: control-plane
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['tier'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'component': 'etcd'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['tier'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'component': 'etcd'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-kubeadm-etcd-members
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-kubeadm-etcd-members
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-kubeadm-etcd-openshift
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app: etcd
            etcd: "true"
            k8s-app: etcd
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['k8s-app'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'etcd', 'etcd': 'true'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['k8s-app'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'etcd', 'etcd': 'true'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-kubeadm-etcd-openshift
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-kubeadm-etcd-openshift
  mariadb-operator:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-mariadb-operator-mariadb
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: app.kubernetes.io/instance
            operator: Exists
          - key: helm.sh/chart
            operator: DoesNotExist
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/name: mariadb
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-mariadb-operator-mariadb
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-mariadb-operator-mariadb
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-mariadb-operator-first-mariadb
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: batch.kubernetes.io/job-name
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/name: mariadb
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'app.kubernetes.io/name', operator: 'In', values: ['mariadb']}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'app.kubernetes.io/name', operator: 'In', values: ['mariadb']}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-mariadb-operator-first-mariadb
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-mariadb-operator-first-mariadb
  opensearch:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-opensearch-cluster-managers
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: opensearch.org/opensearch-cluster
            operator: Exists
          - key: opensearch.org/opensearch-nodepool
            operator: Exists
          - key: opensearch.role
            operator: In
            values:
            - cluster_manager
            - master
          - key: quorate.dev/break-glass
            operator: DoesNotExist
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['opensearch.org/opensearch-cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'opensearch.org/opensearch-nodepool', operator: 'Exists'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'opensearch.role', operator: 'In', values: ['cluster_manager', 'master']}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['opensearch.org/opensearch-cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'opensearch.org/opensearch-nodepool', operator: 'Exists'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'opensearch.role', operator: 'In', values: ['cluster_manager', 'master']}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-opensearch-cluster-managers
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-opensearch-cluster-managers
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-opensearch-data
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: opensearch.org/opensearch-cluster
            operator: Exists
          - key: opensearch.org/opensearch-nodepool
            operator: Exists
          - key: opensearch.role
            operator: NotIn
            values:
            - cluster_manager
            - master
          - key: quorate.dev/break-glass
            operator: DoesNotExist
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['opensearch.org/opensearch-cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'opensearch.org/opensearch-nodepool', operator: 'Exists'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'opensearch.role', operator: 'NotIn', values: ['cluster_manager', 'master']}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['opensearch.org/opensearch-cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'opensearch.org/opensearch-nodepool', operator: 'Exists'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'opensearch.role', operator: 'NotIn', values: ['cluster_manager', 'master']}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-opensearch-data
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-opensearch-data
  percona-postgresql:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-percona-postgresql-instances
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: postgres-operator.crunchydata.com/cluster
            operator: Exists
          - key: postgres-operator.crunchydata.com/instance-set
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/name: percona-postgresql
            postgres-operator.crunchydata.com/data: postgres
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['postgres-operator.crunchydata.com/cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'percona-postgresql', 'postgres-operator.crunchydata.com/data': 'postgres'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'postgres-operator.crunchydata.com/instance-set', operator: 'Exists'}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['postgres-operator.crunchydata.com/cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'percona-postgresql', 'postgres-operator.crunchydata.com/data': 'postgres'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'postgres-operator.crunchydata.com/instance-set', operator: 'Exists'}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-percona-postgresql-instances
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-percona-postgresql-instances
  pulsar:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-pulsar-zookeeper
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app: pulsar
            component: zookeeper
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'pulsar', 'component': 'zookeeper'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'pulsar', 'component': 'zookeeper'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-pulsar-zookeeper
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-pulsar-zookeeper
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-pulsar-bookies
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app: pulsar
            component: bookie
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'pulsar', 'component': 'bookie'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'pulsar', 'component': 'bookie'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-pulsar-bookies
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-pulsar-bookies
  qdrant:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-qdrant-peers
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app: qdrant
            app.kubernetes.io/name: qdrant
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'qdrant', 'app.kubernetes.io/name': 'qdrant'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'qdrant', 'app.kubernetes.io/name': 'qdrant'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-qdrant-peers
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-qdrant-peers
  redis-ot:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-redis-ot-shards
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: role
            operator: In
            values:
            - leader
            - follower
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            redis_setup_type: cluster
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'redis_setup_type': 'cluster'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'role', operator: 'In', values: ['leader', 'follower']}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['cluster'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'redis_setup_type': 'cluster'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'role', operator: 'In', values: ['leader', 'follower']}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-redis-ot-shards
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-redis-ot-shards
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-redis-ot-replication
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            redis_setup_type: replication
            role: replication
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'redis_setup_type': 'replication', 'role': 'replication'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'redis_setup_type': 'replication', 'role': 'replication'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-redis-ot-replication
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-redis-ot-replication
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-redis-ot-sentinel
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            redis_setup_type: sentinel
            role: sentinel
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'redis_setup_type': 'sentinel', 'role': 'sentinel'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'redis_setup_type': 'sentinel', 'role': 'sentinel'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-redis-ot-sentinel
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-redis-ot-sentinel
  redis-spotahome:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-redis-spotahome-redis
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/component: redis
            app.kubernetes.io/part-of: redis-failover
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['redisfailovers.databases.spotahome.com/name'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/component': 'redis', 'app.kubernetes.io/part-of': 'redis-failover'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['redisfailovers.databases.spotahome.com/name'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/component': 'redis', 'app.kubernetes.io/part-of': 'redis-failover'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-redis-spotahome-redis
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-redis-spotahome-redis
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-redis-spotahome-sentinel
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/component: sentinel
            app.kubernetes.io/part-of: redis-failover
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['redisfailovers.databases.spotahome.com/name'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/component': 'sentinel', 'app.kubernetes.io/part-of': 'redis-failover'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['redisfailovers.databases.spotahome.com/name'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/component': 'sentinel', 'app.kubernetes.io/part-of': 'redis-failover'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-redis-spotahome-sentinel
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-redis-spotahome-sentinel
  scylladb:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-scylladb-datacenter
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: scylla/rack
            operator: Exists
          - key: scylla-operator.scylladb.com/pod-type
            operator: NotIn
            values:
            - cleanup-job
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/managed-by: scylla-operator
            app.kubernetes.io/name: scylla
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['scylla/cluster', 'scylla/datacenter'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/managed-by': 'scylla-operator', 'app.kubernetes.io/name': 'scylla'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'scylla/rack', operator: 'Exists'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'scylla-operator.scylladb.com/pod-type', operator: 'NotIn', values: ['cleanup-job']}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['scylla/cluster', 'scylla/datacenter'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/managed-by': 'scylla-operator', 'app.kubernetes.io/name': 'scylla'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'scylla/rack', operator: 'Exists'}, Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'scylla-operator.scylladb.com/pod-type', operator: 'NotIn', values: ['cleanup-job']}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-scylladb-datacenter
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-scylladb-datacenter
  solr:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-solr-nodes
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: solr-cloud
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            technology: solr-cloud
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['solr-cloud'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'technology': 'solr-cloud'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['solr-cloud'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'technology': 'solr-cloud'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-solr-nodes
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-solr-nodes
  stackgres:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-stackgres-instances
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: stackgres.io/cluster-name
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app: StackGresCluster
            stackgres.io/cluster: "true"
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['stackgres.io/cluster-name'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'StackGresCluster', 'stackgres.io/cluster': 'true'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['stackgres.io/cluster-name'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'StackGresCluster', 'stackgres.io/cluster': 'true'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-stackgres-instances
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-stackgres-instances
  typesense:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-typesense-nodes
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            quorate.dev/preset: typesense
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-typesense-nodes
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-typesense-nodes
  valkey:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-valkey-shards
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: valkey.io/cluster
            operator: Exists
          - key: valkey.io/shard-index
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['valkey.io/cluster', 'valkey.io/shard-index'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['valkey.io/cluster', 'valkey.io/shard-index'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-valkey-shards
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-valkey-shards
  valkey-hyperspike:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-valkey-hyperspike-nodes
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: app.kubernetes.io/instance
            operator: Exists
          - key: valkey.io/cluster
            operator: DoesNotExist
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/component: valkey
            app.kubernetes.io/name: valkey
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/component': 'valkey', 'app.kubernetes.io/name': 'valkey'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'valkey.io/cluster', operator: 'DoesNotExist'}]}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/component': 'valkey', 'app.kubernetes.io/name': 'valkey'}, matchExpressions: [Object.spec.topologySpreadConstraints.labelSelector.matchExpressions{key: 'valkey.io/cluster', operator: 'DoesNotExist'}]}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-valkey-hyperspike-nodes
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-valkey-hyperspike-nodes
  vault:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-vault-servers
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/name: vault
            component: server
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'vault', 'component': 'server'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['app.kubernetes.io/instance'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'vault', 'component': 'server'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-vault-servers
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-vault-servers
  vitess:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-vitess-shard
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: planetscale.com/shard
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            planetscale.com/component: vttablet
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['planetscale.com/cluster', 'planetscale.com/keyspace', 'planetscale.com/shard'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'planetscale.com/component': 'vttablet'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['planetscale.com/cluster', 'planetscale.com/keyspace', 'planetscale.com/shard'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'planetscale.com/component': 'vttablet'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-vitess-shard
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-vitess-shard
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-vitess-lockserver
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: etcd.planetscale.com/lockserver
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            planetscale.com/component: etcd
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['planetscale.com/cluster', 'etcd.planetscale.com/lockserver'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'planetscale.com/component': 'etcd'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['planetscale.com/cluster', 'etcd.planetscale.com/lockserver'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'planetscale.com/component': 'etcd'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-vitess-lockserver
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-vitess-lockserver
  yugabytedb:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-yugabytedb-masters
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: release
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app: yb-master
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'yb-master'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'yb-master'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-yugabytedb-masters
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-yugabytedb-masters
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-yugabytedb-tservers
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: release
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app: yb-tserver
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'yb-tserver'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app': 'yb-tserver'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-yugabytedb-tservers
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-yugabytedb-tservers
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-yugabytedb-masters-named
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: release
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/name: yb-master
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'yb-master'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'yb-master'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-yugabytedb-masters-named
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-yugabytedb-masters-named
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-yugabytedb-tservers-named
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: release
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            app.kubernetes.io/name: yb-tserver
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'yb-tserver'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'app.kubernetes.io/name': 'yb-tserver'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-yugabytedb-tservers-named
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-yugabytedb-tservers-named
  zookeeper-operator:
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicy
    metadata:
      name: quorate-zookeeper-operator-ensemble
    spec:
      failurePolicy: Fail
      matchConditions:
      - expression: "!has(object.spec.schedulerName) || object.spec.schedulerName in ['default-scheduler', 'gke.io/optimize-utilization-scheduler']"
        name: names-no-scheduler
      matchConstraints:
        matchPolicy: Equivalent
        namespaceSelector: {}
        objectSelector:
          matchExpressions:
          - key: release
            operator: Exists
          - key: quorate.dev/break-glass
            operator: DoesNotExist
          matchLabels:
            kind: ZookeeperMember
        resourceRules:
        - apiGroups:
          - ""
          apiVersions:
          - v1
          operations:
          - CREATE
          resources:
          - pods
          scope: "*"
      mutations:
      - applyConfiguration:
          expression: "Object{spec: Object.spec{schedulerName: 'quorate'}}"
        patchType: ApplyConfiguration
      - jsonPatch:
          expression: "!has(object.spec.topologySpreadConstraints) ? [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints', value: [Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'kind': 'ZookeeperMember'}}}]}] : object.spec.topologySpreadConstraints.exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : [JSONPatch{op: 'add', path: '/spec/topologySpreadConstraints/-', value: Object.spec.topologySpreadConstraints{maxSkew: 1, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule', nodeTaintsPolicy: 'Honor', matchLabelKeys: ['release'], labelSelector: Object.spec.topologySpreadConstraints.labelSelector{matchLabels: {'kind': 'ZookeeperMember'}}}}]"
        patchType: JSONPatch
      reinvocationPolicy: Never
  - apiVersion: admissionregistration.k8s.io/v1
    kind: MutatingAdmissionPolicyBinding
    metadata:
      name: quorate-zookeeper-operator-ensemble
    spec:
      matchResources:
        matchPolicy: Equivalent
        namespaceSelector:
          matchLabels:
            quorate.dev/schedule: enabled
        objectSelector: {}
      policyName: quorate-zookeeper-operator-ensemble
customResources:
  aerospike:
    asdb.aerospike.com:
    - aerospikeclusters
  arangodb:
    database.arangodb.com:
    - arangodeployments
  cass-operator:
    cassandra.datastax.com:
    - cassandradatacenters
  clickhouse-altinity:
    clickhouse-keeper.altinity.com:
    - clickhousekeeperinstallations
    clickhouse.altinity.com:
    - clickhouseinstallations
  clickhouse-operator:
    clickhouse.com:
    - clickhouseclusters
  cloudnative-pg:
    postgresql.cnpg.io:
    - clusters
  cockroach-operator:
    crdb.cockroachlabs.com:
    - crdbclusters
  crunchy-postgres:
    postgres-operator.crunchydata.com:
    - postgresclusters
  dragonfly:
    dragonflydb.io:
    - dragonflies
  elasticsearch-eck:
    elasticsearch.k8s.elastic.co:
    - elasticsearches
  etcd-aenix:
    etcd.aenix.io:
    - etcdclusters
  etcd-cozystack:
    etcd-operator.cozystack.io:
    - etcdclusters
  foundationdb:
    apps.foundationdb.org:
    - foundationdbclusters
  kubeblocks:
    workloads.kubeblocks.io:
    - instancesets
  mariadb-operator:
    k8s.mariadb.com:
    - mariadbs
  minio:
    minio.min.io:
    - tenants
  moco:
    moco.cybozu.com:
    - mysqlclusters
  mongodb-community:
    mongodbcommunity.mongodb.com:
    - mongodbcommunity
  mongodb-enterprise:
    mongodb.com:
    - mongodb
  mysql-innodbcluster:
    mysql.oracle.com:
    - innodbclusters
  opensearch:
    opensearch.opster.io:
    - opensearchclusters
    opensearch.org:
    - opensearchclusters
  percona-postgresql:
    pgv2.percona.com:
    - perconapgclusters
  percona-server-mongodb:
    psmdb.percona.com:
    - perconaservermongodbs
  percona-server-mysql:
    ps.percona.com:
    - perconaservermysqls
  percona-xtradb-cluster:
    pxc.percona.com:
    - perconaxtradbclusters
  rabbitmq:
    rabbitmq.com:
    - rabbitmqclusters
  redis-ot:
    redis.redis.opstreelabs.in:
    - redisclusters
    - redisreplications
    - redissentinels
  redis-spotahome:
    databases.spotahome.com:
    - redisfailovers
  rook-ceph:
    ceph.rook.io:
    - cephblockpools
    - cephclusters
    - cephfilesystems
    - cephobjectstores
    - cephobjectzones
  scylladb:
    scylla.scylladb.com:
    - scyllaclusters
  solr:
    solr.apache.org:
    - solrclouds
  stackgres:
    stackgres.io:
    - sgclusters
  strimzi:
    kafka.strimzi.io:
    - kafkanodepools
    - kafkas
  tidb-operator-v1:
    pingcap.com:
    - tidbclusters
  tidb-operator-v2:
    core.pingcap.com:
    - pdgroups
    - tikvgroups
  typesense:
    ts.opentelekomcloud.com:
    - typesenseclusters
  valkey:
    valkey.io:
    - valkeyclusters
  victoriametrics:
    operator.victoriametrics.com:
    - vmclusters
  vitess:
    planetscale.com:
    - vitessclusters
  zalando-postgres:
    acid.zalan.do:
    - postgresqls
