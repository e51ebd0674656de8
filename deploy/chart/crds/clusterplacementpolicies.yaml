# The CustomResourceDefinition of ClusterPlacementPolicy, as printed by `quorate crds`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterplacementpolicies.quorate.dev
spec:
  group: quorate.dev
  scope: Cluster
  names:
    kind: ClusterPlacementPolicy
    listKind: ClusterPlacementPolicyList
    plural: clusterplacementpolicies
    singular: clusterplacementpolicy
    shortNames: [cpp]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Groups
          type: integer
          jsonPath: .status.groups
        - name: Members
          type: integer
          jsonPath: .status.members
        - name: Tolerant
          type: integer
          jsonPath: .status.tolerant
        - name: At Risk
          type: integer
          jsonPath: .status.atRisk
        - name: Degraded
          type: string
          jsonPath: .status.conditions[?(@.type=="Degraded")].status
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Rule
          type: string
          jsonPath: .spec.rule
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: Placement rules for databases in all or in selected namespaces.
          required: [spec]
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: Without a selector, patience and levels are the defaults for all databases.
              properties:
                selector:
                  type: object
                  description: Selects the pods of the databases.
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels:
                      type: object
                      maxProperties: 16
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                    matchExpressions:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key:
                            type: string
                            minLength: 1
                            maxLength: 317
                            pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                          operator:
                            type: string
                            enum: [In, NotIn, Exists, DoesNotExist]
                          values:
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: atomic
                            items:
                              type: string
                              maxLength: 63
                              pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                        x-kubernetes-validations:
                          - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                            message: In and NotIn need values, Exists and DoesNotExist must not have any
                  x-kubernetes-validations:
                    - rule: (has(self.matchLabels) && self.matchLabels.size() > 0) || (has(self.matchExpressions) && self.matchExpressions.size() > 0)
                      message: expected at least one label that only the members have
                namespaceSelector:
                  type: object
                  description: Selects the namespaces. By default all.
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels:
                      type: object
                      maxProperties: 16
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                    matchExpressions:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key:
                            type: string
                            minLength: 1
                            maxLength: 317
                            pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                          operator:
                            type: string
                            enum: [In, NotIn, Exists, DoesNotExist]
                          values:
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: atomic
                            items:
                              type: string
                              maxLength: 63
                              pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                        x-kubernetes-validations:
                          - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                            message: In and NotIn need values, Exists and DoesNotExist must not have any
                keys:
                  type: object
                  description: The labels that describe the role of a pod in its database.
                  properties:
                    cluster:
                      type: string
                      description: The label with the name of the cluster. By default, the name of the pod's owner is used.
                      minLength: 1
                      maxLength: 317
                      pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                    part:
                      type: array
                      description: The labels that separate the replica groups of a cluster, for example the shard.
                      maxItems: 8
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        minLength: 1
                        maxLength: 317
                        pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                    member:
                      type: string
                      description: The label with the name of the member. By default, the name of the pod is used.
                      minLength: 1
                      maxLength: 317
                      pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                    rack:
                      type: string
                      description: The label with the rack that the database uses for the member. Members of the same rack can share a failure domain.
                      minLength: 1
                      maxLength: 317
                      pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                role:
                  type: object
                  description: How to find the primary while the database is running.
                  required: [key, primary]
                  properties:
                    key:
                      type: string
                      description: The label with the role.
                      minLength: 1
                      maxLength: 317
                      pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                    primary:
                      type: array
                      description: The values of this label that mark a primary.
                      minItems: 1
                      maxItems: 16
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        maxLength: 63
                initialPrimary:
                  type: string
                  description: Which member becomes the first primary. ordinal0 is the member with the lowest ordinal, label is the one with initialPrimaryLabel.
                  enum: [none, ordinal0, label]
                initialPrimaryLabel:
                  type: object
                  description: The label of the member that becomes the first primary.
                  required: [key, value]
                  properties:
                    key:
                      type: string
                      description: The label.
                      minLength: 1
                      maxLength: 317
                      pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                    value:
                      type: string
                      description: Its value.
                      maxLength: 63
                      pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                voters:
                  type: object
                  description: Selects the members that count for the quorum. By default all.
                  x-kubernetes-map-type: atomic
                  properties:
                    matchLabels:
                      type: object
                      maxProperties: 16
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                    matchExpressions:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [key, operator]
                        properties:
                          key:
                            type: string
                            minLength: 1
                            maxLength: 317
                            pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                          operator:
                            type: string
                            enum: [In, NotIn, Exists, DoesNotExist]
                          values:
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: atomic
                            items:
                              type: string
                              maxLength: 63
                              pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                        x-kubernetes-validations:
                          - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                            message: In and NotIn need values, Exists and DoesNotExist must not have any
                rule:
                  type: string
                  description: How many members the database needs. By default the rule of the preset, or majority if no preset recognizes the pods.
                  enum: [majority, promotion, copies, mastersMajority, untolerant, nMinusOne, replicationFactor]
                replicationFactor:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1024
                  description: For the rule copies, the number of copies of the data.
                needed:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1024
                  description: For the rule copies, the number of copies that the database needs.
                desiredSize:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1024
                  description: The desired number of voters. By default, it comes from the StatefulSets or custom resources, or is the number of pods.
                levels:
                  type: array
                  description: The levels over which to spread the members, widest first. If this is impossible, Preferred levels are given up in this order. By default all known levels are Preferred.
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [key]
                    properties:
                      key:
                        type: string
                        description: The node label of the level, for example topology.kubernetes.io/zone.
                        minLength: 1
                        maxLength: 317
                        pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                      mode:
                        type: string
                        description: What happens if the members cannot be spread over this level. Required keeps the pod pending. Preferred schedules it anyway, and reports the group as degraded.
                        enum: [Required, Preferred]
                        default: Preferred
                  x-kubernetes-validations:
                    - rule: self.all(level, self.exists_one(other, other.key == level.key))
                      message: each level can be listed only once
                requirements:
                  type: array
                  description: What the database needs, if one rule cannot say it. All of them must hold.
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 63
                        description: The name of this part of the database in reports.
                      selector:
                        type: object
                        description: Selects the pods among those of the policy. By default all.
                        x-kubernetes-map-type: atomic
                        properties:
                          matchLabels:
                            type: object
                            maxProperties: 16
                            additionalProperties:
                              type: string
                              maxLength: 63
                              pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                          matchExpressions:
                            type: array
                            maxItems: 16
                            x-kubernetes-list-type: atomic
                            items:
                              type: object
                              required: [key, operator]
                              properties:
                                key:
                                  type: string
                                  minLength: 1
                                  maxLength: 317
                                  pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'
                                operator:
                                  type: string
                                  enum: [In, NotIn, Exists, DoesNotExist]
                                values:
                                  type: array
                                  maxItems: 64
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                    maxLength: 63
                                    pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                      pods:
                        type: array
                        description: The names of the pods, where no label tells them from the others.
                        maxItems: 64
                        x-kubernetes-list-type: set
                        items:
                          type: string
                          maxLength: 253
                      rule:
                        type: string
                        description: How many of the pods the database needs. By default a majority, or as many as needed says.
                        enum: [majority, promotion, copies, untolerant]
                      replicationFactor:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 1024
                        description: For the rule copies, the number of copies of each piece of data.
                      needed:
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 1024
                        description: The number of copies that the database needs. Without a rule, the number of pods.
                      outage:
                        type: string
                        description: What clients see without these pods.
                        enum: [stops, readOnly, unreachable]
                dependsOn:
                  type: array
                  description: The databases without which this one does not serve.
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 317
                        description: The name of the database or of one part, without the namespace.
                      namespace:
                        type: string
                        maxLength: 63
                        description: Only a ClusterPlacementPolicy can set it. By default the namespace of the pods.
                copiesApartBy:
                  type: string
                  minLength: 1
                  maxLength: 317
                  description: The node label by which the database itself keeps copies of the same data apart.
                maxMembers:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1024
                  description: The maximum number of members in a failure domain, or of racks for databases with racks. It can only lower the limit of the rule.
                preemption:
                  type: string
                  description: Whether preemption may stop the database (Allow) or not (Protect).
                  enum: [Protect, Allow]
                primaries:
                  type: string
                  description: Whether to spread primaries over hosts and failure domains (Balance), or to treat them like other members (Ignore).
                  enum: [Balance, Ignore]
                repair:
                  type: string
                  description: Whether quorate run --repair may evict pods for the database (Enabled) or not (Disabled).
                  enum: [Enabled, Disabled]
                scatterWidth:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1024
                  description: The preferred maximum number of other hosts with which a host shares replica groups.
                patience:
                  type: string
                  maxLength: 32
                  x-kubernetes-validations:
                    - rule: self.matches('^([0-9]+([.][0-9]+)?(ms|s|m|h|d))+$')
                      message: expected a duration such as 5m or 7d, or 0s
                  description: How long a new member waits for a safe failure domain, if it would otherwise stay in an unsafe one. By default 3 minutes, or up to 15 while room is on its way. A duration such as 30m or 7d replaces both times, and 0s turns the wait off.
              x-kubernetes-validations:
                - rule: >-
                    has(self.selector) || !(
                    has(self.namespaceSelector) || has(self.keys) || has(self.role) ||
                    has(self.initialPrimary) || has(self.initialPrimaryLabel) || has(self.voters) ||
                    has(self.rule) || has(self.replicationFactor) || has(self.needed) ||
                    has(self.desiredSize) || has(self.requirements) || has(self.dependsOn) ||
                    has(self.copiesApartBy) || has(self.maxMembers) || has(self.preemption) ||
                    has(self.primaries) || has(self.repair) || has(self.scatterWidth))
                  message: without spec.selector, a policy sets the defaults for all databases, and can have only patience and levels
                - rule: has(self.selector) || has(self.patience) || (has(self.levels) && self.levels.size() > 0)
                  message: expected spec.selector, or patience or levels as defaults for all databases
                - rule: "(has(self.replicationFactor) || has(self.needed)) == (has(self.rule) && self.rule in ['copies', 'replicationFactor'])"
                  message: replicationFactor and needed are required for the rule copies, and only allowed there
                - rule: "has(self.replicationFactor) == has(self.needed)"
                  message: replicationFactor and needed must be set together
                - rule: "!has(self.replicationFactor) || !has(self.needed) || self.needed <= self.replicationFactor"
                  message: needed must be at most replicationFactor
                - rule: "has(self.initialPrimaryLabel) == (has(self.initialPrimary) && self.initialPrimary == 'label')"
                  message: initialPrimaryLabel is required for initialPrimary label, and only allowed there
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The generation of the spec that this status describes.
                groups:
                  type: integer
                  format: int32
                  description: The number of replica groups.
                members:
                  type: integer
                  format: int32
                  description: The number of their members that are on nodes.
                tolerant:
                  type: integer
                  format: int32
                  description: The number of groups that survive the failure of any single domain.
                atRisk:
                  type: integer
                  format: int32
                  description: The number of groups that would stop if one domain failed.
                degraded:
                  type: array
                  description: The levels that were given up because no placement is possible. At most 100.
                  maxItems: 100
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [group, level]
                    properties:
                      group:
                        type: string
                        description: The group, as namespace/cluster/part.
                      level:
                        type: string
                        description: The level.
                worst:
                  type: array
                  description: The groups with the highest risk, worst first. At most 20.
                  maxItems: 20
                  x-kubernetes-list-type: atomic
                  items:
                    type: object
                    required: [group]
                    properties:
                      group:
                        type: string
                        description: The group, as namespace/cluster/part.
                      size:
                        type: integer
                        format: int32
                        description: The desired number of voters, or of racks for databases with racks.
                      tolerance:
                        type: integer
                        format: int32
                        description: How many of them the group can lose.
                      level:
                        type: string
                        description: The level of the domains.
                      lostBy:
                        type: array
                        description: The domains whose failure would stop the group, with their wider domains. At most 8.
                        maxItems: 8
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                conditions:
                  type: array
                  description: Ready shows whether the policy is in effect. Degraded shows whether levels were given up.
                  maxItems: 8
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status]
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum: ['True', 'False', Unknown]
                      reason:
                        type: string
                      message:
                        type: string
                      observedGeneration:
                        type: integer
                        format: int64
                      lastTransitionTime:
                        type: string
                        format: date-time
