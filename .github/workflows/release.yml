# A tag builds a release, pushes its image and chart, and creates a draft: deploy/releasing.md.
# A manual run is a rehearsal, even on a tag. It runs the same tests and builds, and pushes nothing.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

env:
  # Empty in a rehearsal.
  TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}

jobs:
  names:
    runs-on: ubuntu-24.04
    outputs:
      image: ${{ steps.names.outputs.image }}
      version: ${{ steps.names.outputs.version }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Compare the tag with Cargo.toml, the chart and the changelog
        run: .ci/release notes "${TAG:-v$(.ci/release version)}" >> "$GITHUB_STEP_SUMMARY"
      - name: Check that the release was prepared for this repository
        run: .ci/release homepage | grep -ixF "https://github.com/$GITHUB_REPOSITORY"
      - name: Name the image
        id: names
        # Registries accept only lower case.
        run: |
          echo "image=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_OUTPUT"
          echo "version=$(.ci/release version)" >> "$GITHUB_OUTPUT"

  tests:
    needs: names
    uses: ./.github/workflows/full.yml

  linux:
    needs: names
    strategy:
      matrix:
        include:
          - arch: amd64
            runner: ubuntu-24.04
          - arch: arm64
            runner: ubuntu-24.04-arm
    runs-on: ${{ matrix.runner }}
    env:
      IMAGE: ${{ needs.names.outputs.image }}
      VERSION: ${{ needs.names.outputs.version }}
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build the image
        run: docker build --tag "$IMAGE:$VERSION-$ARCH" .
      # The image has no libraries, so this fails if the binary is not static.
      - name: Run the binary
        run: docker run --rm "$IMAGE:$VERSION-$ARCH" --version
      - name: Pack the binary
        run: |
          docker create --name quorate "$IMAGE:$VERSION-$ARCH"
          docker cp quorate:/quorate .
          docker cp quorate:/licenses/LICENSES-THIRD-PARTY .
          .ci/release archive "linux-$ARCH" quorate LICENSES-THIRD-PARTY .
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: archive-linux-${{ matrix.arch }}
          path: "*.tar.gz"
          if-no-files-found: error
      - name: Save the image
        run: docker save --output "$ARCH.tar" "$IMAGE:$VERSION-$ARCH"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: image-${{ matrix.arch }}
          path: ${{ matrix.arch }}.tar
          if-no-files-found: error

  macos:
    needs: names
    strategy:
      matrix:
        include:
          - arch: amd64
            target: x86_64-apple-darwin
          - arch: arm64
            target: aarch64-apple-darwin
    runs-on: macos-15
    env:
      ARCH: ${{ matrix.arch }}
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Build the binary
        run: |
          rustup toolchain install
          rustup target add "$TARGET"
          cargo build --profile dist --locked --target "$TARGET"
      - name: Run the binary
        if: matrix.arch == 'arm64'
        run: target/"$TARGET"/dist/quorate what-if lose zone=a --demo
      - name: Pack the binary
        run: |
          .ci/licenses > LICENSES-THIRD-PARTY
          .ci/release archive "darwin-$ARCH" "target/$TARGET/dist/quorate" LICENSES-THIRD-PARTY .
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: archive-darwin-${{ matrix.arch }}
          path: "*.tar.gz"
          if-no-files-found: error

  pack:
    needs: [names, linux, macos]
    runs-on: ubuntu-24.04
    env:
      IMAGE: ${{ needs.names.outputs.image }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: archive-*
          path: artefacts
          merge-multiple: true
      - name: Write the software bill of materials
        run: |
          rustup toolchain install
          cargo install cargo-cyclonedx --version 0.5.10 --locked
          cargo cyclonedx --format json --target x86_64-unknown-linux-musl
          mv quorate.cdx.json artefacts/
      - name: Write the manifests, the chart and the checksums
        run: .ci/release manifests "$IMAGE" "https://github.com/$GITHUB_REPOSITORY" artefacts
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: artefacts
          if-no-files-found: error

  # Only this job has the permission to publish anything.
  draft:
    needs: [names, tests, pack]
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    permissions:
      contents: write # the draft
      packages: write # the image and the chart
      id-token: write # the signature of the provenance
      attestations: write
    env:
      IMAGE: ${{ needs.names.outputs.image }}
      VERSION: ${{ needs.names.outputs.version }}
      # A private repository has attestations only with GitHub Enterprise Cloud. There, set its variable ATTEST to true.
      ATTEST: ${{ !github.event.repository.private || vars.ATTEST == 'true' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: artefacts
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: image-*
          path: images
          merge-multiple: true
      - name: Push the images of both architectures, and join them
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          image="$IMAGE:$VERSION"
          for arch in amd64 arm64; do
            docker load --input "images/$arch.tar"
            docker push "$image-$arch"
          done
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          digest=$(docker buildx imagetools inspect "$image" --format '{{ .Manifest.Digest }}')
          echo "DIGEST=$digest" >> "$GITHUB_ENV"
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        if: env.ATTEST == 'true'
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ env.DIGEST }}
      - name: Push the chart
        env:
          TOKEN: ${{ github.token }}
        # Helm appends quorate:VERSION. Beside the image, the chart would replace it.
        run: |
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          helm push "artefacts/quorate-$VERSION.tgz" "oci://$IMAGE/charts"
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        if: env.ATTEST == 'true'
        with:
          subject-checksums: artefacts/SHA256SUMS
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          .ci/release notes "$TAG" > notes.md
          gh release create "$TAG" --draft --verify-tag --title "$TAG" --notes-file notes.md artefacts/*
