# The checks of a change. CONTRIBUTING.md describes the scripts.
name: change

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

env:
  # In a container, the clone belongs to another user.
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: "*"

jobs:
  check:
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v7
      - run: rustup component add clippy rustfmt
      - run: .ci/check

  run:
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      # The tests create networks and mount disks.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: .node-version
      - uses: actions/cache@v6
        with:
          path: |
            /var/tmp/lyncpin-*
            /var/tmp/asterisk-lab
            /var/tmp/ad-lab
          key: lyncpin-${{ hashFiles('Cargo.lock', 'Cargo.toml', '.ci/**', '.github/workflows/change.yml') }}
          restore-keys: lyncpin-
      - run: rustup component add clippy rustfmt
      - run: .ci/run
