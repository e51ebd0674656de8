#!/bin/sh
# Runs a cluster whose nodes and pods can fail, until the script is interrupted. See README.md.
set -eu
program=$(realpath "${1:?usage: start.sh CONTROL-PLANE-PROGRAM [--bare]}")
port=${PORT:-16443}
etcd=http://127.0.0.1:$((port + 1))
folder=$(mktemp -d)
cd "$folder"

pids=
trap 'kill -KILL $pids || true; wait; rm -rf "$folder"' EXIT
trap exit INT TERM HUP
start() {
    "$program" "$@" >"$1.log" 2>&1 &
    pids="$pids $!"
}

printf '#!/bin/sh\nexec "%s" kubectl "$@"\n' "$program" >kubectl
chmod +x kubectl
token=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
echo "$token,admin,admin,system:masters" >tokens.csv
export KUBECONFIG="$folder/kubeconfig"
cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters:
- name: test
  cluster: {server: "https://127.0.0.1:$port", certificate-authority: "$folder/apiserver.crt"}
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
current-context: test
END

start etcd --unsafe-no-fsync --listen-client-urls="$etcd" --advertise-client-urls="$etcd" \
    --listen-peer-urls="http://127.0.0.1:$((port + 2))"
start kube-apiserver --etcd-servers="$etcd" --bind-address=127.0.0.1 --secure-port="$port" \
    --cert-dir=. --token-auth-file=tokens.csv --authorization-mode=RBAC \
    --endpoint-reconciler-type=none --service-cluster-ip-range=10.0.0.0/24 \
    --service-account-issuer=https://kubernetes.default.svc \
    --service-account-key-file=apiserver.key --service-account-signing-key-file=apiserver.key \
    --disable-admission-plugins=ServiceAccount --default-unreachable-toleration-seconds=5
until ./kubectl get --raw /readyz >/dev/null 2>&1; do
    for pid in $pids; do
        kill -0 "$pid" || { tail ./*.log; exit 1; }
    done
    sleep 1
done
# With --bare, objects stay as they were created.
if [ "${2:-}" != --bare ]; then
    start controllers --kubeconfig=kubeconfig --failures
    start kube-scheduler --kubeconfig=kubeconfig --leader-elect=false --secure-port=0
fi

{
    for node in a1 a2 b1 b2 c1 c2; do
        cat <<END
apiVersion: v1
kind: Node
metadata:
  name: $node
  labels: {kubernetes.io/hostname: $node, topology.kubernetes.io/zone: ${node%?}}
status: {capacity: {cpu: 4, memory: 32Gi, pods: 110}}
---
END
    done
    cat <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: zonal}
provisioner: stand-in.quorate.dev
volumeBindingMode: WaitForFirstConsumer
parameters: {topology: topology.kubernetes.io/zone}
END
} | ./kubectl create --filename - >/dev/null

echo "export KUBECONFIG=$KUBECONFIG PATH=$folder:\$PATH"
wait
