#!/usr/bin/env bash
# A pair as an administrator gets it by docs/install/by-files.md and changes it by docs/operate: the Debian package, its units under a real
# systemd, the example files as they are, two balancers with HAProxy and keepalived, Prometheus, signed-in users. Each machine of
# that guide is a container on this system's own files, with the addresses of the examples. It succeeds if no user was signed out.
# As root; what it installs and writes is forgotten. Usage: tests/setup/by_files.sh [PACKAGE], with LYNCPIN_STAY=1 to look around at the end.
set -euo pipefail
cd "$(dirname "$0")/../.."
package=${1:-target/lyncpin.deb}
users=40
booted='n1 n2 w lb1 lb2'
unbooted='fe pbx mon'
# shellcheck source=tests/setup/machines.sh
source tests/setup/machines.sh

unit_of() { if [ "$1" = w ]; then echo lyncpin-witness; else echo lyncpin; fi; }
ctl() {
    local machine=$1 file=lyncpin
    shift
    if [ "$machine" = w ]; then file=witness; fi
    on "$machine" lyncpin ctl --config /etc/lyncpin/$file.toml "$@"
}

# The machine's answer satisfies this Python expression over `it`, or will within this number of seconds.
is_so() { python3 -c "import json,sys; it=json.load(sys.stdin); sys.exit(0 if ($1) else 1)" 2>/dev/null; }
until_so() {
    local seconds=$1 machine=$2 claim=$3 end
    shift 3
    end=$((SECONDS + seconds))
    until ctl "$machine" --json "$@" 2>/dev/null | is_so "$claim"; do
        if [ $SECONDS -ge $end ]; then
            ctl "$machine" "$@" >&2 || true
            fail "not within $seconds s: $claim"
        fi
        sleep 0.3
    done
}
ready() { until_so 60 "$1" 'it["cluster"]["ready_for_upgrade"]["is_so"]' status; }
# The ids of all sessions. A node that has just started may have no answer yet.
sessions() {
    local end=$((SECONDS + 20))
    until ctl "$1" --json sessions --max 10000 2>/dev/null |
        python3 -c 'import json,sys; print(*sorted(s["id"] for s in json.load(sys.stdin)["sessions"]), sep="\n")' 2>/dev/null; do
        [ $SECONDS -lt $end ] || fail "$1 does not list its sessions"
        sleep 0.3
    done
}
# No user had to sign in again: all sessions are the same.
unchanged() {
    sessions "$1" >"$work/now"
    cmp -s "$work/before" "$work/now" || fail "$2: $(diff "$work/before" "$work/now" | grep -c '^<') of $users sessions are gone"
    progress "$2: all $users sessions are there"
}
# The n-th block of a guide that begins with this line.
block() {
    awk -v first="$2" -v wanted="$3" '/^```/ { inside = !inside; begins = inside; if (!inside && shown) exit; next }
        begins { begins = 0; if ($0 == first && ++found == wanted) shown = 1 } shown' "$1"
}
# The steps for a balancer on one machine, in root's folder, without the first line, which installs the package.
guided() {
    [ -n "$(block "$balancers" "$2" 1)" ] || fail "no block of $balancers begins with $2"
    on "$1" bash -ec "cd /root; $(block "$balancers" "$2" 1 | sed 1d)" >"$work/guided.txt" 2>&1 || fail "$2 ...: $(cat "$work/guided.txt")"
}
# The result of this Prometheus expression, as a number.
measured() {
    on mon curl --silent --get --data-urlencode "query=$1" http://127.0.0.1:9090/api/v1/query |
        python3 -c 'import json,sys; found=json.load(sys.stdin)["data"]["result"]; print(found[0]["value"][1] if found else 0)'
}

ethernet n1 192.0.2.31
ethernet n2 192.0.2.32
ethernet w 192.0.2.33
ethernet lb1 192.0.2.30
ethernet lb2 192.0.2.29
ethernet fe 192.0.2.10
ethernet pbx 192.0.2.21 192.0.2.22
ethernet mon 192.0.2.40

# docs/install/by-files.md, 1 to 4. The package is installed once; the other voters begin with what that wrote.
boot n1
cp "$package" "$work/n1/root/root/lyncpin.deb"
on n1 apt-get install --yes /root/lyncpin.deb >"$work/apt.log" 2>&1 || fail "the package cannot be installed"
cp -a "$work/n1/new" "$work/installed"
for machine in n2 w; do boot $machine "$work/installed:"; done
for machine in lb1 lb2; do boot $machine; done
progress "installed"
program=$work/n1/root/usr/bin/lyncpin
guides=$work/n1/root/usr/share/doc/lyncpin
examples=$guides/examples
by_files=$guides/docs/install/by-files.md
balancers=$guides/docs/install/balancers.md
# On a machine of the administrator's.
mkdir "$work/desk"
(
    cd "$work/desk"
    PATH=$(dirname "$program"):$PATH
    eval "$(block "$by_files" 'lyncpin certs --dir certs --voters 1,2,3 --fqdn rccgw.contoso.com --client pool01.contoso.com --client haproxy.contoso.com' 1)"
    head -c 32 /dev/urandom | base64 >admin-token
    lyncpin lab directory --count $users --first-extension 5101 >users.csv
) >/dev/null
certs=$work/desk/certs
for id in 1 2 3; do
    machine=$(echo n1 n2 w | cut -d' ' -f$id)
    at=$work/$machine/root/etc/lyncpin
    cp "$certs"/{node-$id.pem,node-$id.key,voters-ca.pem,admin-token} "$at"
    if [ $id = 3 ]; then
        { cat "$examples/witness.toml"; block "$by_files" '[admin]' 2; } >"$at/witness.toml"
    else
        cp "$certs"/{rccgw.pem,rccgw.key,contoso-ca.pem,users.csv} "$at"
        # Node 2 is the same with its own id and its own files; two balancers.
        {
            sed "0,/^id = 1\$/s//id = $id/; s/node-1\./node-$id./; s/\"192.0.2.30\"/\"192.0.2.30\", \"192.0.2.29\"/" "$examples/pair.toml"
            block "$by_files" '[admin]' 1 | sed "s/192.0.2.31/192.0.2.3$id/"
        } >"$at/lyncpin.toml"
    fi
    on "$machine" sh -ec "$(block "$by_files" 'chown root:lyncpin /etc/lyncpin/* && chmod u=rwX,g=rX,o= /etc/lyncpin/*' 1 |
        if [ $id = 3 ]; then sed s/lyncpin.toml/witness.toml/; else cat; fi)" >"$work/checked.txt" || fail "$(cat "$work/checked.txt")"
done
on pbx "$program" lab pbx --listen 192.0.2.21:8800 --listen 192.0.2.22:8800 --phones $users >"$work/pbx.log" 2>&1 &
for machine in n1 n2 w; do on $machine systemctl enable --quiet --now --no-block "$(unit_of $machine)"; done
ready n1
progress "started: three voters, ready"

# docs/install/balancers.md: HAProxy on both balancers, and the address on one of them.
for id in 1 2; do
    at=$work/lb$id/root/etc
    cp "$certs"/{haproxy.pem,haproxy.key,contoso-ca.pem} "$work/lb$id/root/root"
    # The one change: a container may not let HAProxy open two files a connection of 45,000.
    sed 's/maxconn 45000/maxconn 4000/' "$examples/haproxy/tls.cfg" >"$work/lb$id/root/root/tls.cfg"
    if [ $id = 1 ]; then
        cp "$examples/keepalived/keepalived.conf" "$at/keepalived/"
    else
        sed 's/priority 150/priority 100/; s/192.0.2.30/OTHER/; s/192.0.2.29/192.0.2.30/; s/OTHER/192.0.2.29/' "$examples/keepalived/keepalived.conf" >"$at/keepalived/keepalived.conf"
    fi
    # A container may not do it from within.
    ip netns exec "$lab-lb$id" sysctl --quiet --write net.ipv4.ip_nonlocal_bind=1
    guided lb$id 'apt-get install haproxy'
    on lb$id systemctl start keepalived
done
holds() { [[ $(ip -n "$lab-$1" address show eth0) == *'inet 192.0.2.20/'* ]]; }
until_held() {
    local end=$((SECONDS + 15))
    until holds "$1"; do
        [ $SECONDS -lt $end ] || fail "$1 does not take the address"
        sleep 0.1
    done
}
until_held lb1

# Monitoring, with the example files.
mkdir "$work/mon"
cat "$certs"/{contoso-ca.pem,voters-ca.pem} >"$work/mon/authority.pem"
ctl n1 token add prometheus --scope read >"$work/mon/lyncpin-token"
cp "$examples"/prometheus/* "$work/mon/"
sed -i "s#/etc/prometheus/#$work/mon/#; s#authority.pem }#authority.pem, server_name: rccgw.contoso.com }#" "$work/mon/prometheus.yml"
on mon prometheus --config.file="$work/mon/prometheus.yml" --storage.tsdb.path="$work/mon/data" --web.listen-address=127.0.0.1:9090 >"$work/mon.log" 2>&1 &

# docs/install/by-files.md, 6: they call each other all the while, over TLS as a front end's users do.
front_end=(--gateway 192.0.2.20:5065 --cert "$certs/client-pool01.contoso.com.pem" --key "$certs/client-pool01.contoso.com.key" --ca "$certs/contoso-ca.pem")
on fe "$program" lab users "${front_end[@]}" --users-csv "$certs/users.csv" --listen 192.0.2.10:5061 --repeat --calls-per-s 4 --talk-ms 3000 \
    --duration-s 600 --json --quiet >"$work/users.json" 2>"$work/users.log" &
callers=$!
until_so 30 n1 "it['total'] == $users" sessions
sessions n1 >"$work/before"
progress "$users users are signed in"

# docs/features/lync.md#when-a-user-shows-the-error-icon.
on fe "$program" lab users "${front_end[@]}" --users 1 --user-pattern sip:stranger@contoso.com --duration-s 0 --quiet >/dev/null 2>&1 && fail "a stranger was signed in"
{ ctl n1 refusals || true; ctl n2 refusals || true; } >"$work/refusals.txt" 2>&1
grep -q 'stranger@contoso.com.*user_unknown' "$work/refusals.txt" || fail "the refusal is not listed: $(cat "$work/refusals.txt")"
ctl n1 trace user5101 --for 6s --pcap /root/trace.pcap >"$work/trace.txt" || fail "the trace failed"
grep -q 'Following.*user5101' "$work/trace.txt" || fail "the trace does not name the user"
progress "a refused user's reason is shown, a user was followed"

# docs/operate/upgrade.md: a backup, the witness, the node that does not lead, the other one.
ctl n1 backup /root/before.bak >/dev/null
upgrade() {
    on "$1" dpkg -i /root/lyncpin.deb >"$work/dpkg.log" 2>&1 || fail "the package cannot be installed again"
    grep -q "restart one node at a time" "$work/dpkg.log" || fail "the package does not report that the old version still runs"
    on "$1" systemctl restart "$(unit_of "$1")"
    ready "$1"
}
upgrade w
unchanged n1 "witness upgraded"
leader=$(ctl n1 --json status | python3 -c 'import json,sys; print(json.load(sys.stdin)["cluster"]["leader"])')
for id in $([ "$leader" = 1 ] && echo 2 1 || echo 1 2); do
    ctl "n$id" drain >"$work/drain.txt" || fail "node $id is not drained: $(cat "$work/drain.txt")"
    upgrade "n$id"
    unchanged "n$id" "node $id drained and upgraded"
done
ctl n1 switchover >/dev/null 2>&1 || ctl n2 switchover >/dev/null
ready n1
unchanged n1 "switched over"

# docs/install/by-files.md, 6.
for id in 1 2; do
    on "n$id" systemctl kill -s KILL lyncpin
    sleep 1
    ready "n$((3 - id))"
    unchanged "n$((3 - id))" "node $id killed"
done

# The balancer's program ends, and then the whole other machine.
on lb1 systemctl stop haproxy
until_held lb2
unchanged n1 "the balancer ended, the other one has the address"
on lb1 systemctl start haproxy
# Without power, nothing there closes a connection or answers for the address.
ip -n "$lab-lb2" link set eth0 down
for pid in $(ip netns pids "$lab-lb2"); do kill -9 "$pid" 2>/dev/null || true; done
until_held lb1
unchanged n1 "that one's machine failed, the first one has the address again"

# docs/operate/recovery.md#replacing-a-machine.
on n2 systemctl stop lyncpin
on n2 sh -c 'rm -rf /var/lib/lyncpin/*'
on n2 systemctl start lyncpin
ready n2
unchanged n2 "node 2 came back with an empty disk"

# It looks every 5 s, and node 2 has just come back.
end=$((SECONDS + 20))
until [ "$(measured 'count(up{job="lyncpin"} == 1)')" = 3 ]; do
    [ $SECONDS -lt $end ] || fail "Prometheus does not see all three"
    sleep 1
done
[ "$(measured 'count(count_over_time(ALERTS{alertstate="firing", severity="critical"}[1h]))')" = 0 ] || fail "a critical alert was sent without need"
progress "Prometheus sees all three voters, and sent no critical alert"

stay

# The users sign out in the dialogs they began with, which a lost one would refuse, and report what they saw.
for pid in $(ip netns pids "$lab-fe"); do
    if [ "$(cat "/proc/$pid/comm")" = lyncpin ]; then kill -INT "$pid"; fi
done
# Exit status 1: a command whose node was killed before the phone system had it is refused, and never repeated.
wait $callers || true
refused="all('resourceOutOfService' in why for why in it['failures']) and sum(it['failures'].values()) <= 4"
# After a takeover a user gets the present state of a call, not each step to it: the simulation checks the order of events.
present="set(it['violations']) <= {'Call: OutOfOrder'} and sum(it['violations'].values()) <= 4"
is_so "$refused and $present and not it['ghosts'] and not it['unknown']" <"$work/users.json" ||
    fail "the users saw what they must not: $(cat "$work/users.json")"
is_so "it['signed_in'] == $users and it['calls_ok'] > 30 and it['connections_lost'] > 0" <"$work/users.json" ||
    fail "too little was tried: $(cat "$work/users.json")"
until_so 10 n1 "it['total'] == 0" sessions
progress "all $users users signed out in their first dialogs"

# docs/operate/backup.md. Sessions are served before their users ask.
for machine in n1 n2 w; do on $machine sh -c "systemctl stop $(unit_of $machine) && rm -rf /var/lib/lyncpin/*"; done
for machine in n1 n2 w; do on $machine systemctl start --no-block "$(unit_of $machine)"; done
ready n1
ctl n1 restore /root/before.bak >/dev/null || fail "the backup is not restored"
until_so 10 n1 "it['node']['service']['sessions'] == $users" status
progress "restored: $users sessions of the backup"

# docs/operate/recovery.md#a-lost-quorum. Root recovers, and the service, which is not root, goes on with what that wrote.
for machine in n1 w; do on $machine sh -c "systemctl kill --signal KILL $(unit_of $machine); systemctl stop $(unit_of $machine); rm -rf /var/lib/lyncpin/*"; done
on n2 systemctl stop lyncpin
on n2 lyncpin ctl recover /etc/lyncpin/lyncpin.toml --accept-data-loss >"$work/recovered.txt" 2>&1 || fail "$(cat "$work/recovered.txt")"
for machine in n2 w n1; do on $machine systemctl start --no-block "$(unit_of $machine)"; done
ready n2
until_so 10 n2 "it['total'] == $users" sessions
progress "two of three were lost: the last one has all $users sessions, and is a pair again"

# docs/install/balancers.md: Kamailio instead of HAProxy, as a service; the nodes as in the head of its file, and one balancer. The restored
# sessions still stand, and their clients are gone: the same users sign in again.
on lb1 systemctl stop keepalived haproxy
for machine in n1 n2 w; do on $machine systemctl stop "$(unit_of $machine)"; done
ip -n "$lab-lb1" address add 192.0.2.20/24 dev eth0
for machine in n1 n2; do
    sed -i '/^balancers = /d; 0,/^trusted_peers = .*/s//trusted_peers = ["192.0.2.30"]/; s/^peer_names = .*/peer_names = ["rccgw.contoso.com"]/' "$work/$machine/root/etc/lyncpin/lyncpin.toml"
    echo '192.0.2.20 rccgw.contoso.com' >>"$work/$machine/root/etc/hosts"
done
for machine in n1 n2 w; do on $machine systemctl start --no-block "$(unit_of $machine)"; done
ready n1
cp "$certs"/{rccgw.pem,rccgw.key,contoso-ca.pem} "$examples"/kamailio/* "$work/lb1/root/root"
guided lb1 'apt-get install kamailio kamailio-tls-modules'
# Each node is listed twice: for the ordinary check, and as the last resort.
end=$((SECONDS + 30))
until [ "$(on lb1 kamcmd dispatcher.list | grep -c 'FLAGS: AP')" = 4 ]; do
    [ $SECONDS -lt $end ] || fail "Kamailio does not reach both nodes: $(on lb1 kamcmd dispatcher.list)"
    sleep 0.2
done
on fe "$program" lab users "${front_end[@]}" --users-csv "$certs/users.csv" --listen 192.0.2.10:5061 --repeat --calls-per-s 4 --talk-ms 1000 \
    --duration-s 25 --json --quiet >"$work/users.json" 2>"$work/users.log" &
callers=$!
sleep 4
# The users' own connections to the balancer, by their ports.
connections() { on fe ss --no-header --tcp --numeric state established dst 192.0.2.20 | awk '{ print $3 }' | sort; }
connections >"$work/connections"
[ -s "$work/connections" ] || fail "the users have no connection to Kamailio"
on n1 systemctl kill -s KILL lyncpin
ready n2
ctl n2 drain >/dev/null
on n2 systemctl restart lyncpin
connections | cmp -s "$work/connections" - || fail "the users lost a connection to Kamailio: $(connections | diff "$work/connections" -)"
# Exit status 1: these users are strict about a Record-Route that is not theirs alone, as it is behind any proxy, and about CSeq
# numbers that were left out: they keep their connections, so they do not notice the takeover that caused it.
wait $callers || true
is_so "it['signed_in'] == $users and $refused and set(it['violations']) <= {'RecordRouteNotCopied', 'CSeqGap'} and it['calls_ok'] > 30" <"$work/users.json" ||
    fail "behind Kamailio: $(cat "$work/users.json")"
progress "behind Kamailio as a service: a node killed, the other one drained and restarted, no connection lost, every call went well"
