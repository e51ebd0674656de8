# shellcheck shell=bash
# Unpacks Debian packages into a folder. This installs nothing, and starts no service.
source "$(dirname "${BASH_SOURCE[0]}")/layout.sh"

apt=(apt-get --quiet=2 -o "Dir::State::Lists=$tools/apt" -o Dir::Cache=/dev/null
  -o APT::Sandbox::User=root)

update_package_lists() {
  mkdir -p "$tools/apt/partial"
  "${apt[@]}" update
}

# unpack FOLDER PACKAGE...
unpack() {
  local downloads=$tools/downloads package
  rm -rf "$downloads"
  mkdir -p "$downloads" "$1"
  (cd "$downloads" && "${apt[@]}" download "${@:2}")
  for package in "$downloads"/*.deb; do dpkg --extract "$package" "$1"; done
  rm -r "$downloads"
}

# Prints the packages with all that they need on an empty system.
with_dependencies() {
  "${apt[@]}" --quiet=1 -o Dir::State::status=/dev/null install --simulate \
    --no-install-recommends "$@" | awk '$1 == "Inst" { print $2 }'
}
