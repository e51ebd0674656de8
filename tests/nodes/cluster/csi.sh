#!/usr/bin/env bash
# Builds the driver of tests/csi, external-provisioner and node-driver-registrar into target/csi.
set -euo pipefail
source "$(dirname "$0")/layout.sh"

command -v go >/dev/null || fail "The CSI driver needs Go 1.26 or newer in PATH."
echo "Building the CSI driver. The first time, this takes some minutes." >&2
cd "$repository/tests/csi"
mapfile -t programs < <(../go list tool | grep /kubernetes-csi/)
nice ../go build -ldflags="-s -w" -o "$repository/target/csi/" . "${programs[@]}"
