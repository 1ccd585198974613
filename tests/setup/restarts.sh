#!/usr/bin/env bash
# Restarts a node 100 times, on a container with systemd. Each restart must succeed at its first attempt. As root.
# Usage: tests/setup/restarts.sh [PACKAGE [12|13]]. The number is the release of Debian.
set -euo pipefail
cd "$(dirname "$0")/../.."
package=${1:-target/lyncpin.deb}
system=$(tests/setup/debian.sh "${2:-13}")
booted=n1
unbooted=desk
# shellcheck source=tests/setup/machines.sh
source tests/setup/machines.sh

page_answers() {
    on desk curl --silent --fail --insecure --noproxy '*' --max-time 5 --retry 60 --retry-delay 1 --retry-all-errors \
        --output /dev/null https://10.33.0.20/livez || fail "the phone page does not answer"
}

ethernet desk 10.33.0.1
ethernet n1 10.33.0.31
boot n1
cp "$package" "$work/n1/root/root/lyncpin.deb"
on n1 dpkg --install /root/lyncpin.deb >/dev/null
on n1 lyncpin init --pair-address 10.33.0.20 >/dev/null
start_connector n1
page_answers

for restart in {1..100}; do
    on n1 systemctl try-restart lyncpin lyncpin-witness 'lyncpin-cisco@*' || fail "restart $restart has failed"
    on n1 systemctl --quiet is-active lyncpin-page.socket || fail "restart $restart has lost the page's ports"
done
page_answers
progress "100 restarts have succeeded"

# The race above is rare, so another process now keeps each port for longer than a child of systemd would.
for port in 443 80; do
    on n1 systemctl stop lyncpin lyncpin-page.socket
    on n1 python3 -c "import os, socket, time; listener = socket.create_server(('', $port)); os.fork() or time.sleep(1)"
    on n1 systemctl start lyncpin lyncpin-page.socket || fail "the start has not waited for port $port"
done
page_answers
progress "a start waits for the page's ports"
stay
