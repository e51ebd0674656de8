#!/usr/bin/env bash
# The first process of a cluster: runs the network, the control plane and DNS, and boots nodes.
set -euo pipefail
source "$(dirname "$0")/machine.sh"
source "$scripts/certificates.sh"
source "$scripts/cgroups.sh"
cd "$state"
export HOME=$state

boot control-plane
# Nodes that are cut off are plugged into the island, where they reach only each other.
ip link add island up type bridge
ip link add switch address 02:00:00:00:00:01 up type bridge
ip address add "$control_plane/24" dev switch
route_to_pods

authority ca
authority front-ca
certificate front front-ca /CN=front-proxy-client
certificate server ca /CN=kube-apiserver \
  -addext "subjectAltName=IP:$control_plane,IP:10.96.0.1,DNS:kubernetes.default.svc"
openssl genrsa -out accounts.key 2048
kubeconfig admin /O=system:masters/CN=admin
kubeconfig proxy /CN=system:kube-proxy

serve etcd --data-dir etcd --listen-peer-urls http://127.0.0.1:2380 \
  --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
# No kube-proxy runs here, so the API server calls the pods of webhooks, and not their Services.
serve kube-apiserver --enable-aggregator-routing \
  --etcd-servers http://127.0.0.1:2379 --advertise-address "$control_plane" \
  --service-cluster-ip-range 10.96.0.0/16 \
  --authorization-mode Node,RBAC --enable-admission-plugins NodeRestriction \
  --tls-cert-file server.crt --tls-private-key-file server.key --client-ca-file ca.crt \
  --kubelet-client-certificate admin.crt --kubelet-client-key admin.key \
  --kubelet-preferred-address-types InternalIP \
  --service-account-issuer https://kubernetes.default.svc \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
  --proxy-client-cert-file front.crt --proxy-client-key-file front.key \
  --requestheader-client-ca-file front-ca.crt --requestheader-allowed-names front-proxy-client \
  --requestheader-username-headers X-Remote-User --requestheader-group-headers X-Remote-Group \
  --requestheader-extra-headers-prefix X-Remote-Extra-
retry kubectl --kubeconfig admin.conf get --raw /readyz

serve kube-controller-manager --kubeconfig admin.conf --leader-elect=false --secure-port 0 \
  --root-ca-file ca.crt --service-account-private-key-file accounts.key \
  --use-service-account-credentials --flex-volume-plugin-dir /run/flex
serve kube-scheduler --kubeconfig admin.conf --leader-elect=false --secure-port 0

cat >Corefile <<END
.:53 {
  bind $control_plane
  kubernetes cluster.local in-addr.arpa {
    kubeconfig admin.conf test
  }
}
END
serve coredns -conf Corefile

if [[ -d csi ]]; then
  PATH+=:$state/csi
  kubectl --kubeconfig admin.conf create --filename "$scripts/csi.yaml"
  serve csi --socket /run/csi.sock --pause csi/paused
  serve csi-provisioner --csi-address /run/csi.sock --kubeconfig admin.conf --retry-interval-max 2s
fi

power_on() {
  local node=$1 cgroups=("${controllers[@]/#//sys/fs/cgroup/}")
  cgroups=("${cgroups[@]/%//$node}")
  kubeconfig "$node" "/O=system:nodes/CN=system:node:$node"
  remove_cgroups "${cgroups[@]}"
  (
    join_cgroups "${cgroups[@]}"
    echo "$BASHPID" >"$node.pid"
    exec "${isolate[@]}" "$scripts/node.sh" "$node"
  ) 3<&- &>>"$logs/$node" &

  retry init_of "$node"
  ip link add "$node" type veth \
    peer eth0 address "02:00:00:00:00:$(number_of "$node")" netns "$(init_of "$node")"
  ip link set "$node" master switch up
}

# A node has to descend from this process, to be in the cgroups of the cluster. So switch.sh
# writes the names of the nodes to boot into a pipe.
mkfifo /run/power
exec 3<>/run/power
touch started
while read -r node <&3; do
  [[ -e $node.pid ]] || power_on "$node"
done
