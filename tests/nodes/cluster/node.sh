#!/usr/bin/env bash
# usage: node.sh NAME
# The first process of a node: runs containerd, the kubelet and kube-proxy.
set -euo pipefail
source "$(dirname "$0")/machine.sh"
source "$scripts/pack.sh"
node=$1
zone=${node:0:1}
number=$(number_of "$node")

boot "$node"
retry ip address add "10.77.0.$number/24" dev eth0
ip link set eth0 up
echo 1 >/proc/sys/net/ipv4/ip_forward
route_to_pods
# kube-proxy sees only packets that have a route.
ip route add 10.96.0.0/16 via "$control_plane"

# The kubelet writes these settings unless they have these values.
cover /proc/sys/vm/overcommit_memory 1
cover /proc/sys/vm/panic_on_oom 0
cover /proc/sys/kernel/panic 10
cover /proc/sys/kernel/panic_on_oops 1
cover /proc/sys/kernel/keys/root_maxkeys 1000000
cover /proc/sys/kernel/keys/root_maxbytes 25000000
cover /proc/sys/kernel/random/boot_id "$(cat /proc/sys/kernel/random/uuid)"

# These folders survive a power cut. All nodes of a zone or of the region share its disk.
system=$state/systems/$node
mkdir -p "$system"/lib/disks/{node,zone,region} "$logs/$node-var" \
  "$state"/disks/{"$node","$zone",test}
[[ -d $system/lib/containerd ]] || copy_store "$state/store" "$system/lib/containerd"
mount --bind "$system/lib" /var/lib
mount --bind "$logs/$node-var" /var/log
mount --bind "$state/disks/$node" /var/lib/disks/node
mount --bind "$state/disks/$zone" /var/lib/disks/zone
mount --bind "$state/disks/test" /var/lib/disks/region
mount --make-rshared /

mkdir /run/cni
cat >/run/cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "ptp", "ipam":
  {"type": "host-local", "subnet": "10.78.$number.0/24", "routes": [{"dst": "10.64.0.0/10"}]}}]}
END

# Nothing here lowers an OOM score or raises a limit, which would need CAP_SYS_RESOURCE.
cat >/run/containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt",
  "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "test.invalid/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "$tools/debian/usr/lib/cni", conf_dir = "/run/cni" }
END

# Each node offers two CPUs on any machine, and ignores how full the shared memory and disk are.
cat >/run/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: "$state/ca.crt"}}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
maxOpenFiles: 10000
clusterDomain: cluster.local
clusterDNS: [$control_plane]
resolvConf: ""
makeIPTablesUtilChains: false
volumePluginDir: /run/flex
systemReserved: {cpu: "$(($(getconf _NPROCESSORS_ONLN) - 2))"}
evictionHard: {memory.available: "0%", nodefs.available: "0%", nodefs.inodesFree: "0%",
  imagefs.available: "0%", imagefs.inodesFree: "0%"}
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
END

serve containerd --config /run/containerd.toml
retry ctr version
serve kubelet --config /run/kubelet.yaml --kubeconfig "$state/$node.conf" \
  --node-ip "10.77.0.$number" \
  --node-labels "topology.kubernetes.io/zone=$zone,topology.kubernetes.io/region=test"
serve kube-proxy --kubeconfig "$state/proxy.conf" --proxy-mode nftables \
  --cluster-cidr 10.78.0.0/16 --oom-score-adj 0 --conntrack-max-per-core 0 \
  --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0

if [[ -d $state/csi ]]; then
  PATH+=:$state/csi
  mkdir -p /var/lib/kubelet/plugins_registry
  serve csi --socket /run/csi.sock --node "$node" --disks /var/lib/disks/zone
  serve csi-node-driver-registrar --csi-address /run/csi.sock --timeout 30s \
    --kubelet-registration-path /run/csi.sock \
    --plugin-registration-path /var/lib/kubelet/plugins_registry
fi
wait
