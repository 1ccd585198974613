#!/usr/bin/env bash
# Customers call a real Asterisk, and a pair reports their calls to a CRM and the phone page (tests/calls). Needs root and HAProxy.
# Usage: .ci/calls.sh [CASE...]. LYNCPIN names the program. SEED and CALLS shape the case random_day. The case upgrade begins with
# LYNCPIN, and ends with LYNCPIN_NEXT.
set -euo pipefail
cd "$(dirname "$0")/.."
tests/asterisk/lab.py --installed || tests/asterisk/lab.py --install
TMPDIR=$(mktemp -d)
export LYNCPIN=${LYNCPIN:-target/${LYNCPIN_PROFILE:-release}/lyncpin} PYTHONPATH=tests/setup TMPDIR
# In these namespaces all ports are free, and every process ends with the test.
if unshare --net --pid --mount-proc --kill-child sh -c 'ip link set lo up && python3 -B tests/calls/run.py "$@"' - "$@"; then
    rm -rf "$TMPDIR"
else
    tail -n 15 "$TMPDIR"/voter[12].log
    echo "the logs are in $TMPDIR"
    exit 1
fi
