# The manifest for krew, the plugin manager of kubectl. `.ci/krew` fills in TAG, URL, HOMEPAGE and the checksums.
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: quorate
spec:
  version: TAG
  homepage: HOMEPAGE
  shortDescription: Find databases that one failure would stop
  description: |
    Quorate shows which databases would stop if a single host, rack or zone failed, and what to change.
    It only reads, unless you run `plan --apply`, and needs no installation in the cluster.
  platforms:
    - selector: { matchLabels: { os: linux, arch: amd64 } }
      uri: URL/quorate-TAG-linux-amd64.tar.gz
      sha256: SHA256_linux-amd64
      bin: quorate
      files: [{ from: "*/quorate", to: . }, { from: "*/LICENSE*", to: . }]
    - selector: { matchLabels: { os: linux, arch: arm64 } }
      uri: URL/quorate-TAG-linux-arm64.tar.gz
      sha256: SHA256_linux-arm64
      bin: quorate
      files: [{ from: "*/quorate", to: . }, { from: "*/LICENSE*", to: . }]
    - selector: { matchLabels: { os: darwin, arch: amd64 } }
      uri: URL/quorate-TAG-darwin-amd64.tar.gz
      sha256: SHA256_darwin-amd64
      bin: quorate
      files: [{ from: "*/quorate", to: . }, { from: "*/LICENSE*", to: . }]
    - selector: { matchLabels: { os: darwin, arch: arm64 } }
      uri: URL/quorate-TAG-darwin-arm64.tar.gz
      sha256: SHA256_darwin-arm64
      bin: quorate
      files: [{ from: "*/quorate", to: . }, { from: "*/LICENSE*", to: . }]
