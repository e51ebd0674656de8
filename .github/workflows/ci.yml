name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    # New advisories appear without a change here.
    - cron: "23 5 * * *"

permissions:
  contents: read

jobs:
  check:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      - run: .ci/run
        env:
          # The sandbox of the runner's Chromium does not start on Ubuntu 24.04.
          QUORATE_TEST_BROWSER: /usr/bin/google-chrome
      # The cache of a failed run may be incomplete, so it gets another key.
      - if: ${{ !cancelled() && steps.go-cache.outputs.cache-hit != 'true' }}
        uses: actions/cache/save@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: |
            ~/.cache/go-build
            ~/go/pkg/mod
          key: go-${{ hashFiles('tests/*/go.sum') }}-${{ job.status }}

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: .ci/deny advisories
