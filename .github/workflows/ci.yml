# This workflow passes actionlint, but has never run. packaging/README.md describes its settings.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # The tests make namespaces and mounts, and need a process 1 that reaps stopped nodes. The simulator writes to /dev/shm.
      options: --privileged --init --shm-size=2g
    steps:
      - name: Install what .ci/run does not install
        run: |
          apt-get update
          apt-get upgrade --yes  # The release bundles these libraries.
          apt-get install --yes --no-install-recommends ca-certificates curl git libatomic1 libc6-dev
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # Some tests read earlier releases.
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Install GCC, CMake and Python
        run: |
          packaging/install-toolchain /opt/toolchain
          echo /opt/toolchain/bin >> "$GITHUB_PATH"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - name: Install Maven
        env:
          MAVEN: 3.10.3
        run: |
          curl --fail --silent --show-error --location --output /tmp/maven.tar.gz \
            "https://archive.apache.org/dist/maven/maven-3/$MAVEN/binaries/apache-maven-$MAVEN-bin.tar.gz"
          tar -xf /tmp/maven.tar.gz -C /opt
          echo "/opt/apache-maven-$MAVEN/bin" >> "$GITHUB_PATH"
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
      - uses: actions/setup-go@v6
        with:
          go-version-file: tests/applications/programs/go-client/go.mod
          cache: false
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: |
          version=$(sed -n 's/^version: //p' packaging/helm/Chart.yaml)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "The tag is $GITHUB_REF_NAME, but the version is $version. Tag this commit as v$version, or change the version." >&2
            exit 1
          fi
      - if: github.event_name != 'schedule' && github.ref_type != 'tag'
        run: .ci/run
      - if: github.event_name == 'schedule' || github.ref_type == 'tag'
        run: .ci/run --all
      - if: github.ref_type == 'tag'
        run: ./dev release
      - if: github.ref_type == 'tag'
        uses: actions/upload-artifact@v6
        with:
          name: packages
          path: |
            build/release/packages/troupe*
            build/release/packages/SHA256SUMS
      - name: Publish
        if: github.ref_type == 'tag' && vars.REGISTRY != ''
        env:
          REGISTRY: ${{ vars.REGISTRY }}
          CHARTS: ${{ vars.CHARTS }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          printenv REGISTRY_PASSWORD | buildah login --username="$REGISTRY_USER" --password-stdin "${REGISTRY%%/*}"
          printenv REGISTRY_PASSWORD | build/helm/bin/helm registry login --username="$REGISTRY_USER" --password-stdin "${REGISTRY%%/*}"
          ./dev publish "$REGISTRY" ${CHARTS:+"--charts=$CHARTS"}
