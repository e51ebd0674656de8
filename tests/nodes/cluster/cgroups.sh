# shellcheck shell=bash
# Creates and removes the cgroups of a cluster or a node, one for each controller.
source "$(dirname "${BASH_SOURCE[0]}")/layout.sh"

# Moves this shell into new cgroups.
join_cgroups() {
  local path file
  for path; do
    mkdir -p "$path"
    # A new cpuset takes no process until it has CPUs and memory.
    for file in cpuset.{cpus,mems}; do
      [[ ! -e $path/$file ]] || cat "$path/../$file" >"$path/$file"
    done
    echo "$BASHPID" >"$path/cgroup.procs"
  done
}

# Waits until the processes in the cgroups have ended.
remove_cgroups() {
  local path
  for path; do
    [[ ! -d $path ]] || retry find "$path" -depth -type d -delete
  done
}
