#!/usr/bin/env bash
# People, restores, invitations and single sign-on, against the built program (tests/people). Needs root on Debian.
# Usage: .ci/people.sh [CASE...], or --install. LYNCPIN names the program. SEED and STEPS shape the random cases.
set -euo pipefail
cd "$(dirname "$0")/.."

if ! hash glewlwyd haproxy chromedriver chromium-headless-shell npm ip 2>/dev/null; then
    packages=(glewlwyd dbconfig-no-thanks haproxy chromium-driver chromium-headless-shell iproute2)
    # Debian's npm conflicts with a Node.js from elsewhere, which brings its own.
    hash npm 2>/dev/null || packages+=(npm)
    # The tests have their own configuration and database. Without a database, the package cannot write its usual one.
    echo 'glewlwyd glewlwyd/config_type select No configuration' | debconf-set-selections
    mkdir -p /etc/glewlwyd
    touch /etc/glewlwyd/glewlwyd.conf
    apt-get update -qq
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}"
fi
[ -d target/oidc/node_modules/oidc-provider ] || npm install --silent --prefix target/oidc oidc-provider@9.16.1
tests/active_directory/lab --install plain
[ "${1:-}" != --install ] || exit 0

TMPDIR=$(mktemp -d)
export LYNCPIN=${LYNCPIN:-target/${LYNCPIN_PROFILE:-release}/lyncpin} PYTHONPATH=tests/setup TMPDIR
# In these namespaces all ports are free, the browser reaches no other machine, and every process ends with the test.
if unshare --net --pid --mount-proc --kill-child sh -c 'ip link set lo up && python3 -B tests/people/run.py "$@"' - "$@"; then
    rm -rf "$TMPDIR"
else
    echo "the logs are in $TMPDIR"
    exit 1
fi
