#!/usr/bin/env bash
# usage: switch.sh off|on|cut|heal NODE|ZONE...
#        switch.sh enter NODE COMMAND...
# Switches the power and the links of nodes. It runs beside the control plane.
set -euo pipefail
source "$(dirname "$0")/layout.sh"
verb=$1
shift
(($# > 0)) || fail "Name a node, such as a1, or a zone, such as a."

is_on() { [[ -e $state/$1.pid ]]; }

if [[ $verb = enter ]]; then
  is_on "$1" || fail "The node $1 is not on."
  exec nsenter --target "$(init_of "$1")" --mount --pid --net --uts --ipc "${@:2}"
fi

# A zone stands for those of its nodes that have ever been on.
nodes=()
for name; do
  count=${#nodes[@]}
  for node in "${possible_nodes[@]}"; do
    [[ $node = "$name" || ($node = "$name"? && -d $state/systems/$node) ]] && nodes+=("$node")
  done
  ((${#nodes[@]} > count)) || fail "$name is no zone with nodes, and none of ${possible_nodes[*]}."
done
for node in "${nodes[@]}"; do
  [[ $verb = on ]] || is_on "$node" || fail "The node $node is not on."
done

case $verb in
  on) printf '%s\n' "${nodes[@]}" >/run/power ;;
  cut) for node in "${nodes[@]}"; do ip link set "$node" master island; done ;;
  heal) for node in "${nodes[@]}"; do ip link set "$node" master switch; done ;;
  off)
    # The links go first, so that no peer is told that its connection has ended.
    for node in "${nodes[@]}"; do ip link set "$node" nomaster; done
    for node in "${nodes[@]}"; do
      ip link delete "$node"
      kill -KILL "$(init_of "$node")"
      rm "$state/$node.pid"
    done
    ;;
esac
