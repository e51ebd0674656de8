# The gate and the full suite, each night and before a release.
name: Full suite

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # This also finds the advisories that appear without a change here.
  ci:
    uses: ./.github/workflows/ci.yml

  # Only the published program is needed on macOS, so these tests do not hold up a release.
  macos:
    if: github.workflow == 'Full suite'
    runs-on: macos-15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install && cargo test --no-fail-fast

  # Each part is a job, so that `gh run rerun --failed` repeats only those that have failed.
  full:
    strategy:
      fail-fast: false
      matrix:
        part: [offline, control-plane, upstream, databases]
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # The tests build a Kubernetes control plane.
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: tests/control-plane/go.mod
          # This action saves its cache only after a success.
          cache: false
      - id: go-cache
        uses: actions/cache/restore@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: |
            ~/.cache/go-build
            ~/go/pkg/mod
          key: go-${{ hashFiles('tests/*/go.sum') }}-success
          restore-keys: go-${{ hashFiles('tests/*/go.sum') }}-
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
        with:
          cache-on-failure: true
          save-if: ${{ matrix.part == 'control-plane' }}
      - run: .ci/test "$PART"
        env:
          PART: ${{ matrix.part }}
      # This part compiles what `upstream` needs too. The cache of a failed run may be incomplete, so it
      # gets another key.
      - if: ${{ matrix.part == 'control-plane' && !cancelled() && steps.go-cache.outputs.cache-hit != 'true' }}
        uses: actions/cache/save@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: |
            ~/.cache/go-build
            ~/go/pkg/mod
          key: go-${{ hashFiles('tests/*/go.sum') }}-${{ job.status }}
