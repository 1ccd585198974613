#!/usr/bin/env bash
# docs/operate/backup.md and recovery.md on containers with systemd. n1 is the site, n2 a spare machine in its network, and w a
# machine in another network. As root. Usage: tests/setup/restore.sh [PACKAGE [12|13 [STEP]...]]
set -euo pipefail
cd "$(dirname "$0")/../.."
package=${1:-target/lyncpin.deb}
system=$(tests/setup/debian.sh "${2:-13}")
booted='n1 n2 w'
unbooted=site
# shellcheck source=tests/setup/machines.sh
source tests/setup/machines.sh
restore=(lyncpin init --restore /root/lyncpin.backup --key /root/lyncpin-files.tar.gz)

# refuses MACHINE TEXT COMMAND...
refuses() {
    local output
    if output=$(on "$1" "${@:3}" 2>&1); then fail "not refused at $1: ${*:3}"; fi
    [[ $output == *"$2"* ]] || fail "expected '$2' in: $output"
}
is_empty() {
    [ -z "$(on "$1" find /etc/lyncpin /var/lib/lyncpin -mindepth 1)" ] || fail "$1 has files"
    if on "$1" ps --no-headers -C lyncpin,keepalived; then fail "a copy runs at $1"; fi
    if on "$1" systemctl --quiet is-enabled lyncpin; then fail "$1 would start a copy at its next boot"; fi
}
page_answers() {
    on site curl --silent --fail --insecure --noproxy '*' --max-time 5 --retry 60 --retry-delay 1 --retry-all-errors \
        --output /dev/null "https://$1/livez" || fail "no phone page at $1"
}
purge() {
    on "$1" dpkg --purge lyncpin >/dev/null
    [ -z "$(on "$1" find /etc /var/lib -name 'lyncpin*')" ] || fail "the purge has left files at $1"
    on "$1" dpkg --install /root/lyncpin.deb >/dev/null
}

beside_the_running_site() {
    refuses n2 "still answers" "${restore[@]}"
    refuses n2 "still answers" "${restore[@]}" --pair-address 10.33.0.21
    on n2 lyncpin check-backup /root/lyncpin.backup --key /root/lyncpin-files.tar.gz
    is_empty n2
    refuses n1 "set up already" "${restore[@]}"
    page_answers 10.33.0.20
}

from_the_files_alone() {
    on n1 systemctl stop lyncpin
    on n1 tar -C / -czf /root/all.tar.gz etc/lyncpin var/lib/lyncpin
    purge n1
    on n1 tar -C / -xzf /root/all.tar.gz
    for _ in first second; do
        on n1 systemctl enable --quiet --now lyncpin
        page_answers 10.33.0.20
        on n1 systemctl stop lyncpin
    done
}

with_a_failure() {
    on n1 systemctl stop lyncpin
    on site ip address add 10.33.0.20/32 dev eth0
    refuses n2 "10.33.0.20 is in use" "${restore[@]}"
    on site ip address delete 10.33.0.20/32 dev eth0
    # No check finds this, so the restore fails at its last step.
    on n2 systemctl mask --quiet lyncpin-address.socket
    refuses n2 "The restore was undone" "${restore[@]}"
    is_empty n2
    on n2 systemctl unmask --quiet lyncpin-address.socket
    on n2 "${restore[@]}" >/dev/null
    page_answers 10.33.0.20
    purge n2
}

in_another_network() {
    local output
    on n1 systemctl stop lyncpin
    refuses w "with --pair-address" "${restore[@]}"
    is_empty w
    output=$(on w "${restore[@]}" --pair-address 10.34.0.20 --name phone2.contoso.test)
    [[ $output == *https://10.34.0.20:8480/*https://phone2.contoso.test/*"lyncpin join"* ]] || fail "it has printed: $output"
    page_answers 10.34.0.20
    purge w
    on w "${restore[@]}" --without-pair-address >/dev/null
    page_answers 10.34.0.33
    if on w grep 10.33.0 /var/lib/lyncpin/settings/current.json; then fail "the settings have the former network"; fi
}

beside_a_web_server() {
    on n2 systemd-run --quiet --unit web --socket-property ListenStream=80 true
    on n2 lyncpin init >/dev/null
    on n2 systemctl stop web.socket
    on n2 systemctl restart lyncpin
    page_answers 10.33.0.32:8443
    if on n2 systemctl --quiet is-active lyncpin-page.socket; then fail "a page at port 8443 has taken port 443"; fi
}

ethernet site 10.33.0.1 10.34.0.1
for place in n1=10.33.0.31 n2=10.33.0.32 w=10.34.0.33; do
    machine=${place%=*} address=${place#*=}
    ethernet "$machine" "$address"
    ip -n "$lab-$machine" route add default via "${address%.*}.1"
    boot "$machine"
    echo '10.34.0.20 phone2.contoso.test' >>"$work/$machine/root/etc/hosts"
    cp "$package" "$work/$machine/root/root/lyncpin.deb"
    on "$machine" dpkg --install /root/lyncpin.deb >/dev/null
done
on n1 lyncpin init --pair-address 10.33.0.20 >/dev/null
on n1 lyncpin ctl backup /root/lyncpin.backup
on n1 tar -C / -czf /root/lyncpin-files.tar.gz etc/lyncpin var/lib/lyncpin/pair var/lib/lyncpin/settings
for machine in n2 w; do cp "$work"/n1/root/root/lyncpin{.backup,-files.tar.gz} "$work/$machine/root/root"; done

steps=("${@:3}")
[ $# -gt 2 ] || steps=(beside_the_running_site from_the_files_alone with_a_failure in_another_network beside_a_web_server)
for step in "${steps[@]}"; do
    $step
    progress "done: ${step//_/ }"
done
stay
