# The checks of a release, once a week and on request. They start with an empty cache.
name: long

on:
  schedule:
    - cron: "17 1 * * 6"
  workflow_dispatch:

permissions:
  contents: read

env:
  # In a container, the clone belongs to another user.
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: "*"

jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        # A job may take six hours. Each begins with `tests`, which installs the programs that other parts need.
        parts:
          - package firefox fuzz days
          - sim live properties asterisk rest
          - address upgrades soak
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrades build the previous release.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version-file: .node-version
      - uses: mamba-org/setup-micromamba@v3
      - run: rustup component add clippy rustfmt
      - run: .ci/long tests ${{ matrix.parts }}
