#!/usr/bin/env bash
# The bridge to Cisco CUCM: built without any file of Cisco's, and tested against a test double. The tests of takeovers use it below a pair.
# `tests/run cisco` builds it if a source has changed, and then runs this script.
set -euo pipefail
cd "$(dirname "$0")/../.."
java -cp target/cisco/tests lyncpin.cisco.tests.Tests
systemd-analyze security --offline=true --threshold=15 --no-pager deploy/systemd/lyncpin-cisco@.service >/dev/null
# Neither the repository nor the jar that is shipped may hold a part of Cisco's library, nor the interfaces written in its place.
if git ls-files | grep -Ei '\.(jar|class)$' || jar --list --file target/cisco/lyncpin-cisco.jar | grep -E '^(com|javax)/'; then
    echo "a file that must not be shipped"
    exit 1
fi
