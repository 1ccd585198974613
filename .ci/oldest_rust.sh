#!/usr/bin/env bash
# Builds the workspace with the oldest Rust that we support, which is `rust-version` in Cargo.toml.
# The toolchain comes from conda-forge, so this needs micromamba. Toolchain and build stay in target/oldest-rust.
# Usage: .ci/oldest_rust.sh [--install]; with --install, it only installs the toolchain and prints its versions.
set -euo pipefail
cd "$(dirname "$0")/.."
case $* in
    '' | --install) ;;
    *) echo "usage: .ci/oldest_rust.sh [--install]" >&2; exit 2 ;;
esac

version=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)
[ -n "$version" ] || { echo "Cargo.toml has no rust-version" >&2; exit 1; }
[[ $version == *.*.* ]] || version+=.0
folder=$PWD/target/oldest-rust
toolchain=$folder/$version

if [ ! -x "$toolchain/bin/cargo" ] || [ ! -x "$toolchain/bin/rustc" ]; then
    command -v micromamba >/dev/null || { echo "install micromamba, which fetches Rust $version" >&2; exit 1; }
    micromamba create --yes --quiet --prefix "$toolchain" --override-channels --channel conda-forge "rust=$version"
fi

# The environment is not activated, so the system's C compiler and linker are used, as for a release.
export RUSTC=$toolchain/bin/rustc CARGO_TARGET_DIR=$folder/build
unset RUSTC_WRAPPER RUSTC_WORKSPACE_WRAPPER
for program in cargo rustc; do
    found=$("$toolchain/bin/$program" --version)
    echo "$found"
    [[ $found == "$program $version "* ]] || { echo "expected $version: remove $toolchain" >&2; exit 1; }
done
[ $# = 0 ] || exit 0
"$toolchain/bin/cargo" build --locked --workspace
