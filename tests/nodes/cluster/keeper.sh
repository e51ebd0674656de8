#!/usr/bin/env bash
# usage: keeper.sh OWNER
# Runs a cluster from the outside, and removes it when it is stopped, when it fails, or when the
# process OWNER ends. The keeper inherits the lock of the cluster as file descriptor 9.
set -euo pipefail
source "$(dirname "$0")/lifecycle.sh"
owner=$1

# The cgroups of the cluster are children of those of the caller, whose limits stay in force.
paths=()
for name in "${controllers[@]}"; do
  parent=$(grep ":$name:" /proc/self/cgroup | cut -d: -f3)
  paths+=("/sys/fs/cgroup/$name$parent/quorate-nodes-$$")
done
printf '%s\n' "${paths[@]}" >"$state/cgroups"

(
  join_cgroups "${paths[@]}"
  # By default, the whole cluster would get as much CPU time as one process.
  echo 4096 >"${paths[0]}/cpu.shares"
  echo "$BASHPID" >"$state/control-plane.pid"
  exec env -i CLUSTER="$CLUSTER" PATH="$tools/bin:/usr/sbin:/usr/bin:/sbin:/bin" \
    setpriv --pdeathsig KILL "${isolate[@]}" "$scripts/control-plane.sh"
) 9>&- &
cluster=$!
trap 'kill -KILL "$cluster" || true; remove_remains' EXIT

is_wanted() { [[ ! -e $state/stop && (-e $state/kept || -d /proc/$owner) ]]; }
while is_wanted && [[ -d /proc/$cluster ]]; do sleep 0.5; done
