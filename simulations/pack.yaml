# A configuration that prefers full nodes, for `quorate simulate --compare`.
apiVersion: quorate.dev/v1alpha1
kind: SchedulerConfiguration
profiles:
  - schedulerName: quorate
    pluginConfig:
      - name: NodeResourcesFit
        args:
          scoringStrategy: {type: MostAllocated}
