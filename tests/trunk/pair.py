"""Two nodes and a witness, each on its machine, with the TOML of the guide."""

import asyncio
import json
import signal
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import guide
import network
from guide import (
    GATEWAY,
    LYNC_NAME,
    NODES,
    PAIR_ADDRESS,
    PHONE_SYSTEM,
    TLS_PORT,
    VOTERS,
)
from rig import PROGRAM, TOKEN, WITNESS, voter_tables
from waiting import PATIENCE, require, until_reported

PHONE_SYSTEM_NAME = "pbx1.contoso.com"
SIMULATED_LINK = "[lab]\nembedded_pbx = true\n"
# Nothing listens there.
DEAD_LINK = '[[cti]]\nname = "lab"\naddress = "csta://127.0.0.1:8800"\n'


@dataclass
class Settings:
    """What a site has beside the guide's tables."""

    has_name_for_each_node: bool = False
    has_pair_address: bool = False
    # More keys of these tables.
    node: str = ""
    trunk: str = ""
    cluster: str = ""
    phone_system: str = ""
    # The phone system is reached over TLS, by its name.
    has_secure_phone_system: bool = False
    # False: the files leave `without_quorum` to its default.
    states_without_quorum: bool = True
    # The CTI link of each node.
    links: dict[int, str] = field(default_factory=lambda: dict.fromkeys(NODES, SIMULATED_LINK))


class Pair:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.processes: dict[int, asyncio.subprocess.Process] = {}

    def certificate(self, name: str) -> tuple[Path, Path]:
        """The certificate for this name, and its key."""
        return self.folder / f"client-{name}.pem", self.folder / f"client-{name}.key"

    def create_certificates(self) -> None:
        names = [f"--client={name}" for name in [LYNC_NAME, PHONE_SYSTEM_NAME, *map(network.own_name, NODES)]]
        subprocess.run(
            [PROGRAM, "certs", "--dir", self.folder, "--fqdn", GATEWAY, *names], check=True, capture_output=True
        )
        for made, named in {"sip.pem": "gw.pem", "sip.key": "gw.key", "sip-ca.pem": "contoso-ca.pem"}.items():
            (self.folder / made).rename(self.folder / named)

    def configuration(self, voter: int, settings: Settings) -> str:
        addresses = {other: f"{address}:7400" for other, address in VOTERS.items()}
        text = voter_tables(
            voter, addresses, settings.node, f'name = "contoso"\npace = "wan"\n{settings.cluster}', has_tls=True
        )
        if not settings.states_without_quorum:
            text = text.replace('without_quorum = "stop"\n', "")
        text += '[admin]\nsecret_file = "admin-token"\n'
        if voter == WITNESS:
            return text
        tables = (
            "".join(guide.blocks("toml", "With files"))
            .replace("[trunk]\n", f"[trunk]\n{settings.trunk}\n")
            .replace("/etc/lyncpin/", "")
        )
        tables = tables.replace('name = "pbx1"\n', f'name = "pbx1"\n{settings.phone_system}\n')
        if settings.has_secure_phone_system:
            secure = f'"tls://{PHONE_SYSTEM_NAME}:{TLS_PORT}"\nnetworks = ["{PHONE_SYSTEM}"]'
            tables = tables.replace(f'"tcp://{PHONE_SYSTEM}:5060"', secure)
        if settings.has_name_for_each_node:
            name = network.own_name(voter)
            cert, key = self.certificate(name)
            tables = tables.replace(GATEWAY, name).replace("gw.pem", cert.name).replace("gw.key", key.name)
        if settings.has_pair_address:
            text = text.replace("[node]\n", f'[node]\naddress_socket = "keeper{voter}/socket"\n')
            tables += f'[pair_address]\nip = "{PAIR_ADDRESS}"\ntest_name = false\n'
        return text + tables + settings.links.get(voter, "")

    async def start(self, settings: Settings) -> None:
        (self.folder / "admin-token").write_text(TOKEN)
        for voter in VOTERS:
            file = self.folder / f"voter{voter}.toml"
            file.write_text(self.configuration(voter, settings))
            is_good, report = await self.command(voter, "check-config", str(file))
            if settings.states_without_quorum or voter == WITNESS:
                require(is_good and "warning" not in report, f"check-config finds nothing: {report}")
            else:
                require(is_good and "1 warning" in report and "without_quorum" in report, f"it is named: {report}")
        for node in NODES if settings.has_pair_address else []:
            await self.spawn(node, "keep-address", "--dir", f"{self.folder}/keeper{node}")
        for voter in VOTERS:
            await self.start_voter(voter)
        for node in NODES:
            await self.until_ready(node)

    async def start_voter(self, voter: int) -> None:
        command = "witness" if voter == WITNESS else "serve"
        self.processes[voter] = await self.spawn(voter, command, "--config", f"{self.folder}/voter{voter}.toml")

    async def spawn(self, voter: int, *arguments: str) -> asyncio.subprocess.Process:
        with (self.folder / f"voter{voter}.log").open("a") as log:
            return await asyncio.create_subprocess_exec(
                *network.on_machine(voter), PROGRAM, *arguments, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    async def command(self, voter: int, *arguments: str) -> tuple[bool, str]:
        """Runs the program on a voter's machine. Returns whether it succeeded, and its output."""
        process = await asyncio.create_subprocess_exec(
            *network.on_machine(voter), PROGRAM, *arguments, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )
        output, _ = await process.communicate()
        return process.returncode == 0, output.decode()

    async def ctl(self, node: int, *arguments: str) -> tuple[bool, str]:
        return await self.command(node, "ctl", "--config", f"{self.folder}/voter{node}.toml", *arguments)

    async def status(self, node: int) -> dict[str, Any]:
        """The output of `ctl status`; empty if the node does not answer."""
        _, output = await self.ctl(node, "--json", "status")
        try:
            status: dict[str, Any] = json.loads(output)
        except ValueError:
            return {}
        return status

    async def service(self, node: int) -> dict[str, Any]:
        return (await self.status(node)).get("node", {}).get("service") or {}

    async def until_service(self, node: int, key: str, value: object) -> None:
        async def is_so() -> bool:
            return bool((await self.service(node)).get(key) == value)

        await until_reported(f"node {node} reports {key} = {value}", is_so)

    async def until_ready(self, node: int) -> None:
        async def is_so() -> bool:
            return (await self.service(node)).get("not_ready") in ([], ["it waits for its CTI links"])

        await until_reported(f"node {node} is ready for calls", is_so)

    async def until_calls(self, node: int, counts: range) -> None:
        async def is_so() -> bool:
            return ((await self.service(node)).get("trunk") or {}).get("calls") in counts

        await until_reported(f"node {node} has {counts.start} to {counts.stop - 1} calls", is_so)

    async def stop(self, voter: int) -> None:
        """As planned."""
        self.processes[voter].terminate()
        await asyncio.wait_for(self.processes[voter].wait(), PATIENCE)

    def kill(self, voter: int) -> None:
        self.processes[voter].kill()

    def freeze(self, voter: int) -> None:
        self.processes[voter].send_signal(signal.SIGSTOP)

    def unplug(self, voter: int) -> None:
        network.unplug(voter)
        self.kill(voter)

    def cut_off(self, voter: int) -> None:
        network.cut_off(voter)
