#!/usr/bin/env bash
# Machines on one wire, for the scripts that source this file. They are removed when that script exits.
# It sets `package`, and the names of its machines: `booted` are containers with systemd, `unbooted` only have a network.
# `system` may name the folder with the containers' files. By default they have those of this machine.
: "${package:?}" "${booted:?}" "${unbooted:?}"
lab=lp$$
groups=$(for group in /sys/fs/cgroup{,/unified,/systemd}; do if [ -e "$group/cgroup.procs" ]; then echo "$group"; fi; done)

progress() { echo "   $((SECONDS)) s  $*"; }
stay() {
    if [ -z "${LYNCPIN_STAY:-}" ]; then return; fi
    echo "It is up; 'nsenter -a -r -w -t \$(cat $work/n1.pid) bash' goes to a machine. It ends when $work/go is there."
    until [ -e "$work/go" ]; do sleep 0.5; done
}
fail() {
    echo "$0: $*" >&2
    tail -n 15 "$work"/*.log >&2 || true
    for machine in $booted; do on "$machine" journalctl --no-pager --lines 15 --output cat --unit 'lyncpin*' >&2 || true; done
    # Again at the end, where a reader of a long log begins.
    echo "$0: $*" >&2
    stay
    exit 1
}

cleanup() {
    local machine pid
    set +e
    for machine in $booted $unbooted; do
        for pid in $(ip netns pids "$lab-$machine" 2>/dev/null); do kill -9 "$pid" 2>/dev/null; done
        ip netns delete "$lab-$machine" 2>/dev/null
    done
    ip netns delete "$lab-hub" 2>/dev/null
    wait
    for machine in $booted; do
        umount --lazy "$work/$machine/root" 2>/dev/null
        for group in $groups; do find "$group/$lab-$machine" -depth -type d -exec rmdir {} + 2>/dev/null; done
    done
    umount --lazy "$work"
    rmdir "$work"
}

# A command on one of the machines.
on() {
    local machine=$1
    shift
    if [ -e "$work/$machine.pid" ]; then
        nsenter --all --root --wd --target "$(cat "$work/$machine.pid")" "$@"
    else
        ip netns exec "$lab-$machine" "$@"
    fi
}

# Each on one wire, with a network of its own.
ethernet() {
    local name=$1 address
    shift
    ip netns add "$lab-$name"
    ip -n "$lab-$name" link set lo up
    ip -n "$lab-hub" link add "$name" type veth peer name eth0 netns "$lab-$name"
    ip -n "$lab-hub" link set "$name" master wire up
    ip -n "$lab-$name" link set eth0 up
    for address in "$@"; do ip -n "$lab-$name" address add "$address/24" dev eth0; done
}
# And some with a service manager of their own, which starts nothing by itself.
boot() {
    local at=$work/$1
    progress "$1 boots"
    mkdir -p "$at"/{new,work,root}
    mount -t overlay overlay -o "lowerdir=${2:-}${system:-/},upperdir=$at/new,workdir=$at/work" "$at/root"
    # A container may be configured to unpack no documentation.
    find "$at/root/etc/dpkg/dpkg.cfg.d" -type f ! -name needrestart -delete
    rm -rf "$at"/root/etc/systemd/system/*.wants "$at"/root/etc/{lyncpin,haproxy,keepalived/keepalived.conf}
    mkdir -p "$at"/root/etc/{haproxy,keepalived}
    : >"$at/root/etc/machine-id"
    power_on "$1" basic.target
}
# power_on MACHINE TARGET. A machine that reboots stays off until this is called again.
power_on() {
    local at=$work/$1 supervisor
    # In a control group of its own: two service managers in one would find each other's processes.
    (
        for group in $groups; do
            if [ -d "$group/$lab-$1" ]; then find "$group/$lab-$1" -depth -type d -exec rmdir {} +; fi
            mkdir "$group/$lab-$1"
            echo "$BASHPID" >"$group/$lab-$1/cgroup.procs"
        done
        exec systemd-nspawn --quiet --register=no --keep-unit --machine="$lab-$1" --directory="$at/root" --capability=CAP_NET_ADMIN \
            --network-namespace-path="/run/netns/$lab-$1" --console=pipe --boot "systemd.unit=$2"
    ) </dev/null >"$work/$1.log" 2>&1 &
    supervisor=$!
    echo $supervisor >"$work/$1.supervisor"
    # "degraded": one of this system's own units does not like it there.
    until pgrep --parent $supervisor >"$work/$1.pid" && on "$1" systemctl is-system-running 2>/dev/null | grep -q 'running\|degraded'; do
        kill -0 $supervisor || fail "$1 does not boot"
        sleep 0.1
    done
}

# Starts the unit of a connector for Cisco. The containers have no Java, so it runs another program.
start_connector() {
    local drop_ins=$work/$1/root/etc/systemd/system/lyncpin-cisco@cm1.service.d
    mkdir -p "$drop_ins"
    printf '[Service]\nExecStart=\nExecStart=sleep infinity\n' >"$drop_ins/no-java.conf"
    on "$1" sh -c 'systemctl daemon-reload && systemctl enable --quiet --now lyncpin-cisco@cm1'
}

[ "$(id -u)" = 0 ] || { echo "$0: containers need root" >&2; exit 1; }
[ -e "$package" ] || { echo "$0: there is no package ${package}; .ci/deb.sh makes it" >&2; exit 1; }
work=$(mktemp -d /tmp/lyncpin-machines.XXXXXX)
mount -t tmpfs lyncpin-machines "$work"
trap cleanup EXIT
trap 'exit 1' INT TERM

ip netns add "$lab-hub"
ip -n "$lab-hub" link add wire type bridge
ip -n "$lab-hub" link set wire up
