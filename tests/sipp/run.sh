#!/usr/bin/env bash
# SIPp (Debian sip-tester) as RCC client against the program as it was built and the simulated PBX, over loopback TCP.
# It is also the Mediation Server and the phone system of the trunk.
# SIPp speaks no TLS here; TLS is the tests' own matter. Usage: tests/sipp/run.sh [SIGN_INS_PER_S] [SECONDS] [EASE]
# EASE divides every rate, for a program that is not optimised. The numbers of calls stay the same.
set -euo pipefail
cd "$(dirname "$0")/../.."
rate=${1:-200} seconds=${2:-30} ease=${3:-1}
lyncpin=${LYNCPIN:-target/${LYNCPIN_PROFILE:-release}/lyncpin}
users=$((rate * seconds))
work=$(mktemp -d)
pids=()
stop() {
    for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null || true; done
    wait 2>/dev/null || true
    rm -rf "$work"
}
trap stop EXIT

free_port() { python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'; }
admin=$(free_port) sip=$(free_port) cti=$(free_port) control=$(free_port) trunk=$(free_port) lync=$(free_port) phones=$(free_port)

"$lyncpin" lab directory --count "$users" --first-extension 100001 >"$work/users.csv"
{ echo SEQUENTIAL; tail -n +2 "$work/users.csv" | awk -F, '{ sub(/;ext=.*/, "", $2); print $1 ";" $2 ";" $3 }'; } >"$work/sipp.csv"
cat >"$work/lyncpin.toml" <<TOML
[admin]
listen = ["tcp://127.0.0.1:$admin"]
[sip]
fqdn = "rccgw.contoso.com"
listen = ["tcp://127.0.0.1:$sip"]
trusted_peers = ["127.0.0.1"]
# A scenario must answer each event before it can receive the next.
event_wait_ms = 32000
[[cti]]
name = "cm1"
address = "csta://127.0.0.1:$cti"
[users]
file = "users.csv"
[trunk]
listen = ["tcp://127.0.0.1:$trunk"]
options_s = 0
calls_per_second_max = 1000
[[trunk.peers]]
name = "med01"
side = "lync"
address = "tcp://127.0.0.2:$lync"
[[trunk.peers]]
name = "pbx1"
address = "tcp://127.0.0.3:$phones"
[log]
level = "warn"
TOML
"$lyncpin" check-config "$work/lyncpin.toml"
"$lyncpin" lab pbx --listen "127.0.0.1:$cti" --control "127.0.0.1:$control" --first-extension 100001 --phones "$users" >"$work/pbx.log" 2>&1 &
pids+=($!)
"$lyncpin" serve --config "$work/lyncpin.toml" >"$work/serve.log" 2>&1 &
pids+=($!)

wait_until() {
    for _ in $(seq 600); do
        "$@" && return
        sleep 0.1
    done
    echo "gave up waiting: $*"
    exit 1
}
has_link() { [[ $("$lyncpin" ctl --config "$work/lyncpin.toml" --json status 2>/dev/null) == *'"links_up": 1'* ]]; }
listens() { [ -n "$(ss --no-header --listening --tcp "sport = :$1")" ]; }
wait_until has_link
wait_until listens "$sip"

# name calls rate [to from]: every call must succeed, nothing unexpected may come, nothing may be sent twice.
play() {
    local name=$1 calls=$2 per_s=$(($3 / ease)) to=${4:-127.0.0.1:$sip} from=${5:-127.0.0.1} port
    # A port for each run: SIPp 3.7 connects from its listening port, and the one of the last run is still in TIME_WAIT.
    port=$(free_port)
    echo "SIPp $name: $calls calls, $per_s/s"
    if ! sipp "$to" -t t1 -i "$from" -p "$port" -sf "tests/sipp/$name.xml" -inf "$work/sipp.csv" -m "$calls" -r "$per_s" -s +14255550199 \
        -l 4000 -recv_timeout 10000 -timeout 120 -timeout_error -nostdin -trace_stat -stf "$work/$name.csv" -fd 1 \
        -trace_err -error_file "$work/$name.err" >"$work/$name.out" 2>&1; then
        tail -n 40 "$work/$name.out" "$work/serve.log" || true
        # Later errors follow from the first.
        head -n 30 "$work/$name.err" || true
        echo "SIPp $name failed"
        exit 1
    fi
    python3 - "$work/$name.csv" "$calls" "$work/$name.err" <<'PY'
import csv, sys
rows = list(csv.DictReader(open(sys.argv[1]), delimiter=";"))
last, want = rows[-1], int(sys.argv[2])
ok, failed = int(last["SuccessfulCall(C)"]), int(last["FailedCall(C)"])
bad = {k: last[k] for k in ("Retransmissions(C)", "OutOfCallMsgs(C)", "DeadCallMsgs(C)", "Warnings(C)", "FatalErrors(C)") if int(last.get(k) or 0)}
took = last.get("ResponseTime1(C)", "")
print(f"  {ok} ok, {failed} failed, peak {max(float(r['CallRate(P)']) for r in rows):.0f}/s, INVITE to 200 on average {took}, remarks {bad or 'none'}")
if bad:
    print(open(sys.argv[3], errors="replace").read()[:2000])
sys.exit(0 if ok == want and failed == 0 and not bad else 1)
PY
}
play odd 100 100
play call 200 50
play sign-in "$users" "$rate"
# from, to and its port: one side of the trunk calls the other.
calls() {
    sipp 127.0.0.1 -t t1 -i "$2" -p "$3" -sf tests/sipp/trunk-called.xml -m 500 -nostdin -timeout 120 -timeout_error -trace_err \
        -error_file "$work/called.err" >"$work/called.out" 2>&1 &
    local called=$!
    pids+=("$called")
    wait_until listens "$3"
    play trunk-caller 500 100 "127.0.0.1:$trunk" "$1"
    wait "$called" || { cat "$work/called.err"; echo "the called side of the trunk has failed"; exit 1; }
}
calls 127.0.0.2 127.0.0.3 "$phones"
calls 127.0.0.3 127.0.0.2 "$lync"
if grep -E "ERROR|panicked" "$work/serve.log"; then
    echo "the gateway reported errors"
    exit 1
fi
