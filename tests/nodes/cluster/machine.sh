# shellcheck shell=bash
# What the control plane and each node do in their new namespaces, as a machine does at boot.
source "$(dirname "${BASH_SOURCE[0]}")/layout.sh"

# Leaves only the cgroups of this namespace visible, and makes the kernel's settings read-only.
# Those of the network belong to the namespace.
boot() {
  local name
  hostname "$1"
  ip link set lo up

  umount --recursive /sys
  mount -t sysfs sysfs /sys
  mount -o remount,bind,ro /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for name in "${controllers[@]}"; do
    mkdir "/sys/fs/cgroup/$name"
    mount -t cgroup -o "$name" cgroup "/sys/fs/cgroup/$name"
  done

  mount --bind /proc/sys /proc/sys
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,ro /proc/sys

  mount -t tmpfs tmpfs /run
  cover /etc/resolv.conf "nameserver $control_plane"
}

# cover FILE TEXT: shows another content in this namespace.
cover() {
  echo "$2" >"/run/cover${1//\//-}"
  mount --bind "/run/cover${1//\//-}" "$1"
}

# There is no default route, and no link to the network of the real machine.
route_to_pods() {
  local other number
  for other in "${possible_nodes[@]}"; do
    number=$(number_of "$other")
    [[ $other = "$(hostname)" ]] || ip route add "10.78.$number.0/24" via "10.77.0.$number"
  done
}

# Runs a program in the background, and restarts it if it ends.
serve() {
  while true; do
    "$@" || true
    sleep 2
  done &>>"$logs/$(hostname)-$1" &
}
