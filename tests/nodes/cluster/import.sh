#!/usr/bin/env bash
# usage: import.sh STORE < IMAGE
# Adds an image to a store. It runs in namespaces of its own, so its containerd ends with it.
set -euo pipefail
source "$(dirname "$0")/layout.sh"
export PATH=$tools/bin:$PATH

mount -t tmpfs tmpfs /run
cat >/run/containerd.toml <<END
version = 2
root = "$1"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt",
  "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs"]
END
containerd --config /run/containerd.toml &>/dev/null &
retry test -S /run/containerd/containerd.sock
ctr --namespace k8s.io images import - >/dev/null

kill $!
wait
