# Builds the artefacts of a release from its tag and creates a draft: docs/development/building.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  TAG: ${{ github.ref_name }}

jobs:
  tests:
    uses: ./.github/workflows/full.yml

  # This pushes images, so it waits for the tests.
  build:
    needs: tests
    strategy:
      matrix:
        include:
          - arch: amd64
            runner: ubuntu-24.04
          - arch: arm64
            runner: ubuntu-24.04-arm
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    permissions:
      contents: read
      packages: write
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Name the image
        # Registries accept only lower case.
        run: echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_ENV"
      - name: Compare the tag with Cargo.toml and the changelog
        run: |
          grep --line-regexp "version = \"${TAG#v}\"" Cargo.toml
          awk -v version="${TAG#v}" '/^## / { show = $2 == version; next } show' CHANGELOG.md > notes.md
          grep --quiet . notes.md
      - name: Build the image
        run: docker build --tag "$IMAGE:${TAG#v}-$ARCH" .
      # The image has no libraries, so this fails if the binary is not static.
      - name: Run the binary
        run: docker run --rm "$IMAGE:${TAG#v}-$ARCH" --version
      - name: Pack the binary
        run: |
          folder="quorate-$TAG-linux-$ARCH"
          mkdir "$folder"
          docker create --name quorate "$IMAGE:${TAG#v}-$ARCH"
          docker cp quorate:/quorate "$folder/"
          docker cp quorate:/licenses/. "$folder/"
          cp README.md "$folder/"
          tar --create --gzip --file "$folder.tar.gz" "$folder"
      - name: Push the image
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          docker push "$IMAGE:${TAG#v}-$ARCH"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.arch }}
          path: "*.tar.gz"
          if-no-files-found: error

  macos:
    strategy:
      matrix:
        include:
          - arch: amd64
            target: x86_64-apple-darwin
          - arch: arm64
            target: aarch64-apple-darwin
    runs-on: macos-15
    timeout-minutes: 60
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
          folder="quorate-$TAG-darwin-$ARCH"
          mkdir "$folder"
          cp "target/$TARGET/dist/quorate" LICENSE README.md "$folder/"
          .ci/licenses > "$folder/LICENSES-THIRD-PARTY"
          tar -czf "$folder.tar.gz" "$folder"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: darwin-${{ matrix.arch }}
          path: "*.tar.gz"
          if-no-files-found: error

  draft:
    needs: [build, macos]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # the draft
      packages: write # the image for both architectures
      id-token: write # the signature of the provenance
      attestations: write
    env:
      # A private repository has attestations only with GitHub Enterprise Cloud. There, set its variable ATTEST to true.
      ATTEST: ${{ !github.event.repository.private || vars.ATTEST == 'true' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          path: artefacts
          merge-multiple: true
      - name: Name the image
        # Registries accept only lower case.
        run: echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_ENV"
      - name: Join the images of both architectures
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          image="$IMAGE:${TAG#v}"
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
          digest=$(docker buildx imagetools inspect "$image" --format '{{ .Manifest.Digest }}')
          echo "DIGEST=$digest" >> "$GITHUB_ENV"
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        if: env.ATTEST == 'true'
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ env.DIGEST }}
      - name: Write the manifests with the published image
        run: |
          kubectl kustomize deploy | sed "s|image: quorate:|image: $IMAGE:|" > artefacts/install.yaml
          grep --fixed-strings "image: $IMAGE:${TAG#v}" artefacts/install.yaml
      - name: Pack the chart with the published image
        run: |
          sed --in-place "s|^  repository: \"\"$|  repository: $IMAGE|" deploy/chart/values.yaml
          helm package deploy/chart --destination artefacts
          helm template "artefacts/quorate-${TAG#v}.tgz" | grep --fixed-strings "image: $IMAGE:${TAG#v}"
      - name: Write the manifest for krew
        run: |
          url="https://github.com/$GITHUB_REPOSITORY/releases/download/$TAG"
          .ci/krew "$TAG" "$url" artefacts > artefacts/quorate.yaml
      - name: Write the software bill of materials
        run: |
          cargo install cargo-cyclonedx --version 0.5.10 --locked
          cargo cyclonedx --format json --target x86_64-unknown-linux-musl
          mv quorate.cdx.json artefacts/
      - name: Write the checksums
        working-directory: artefacts
        run: sha256sum -- * > ../SHA256SUMS && mv ../SHA256SUMS .
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        if: env.ATTEST == 'true'
        with:
          subject-checksums: artefacts/SHA256SUMS
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
        # The notes are the section of this version in the changelog.
        run: |
          awk -v version="${TAG#v}" '/^## / { show = $2 == version; next } show' CHANGELOG.md > notes.md
          gh release create "$TAG" --draft --verify-tag --title "$TAG" --notes-file notes.md artefacts/*
