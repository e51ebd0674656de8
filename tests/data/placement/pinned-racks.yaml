# Right: all pods get a node, because each rack uses all three hosts of its zone.
apiVersion: quorate.dev/v1alpha1
kind: Experiment
pools: [{name: db, zones: {a: 3, b: 3, c: 3}, cpu: 31400m, memory: 117512Mi}]
workloads: [{count: 13, manifest: manifests/pinned-racks.yaml}]
arrivals: {intervalMilliseconds: 60000}
