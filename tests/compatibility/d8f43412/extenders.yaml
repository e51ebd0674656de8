apiVersion: quorate.dev/v1alpha1
kind: SchedulerConfiguration
leaderElection: {leaderElect: false}
extenders:
  - urlPrefix: http://127.0.0.1:35681/scheduler
    filterVerb: filter
    prioritizeVerb: prioritize
    weight: 5
    nodeCacheCapable: true
    httpTimeout: 10s
    ignorable: false
    managedResources:
      - {name: example.com/disk, ignoredByScheduler: true}
