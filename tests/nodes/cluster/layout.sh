# shellcheck shell=bash disable=SC2034
# The folders, addresses and small functions that all scripts of the cluster share.

scripts=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
repository=$(realpath "$scripts/../../..")
tools=$repository/target/nodes

controllers=(cpu cpuacct cpuset memory devices freezer blkio pids)
# When the first process of a PID namespace ends, the kernel removes all others, and with them
# their mounts and links.
isolate=(unshare --net --mount --uts --ipc --cgroup --pid --fork --kill-child --mount-proc)

# The letter is the zone.
possible_nodes=({a,b,c}{1,2,3,4})
control_plane=10.77.0.1

# Several clusters can run at once, if their names differ.
use_cluster() {
  export CLUSTER=$1
  state=$tools/clusters/$1
  logs=$tools/logs/$1
}
use_cluster "${CLUSTER:-default}"

# The node b1 has the number 21, the address 10.77.0.21, and pods in 10.78.21.0/24.
number_of() { tr abc 123 <<<"$1"; }

# The first process of a node or of the control plane.
init_of() { pgrep --parent "$(cat "$state/$1.pid")"; }

fail() {
  echo "$*" >&2
  exit 1
}

# Repeats a command for up to two minutes. Only the last attempt shows its output.
retry() {
  local deadline=$((SECONDS + 120))
  while ((SECONDS < deadline)); do
    "$@" &>/dev/null && return
    sleep 0.2
  done
  "$@"
}
