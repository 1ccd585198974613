#!/usr/bin/env bash
# A patch night as in docs/operate/upgrade.md, on three containers with systemd, needrestart in its automatic mode, and Ansible.
# Simulated Lync users call through the virtual IP, and no dialog may be lost. As root, after `.ci/install patch`.
# Usage: tests/setup/upgrade.sh [PACKAGE [12|13 [PROGRAM [ROUND]...]]]. The number is the release of Debian. The site begins with
# PROGRAM, if given, and the round `back` returns to it. The rounds `one_machine` and `two_machines` have a smaller site, and run alone.
set -euo pipefail
cd "$(dirname "$0")/../.."
package=${1:-target/lyncpin.deb}
system=$(tests/setup/debian.sh "${2:-12}")
previous=${3:-}
rounds=("${@:4}")
[ $# -gt 3 ] || rounds=(line back playbook back install naive reboots library naive witness_down no_return)
users=20
case ${rounds[0]} in
    one_machine) booted=n1 ;;
    two_machines) booted='n1 n2' ;;
    *) booted='n1 n2 w' ;;
esac
unbooted='fe pbx desk'
# shellcheck source=tests/setup/machines.sh
source tests/setup/machines.sh
# Debian 13 has this version of Ansible.
if [ "${2:-12}" = 13 ]; then
    if [ ! -x target/ansible/bin/ansible-playbook ]; then
        python3 -m venv target/ansible
        target/ansible/bin/pip install --quiet 'ansible-core==2.19.*'
    fi
    PATH=$PWD/target/ansible/bin:$PATH
fi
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
is_ready() {
    case $booted in
        n1) answers status 'it["node"]["service"]["is_ready"] and it["node"]["service"]["links_up"] == 1' ;;
        *) answers status "it['cluster']['ready_for_upgrade']['is_so'] and len(it['cluster']['nodes']) == $(wc -w <<<"$booted")" ;;
    esac
}
no_dialog_is_lost() {
    until_so is_ready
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
has_new_process() { [ "$(process_of "$1")" != "${processes[$1]}" ]; }
have_restarted() {
    local machine
    for machine in "$@"; do
        wait "${jobs[$machine]}" || fail "the line has failed on $machine"
        has_new_process "$machine" || fail "$machine has not restarted"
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
        [ "$(on "$machine" readlink "/proc/$pid/exe")" = /usr/bin/lyncpin ] || fail "$machine has not restarted since the installation"
    done
    [ "$(process_of n1 lyncpin-cisco@cm1)" != "$1" ] || fail "the connector has not restarted"
}

is_off() { ! kill -0 "$(cat "$work/$1.supervisor")" 2>/dev/null; }
# Starts ansible-playbook as the process group `ansible`, as a terminal would.
start_play() {
    : >"$work/ansible.log"
    LC_ALL=C.UTF-8 ANSIBLE_HOME=$work/ansible ANSIBLE_SSH_CONTROL_PATH_DIR=$work/ssh PYTHONUNBUFFERED=1 \
        setsid env --default-signal=INT ip netns exec "$lab-desk" \
        ansible-playbook -i "$work/inventory" "$@" </dev/null >"$work/ansible.log" 2>&1 &
    ansible=$! began=$SECONDS
}
# Runs ansible-playbook. Meanwhile it switches each machine on again that reboots, and lists these in `rebooted`.
play() {
    local machine
    rebooted=()
    start_play "$@"
    while kill -0 $ansible 2>/dev/null; do
        for machine in $booted; do
            is_off "$machine" || continue
            rebooted+=("$machine")
            power_on "$machine" multi-user.target
        done
        sleep 0.5
    done
    wait $ansible
}
upgrade=(deploy/ansible/patch.yml -e "lyncpin_package=$(realpath "$package")")
# names TEXT: the last error of the playbook has this text.
names() {
    [[ $(grep '^fatal' "$work/ansible.log" | tail -n 1) =~ $1 ]] || fail "the playbook has not named: $1"
    progress "a run of $((SECONDS - began)) s has named '$1'"
}
has_failed_with() {
    if wait "$ansible"; then fail "the playbook has succeeded despite: $1"; fi
    names "$1"
}
# fails_with TEXT ARGUMENT...
fails_with() {
    if play "${@:2}"; then fail "the playbook has succeeded despite: $1"; fi
    names "$1"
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
    play "${upgrade[@]}" || fail "the playbook has failed"
    are_upgraded "$connector"
}

round_one_machine() {
    play "${upgrade[@]}" --check || fail "the playbook has failed in its check mode"
    round_playbook
    round_reboots
}
round_two_machines() { round_one_machine; }

# A later machine keeps the turn, because its reboot fails.
round_refused_reboot() {
    local failing shutdown
    for failing in n2 w; do
        shutdown=$work/$failing/root/usr/sbin/shutdown
        mv "$shutdown" "$shutdown.real"
        printf '#!/bin/sh\necho shutdown is refused >&2; exit 1\n' >"$shutdown"
        chmod +x "$shutdown"
        fails_with 'shutdown is refused' deploy/ansible/patch.yml -e lyncpin_reboot=true
        mv "$shutdown.real" "$shutdown"
        until_so answers status 'any(trouble["what"].startswith("turn/") for trouble in it["cluster"]["troubles"])'
        round_playbook
    done
}

round_drained() {
    until_so on n2 lyncpin ctl drain >/dev/null
    round_playbook
}

# kill_dpkg MACHINE STATE ARGUMENT...: kills dpkg when a script of our package calls systemctl, which must leave this state.
kill_dpkg() {
    # shellcheck disable=SC2016 # The machine's shell expands these.
    on "$1" sh -c 'mkdir -p /root/bin && echo "kill -9 $$" >/root/bin/systemctl && chmod +x /root/bin/systemctl &&
        PATH=/root/bin:$PATH exec dpkg "$@"' sh "${@:3}" >"$work/apt.log" 2>&1 || true
    on "$1" dpkg --status lyncpin | grep "^Status: .* $2" >/dev/null || fail "the package is not $2 on $1"
}
round_killed_dpkg() {
    kill_dpkg n1 half-installed --unpack /root/lyncpin_NEW.deb
    on n2 dpkg --unpack /root/lyncpin_NEW.deb >"$work/apt.log" 2>&1
    kill_dpkg n2 half-configured --configure lyncpin
    round_playbook
    [ -z "$(on n1 dpkg --audit)$(on n2 dpkg --audit)" ] || fail "dpkg has not finished"
}

# Automatic updates hold the lock of dpkg on n2, first for longer than the playbook waits, and then while the line starts.
round_locked_dpkg() {
    on n2 python3 -c 'import fcntl, os, time
with open("/var/lib/dpkg/lock-frontend", "w") as lock:
    fcntl.lockf(lock, fcntl.LOCK_EX)
    while not os.path.exists("/root/unlock"): time.sleep(0.2)' &
    fails_with 'Unable to acquire the dpkg frontend lock' "${upgrade[@]}"
    if grep -q 'Waiting for cache lock' "$work/ansible.log"; then fail "the progress of apt-get buries the reason"; fi
    start_line '--timeout 5m' n2
    until_so grep -qs 'Waiting for cache lock' "$work/line-n2.log"
    on n2 touch /root/unlock
    have_restarted n2
    round_playbook
}

# has_begun TASK COUNT: the playbook has begun this task so many times.
has_begun() { [ "$(grep --count --fixed-strings "TASK [$1]" "$work/ansible.log")" -ge "$2" ]; }

# The witness stops during a run, is still stopped at the next one, and is switched off at the third.
round_witness_off() {
    processes[n1]=$(process_of n1)
    start_play deploy/ansible/patch.yml
    until_so has_begun 'Wait for the turn, and drain' 1
    until_so has_new_process n1
    # The playbook pauses until n1 is back, because two stopped machines would leave no quorum.
    kill -STOP -- -$ansible
    until_so is_ready
    on w systemctl stop lyncpin-witness
    kill -CONT -- -$ansible
    has_failed_with 'the witness does not answer'
    fails_with '10.33.0.33.*Connection refused' "${upgrade[@]}"
    on w systemctl poweroff --no-block
    wait "$(cat "$work/w.supervisor")"
    start_play "${upgrade[@]}"
    has_failed_with '10.33.0.33.*timed out'
    power_on w multi-user.target
    round_playbook
}

# interrupt TASK COUNT: presses Ctrl-C while n2 works on this task, or just after it. A reboot is interrupted while n2 is off.
interrupt() {
    local reboots=false
    if [ "$1" = Reboot ]; then reboots=true; fi
    start_play "${upgrade[@]}" -e lyncpin_reboot=$reboots
    until has_begun "$1" "$2"; do
        kill -0 $ansible || fail "the playbook has ended before: $1"
        if is_off n1; then power_on n1 multi-user.target; fi
        sleep 0.05
    done
    if $reboots; then until_so is_off n2; fi
    until $reboots || on n2 pgrep python3 >/dev/null || [[ $(grep '^TASK' "$work/ansible.log" | tail -n 1) != *"[$1]"* ]]; do
        sleep 0.05
    done
    kill -INT -- -$ansible
    if wait $ansible; then fail "the playbook was not interrupted at: $1"; fi
}
# The tasks for one machine are interrupted at n2, when n1 is finished and the witness is not.
round_interrupts() {
    local tasks task count=1
    mapfile -t tasks < <(sed -n '/rescue:/q; s/^ \+- name: //p' deploy/ansible/patch.yml)
    for task in "${tasks[@]}"; do
        case $task in
            'Install the package'* | 'Check the result') count=2 ;;
            *)
                interrupt "$task" $count
                round_playbook
                no_dialog_is_lost "interrupted at '$task'"
                ;;
        esac
    done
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
        [[ $(grep -A 9 'being deferred' "$work/apt.log") == *"$(unit_of "$machine").service"* ]] || fail "needrestart has not deferred ours"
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
        elif has_new_process "$machine"; then
            fail "$machine has stopped, too"
        fi
    done
    [ ${#lost[@]} = 1 ] || fail "exactly one machine must have stopped, not: ${lost[*]}"
    for machine in $booted; do on "$machine" sh -c "touch /etc/may-start && systemctl start $(unit_of "$machine")"; done
}

install_previous() {
    on "$1" dpkg --install /root/lyncpin_OLD.deb >"$work/apt.log" 2>&1 || fail "the old package cannot be installed"
}

dpkg-deb --raw-extract "$package" "$work/old"
cp "$work/old/usr/bin/lyncpin" "$work/lyncpin"
cp "${previous:-$work/lyncpin}" "$work/old/usr/bin/lyncpin"
rm "$work/old/DEBIAN/md5sums"
sed -i '/^Version/s/$/~old/' "$work/old/DEBIAN/control"
dpkg-deb -Znone --build "$work/old" "$work/lyncpin_OLD.deb" >/dev/null
ssh-keygen -q -t ed25519 -N '' -f "$work/key"
cat >"$work/inventory" <<END
[lyncpin]
10.33.0.[31:3$(wc -w <<<"$booted")]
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
for machine in ${booted#n1}; do
    on "$machine" sh -c "${joins[0]}" >"$work/join.log" 2>&1 || fail "$machine cannot join"
    joins=("${joins[@]:1}")
done
start_connector n1
until_so is_ready

# Version 0.9.0 can report a transfer during a move out of order, so no call is transferred if it takes part.
transfers=()
if [[ $("${previous:-$work/lyncpin}" --version) == *' 0.9.0'* ]]; then transfers=(--transfer-percent 0); fi
# call SECONDS
call() {
    on fe "$work/lyncpin" lab users --gateway 10.33.0.20:5065 --users-csv "$desk/users.csv" --listen 10.33.0.10:5060 --repeat \
        --calls-per-s 2 --talk-ms 2000 "${transfers[@]}" --duration-s "$1" --json --quiet >"$work/users.json" 2>"$work/users.log"
}
# The users sign out in their first dialogs, which a lost one would refuse.
sign_out() {
    for pid in $(ip netns pids "$lab-fe"); do kill -INT "$pid"; done
    # Their exit status also counts events that a moved session may skip.
    wait $callers || true
    progress "$(value '{key: it[key] for key in ["signed_in", "calls_ok", "failures", "violations", "connections_lost"]}' <"$work/users.json")"
}
call 3600 &
callers=$!
until_so answers sessions "it['total'] == $users"
dialogs=$(sessions)
progress "$users users call, with $(on n1 lyncpin --version)"

# Without a witness, a restart may sign the users out. They must be able to sign in and call again.
if [ "$booted" != 'n1 n2 w' ]; then
    "round_${rounds[0]}"
    sign_out
    until_so is_ready
    call 10 || true
    [ "$(value "it['signed_in'] == $users and it['calls_ok'] > 0" <"$work/users.json")" = True ] ||
        fail "the users cannot call again: $(cat "$work/users.json")"
    progress "${rounds[0]}: all $users users have signed in again"
    exit
fi

for round in "${rounds[@]}"; do
    "round_$round"
    no_dialog_is_lost "$round"
done
stay

sign_out
is_well="it['signed_in'] == $users and it['calls_ok'] > 30 and not (it['failures'] or it['ghosts'] or it['unknown'])"
[ "$(value "$is_well and not it['violations']" <"$work/users.json")" = True ] ||
    fail "the users saw what they must not: $(cat "$work/users.json")"
until_so answers sessions "it['total'] == 0"
progress "all $users users signed out in their first dialogs"

for machine in $booted; do
    on "$machine" systemctl poweroff --no-block
    wait "$(cat "$work/$machine.supervisor")"
done
for machine in $booted; do power_on "$machine" multi-user.target; done
until_so is_ready
progress "the site was switched off and on"
