#!/usr/bin/env bash
# Writes go.mod and go.sum for releases of external-provisioner, TopoLVM and node-driver-registrar.
# Modules that the control plane also uses get its versions, so that their packages are compiled
# only once.
set -euo pipefail
cd "$(dirname "$0")"
export GOWORK=off LC_ALL=C

# Prints each shared module that has another version than in the control plane, and both versions.
# The control plane's controller-runtime is too old for its client-go.
differences() {
  join <(required go.mod) <(required ../control-plane/go.mod) |
    awk '$2 != $3 && $1 != "sigs.k8s.io/controller-runtime"'
}
required() {
  awk '/^exclude \(/, /^\)/ { next } { sub(/^require /, "") }
    $2 ~ /^v[0-9]/ { print $1, $2 }' "$1" | sort
}
current() { required go.mod | awk -v name="$1" '$1 == name { print $2 }'; }

version=${1:?usage: update.sh --check | VERSION [TOPOLVM-VERSION [REGISTRAR-VERSION]]}
if [[ $version = --check ]]; then
  differences | grep . >&2 || exit 0
  echo "These modules of tests/csi differ from the control plane. Run tests/csi/update.sh." >&2
  exit 1
fi

provisioner=github.com/kubernetes-csi/external-provisioner/${version%%.*}
topolvm=github.com/topolvm/topolvm
topolvm_version=${2:-$(current $topolvm)}
registrar=github.com/kubernetes-csi/node-driver-registrar
registrar_version=${3:-$(current $registrar)}

cp ../control-plane/go.{mod,sum} .
go mod edit -module=quorate/tests/csi \
  -require="$provisioner@$version" -tool="$provisioner/cmd/csi-provisioner" \
  -require="$topolvm@$topolvm_version" -tool=$topolvm/cmd/topolvm-scheduler \
  -require="$registrar@$registrar_version" -tool=$registrar/cmd/csi-node-driver-registrar
go mod tidy

# Go's cache tells packages apart by the required version, so a replacement would not do. Each round
# excludes the highest version that a dependency asks for.
for _ in {1..10}; do
  [[ -n $(differences) ]] || exit 0
  differences | while read -r name own shared; do
    go mod edit -exclude="$name@$own" -require="$name@$shared"
  done
  go mod tidy
done
exec ./update.sh --check
