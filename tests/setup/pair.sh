#!/usr/bin/env bash
# docs/install/pair.md on three empty containers with systemd: tests/setup/walk.py types its commands and uses its pages. A fourth machine
# has Asterisk, Samba and the browser. Prints the number of commands and the time. As root.
# Usage: tests/setup/pair.sh [PACKAGE [12|13]]. The number is the containers' release of Debian, by default 13.
set -euo pipefail
cd "$(dirname "$0")/../.."
package=${1:-target/lyncpin.deb}
system=$(tests/setup/debian.sh "${2:-13}")
booted='n1 n2 w'
unbooted=site
# shellcheck source=tests/setup/machines.sh
source tests/setup/machines.sh

command -v certutil >/dev/null || apt-get install --yes -qq libnss3-tools
tests/asterisk/lab.py --installed || tests/asterisk/lab.py --install
tests/active_directory/lab --install plain

ethernet site 10.33.0.1
host=31
for machine in $booted; do
    ethernet "$machine" 10.33.0.$((host++))
    ip -n "$lab-$machine" route add default via 10.33.0.1
    boot "$machine"
    cp "$package" "$work/$machine/root/root/lyncpin.deb"
    # In place of the company's DNS.
    printf '%s\n' '10.33.0.1 dc1.contoso.test pbx.contoso.test' '10.33.0.20 phone.contoso.test' >>"$work/$machine/root/etc/hosts"
done
PYTHONPATH=tests/support on site python3 -B tests/setup/walk.py "$work" || fail "the guide does not work"
stay
