"""A pair as the guide tells sites to build it: the users in another network than the servers, and the witness behind a narrow line."""

import asyncio
import ctypes
import json
import os
import re
import signal
import ssl
import subprocess
from collections.abc import AsyncIterator, Callable, Coroutine
from contextlib import (
    AbstractAsyncContextManager,
    asynccontextmanager,
    closing,
    suppress,
)
from pathlib import Path
from typing import Any

import network
from customer import Site
from guide import NODES, PAIR_ADDRESS, PHONE_SYSTEM, VOTERS
from standby import INIT, OTHER_NETWORK, PROMISE, Machines
from waiting import require, until, until_reported

DESK = f"{OTHER_NETWORK}.9"
ROUTER = PHONE_SYSTEM
UNTESTED = "its failover is untested"
PTRACE_ATTACH, WAIT_FOR_THREADS = 16, 0x40000000


def listed(voter: int, *command: str) -> str:
    return subprocess.run([*network.on_machine(voter), *command], check=True, capture_output=True, text=True).stdout


def post(url: str, body: dict[str, str], token: str = "") -> Any:
    """Sends it from node 1."""
    headers = ["-H", "lyncpin-operator: test", *(["-H", f"Authorization: Bearer {token}"] if token else [])]
    return json.loads(
        listed(1, "curl", "--silent", "--insecure", "--noproxy", "*", "--json", json.dumps(body), *headers, url)
    )


async def send_requests() -> None:
    """As a busy front end in the office. The answers do not matter."""
    head = f"Via: SIP/2.0/TCP {DESK};branch=z9hG4bK1\r\nFrom: <sip:a@contoso.com>;tag=1\r\nTo: <sip:b@contoso.com>;tag=2\r\nCall-ID: 1"
    request = f"INFO sip:b@contoso.com SIP/2.0\r\n{head}\r\nMax-Forwards: 70\r\nCSeq: 1 INFO\r\nContent-Length: 0\r\n\r\n".encode()
    while True:
        with suppress(OSError):
            reader, writer = await asyncio.wait_for(
                asyncio.open_connection(PAIR_ADDRESS, 5065, local_addr=(DESK, 0)), 1
            )
            with closing(writer):
                writer.write(request)
                while await asyncio.wait_for(reader.read(4096), 2):
                    await asyncio.sleep(0.1)
                    writer.write(request)
        await asyncio.sleep(0.1)


class Sites(Machines):
    token: str

    def admin_page(self) -> AbstractAsyncContextManager[None]:
        return self.page(8480, "/api/v1/events", self.token)

    @asynccontextmanager
    async def page(self, port: int, path: str, token: str) -> AsyncIterator[None]:
        """Follows the events from the office, and connects again as the page does."""
        trust, is_open = ssl.create_default_context(cafile=self.folder / "m1/data/pair/authority.pem"), asyncio.Event()
        request = f"GET {path} HTTP/1.1\r\nHost: {PAIR_ADDRESS}\r\nAuthorization: Bearer {token}\r\n\r\n"

        async def follow() -> None:
            while True:
                with suppress(OSError):
                    reader, writer = await asyncio.wait_for(
                        asyncio.open_connection(PAIR_ADDRESS, port, ssl=trust, local_addr=(DESK, 0)), 2.5
                    )
                    with closing(writer):
                        writer.write(request.encode())
                        while line := await asyncio.wait_for(reader.readline(), 5):
                            if line.startswith(b"data:"):
                                is_open.set()
                await asyncio.sleep(0.3)

        following = asyncio.create_task(follow())
        try:
            await until("the page is open", is_open.is_set)
            yield
        finally:
            following.cancel()

    async def rehearse(self) -> str:
        outputs = []

        async def has_begun() -> bool:
            outputs.append((await self.ctl(1, "rehearse"))[1])
            return "a failover test needs" not in outputs[-1]

        await until_reported("a failover test begins", has_begun)
        print(outputs[-1])
        return outputs[-1]

    async def until_well(self, text: str) -> None:
        await self.until_verdict(
            3, f"all is well, and {text}", lambda verdict: verdict["level"] == "ok" and text in verdict["says"]
        )

    async def a_new_pair_is_untested(self) -> None:
        network.run(f"ip address add {DESK}/24 dev switch")
        network.run(f"ip -n voter1 route add default via {ROUTER}")
        await self.start(1, *INIT)
        await self.start_agent(1)
        _, welcome = await self.set_up(1, *INIT)
        self.joins = [["join", token] for token in re.findall(r"lyncpin join (\S+)", welcome)]
        await self.the_others_join()
        credentials = {"name": "admin", "password": re.findall("Password +(.*)", welcome)[0]}
        self.token = post("http://127.0.0.1:8480/api/v1/sign-in", credentials)["token"]
        await self.until_well(UNTESTED)

    async def a_rehearsal_without_clients_proves_nothing(self) -> None:
        require(
            "not tested: the phone page\nnot tested: the admin page" in await self.rehearse(),
            "it names what it has not tested",
        )
        await self.until_well(UNTESTED)

    async def a_standby_without_a_route_to_the_office_fails(self) -> None:
        async with self.admin_page():
            output = await self.rehearse()
        require("node2 failed" in output and f"from {DESK} to {PAIR_ADDRESS}:8480" in output, "it names the page")
        require(network.has_pair_address(1), "the address is back")
        require(
            "no client has tested the way that failed" in await self.rehearse(),
            "a failover test without the page does not end that",
        )

    async def the_admin_page_proves_nothing_about_the_phone_page(self) -> None:
        network.run(f"ip -n voter2 route add default via {ROUTER}")
        network.drop(2, "inet", f"ip saddr {DESK} tcp dport 8443")
        async with self.admin_page():
            output = await self.rehearse()
        network.run("ip netns exec voter2 nft flush ruleset")
        require(
            "has passed" in output and re.findall("not tested: (.*)", output) == ["the phone page"],
            "it names the other page",
        )
        await self.until_well(f"{UNTESTED} for the phone page:")

    async def a_phone_page_that_follows_completes_the_proof(self) -> None:
        password = "a-long-secret-4711"
        post(
            "http://127.0.0.1:8480/api/v1/people", {"name": "Anna", "device": "5101", "password": password}, self.token
        )
        token = post(f"https://{PAIR_ADDRESS}:8443/api/v1/phone/sign-in", {"name": "5101", "password": password})[
            "token"
        ]
        async with self.page(8443, "/api/v1/phone/events", token):
            output = await self.rehearse()
        require("has passed" in output and "not tested" not in output, "it passes")
        await self.until_well("The pair survives")

    async def busy_front_ends_must_reach_the_standby(self) -> None:
        settings = self.folder / "settings.txt"
        settings.write_text(
            (await self.ctl(1, "config", "show"))[1].replace("[sip]\n", f'[sip]\ntrusted_peers = ["{DESK}"]\n')
        )
        require(*await self.ctl(1, "config", "apply", str(settings)))
        await self.until_well(f"{UNTESTED} for requests from Lync and connections to Lync:")
        standby = 2 if network.has_pair_address(1) else 1
        network.drop(standby, "inet", f"ip saddr {DESK} tcp dport 5065")
        asking = asyncio.create_task(send_requests())
        try:
            require("Lync was busy, but no request reached it" in await self.rehearse(), "it fails")
            network.run(f"ip netns exec voter{standby} nft flush ruleset")
            require("has passed" in await self.rehearse(), "it passes without the firewall")
            await self.until_well("It is proven for requests from Lync.")
        finally:
            asking.cancel()

    async def a_second_holder_and_a_closed_admin_port_are_named(self) -> None:
        network.run(f"ip address add {PAIR_ADDRESS}/32 dev switch")
        network.drop(2, "inet", 'iifname != "lo" tcp dport 8480')
        try:
            await self.until_verdict(
                3, "the machine is named", lambda verdict: "02:4c:50:00:00:00 also has" in str(verdict["problems"])
            )
            await self.until_problem(3, "port_closed/node1", "warn")
        finally:
            network.run(f"ip address delete {PAIR_ADDRESS}/32 dev switch")
            network.run("ip netns exec voter2 nft flush ruleset")
        await self.until_promise()

    async def the_connections_of_a_lost_line_are_closed(self) -> None:
        network.unplug(3)
        await until(
            "none is left",
            lambda: not any(listed(node, "ss", "-Htn", "state", "established", "dst", VOTERS[3]) for node in NODES),
        )

    async def the_witness_catches_up_over_two_megabits(self) -> None:
        rows = "".join(
            f"sip:{os.urandom(16).hex()}@contoso.com,tel:+14255{number},{number}\n"
            for number in range(100_000, 105_000)
        )
        (self.folder / "many.csv").write_text(f"sip,line,device\n{rows}")
        is_done, output = await self.pair.command(
            1, "users", "import", f"{self.folder}/many.csv", "--config", str(self.config(1))
        )
        require(is_done, f"the import works without the witness: {output}")
        network.run("tc qdisc add dev cable3 root tbf rate 2mbit burst 16k latency 100ms")
        network.plug_in(3)
        await self.until_verdict(1, "the witness has caught up", lambda verdict: PROMISE in verdict["says"])

    async def a_node_whose_session_thread_hangs_gives_way(self) -> None:
        threads = Path(f"/proc/{self.pair.processes[1].pid}/task").iterdir()
        thread = next(int(thread.name) for thread in threads if (thread / "comm").read_text().startswith("actix"))
        require(ctypes.CDLL(None).ptrace(PTRACE_ATTACH, thread, 0, 0) == 0, "one thread is stopped")
        await until("the node exits", lambda: os.waitpid(thread, WAIT_FOR_THREADS | os.WNOHANG)[1] == 1 << 8)
        require("a thread hangs" in (self.folder / "voter1.log").read_text(), "its log has the reason")
        await self.until_verdict(
            2, "the other one serves", lambda verdict: "node2 has taken over" in str(verdict["problems"])
        )

    async def a_new_agent_removes_the_address_of_a_killed_keepalived(self) -> None:
        await until("node 2 has the address", lambda: network.has_pair_address(2))
        of_keepalived = [int((self.folder / f"m2/keeper/{name}.pid").read_text()) for name in ("vrrp", "keepalived")]
        for sent in (signal.SIGSTOP, signal.SIGKILL):
            for pid in (self.agent_pids[2], *of_keepalived, self.pair.processes[2].pid):
                os.kill(pid, sent)
        require(network.has_pair_address(2), "the address is left")
        await self.start_agent(2)
        await until("the address is removed", lambda: not network.has_pair_address(2))


async def sites(site: Site) -> None:
    machines = Sites(site)
    for step in (
        machines.a_new_pair_is_untested,
        machines.a_rehearsal_without_clients_proves_nothing,
        machines.a_standby_without_a_route_to_the_office_fails,
        machines.the_admin_page_proves_nothing_about_the_phone_page,
        machines.a_phone_page_that_follows_completes_the_proof,
        machines.busy_front_ends_must_reach_the_standby,
        machines.a_second_holder_and_a_closed_admin_port_are_named,
        machines.the_connections_of_a_lost_line_are_closed,
        machines.the_witness_catches_up_over_two_megabits,
        machines.a_node_whose_session_thread_hangs_gives_way,
        machines.a_new_agent_removes_the_address_of_a_killed_keepalived,
    ):
        await site.checks(**{step.__name__: step()})


CASES: dict[str, Callable[[Site], Coroutine[Any, Any, None]]] = {"sites": sites}
