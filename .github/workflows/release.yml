# Makes the release of a tag, and keeps its files with the run. It publishes nothing.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  # In a container, the clone belongs to another user.
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: "*"

jobs:
  release:
    runs-on: ubuntu-24.04
    container:
      # A build on Debian 12 runs with the oldest glibc that the manual promises.
      image: rust:1.100-bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
      - run: apt-get update && apt-get install --yes --no-install-recommends default-jdk-headless libssl-dev pkg-config lintian
      - run: deploy/package.py --build --tag "$GITHUB_REF_NAME"
      - run: lintian --allow-root --fail-on error target/packages/*.deb
      - run: tests/setup/old_tls.py target/release/lyncpin
      - run: .ci/drill
      - uses: actions/upload-artifact@v7
        with:
          name: lyncpin-${{ github.ref_name }}
          path: target/packages
          if-no-files-found: error
