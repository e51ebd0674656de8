#!/usr/bin/env bash
# Builds the control plane and Karpenter into a folder, and copies Karpenter's CRDs there.
set -euo pipefail
tools=$(realpath -m "${1:?usage: build.sh FOLDER}")
control_plane=$(realpath "$(dirname "$0")/../control-plane")
module=sigs.k8s.io/karpenter
version=v1.14.1

go=$control_plane/../go
build() { "$go" build "$@"; }
version_of() { "$go" list -C "$control_plane" -m -f '{{.Version}}' "$1"; }

echo "Building the control plane and Karpenter $version. The first time, this takes long." >&2
mkdir -p "$tools/module"
cd "$control_plane"
build -o "$tools/control-plane" \
  -ldflags="-s -w -X k8s.io/component-base/version.gitVersion=$(version_of k8s.io/kubernetes)" .

# With the modules of the control plane, most packages are in the build cache already. Their
# client-go needs a newer controller-runtime, and would be compiled again for a newer gnostic-models.
cd "$tools/module"
cp "$control_plane"/go.{mod,sum} .
gnostic=github.com/google/gnostic-models
"$go" mod edit -require=$module@$version -require=sigs.k8s.io/controller-runtime@v0.25.0 \
  -replace="$gnostic=$gnostic@$(version_of $gnostic)"
build -mod=mod -o "$tools/karpenter" -ldflags="-s -w" $module/kwok

sources=$("$go" list -m -f '{{.Dir}}' $module)
install -D --mode=644 --target-directory="$tools/crds" "$sources"/{pkg,kwok}/apis/crds/*.yaml
