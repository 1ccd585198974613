"""A pair of `lyncpin init` with its address, whose standby could not serve. It has no trunk, but needs this network and its firewalls."""

import json
import os
import re
import signal
from collections.abc import Callable, Coroutine
from contextlib import suppress
from pathlib import Path
from typing import Any

import network
from customer import Site
from guide import NODES, PAIR_ADDRESS, VOTERS
from waiting import require, until, until_reported

OTHER_NETWORK = "198.51.100"
PROMISE = "the loss of any one machine"
PHONE_SYSTEM = '[lab]\nembedded_pbx = true\n[[cti]]\nname = "lab"\naddress = "csta://127.0.0.1:8800"\n'
INIT = [
    "init",
    "--address",
    NODES[1],
    "--pair-address",
    PAIR_ADDRESS,
    "--allow",
    "192.0.2.0/24",
    "--allow",
    f"{OTHER_NETWORK}.0/24",
]
TRIAL_INIT = ["init", "--pair-address", PAIR_ADDRESS, "--allow", "192.0.2.0/24", "--no-start", "--dir"]


class Machines:
    def __init__(self, site: Site) -> None:
        self.folder, self.pair = site.folder, site.pair
        self.joins: list[list[str]] = []
        self.agent_pids: dict[int, int] = {}

    def config(self, voter: int) -> Path:
        [config] = (self.folder / f"m{voter}").glob("*.toml")
        return config

    async def set_up(self, voter: int, *command: str) -> tuple[bool, str]:
        return await self.pair.command(voter, *command, "--dir", f"{self.folder}/m{voter}")

    async def start(self, voter: int, *command: str) -> None:
        is_done, output = await self.set_up(voter, *command, "--no-start")
        require(is_done, f"{command[0]} writes the files: {output}")
        config = self.config(voter)
        text = config.read_text().replace("[node]\n", '[node]\naddress_socket = "keeper/socket"\n')
        config.write_text(text.replace('pace = "default"', 'pace = "wan"') + (PHONE_SYSTEM if voter in NODES else ""))
        self.pair.processes[voter] = await self.pair.spawn(
            voter, "serve" if voter in NODES else "witness", "--config", str(config)
        )
        await self.until_verdict(voter, "the machine answers", bool)

    async def start_agent(self, node: int) -> None:
        agent = await self.pair.spawn(node, "keep-address", "--dir", f"{self.folder}/m{node}/keeper")
        self.agent_pids[node] = agent.pid

    async def ctl(self, voter: int, *arguments: str) -> tuple[bool, str]:
        return await self.pair.command(voter, "ctl", "--config", str(self.config(voter)), *arguments)

    async def until_verdict(self, voter: int, what: str, is_so: Callable[[dict[str, Any]], bool]) -> None:
        async def is_reported() -> bool:
            is_done, output = await self.ctl(voter, "--json", "status")
            return is_done and is_so(json.loads(output)["health"])

        await until_reported(what, is_reported)

    async def until_problem(self, voter: int, name: str, level: str) -> None:
        def is_shown(verdict: dict[str, Any]) -> bool:
            return PROMISE not in verdict["says"] and (name, level) in [
                (one["id"], one["level"]) for one in verdict["problems"]
            ]

        await self.until_verdict(voter, f"{name} has the level {level}, and nothing is promised", is_shown)

    async def until_promise(self) -> None:
        await self.until_verdict(3, "the pair survives a loss", lambda verdict: PROMISE in verdict["says"])

    async def freeze_keepalived(self, node: int) -> None:
        """Returns when another one runs."""

        def processes() -> set[int]:
            with suppress(FileNotFoundError, ValueError):
                return {
                    int((self.folder / f"m{node}/keeper/{name}.pid").read_text()) for name in ("keepalived", "vrrp")
                }
            return set()

        frozen = processes()
        require(len(frozen) == 2, "keepalived runs")
        for pid in frozen:
            os.kill(pid, signal.SIGSTOP)
        await until(f"node {node} starts keepalived again", lambda: len(processes() - frozen) == 2)

    async def init_ignores_what_the_router_remembers(self) -> None:
        network.run(f"ip -n voter1 route add default via {VOTERS[3]}")
        network.run(f"ip -n voter3 neighbour add {PAIR_ADDRESS} lladdr 02:00:00:00:00:01 dev eth0 nud stale")
        is_done, output = await self.pair.command(1, *TRIAL_INIT, f"{self.folder}/routed")
        network.run("ip -n voter1 route delete default")
        network.run("ip -n voter3 neighbour flush dev eth0")
        require(is_done, f"a free address is accepted: {output}")

    async def init_chooses_the_card_of_the_address(self) -> None:
        for command in [
            "link add name mgmt up type bridge",
            "address add 10.9.0.2/24 dev mgmt",
            "route add default via 10.9.0.1",
        ]:
            network.run(f"ip -n voter1 {command}")
        is_done, output = await self.pair.command(1, *TRIAL_INIT, f"{self.folder}/managed")
        require(is_done, f"the card in the address's network is chosen: {output}")

    async def init_succeeds_only_if_the_address_answers(self) -> None:
        await self.start(1, *INIT)
        was_done, refusal = await self.set_up(1, *INIT)
        await self.start_agent(1)
        _, welcome = (True, refusal) if was_done else await self.set_up(1, *INIT)
        self.joins = [["join", token] for token in re.findall(r"lyncpin join (\S+)", welcome)]
        require(
            not was_done and "lyncpin-address.service does not answer" in refusal,
            f"it fails without its agent: {refusal}",
        )
        require(network.has_pair_address(1) and len(self.joins) == 2, f"it succeeds with the address: {welcome}")

    async def a_node_in_another_network_is_refused(self) -> None:
        network.run(f"ip -n voter2 address add {OTHER_NETWORK}.2/24 dev eth0")
        network.run(f"ip -n voter1 route add {OTHER_NETWORK}.0/24 dev eth0")
        is_done, output = await self.pair.command(
            2, *self.joins[0], "--address", f"{OTHER_NETWORK}.2", "--no-start", "--dir", f"{self.folder}/far"
        )
        if is_done:
            self.joins[0][1] = re.findall(r"lyncpin join (\S+)", (await self.ctl(1, "join-token", "node"))[1])[0]
        require(not is_done and "is in another network" in output, f"the join is refused: {output}")

    async def the_others_join(self) -> None:
        (self.folder / "m2").mkdir()
        network.run(f"mount -t tmpfs -o size=256m tmpfs {self.folder}/m2")
        for voter, join in zip([2, 3], self.joins, strict=True):
            await self.start(voter, *join, "--address", VOTERS[voter])
        await self.start_agent(2)
        await self.until_promise()

    async def the_address_returns_from_a_standby_that_fails_its_rehearsal(self) -> None:
        network.drop(2, "inet", f"ip daddr {PAIR_ADDRESS} tcp dport 8443")
        is_done, output = await self.ctl(1, "rehearse")
        require(
            not is_done and "node2 failed the failover test" in output and "does not lead to the pair" in output,
            f"it fails: {output}",
        )
        require(network.has_pair_address(1), "the address is back")
        await self.until_problem(3, "rehearsal/node2", "warn")

    async def a_passed_rehearsal_renews_the_promise(self) -> None:
        network.run("ip netns exec voter2 nft flush ruleset")

        async def passes() -> bool:
            is_done, output = await self.ctl(2, "rehearse")
            print(output)
            return is_done

        await until_reported("the failover test passes", passes)
        require(network.has_pair_address(1), "the address is back")
        await self.until_promise()

    async def a_frozen_keepalived_is_replaced(self) -> None:
        """First at the standby, and then at each node while it has the address."""
        for node in (2, 1, 2):
            await self.freeze_keepalived(node)
        await until(
            "only node 1 has the address", lambda: network.has_pair_address(1) and not network.has_pair_address(2)
        )
        await self.until_promise()

    async def a_full_disk_is_reported(self) -> None:
        network.run(f"fallocate --length 210m {self.folder}/m2/filler")
        try:
            await self.until_problem(1, "disk_full", "warn")
        finally:
            (self.folder / "m2/filler").unlink()

    async def a_disk_without_inodes_is_reported(self) -> None:
        await self.until_promise()
        disk = os.statvfs(self.folder / "m2")
        network.run(f"mount -o remount,nr_inodes={disk.f_files - disk.f_ffree + 100} {self.folder}/m2")
        try:
            await self.until_problem(1, "disk_full", "warn")
        finally:
            network.run(f"mount -o remount,nr_inodes={disk.f_files} {self.folder}/m2")

    async def a_closed_port_ends_the_promise(self) -> None:
        await self.until_promise()
        network.drop(2, "inet", 'iifname != "lo" tcp dport 8443')
        await self.until_problem(3, "port_closed/node1", "warn")

    async def a_renamed_interface_still_takes_the_address(self) -> None:
        for change in ["eth0 down", "eth0 name lan0", "lan0 up"]:
            network.run(f"ip -n voter2 link set {change}")
        self.pair.unplug(1)
        await until("the address moves", lambda: network.has_pair_address(2, "lan0"))

    async def a_page_that_no_other_machine_reaches_is_critical(self) -> None:
        await self.until_problem(2, "way_in/node3", "bad")


async def standby(site: Site) -> None:
    machines = Machines(site)
    for step in (
        machines.init_ignores_what_the_router_remembers,
        machines.init_chooses_the_card_of_the_address,
        machines.init_succeeds_only_if_the_address_answers,
        machines.a_node_in_another_network_is_refused,
        machines.the_others_join,
        machines.the_address_returns_from_a_standby_that_fails_its_rehearsal,
        machines.a_passed_rehearsal_renews_the_promise,
        machines.a_frozen_keepalived_is_replaced,
        machines.a_full_disk_is_reported,
        machines.a_disk_without_inodes_is_reported,
        machines.a_closed_port_ends_the_promise,
        machines.a_renamed_interface_still_takes_the_address,
        machines.a_page_that_no_other_machine_reaches_is_critical,
    ):
        await site.checks(**{step.__name__: step()})


CASES: dict[str, Callable[[Site], Coroutine[Any, Any, None]]] = {"standby": standby}
