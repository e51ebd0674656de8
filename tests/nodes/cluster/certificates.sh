# shellcheck shell=bash
# Creates the certificates and kubeconfig files of a cluster.
source "$(dirname "${BASH_SOURCE[0]}")/layout.sh"

# authority NAME
authority() { new_certificate "$1" "/CN=$1"; }

# certificate NAME AUTHORITY SUBJECT [OPTION...]
certificate() {
  new_certificate "$1" "$3" -CA "$state/$2.crt" -CAkey "$state/$2.key" \
    -addext basicConstraints=CA:FALSE "${@:4}"
}

# kubeconfig NAME SUBJECT
kubeconfig() {
  certificate "$1" ca "$2"
  cat >"$state/$1.conf" <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters:
  - name: test
    cluster: {server: "https://$control_plane:6443", certificate-authority: "$state/ca.crt"}
users:
  - name: test
    user: {client-certificate: "$state/$1.crt", client-key: "$state/$1.key"}
END
  chmod 600 "$state/$1.conf"
}

new_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
    -keyout "$state/$1.key" -out "$state/$1.crt" -subj "${@:2}" 2>/dev/null
}
