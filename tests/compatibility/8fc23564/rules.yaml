apiVersion: quorate.dev/v1alpha1
kind: SchedulerConfiguration
profiles:
  - schedulerName: quorate
    pluginConfig:
      - name: Rules
        args:
          constants:
            slowest: 500
          filters:
            - name: fast-disks
              message: the disk is too slow
              matchConditions:
                - name: shop
                  expression: pod.namespace == 'shop'
              variables:
                - name: delay
                  expression: int(node.labels['example.com/disk-microseconds'])
              expression: variables.delay <= constants.slowest
              failurePolicy: Ignore
          scores:
            - name: fastest-disk
              step: preference
              weight: 2
              expression: 100 - int(node.labels['example.com/disk-microseconds']) / 10
