#!/usr/bin/env bash
# Asterisk, baresip and Kamailio at the trunk of a pair, through transfers and the loss of a machine (tests/trunk). Needs root.
# Usage: .ci/trunk.sh [CASE...] [--keep]. LYNCPIN names another program than the one that was built.
set -euo pipefail
cd "$(dirname "$0")/.."
PYTHONPATH=tests/asterisk exec python3 -B tests/trunk/run.py "${LYNCPIN:-target/${LYNCPIN_PROFILE:-release}/lyncpin}" "$@"
