#!/usr/bin/env bash
# Packs Debian's databases into images, in the store that each node gets a copy of.
set -euo pipefail
source "$(dirname "$0")/debian.sh"
source "$scripts/pack.sh"
cd "$tools"

# The copy of this script marks a complete store.
! cmp --quiet "$scripts/images.sh" images.installed || exit 0
echo "Packing the images of the databases." >&2
root=$tools/image
store=$tools/store
rm -rf "$root" "$store"

add_shell() {
  local name
  add_program "$root" debian/bin/busybox /bin/busybox
  for name in $(debian/bin/busybox --list | grep -vx busybox); do
    ln -s busybox "$root/bin/$name"
  done
  install -d -m 1777 "$root/tmp"
}

mkdir "$root"
cc -static -Os -o "$root/pause" "$scripts/pause.c"
pack "$root" "$store" pause:1 '{"Entrypoint": ["/pause"], "User": "65535:65535"}'

add_shell
pack "$root" "$store" application:1 '{}'

add_shell
for name in etcd etcdctl; do add_program "$root" "debian/usr/bin/$name" "/bin/$name"; done
pack "$root" "$store" etcd:3.4 '{}'

add_shell
for name in redis-{server,cli}; do add_program "$root" "debian/usr/bin/$name" "/bin/$name"; done
pack "$root" "$store" redis:7.0 '{}'

# The compiler for queries, Perl and the tools for packages are large, and never run.
update_package_lists
mapfile -t packages < <(with_dependencies patroni postgresql-15 dash coreutils |
  grep -vE '^(libllvm|libz3|locales|perl|libperl|dpkg|debconf)')
unpack "$root" "${packages[@]}"
rm -rf "$root"/usr/{share/{doc,man,locale},lib/postgresql/15/lib/bitcode}
echo postgres:x:26:26::/tmp:/bin/sh >"$root/etc/passwd"
install -d -m 1777 "$root"/{tmp,var/run/postgresql}
pack "$root" "$store" patroni:15,postgresql:15 \
  '{"User": "26:26", "Env": ["PATH=/usr/lib/postgresql/15/bin:/usr/bin:/bin"]}'

cp "$scripts/images.sh" images.installed
