#!/usr/bin/env bash
# Writes go.mod and go.sum for releases of external-provisioner and TopoLVM. Modules that the control
# plane also uses get its versions, so that their packages are compiled only once.
set -euo pipefail
cd "$(dirname "$0")"
version=${1:?usage: update.sh VERSION [TOPOLVM-VERSION]}
topolvm=github.com/topolvm/topolvm
topolvm_version=${2:-$(awk -v name=$topolvm '$1 == name { print $2 }' go.mod)}
module=github.com/kubernetes-csi/external-provisioner/${version%%.*}
export GOWORK=off

cp ../control-plane/go.{mod,sum} .
go mod edit -module=quorate/tests/csi -require="$module@$version" -tool="$module/cmd/csi-provisioner"
go mod edit -require="$topolvm@$topolvm_version" -tool=$topolvm/cmd/topolvm-scheduler
go mod tidy

required() { awk '$2 ~ /^v[0-9]/ { print $1, $2 }' "$1" | sort; }
join <(required go.mod) <(required ../control-plane/go.mod) | while read -r name own shared; do
  # The control plane's controller-runtime is too old for its client-go.
  [[ $own != "$shared" && $name != */controller-runtime ]] || continue
  grep -qF "$name =>" go.mod || go mod edit -replace="$name=$name@$shared"
done
go mod tidy
