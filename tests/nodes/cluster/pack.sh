# shellcheck shell=bash
# Makes images of one layer, and keeps them in a store: the data folder of a containerd.
source "$(dirname "${BASH_SOURCE[0]}")/layout.sh"

# add_program ROOT PROGRAM PATH: copies a program with its libraries.
add_program() {
  local libraries=$tools/debian/usr/lib/$HOSTTYPE-linux-gnu library
  install -D "$2" "$1$3"
  for library in $(LD_LIBRARY_PATH=$libraries ldd "$2" 2>/dev/null | grep -o '/[^ ]*'); do
    install -D "$library" "$1${library#"$tools/debian"}"
  done
}

# pack ROOT STORE NAME:TAG,... CONFIG: turns the folder into the image test.invalid/NAME:TAG.
pack() {
  local parts=$1.parts digest
  mkdir -p "$parts"
  tar -C "$1" -cf "$parts/layer.tar" .
  digest=$(openssl dgst -sha256 -r "$parts/layer.tar" | cut -d' ' -f1)

  jq -n --argjson config "$4" --arg layer "sha256:$digest" \
    --arg architecture "$(dpkg --print-architecture)" \
    '{$architecture, os: "linux", config: ({Env: ["PATH=/bin"]} + $config),
      rootfs: {type: "layers", diff_ids: [$layer]}}' >"$parts/config.json"
  jq -n --arg names "$3" '[{Config: "config.json", Layers: ["layer.tar"],
    RepoTags: ($names | split(",") | map("test.invalid/" + .))}]' >"$parts/manifest.json"

  tar -C "$parts" -c manifest.json config.json layer.tar | "${isolate[@]}" "$scripts/import.sh" "$2"
  rm -r "$1" "$parts"
}

# copy_store FROM TO. Layers never change, so the copies share them. Each has its own indexes.
copy_store() {
  local index
  cp --archive --link "$1" "$2"
  for index in io.containerd.{metadata.v1.bolt/meta,snapshotter.v1.overlayfs/metadata}.db; do
    cp --remove-destination "$1/$index" "$2/$index"
  done
}
