# A sweep in four shards. docs/reference/simulate.md shows how to run it and how to merge the results.
apiVersion: batch/v1
kind: Job
metadata:
  name: quorate-sweep
spec:
  completionMode: Indexed
  # The number after the slash in --shard must be the same.
  completions: 4
  parallelism: 4
  backoffLimitPerIndex: 2
  # Exit code 2 means invalid input, which another try does not mend.
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: { operator: In, values: [2] }
      - action: Ignore
        onPodConditions: [{ type: DisruptionTarget }]
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: quorate
          image: quorate:0.1.0
          args:
            - simulate
            - simulations/service-catalog
            - --seeds=1..21
            - --shard=$(JOB_COMPLETION_INDEX)/4
          resources:
            # Quorate plays as many runs at a time as the limit has CPUs.
            limits: { cpu: "2", memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
