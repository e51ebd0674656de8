apiVersion: quorate.dev/v1alpha1
kind: Timeline
days: 30
upgrades: 1
times: { reboot: 10m, drainTimeout: 60m }
