#!/usr/bin/env bash
# A patch night as in docs/operate/upgrade.md, on three containers with systemd, needrestart in its automatic mode, and Ansible.
# Simulated Lync users call through the virtual IP, and no dialog may be lost. As root, after `.ci/install patch`.
# Usage: tests/setup/upgrade.sh [PACKAGE [12|13 [PROGRAM [ROUND]...]]]. The number is the release of Debian. The site begins with
# PROGRAM, if given, and the round `back` returns to it.
set -euo pipefail
cd "$(dirname "$0")/../.."
package=${1:-target/lyncpin.deb}
system=$(tests/setup/debian.sh "${2:-12}")
previous=${3:-}
rounds=("${@:4}")
[ $# -gt 3 ] || rounds=(line back playbook back install naive reboots library naive witness_down no_return)
users=20
booted='n1 n2 w'
unbooted='fe pbx desk'
# shellcheck source=tests/setup/machines.sh
source tests/setup/machines.sh
line=$(grep --max-count 1 '^apt-get install' docs/operate/upgrade.md)

unit_of() { if [ "$1" = w ]; then echo lyncpin-witness; else echo lyncpin; fi; }
process_of() { on "$1" systemctl show --value --property InvocationID "${2:-$(unit_of "$1")}"; }
# Prints a Python expression over the JSON on standard input, which is `it`.
value() { python3 -c "import json,sys; it=json.load(sys.stdin); print($1)" 2>/dev/null; }
until_so() {
    local end=$((SECONDS + 120))
    until "$@"; do
        [ $SECONDS -lt $end ] || fail "not within 120 s: $*: $(on n1 lyncpin ctl status 2>&1)"
        sleep 0.5
    done
}
answers() { [ "$(on n1 lyncpin ctl --json "$1" | value "$2")" = True ]; }
sessions() { on n1 lyncpin ctl --json sessions | value 'sorted(session["id"] for session in it["sessions"])'; }
no_dialog_is_lost() {
    until_so answers status 'it["cluster"]["ready_for_upgrade"]["is_so"]'
    [ "$(sessions)" = "$dialogs" ] || fail "$1: the sessions have changed"
    progress "$1: all $users dialogs are there"
}

declare -A jobs processes
# start_line OPTIONS MACHINE...: starts the manual's line, with these options of prepare-stop.
start_line() {
    local machine command=${line/prepare-stop/prepare-stop $1}
    for machine in "${@:2}"; do
        processes[$machine]=$(process_of "$machine")
        on "$machine" sh -c "cd /root && ${command/install/install --reinstall}" >"$work/line-$machine.log" 2>&1 &
        jobs[$machine]=$!
    done
}
have_restarted() {
    local machine
    for machine in "$@"; do
        wait "${jobs[$machine]}" || fail "the line has failed on $machine"
        [ "$(process_of "$machine")" != "${processes[$machine]}" ] || fail "$machine has not restarted"
        sed -n "s/^waiting\|.*stopped now/        $machine: &/p" "$work/line-$machine.log"
    done
}

all_processes() { for machine in $booted; do process_of "$machine" 'lyncpin*.service'; done | sort; }
# are_upgraded CONNECTOR: each machine runs the package's program, and this process of the connector is replaced.
are_upgraded() {
    local machine pid
    for machine in $booted; do
        pid=$(on "$machine" systemctl show --value --property MainPID "$(unit_of "$machine")")
        on "$machine" cat "/proc/$pid/exe" | cmp - "$work/lyncpin" || fail "$machine runs another program"
    done
    [ "$(process_of n1 lyncpin-cisco@cm1)" != "$1" ] || fail "the connector has not restarted"
}

# Runs ansible-playbook. Meanwhile it switches each machine on again that reboots, and lists these in `rebooted`.
play() {
    local machine ansible
    rebooted=()
    LC_ALL=C.UTF-8 ANSIBLE_HOME=$work/ansible on desk ansible-playbook -i "$work/inventory" "$@" </dev/null >"$work/ansible.log" 2>&1 &
    ansible=$!
    while kill -0 $ansible 2>/dev/null; do
        for machine in $booted; do
            if kill -0 "$(cat "$work/$machine.supervisor")" 2>/dev/null; then continue; fi
            rebooted+=("$machine")
            power_on "$machine" multi-user.target
        done
        sleep 0.5
    done
    wait $ansible
}

round_line() {
    local connector
    connector=$(process_of n1 lyncpin-cisco@cm1)
    start_line '--timeout 5m' n1 n2 w
    have_restarted n1 n2 w
    are_upgraded "$connector"
}

round_back() {
    for machine in $booted; do
        install_previous "$machine"
        on "$machine" sh -c "${line#*&& }" >"$work/back.log" 2>&1 || fail "$machine cannot go back"
    done
}

round_playbook() {
    local connector
    connector=$(process_of n1 lyncpin-cisco@cm1)
    play deploy/ansible/patch.yml -e "lyncpin_package=$(realpath "$package")" || fail "the playbook has failed"
    are_upgraded "$connector"
}

round_reboots() {
    play deploy/ansible/patch.yml -e lyncpin_reboot=true || fail "the playbook has failed"
    [ "${rebooted[*]}" = "$booted" ] || fail "all machines must reboot, not: ${rebooted[*]}"
}

round_naive() {
    if play tests/setup/naive.yml; then fail "all machines were permitted to stop"; fi
    [ ${#rebooted[@]} = 1 ] || fail "exactly one machine must reboot, not: ${rebooted[*]}"
}

# needrestart must find our outdated processes after this command, and leave them running.
restarts_nothing() {
    local before
    before=$(all_processes)
    for machine in $booted; do
        on "$machine" sh -c "$1" >"$work/apt.log" 2>&1 || fail "failed on $machine: $1"
        grep -A 9 'being deferred' "$work/apt.log" | grep -q "$(unit_of "$machine").service" || fail "needrestart has not deferred ours"
    done
    [ "$(all_processes)" = "$before" ] || fail "a service has restarted after: $1"
}
round_install() { restarts_nothing 'apt-get install --yes --reinstall /root/lyncpin_NEW.deb'; }
round_library() { restarts_nothing 'cd /usr/lib/*-linux-gnu && cp -p libc.so.6 new && mv new libc.so.6 && needrestart'; }

round_witness_down() {
    on w systemctl stop lyncpin-witness
    start_line '--timeout 5m' n1 n2 w
    if wait "${jobs[w]}"; then fail "the line has succeeded without its service"; fi
    for machine in n1 n2; do until_so grep -q '^waiting: the witness does not answer' "$work/line-$machine.log"; done
    sleep 10
    if grep 'stopped now' "$work"/line-n?.log; then fail "a node may stop without the witness"; fi
    on w systemctl start lyncpin-witness
    have_restarted n1 n2
}

# The first machine to stop cannot start.
round_no_return() {
    for machine in $booted; do
        drop_ins=$work/$machine/root/etc/systemd/system/$(unit_of "$machine").service.d
        mkdir -p "$drop_ins"
        printf '[Unit]\nAssertPathExists=/etc/may-start\n' >"$drop_ins/may-start.conf"
        on "$machine" systemctl daemon-reload
    done
    start_line '--timeout 50s' n1 n2 w
    lost=()
    for machine in $booted; do
        if wait "${jobs[$machine]}"; then fail "the line has succeeded on $machine"; fi
        if ! grep 'do not stop this machine: .* does not answer' "$work/line-$machine.log"; then
            lost+=("$machine")
        elif [ "$(process_of "$machine")" != "${processes[$machine]}" ]; then
            fail "$machine has stopped, too"
        fi
    done
    [ ${#lost[@]} = 1 ] || fail "exactly one machine must have stopped, not: ${lost[*]}"
    for machine in $booted; do on "$machine" sh -c "touch /etc/may-start && systemctl start $(unit_of "$machine")"; done
}

install_previous() {
    on "$1" dpkg --install /root/lyncpin_OLD.deb >"$work/apt.log" 2>&1 || fail "the old package cannot be installed"
}

# The package of an earlier release has no file for needrestart.
dpkg-deb --raw-extract "$package" "$work/old"
cp "$work/old/usr/bin/lyncpin" "$work/lyncpin"
cp "${previous:-$work/lyncpin}" "$work/old/usr/bin/lyncpin"
rm -r "$work"/old/{etc,DEBIAN/conffiles,DEBIAN/md5sums}
sed -i '/^Version/s/$/~old/' "$work/old/DEBIAN/control"
dpkg-deb -Znone --build "$work/old" "$work/lyncpin_OLD.deb" >/dev/null
ssh-keygen -q -t ed25519 -N '' -f "$work/key"
cat >"$work/inventory" <<END
[lyncpin]
10.33.0.[31:33]
[lyncpin:vars]
ansible_python_interpreter=/usr/bin/python3
ansible_user=root
ansible_pipelining=true
ansible_ssh_common_args=-F none -i $work/key -o IdentitiesOnly=yes -o UserKnownHostsFile=$work/hosts -o StrictHostKeyChecking=accept-new
END

ethernet desk 10.33.0.11
ethernet fe 10.33.0.10
ethernet pbx 10.33.0.1
host=31
for machine in $booted; do
    ethernet "$machine" 10.33.0.$((host++))
    ip -n "$lab-$machine" route add default via 10.33.0.1
    boot "$machine"
    cp "$package" "$work/$machine/root/root/lyncpin_NEW.deb"
    cp "$work/lyncpin_OLD.deb" "$work/$machine/root/root"
    install_previous "$machine"
    echo "\$nrconf{restart} = 'a';" >"$work/$machine/root/etc/needrestart/conf.d/automatic.conf"
    install -D "$work/key.pub" "$work/$machine/root/root/.ssh/authorized_keys"
    on "$machine" sh -c 'systemctl start systemd-user-sessions && systemctl enable --quiet --now ssh'
    echo '10.33.0.20 phone.contoso.test' >>"$work/$machine/root/etc/hosts"
done
on pbx "$work/lyncpin" lab pbx --listen 10.33.0.1:8800 --phones $users >"$work/pbx.log" 2>&1 &
on n1 lyncpin init --name phone.contoso.test --pair-address 10.33.0.20 >"$work/init.txt" || fail "init has failed"
# Five machines share this one's processors. The others get the pace when they join.
on n1 sh -c "sed -i '/^pace/s/default/wan/' /etc/lyncpin/lyncpin.toml && systemctl restart lyncpin"
until_so answers status 'it["node"]["service"]["is_ready"]'
desk=$work/n1/root/root
"$work/lyncpin" lab directory --count $users --first-extension 5101 >"$desk/users.csv"
cat >"$desk/site.toml" <<END
pair_address = { ip = "10.33.0.20" }
sip = { fqdn = "phone.contoso.test", listen = ["tcp://0.0.0.0:5065"], trusted_peers = ["10.33.0.10"] }
cti = [{ name = "pbx", address = "csta://10.33.0.1:8800" }]
END
on n1 sh -c 'lyncpin ctl config apply /root/site.toml --force && lyncpin users import /root/users.csv' >"$work/site.log" 2>&1 ||
    fail "the site cannot be set up"
mapfile -t joins < <(grep --only-matching 'lyncpin join [^ ]*' "$work/init.txt")
{ on n2 sh -c "${joins[0]}" && on w sh -c "${joins[1]}"; } >"$work/join.log" 2>&1 || fail "a machine cannot join"
# The containers have no Java, so another program runs under a connector's name.
printf '[Service]\nExecStart=sleep infinity\n' >"$work/n1/root/etc/systemd/system/lyncpin-cisco@cm1.service"
on n1 sh -c 'systemctl daemon-reload && systemctl start lyncpin-cisco@cm1'
until_so answers status 'it["cluster"]["ready_for_upgrade"]["is_so"] and it["cluster"]["spare_failures"] == 1'

on fe "$work/lyncpin" lab users --gateway 10.33.0.20:5065 --users-csv "$desk/users.csv" --listen 10.33.0.10:5060 --repeat \
    --calls-per-s 2 --talk-ms 2000 --duration-s 3600 --json --quiet >"$work/users.json" 2>"$work/users.log" &
callers=$!
until_so answers sessions "it['total'] == $users"
dialogs=$(sessions)
progress "$users users call, with $(on n1 lyncpin --version)"

for round in "${rounds[@]}"; do
    "round_$round"
    no_dialog_is_lost "$round"
done
stay

# The users sign out in their first dialogs, which a lost one would refuse.
for pid in $(ip netns pids "$lab-fe"); do kill -INT "$pid"; done
# Their exit status also counts events that a moved session may skip.
wait $callers || true
progress "$(value '{key: it[key] for key in ["signed_in", "calls_ok", "failures", "violations", "connections_lost"]}' <"$work/users.json")"
is_well="it['signed_in'] == $users and it['calls_ok'] > 30 and not (it['failures'] or it['ghosts'] or it['unknown'])"
[ "$(value "$is_well and set(it['violations']) <= {'Call: OutOfOrder'}" <"$work/users.json")" = True ] ||
    fail "the users saw what they must not: $(cat "$work/users.json")"
until_so answers sessions "it['total'] == 0"
progress "all $users users signed out in their first dialogs"

for machine in $booted; do
    on "$machine" systemctl poweroff --no-block
    wait "$(cat "$work/$machine.supervisor")"
done
for machine in $booted; do power_on "$machine" multi-user.target; done
until_so answers status 'it["cluster"]["ready_for_upgrade"]["is_so"]'
progress "the site was switched off and on"
