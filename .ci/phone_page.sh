#!/usr/bin/env bash
# Uses every function of the phone page in Chromium, with a real Asterisk and axe-core. Needs root on Debian.
#   .ci/phone_page.sh [STEP...]    the steps of tests/phone_page/steps.py, or only these. LYNCPIN_LONG=1 runs all at both widths
#   .ci/phone_page.sh --install    only installs the programs
# LYNCPIN names the program, and LYNCPIN_SCREENSHOTS a folder for pictures.
set -euo pipefail
cd "$(dirname "$0")/.."

# The headless shell of the other tests has no notifications and no apps.
if ! hash chromium chromedriver npm ip 2>/dev/null; then
    packages=(chromium chromium-driver iproute2)
    # Debian's npm conflicts with a Node.js from elsewhere, which brings its own.
    hash npm 2>/dev/null || packages+=(npm)
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}"
fi
[ -d target/axe/node_modules/axe-core ] || npm install --silent --prefix target/axe axe-core@4.14.1
tests/asterisk/lab.py --installed || tests/asterisk/lab.py --install
[ "${1:-}" != --install ] || exit 0

export LYNCPIN=${LYNCPIN:-target/${LYNCPIN_PROFILE:-release}/lyncpin} PYTHONPATH=tests/setup
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Some steps change the browser for good, so each width of a full run has its own.
screens=(alternating)
[ -z "${LYNCPIN_LONG:-}$*" ] || screens=(desk phone)
for screen in "${screens[@]}"; do
    export TMPDIR=$work/$screen
    mkdir "$TMPDIR"
    # In these namespaces all ports are free, the browser reaches no other machine, and every process ends with the test.
    unshare --net --pid --mount-proc --kill-child sh -c 'ip link set lo up && python3 -B tests/phone_page/steps.py "$@"' - "$screen" "$@" ||
        { tail -n 30 "$TMPDIR/node.log"; exit 1; }
done
