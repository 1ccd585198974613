#!/usr/bin/env bash
# Calls through the trunk of one node and through Kamailio with its dialog module, one after the other, on this machine's
# loopback over TCP. SIPp is both sides: ringing, answer, hold, clear. Printed are the processor time for a call, the calls
# a second with 1,500 at a time, and the memory for a call that lasts.
#
#   benches/trunk.sh
#   RATE=200 CALLS=20000 LASTING=10000 benches/trunk.sh
set -euo pipefail
cd "$(dirname "$0")/.."
RATE=${RATE:-500} CALLS=${CALLS:-4000} LASTING=${LASTING:-4000} PORT=${PORT:-21500}
lyncpin=${LYNCPIN:-target/release/lyncpin}
for program in kamailio sipp "$lyncpin"; do
    command -v "$program" >/dev/null || { echo "$program is not here: apt-get install kamailio sip-tester; cargo build --release" >&2; exit 2; }
done
work=$(mktemp -d)
chmod 755 "$work"
trap 'for pid in $(jobs -p); do kill "$pid" 2>/dev/null || true; done; rm -rf "$work"' EXIT

cat >"$work/lyncpin.toml" <<TOML
[admin]
listen = []
[sip]
listen = ["tcp://127.0.0.1:$((PORT + 9))"]
[[cti]]
name = "cm1"
address = "csta://127.0.0.1:$((PORT + 8))"
[trunk]
listen = ["tcp://127.0.0.1:$PORT"]
options_s = 0
calls_max = 100000
calls_per_second_max = 10000
[[trunk.peers]]
name = "med01"
side = "lync"
address = "tcp://127.0.0.2:$((PORT + 2))"
calls_max = 100000
[[trunk.peers]]
name = "pbx1"
address = "tcp://127.0.0.3:$((PORT + 3))"
calls_max = 100000
[log]
level = "error"
TOML
cat >"$work/kamailio.cfg" <<CFG
#!KAMAILIO
debug=0
log_stderror=yes
children=2
tcp_children=4
auto_aliases=no
listen=tcp:127.0.0.1:$((PORT + 1))
tcp_accept_no_cl=yes
mpath="/usr/lib/x86_64-linux-gnu/kamailio/modules/"
loadmodule "tm.so"
loadmodule "sl.so"
loadmodule "rr.so"
loadmodule "pv.so"
loadmodule "siputils.so"
loadmodule "textops.so"
loadmodule "dialog.so"
modparam("dialog", "hash_size", 16384)
modparam("dialog", "db_mode", 0)
request_route {
    if (has_totag()) { loose_route(); t_relay(); exit; }
    if (is_method("CANCEL")) { t_relay(); exit; }
    if (is_method("INVITE")) { dlg_manage(); record_route(); }
    \$du = "sip:127.0.0.3:$((PORT + 3));transport=tcp";
    t_relay();
}
CFG
# The same calls, which stay up until SIPp ends.
python3 - "$work" <<'PY'
import pathlib, re, sys
for name in ["trunk-caller", "trunk-called"]:
    text = pathlib.Path(f"tests/sipp/{name}.xml").read_text()
    ack = text.index("</send>", text.index("ACK [$target]")) + 7 if name == "trunk-caller" else text.index('<recv request="ACK"/>') + 21
    pathlib.Path(f"{sys.argv[1]}/{name}.xml").write_text(text[:ack] + '\n  <pause milliseconds="600000"/>\n</scenario>\n')
PY

# Processes of the measured server, with its children.
of() { pgrep -P "$1" | tr '\n' ' '; echo "$1"; }
ticks() { for pid in $(of "$1"); do awk '{ sub(/.*\) /, ""); print $12 + $13 }' "/proc/$pid/stat"; done | awk '{ sum += $1 } END { print sum }'; }
kib() { for pid in $(of "$1"); do awk '/^Pss:/ { print $2 }' "/proc/$pid/smaps_rollup"; done | awk '{ sum += $1 } END { print sum }'; }
common=(-t t1 -nostdin -l 100000 -r "$RATE" -s +14255550199)
called=(127.0.0.1 "${common[@]}" -i 127.0.0.3 -p "$((PORT + 3))")

# Ends SIPp without a word to the server.
end() { { kill -9 "$@" && wait "$@"; } 2>/dev/null || true; }

run_lyncpin() { exec "$lyncpin" serve --config "$work/lyncpin.toml" >"$work/lyncpin.log" 2>&1; }
run_kamailio() { exec kamailio -DD -E -m 1024 -M 32 -f "$work/kamailio.cfg" -Y "$work" >"$work/kamailio.log" 2>&1; }

measure() { # name port server
    local name=$1 port=$2 server=$3 pid used memory began far near
    start() {
        "$server" &
        pid=$!
        sleep 3
    }
    stop() { kill "$pid" && { wait "$pid" || true; }; }
    local caller=("127.0.0.1:$port" "${common[@]}" -i 127.0.0.2)
    start
    sipp "${called[@]}" -sf "$work/trunk-called.xml" >"$work/called.out" 2>&1 &
    far=$!
    sleep 1
    memory=$(kib "$pid")
    sipp "${caller[@]}" -sf "$work/trunk-caller.xml" -m "$LASTING" >"$work/caller.out" 2>&1 &
    near=$!
    sleep "$((LASTING / RATE + 2))"
    memory=$(($(kib "$pid") - memory))
    end "$near" "$far"
    # The calls that SIPp has abandoned would keep the server busy.
    stop

    start
    sipp "${called[@]}" -sf tests/sipp/trunk-called.xml >"$work/called.out" 2>&1 &
    far=$!
    sleep 1
    calls() {
        sipp "${caller[@]}" -sf tests/sipp/trunk-caller.xml -m "$CALLS" "$@" >"$work/caller.out" 2>&1 && return
        tail -n 30 "$work/caller.out"
        echo "$name: calls have failed" >&2
        exit 1
    }
    used=$(ticks "$pid")
    calls
    used=$(($(ticks "$pid") - used))
    began=$EPOCHREALTIME
    calls -r 10000 -l 1500
    awk -v name="$name" -v ticks="$used" -v hz="$(getconf CLK_TCK)" -v calls="$CALLS" -v began="$began" -v now="$EPOCHREALTIME" \
        -v kib="$memory" -v lasting="$LASTING" \
        'BEGIN { printf "| %s | %.2f ms | %.0f | %.1f KiB |\n", name, 1000 * ticks / hz / calls, calls / (now - began), kib / lasting }'
    end "$far"
    stop
}

echo "$LASTING calls that last, $CALLS at $RATE/s, and $CALLS as fast as possible"
echo "| server | processor time for a call | calls a second | memory for a call |"
echo "|---|---|---|---|"
measure "Kamailio $(kamailio -v | sed -n 's/^version: kamailio \([^ ]*\).*/\1/p'), dialog module" "$((PORT + 1))" run_kamailio
measure "Lyncpin, one node" "$PORT" run_lyncpin
