"""The network of one site. Each voter is a machine with a network namespace; this process has the peers' addresses.

It must run in network and mount namespaces of its own, so nothing here reaches or changes the host's network.
"""

import asyncio
import socket
import struct
import subprocess
from pathlib import Path
from typing import Any

from guide import GATEWAY, LYNC, LYNC_NAME, NODES, PAIR_ADDRESS, PHONE_SYSTEM, VOTERS


def run(command: str) -> None:
    subprocess.run(command.split(), check=True)


def on_machine(voter: int) -> list[str]:
    """The prefix of a command that runs on this voter's machine."""
    return ["nsenter", f"--net=/run/netns/voter{voter}"]


def build(folder: Path) -> None:
    Path("/run/netns").mkdir(exist_ok=True)
    run("mount -t tmpfs tmpfs /run/netns")
    (folder / "resolv.conf").write_text(f"nameserver {PHONE_SYSTEM}\n")
    subprocess.run(["mount", "--bind", folder / "resolv.conf", "/etc/resolv.conf"], check=True)
    run("ip link set lo up")
    # Without an address of its own, a bridge changes it when a port is added.
    run("ip link add name switch address 02:4c:50:00:00:00 type bridge")
    # A program that does not choose its source address gets the first one.
    for address in [PHONE_SYSTEM, LYNC]:
        run(f"ip address add {address}/24 dev switch")
    run("ip link set switch up")
    for voter, address in VOTERS.items():
        run(f"ip netns add voter{voter}")
        run(f"ip link add name cable{voter} type veth peer name eth0 netns voter{voter}")
        run(f"ip link set cable{voter} master switch up")
        for command in ["link set lo up", f"address add {address}/24 dev eth0", "link set eth0 up"]:
            run(f"ip -n voter{voter} {command}")


def unplug(voter: int) -> None:
    """No packet of the machine arrives any more, so its connections are never closed."""
    run(f"ip link set cable{voter} nomaster")


def plug_in(voter: int) -> None:
    run(f"ip link set cable{voter} master switch")


def has_pair_address(node: int, interface: str = "eth0") -> bool:
    listing = subprocess.run(
        ["ip", "-n", f"voter{node}", "address", "show", interface], check=True, capture_output=True, text=True
    )
    return f" {PAIR_ADDRESS}/" in listing.stdout


def cut_off(voter: int) -> None:
    """The machine loses the other voters. The peers still reach it."""
    for other in VOTERS.keys() - {voter}:
        run(f"ip -n voter{voter} route add blackhole {VOTERS[other]}")


def reconnect(voter: int) -> None:
    """Undoes `cut_off`."""
    for other in VOTERS.keys() - {voter}:
        run(f"ip -n voter{voter} route delete blackhole {VOTERS[other]}")


def drop(voter: int, family: str, match: str, hook: str = "input") -> None:
    """The machine's firewall drops these packets from now on."""
    table = f"table {family} firewall {{\nchain {hook} {{\ntype filter hook {hook} priority 0\n{match} drop\n}}\n}}\n"
    subprocess.run([*on_machine(voter), "nft", "--file", "-"], input=table, check=True, text=True)


def unread_bytes(voter: int) -> int:
    """The most that the phone system has not yet read of one connection with this machine."""
    command = ["ss", "--no-header", "--tcp", "--numeric", "src", PHONE_SYSTEM, "dst", VOTERS[voter]]
    lines = subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()
    return max((int(line.split()[1]) for line in lines), default=0)


def reset_connections(voter: int) -> None:
    """Ends the machine's connections with the phone system, as a firewall that restarts does."""
    subprocess.run([*on_machine(voter), "ss", "--kill", "--tcp", "dst", PHONE_SYSTEM], check=True, capture_output=True)


def forget_connections(voter: int, is_silent: bool) -> None:
    """The machine's present connections with the phone system get a reset for their next packet, or no response at all."""
    listing = [*on_machine(voter), "ss", "--no-header", "--tcp", "--numeric", "dst", PHONE_SYSTEM]
    verdict = "drop" if is_silent else "reject with tcp reset"
    rules = ""
    for line in subprocess.run(listing, check=True, capture_output=True, text=True).stdout.splitlines():
        near, far = (address.rpartition(":")[2] for address in line.split()[3:5])
        rules += f"ip saddr {VOTERS[voter]} tcp sport {near} tcp dport {far} {verdict}\n"
    table = f"table ip firewall {{\nchain input {{\ntype filter hook input priority 0\n{rules}}}\n}}\n"
    subprocess.run(["nft", "--file", "-"], input=table, check=True, text=True)


class NameServer(asyncio.DatagramProtocol):
    """Answers with the IPv4 addresses of `names`, always in their order (RFC 1035 §4.1)."""

    def __init__(self) -> None:
        self.names = {LYNC_NAME: [LYNC], GATEWAY: list(NODES.values())}
        self.names |= {own_name(node): [address] for node, address in NODES.items()}
        self.transport: asyncio.DatagramTransport

    async def start(self) -> None:
        self.transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(lambda: self, ("0.0.0.0", 53))

    def prefer(self, node: int) -> None:
        self.names[GATEWAY].sort(key=lambda address: address != NODES[node])

    def datagram_received(self, data: bytes, sender: Any) -> None:
        labels, at = [], 12
        while length := data[at]:
            labels.append(data[at + 1 : at + 1 + length].decode().lower())
            at += 1 + length
        known = self.names.get(".".join(labels))
        addresses = known if known and data[at + 1 : at + 3] == b"\0\1" else []
        head = data[:2] + struct.pack("!5H", 0x8580 if known else 0x8583, 1, len(addresses), 0, 0)
        records = [struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(address) for address in addresses]
        self.transport.sendto(head + data[12 : at + 5] + b"".join(records), sender)


def own_name(node: int) -> str:
    """The name of a node that has a trunk of its own."""
    return f"gw{node}.contoso.com"
