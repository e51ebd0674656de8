#!/usr/bin/env bash
# Unpacks Prometheus and Alertmanager from Debian, and builds kube-state-metrics from its Go module.
set -euo pipefail
source "$(dirname "$0")/debian.sh"

module=k8s.io/kube-state-metrics/v2
version=2.20.0
folder=$tools/monitoring

# Only this older build can discover pods, which the scrape job of the manual does.
[[ -x $tools/prometheus/bin/prometheus ]] || micromamba create --quiet --yes \
  --prefix "$tools/prometheus" --override-channels --channel conda-forge prometheus=2.34

[[ ! -e $folder/$version ]] || exit 0

command -v go >/dev/null || fail "kube-state-metrics needs Go 1.26 or newer in PATH."
echo "Building kube-state-metrics $version, which takes some minutes." >&2
rm -rf "$folder"
update_package_lists
unpack "$folder" prometheus prometheus-alertmanager
cd "$folder"

printf 'module build\n\ngo 1.26.0\n\nrequire %s v%s\n' $module $version >go.mod
nice "$repository/tests/go" build -mod=mod -ldflags="-s -w" -o usr/bin/kube-state-metrics $module
touch $version
