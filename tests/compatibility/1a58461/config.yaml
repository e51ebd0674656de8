# The configuration that Quorate ships: the profile `quorate`, for pods whose spec.schedulerName is
# quorate. What is written out here holds without a file too. Lines that are commented out at their
# very beginning are settings with their defaults. All fields: docs/config.md. What a file comes to,
# and what in it has no effect: `quorate check-config FILE`.
apiVersion: quorate.dev/v1alpha1
kind: SchedulerConfiguration

# Of several replicas one schedules: the one that holds this Lease. The others wait until it has not been
# renewed for leaseDuration. Flags of `quorate run` override these fields.
leaderElection:
  leaderElect: true
  resourceNamespace: kube-system
  resourceName: quorate
  leaseDuration: 15s
  renewDeadline: 10s
  retryPeriod: 2s

# A pod that fits nowhere waits this long before it is tried again; the wait doubles with every
# attempt, up to the second figure.
podInitialBackoffSeconds: 1
podMaxBackoffSeconds: 10

profiles:
  # A profile serves the pods that name it. One process serves any number of profiles.
  - schedulerName: quorate

    # Changes to the default plugins. `multiPoint` means every extension point that a plugin has; the
    # list of a single point goes before it. `disabled` takes a default away, `*` takes all of them;
    # `enabled` sets a weight (1 where it is left out), an order, or puts back what `*` took away.
#    plugins:
#      multiPoint:
#        disabled: []
#        enabled: []
      # May a new pod enter the queue?
#      preEnqueue:
#        enabled: [{name: SchedulingGates}]
      # Which pod is next? The same plugin in all profiles.
#      queueSort:
#        enabled: [{name: PrioritySort}]
      # Which nodes can run the pod? The first plugin that refuses a node gives the reason.
#      filter:
#        enabled:
#          - {name: NodeName}
#          - {name: NodeUnschedulable}
#          - {name: TaintToleration}
#          - {name: NodeAffinity}
#          - {name: NodePorts}
#          - {name: NodeResourcesFit}
#          - {name: PodTopologySpread}
#          - {name: InterPodAffinity}
#          - {name: NodeDeclaredFeatures}
      # Which of those nodes is best? Scores from 0 to 100 are multiplied by the weights and added.
#      score:
#        enabled:
#          - {name: TaintToleration, weight: 3}
#          - {name: NodeAffinity, weight: 2}
#          - {name: NodeResourcesFit, weight: 1}
#          - {name: PodTopologySpread, weight: 2}
#          - {name: InterPodAffinity, weight: 2}
#          - {name: NodeResourcesBalancedAllocation, weight: 1}
#          - {name: ImageLocality, weight: 1}
      # Who tells the API server? Exactly one plugin.
#      bind:
#        enabled: [{name: DefaultBinder}]

    # Arguments, for the plugins that take some.
#    pluginConfig:
#      - name: NodeResourcesFit
#        args:
#          ignoredResources: []
#          ignoredResourceGroups: []
#          scoringStrategy:
            # LeastAllocated spreads, MostAllocated and RequestedToCapacityRatio can pack.
#            type: LeastAllocated
#            resources: [{name: cpu, weight: 1}, {name: memory, weight: 1}]
#      - name: NodeResourcesBalancedAllocation
#        args:
#          resources: [{name: cpu, weight: 1}, {name: memory, weight: 1}]
#      - name: PodTopologySpread
#        args:
          # System: hosts and zones, both as a wish. List: what stands under defaultConstraints.
#          defaultingType: System
#          defaultConstraints: []
#      - name: InterPodAffinity
#        args:
          # How much the required affinity of placed pods counts when a node is scored.
#          hardPodAffinityWeight: 1
#          ignorePreferredTermsOfExistingPods: false
#      - name: NodeAffinity
#        args:
          # A node affinity that every pod of this profile has besides its own.
#          addedAffinity: null
