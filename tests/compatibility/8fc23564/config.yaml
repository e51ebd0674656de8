# The default configuration of Quorate. It schedules pods whose spec.schedulerName is quorate.
# Settings that are commented out show their defaults. docs/reference/config.md describes all fields.
# To see the result of a file, and which settings have no effect: quorate check-config FILE
apiVersion: quorate.dev/v1alpha1
kind: SchedulerConfiguration

# Only the replica that holds this Lease schedules. If the Lease is not renewed for leaseDuration, another
# replica takes it. Flags of `quorate run` override these fields.
leaderElection:
  leaderElect: true
  # Empty for the default. The manifests set the namespace with --leader-elect-own-namespace.
  resourceNamespace: ""
  resourceName: quorate
  leaseDuration: 15s
  renewDeadline: 10s
  retryPeriod: 2s

# How long a pod waits after its first failed attempt. The time doubles with each attempt, up to
# podMaxBackoffSeconds.
podInitialBackoffSeconds: 1
podMaxBackoffSeconds: 10

profiles:
  # Each profile schedules the pods that name it in spec.schedulerName.
  - schedulerName: quorate

    # Changes to the default plugins. `multiPoint` applies to all extension points of a plugin; the
    # settings of a single extension point take precedence. `disabled` removes plugins (`*` removes
    # all), `enabled` adds them or changes their weight (default 1) and order.
#    plugins:
#      multiPoint:
#        disabled: []
#        enabled: []
      # Plugins that keep pods out of the queue.
#      preEnqueue:
#        enabled: [{name: SchedulingGates}]
      # The plugin that sorts the queue. It must be the same in all profiles.
#      queueSort:
#        enabled: [{name: PrioritySort}]
      # Plugins that reject nodes. The first one that rejects a node gives the reason.
#      filter:
#        enabled:
#          - {name: NodeName}
#          - {name: NodeUnschedulable}
#          - {name: TaintToleration}
#          - {name: NodeAffinity}
#          - {name: NodePorts}
#          - {name: NodeResourcesFit}
#          - {name: VolumeRestrictions}
#          - {name: NodeVolumeLimits}
#          - {name: VolumeBinding}
#          - {name: VolumeZone}
#          - {name: PodTopologySpread}
#          - {name: InterPodAffinity}
#          - {name: NodeDeclaredFeatures}
          # The filters for databases. The first avoids nodes with too little storage for all claims.
#          - {name: ClaimsFit}
          # Leaves room to pending pods that fit on few nodes.
#          - {name: RoomLookAhead}
          # Keeps the racks that a database declares in different failure domains.
#          - {name: DeclaredRack}
          # Rejects a host, rack or zone whose failure would stop the database.
#          - {name: QuorumSpread}
          # Rejects a node from which the other members could not follow.
#          - {name: GroupLookAhead}
      # Plugins that make room. QuorumPreemption spares the pods that a database needs.
#      postFilter:
#        enabled: [{name: DefaultPreemption}, {name: QuorumPreemption}]
      # Plugins that score the remaining nodes from 0 to 100. The total is the weighted sum.
#      score:
#        enabled:
#          - {name: TaintToleration, weight: 3}
#          - {name: NodeAffinity, weight: 2}
#          - {name: NodeResourcesFit, weight: 1}
#          - {name: VolumeBinding, weight: 1}
#          - {name: PodTopologySpread, weight: 2}
#          - {name: InterPodAffinity, weight: 2}
#          - {name: NodeResourcesBalancedAllocation, weight: 1}
#          - {name: ImageLocality, weight: 1}
          # The scores for databases. The first two keep members further apart than safety needs.
#          - {name: DeclaredRack, weight: 10}
#          - {name: QuorumSpread, weight: 10}
          # All five only choose among the nodes that are best for safety and for your wishes,
          # unless you raise their weights. The third leaves scarce room to later members.
#          - {name: RoomReserve, weight: 5}
          # Spreads the primaries of all databases.
#          - {name: PrimaryBalance, weight: 1}
          # Prefers hosts that share databases already, so that few pairs of hosts stop any.
#          - {name: CopysetWidth, weight: 1}
      # The plugin that binds the pod. Exactly one.
#      bind:
#        enabled: [{name: DefaultBinder}]

    # Arguments of plugins.
#    pluginConfig:
#      - name: NodeResourcesFit
#        args:
#          ignoredResources: []
#          ignoredResourceGroups: []
#          scoringStrategy:
            # LeastAllocated prefers empty nodes, MostAllocated full ones.
#            type: LeastAllocated
#            resources: [{name: cpu, weight: 1}, {name: memory, weight: 1}]
#      - name: NodeResourcesBalancedAllocation
#        args:
#          resources: [{name: cpu, weight: 1}, {name: memory, weight: 1}]
#      - name: PodTopologySpread
#        args:
          # System: prefer to spread over hosts and zones. List: use defaultConstraints.
#          defaultingType: System
#          defaultConstraints: []
#      - name: InterPodAffinity
#        args:
          # The weight of required affinity terms of placed pods in the score.
#          hardPodAffinityWeight: 1
#          ignorePreferredTermsOfExistingPods: false
#      - name: NodeAffinity
#        args:
          # Node affinity that applies to all pods of this profile.
#          addedAffinity: null
