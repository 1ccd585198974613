#!/usr/bin/env bash
# Calls on a real Asterisk: every service and every way a call comes about, with phones on one side and Lync clients on the other. As
# root on Debian. Installs Asterisk into a folder of its own, once (some 3 minutes); if Debian's unstable suite does not have 22 in
# working order today, the run takes 16 and reports it. Usage: tests/asterisk/run.sh [22|16] [NAME-OF-A-TEST]
set -euo pipefail
cd "$(dirname "$0")/../.."
export CARGO_TERM_COLOR=never
LYNCPIN_ASTERISK=$(tests/asterisk/lab.py --asterisk "${1:-22}" --install)
export LYNCPIN_ASTERISK
command -v baresip >/dev/null || { apt-get update -qq && apt-get install -y -qq --no-install-recommends baresip-core; }
echo "on Asterisk $LYNCPIN_ASTERISK"
cargo test --workspace --test node -- --include-ignored "${2:-asterisk::}" "${@:3}"
