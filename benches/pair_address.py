#!/usr/bin/env python3
"""How long the phone page does not answer at the pair's own address after each fault, and how soon the verdict shows one.

Three machines of `lyncpin init` and `lyncpin join`, and this client, are network namespaces on one bridge. As root, with
keepalived and nftables. LYNCPIN names another program than the release build. Usage: benches/pair_address.py [ROUNDS] [--ipv6]
"""

import json
import os
import re
import signal
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "tests/support"))
from rig import PROGRAM, until

IPV6 = "--ipv6" in sys.argv
NETWORK, PREFIX = ("fd00:44::", 64) if IPV6 else ("10.44.0.", 24)
PAIR = f"{NETWORK}20"
# A browser would wait longer, but it would also repeat a lost packet only after a second.
ATTEMPT_S = 0.1
OBSERVED_S = 3.0
BROWSER = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)


def run(line: str) -> str:
    return subprocess.run(line.split(), check=True, stdout=subprocess.PIPE, text=True).stdout


class Machine:
    def __init__(self, work: Path, number: int) -> None:
        self.name, self.folder = f"m{number}", work / f"m{number}"
        self.enter = f"nsenter --net=/run/netns/{self.name}"
        run(f"ip netns add {self.name}")
        run(f"ip link add {self.name} master wire up type veth peer name eth0 netns {self.name}")
        self.address = f"{NETWORK}{number}"
        for command in ("link set lo up", "link set eth0 up", f"address add {self.address}/{PREFIX} dev eth0 {'nodad' * IPV6}"):
            run(f"ip -n {self.name} {command}")

    def spawn(self, arguments: str) -> subprocess.Popen[bytes]:
        with (self.folder / "log").open("a") as log:
            return subprocess.Popen(f"{self.enter} {PROGRAM} {arguments}".split(), stderr=log, stdout=log)

    def set_up(self, command: str) -> str:
        line = f"{self.enter} {PROGRAM} {command} --dir {self.folder} --address {self.address}"
        run(f"{line} --no-start")
        [self.config] = self.folder.glob("*.toml")
        self.config.write_text(self.config.read_text().replace("[node]\n", '[node]\naddress_socket = "keeper/socket"\n'))
        self.keeper = self.spawn(f"keep-address --dir {self.folder}/keeper")
        self.start()
        until("the machine answers", lambda: bool(self.status()))
        return run(line)

    def start(self) -> None:
        self.process = self.spawn(f"{'witness' if self.config.stem == 'witness' else 'serve'} --config {self.config}")

    def run(self, command: str) -> str:
        return run(f"{self.enter} {PROGRAM} {command} --config {self.config}")

    def status(self) -> str:
        """The verdict, as JSON. Empty if the machine does not answer."""
        line = f"{self.enter} {PROGRAM} ctl --config {self.config} --json status"
        done = subprocess.run(line.split(), capture_output=True, text=True, check=False)
        return json.dumps(json.loads(done.stdout)["health"]) if done.returncode == 0 else ""

    def has_address(self) -> bool:
        return f" {PAIR}/" in run(f"ip -n {self.name} address show dev eth0")


def watch_phones(node: Machine) -> None:
    """A node that owns no record may still be starting, so it is shut out only after 10 s. Both must have work."""
    address = f"[{NETWORK}100]:8800" if IPV6 else f"{NETWORK}100:8800"
    subprocess.Popen([PROGRAM, "lab", "pbx", "--listen", address], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    settings, users = node.folder / "site.txt", node.folder / "users.csv"
    shown = node.run("ctl config show").replace("[calls]\n", "[calls]\nwatch = true\n")
    settings.write_text(f'{shown}\n[[cti]]\nname = "pbx"\naddress = "csta://{address}"\n')
    node.run(f"ctl config apply {settings}")
    users.write_text(run(f"{PROGRAM} lab directory --count 20 --first-extension 5101"))
    node.run(f"users import {users}")


def page_answers() -> bool:
    try:
        with socket.create_connection((PAIR, 8443), ATTEMPT_S) as plain, BROWSER.wrap_socket(plain, server_hostname=PAIR) as page:
            page.sendall(b"GET /readyz HTTP/1.0\r\n\r\n")
            return b" 200 " in page.recv(100)
    except OSError:
        return False


def longest_pause_ms(fault: Callable[[], object]) -> float:
    answered = began = time.monotonic()
    fault()
    longest = 0.0
    while answered < began + OBSERVED_S:
        if page_answers():
            longest, answered = max(longest, time.monotonic() - answered), time.monotonic()
        elif time.monotonic() > answered + 30:
            raise SystemExit("the page does not answer again")
        time.sleep(0.01)
    return longest * 1000


def holder_of_redundant(nodes: list[Machine]) -> Machine:
    """Waits until the pair is whole. A node that was shut out exits, and systemd would start it again."""

    def is_whole() -> bool:
        for node in nodes:
            if node.process.poll() is not None:
                node.start()
        return all("the loss of any one machine" in node.status() for node in nodes) and sum(node.has_address() for node in nodes) == 1

    until("the pair survives the loss of a machine", is_whole)
    time.sleep(2)
    until("it still does", is_whole)
    return next(node for node in nodes if node.has_address())


def measure(nodes: list[Machine], rounds: int) -> None:
    faults: dict[str, tuple[Callable[[Machine], object], Callable[[Machine], object]]] = {
        "cable pulled": (lambda node: run(f"ip link set {node.name} down"), lambda node: run(f"ip link set {node.name} up")),
        "kill -9": (lambda node: node.process.kill(), lambda node: node.process.wait()),
        "frozen": (lambda node: node.process.send_signal(signal.SIGSTOP), lambda node: node.process.send_signal(signal.SIGCONT)),
        "stopped": (lambda node: node.process.terminate(), lambda node: node.process.wait()),
    }
    print("| fault at the node with the address | median pause, ms | longest, ms |\n|---|---|---|")
    for name, (fault, repair) in faults.items():
        pauses = []
        for _ in range(rounds):
            holder = holder_of_redundant(nodes)
            pauses.append(longest_pause_ms(partial(fault, holder)))
            repair(holder)
        print(f"| {name} | {statistics.median(pauses):.0f} | {max(pauses):.0f} |", flush=True)

    firewall = f"{holder_of_redundant(nodes).enter} nft"
    run(f"{firewall} add table inet cut")
    # With one direction open, the node with the lower address gives way.
    for hook in ("input", "output"):
        run(f"{firewall} add chain inet cut {hook} {{ type filter hook {hook} priority 0 ; }}")
        run(f"{firewall} add rule inet cut {hook} meta l4proto 112 drop")
    print(f"both nodes have the address: reported after {until('both', lambda: 'address_twice' in nodes[0].status(), every_s=0.1):.1f} s")
    run(f"{firewall} delete table inet cut")
    holder_of_redundant(nodes)
    for node in nodes:
        node.keeper.terminate()
    print(f"neither node has it: reported after {until('neither', lambda: 'way_in/' in nodes[0].status(), every_s=0.1):.1f} s")


def main() -> None:
    if os.getpid() != 1:
        # Everything ends with these namespaces.
        os.execvp("unshare", ["unshare", "--net", "--mount-proc", "--pid", "--fork", "--kill-child", sys.executable, *sys.argv])
    os.makedirs("/run/netns", exist_ok=True)
    run("mount -t tmpfs tmpfs /run/netns")
    run("ip link set lo up")
    run("ip link add wire up type bridge")
    run(f"ip address add {NETWORK}100/{PREFIX} dev wire {'nodad' * IPV6}")
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as work:
        first, *others = machines = [Machine(Path(work), number) for number in (1, 2, 3)]
        try:
            welcome = first.set_up(f"init --pair-address {PAIR}")
            watch_phones(first)
            for machine, command in zip(others, re.findall(r"lyncpin (join \S+)", welcome), strict=True):
                machine.set_up(command)
            BROWSER.load_verify_locations(first.folder / "data/pair/authority.pem")
            measure(machines[:2], int(next((word for word in sys.argv[1:] if word.isdigit()), 5)))
        except BaseException:
            for machine in machines[:2]:
                print(machine.status(), *(machine.folder / "log").read_text().splitlines()[-25:], sep="\n", file=sys.stderr)
            raise


if __name__ == "__main__":
    main()
