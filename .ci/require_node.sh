#!/usr/bin/env bash
# Fails unless npm is installed, and Node.js has at least the major version of .node-version.
set -euo pipefail
required=$(<"$(dirname "$0")/../.node-version")
found=$(node --version 2>/dev/null) || found=none
if [[ $found =~ ^v([0-9]+) ]] && ((BASH_REMATCH[1] >= required)) && hash npm 2>/dev/null; then exit 0; fi
echo "The linters and the browser tests need Node.js $required or newer, with npm (Node.js in PATH: $found)." >&2
echo "Install it from https://nodejs.org, because Debian's own is too old." >&2
exit 1
