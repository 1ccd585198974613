"""Cases in which the peers are scripted message by message, because no real one can be made to do this."""

import asyncio
import signal
import ssl
import subprocess
from collections.abc import Callable, Coroutine
from typing import Any

from customer import Site
from guide import NODES, PHONE_SYSTEM, blocks, whole
from mediation import Call, response_to
from pair import SIMULATED_LINK, Settings
from phones import Headers, Message, token
from rig import PROGRAM, WITNESS
from waiting import require, until, until_reported, within

GATEWAY, LYNC, PHONES = "127.0.0.1", "127.0.0.12", "127.0.0.21"
# The phone system's second server, and machines that are not listed.
SECOND_SERVER, STRANGERS = "127.0.0.45", ["127.0.0.44", "127.0.0.46"]
# By then the voters have closed their connections with a frozen node, so it learns late that it was replaced.
FROZEN = 27.0
# Longer than Lync's fast failover timer, and than the node's `answer_timeout_ms`.
WITHOUT_PROGRESS = 12.0
CONFIGURATION = f"""
[node]
data_dir = "data"
[trunk]
listen = ["tcp://{GATEWAY}:5066"]
fqdn = "gw.contoso.com"
options_s = 1
[[trunk.peers]]
name = "med01"
side = "lync"
address = "tcp://{LYNC}:5060"
networks = ["127.0.0.0/27"]
[[trunk.peers]]
name = "pbx1"
address = "tcp://{PHONES}:5060"
networks = ["{PHONES}", "{SECOND_SERVER}"]
[[trunk.peers]]
name = "pbx2"
address = "tcp://127.0.0.50:5060"
networks = ["127.0.0.50"]
priority = 90
{SIMULATED_LINK}
"""


class Server:
    """Collects the messages of all its connections, and answers only OPTIONS."""

    def __init__(self, address: str, port: int = 5060) -> None:
        self.address, self.port = address, port
        self.received: list[tuple[Message, asyncio.StreamWriter]] = []
        self.tasks: list[asyncio.Future[None]] = []

    async def listen(self, tls: ssl.SSLContext | None = None) -> "Server":
        await asyncio.start_server(self.serve, self.address, self.port, ssl=tls)
        return self

    async def connect(self, gateway: str = GATEWAY) -> asyncio.StreamWriter:
        reader, writer = await asyncio.open_connection(gateway, 5066, local_addr=(self.address, 0))
        self.serve(reader, writer)
        return writer

    def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.tasks.append(asyncio.ensure_future(self.read(reader, writer)))

    async def read(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                message = Message.parse(await reader.readuntil(b"\r\n\r\n"))
                message.body = (await reader.readexactly(int(message.get("content-length")))).decode()
                if message.first.startswith("OPTIONS"):
                    writer.write(response_to(message, "200 OK").bytes())
                self.received.append((message, writer))
        except (asyncio.IncompleteReadError, OSError):
            writer.close()

    def find(self, start: str, number: str = "") -> list[tuple[Message, asyncio.StreamWriter]]:
        """By the start of the first line, and the whole number in To. The gateway's tags are random, and may contain any digits."""
        of_kind = [(message, writer) for message, writer in self.received if message.first.startswith(start)]
        return [(message, writer) for message, writer in of_kind if not number or f"sip:{number}@" in message.get("to")]

    async def next(self, start: str, number: str = "") -> tuple[Message, asyncio.StreamWriter]:
        await until(f"{self.address}:{self.port} receives {start} {number}", lambda: self.find(start, number))
        return self.find(start, number)[0]

    def request(self, method: str, number: str, to: str = "", cseq: int = 1) -> Message:
        """The number is also the Call-ID."""
        headers: Headers = [
            ("Via", f"SIP/2.0/TCP {self.address}:{self.port};branch={token()}"),
            ("Max-Forwards", "70"),
            ("From", "<sip:+14255550100@contoso.com>;tag=caller"),
            ("To", to or f"<sip:{number}@gw.contoso.com>"),
            ("Call-ID", number),
            ("CSeq", f"{cseq} {method}"),
            ("Contact", f"<sip:{self.address}:{self.port};transport=tcp>"),
        ]
        return Message(f"{method} sip:{number}@gw.contoso.com SIP/2.0", headers)


class Scripted:
    """One node, and the servers around it."""

    def __init__(self, site: Site) -> None:
        self.site, self.log = site, site.folder / "voter1.log"
        self.lync, self.phones = Server(LYNC), Server(PHONES)

    async def start(self, configuration: str = CONFIGURATION) -> None:
        await self.lync.listen()
        await self.phones.listen()
        (self.site.folder / "node.toml").write_text(configuration)
        with self.log.open("a") as log:
            await asyncio.create_subprocess_exec(
                *self.command("serve"), stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        await self.phones.next("OPTIONS")

    def command(self, *arguments: str) -> list[str]:
        return [str(PROGRAM), arguments[0], "--config", f"{self.site.folder}/node.toml", *arguments[1:]]

    async def status(self) -> str:
        process = await asyncio.create_subprocess_exec(*self.command("ctl", "status"), stdout=subprocess.PIPE)
        return (await process.communicate())[0].decode()

    async def answered_call(self, number: str, contact: str) -> str:
        """Lync calls, and the phone system answers with this Contact. Returns the To of Lync's dialog."""
        flow = await self.lync.connect()
        flow.write(self.lync.request("INVITE", number).bytes())
        invite, from_gateway = await self.phones.next("INVITE", number)
        response = response_to(invite, "200 OK")
        response.headers = [(name, contact if name == "Contact" else value) for name, value in response.headers]
        from_gateway.write(response.bytes())
        to = (await self.lync.next("SIP/2.0 200", number))[0].get("to")
        flow.write(self.lync.request("ACK", number, to).bytes())
        return to

    async def narrowest_network_wins(self) -> None:
        number = "+14255550201"
        (await self.phones.connect()).write(self.phones.request("INVITE", number).bytes())
        await until("the call arrives", lambda: any(side.find("INVITE", number) for side in (self.lync, self.phones)))
        require(bool(self.lync.find("INVITE", number)), "the phone system's call goes to Lync")

    async def only_listed_address_is_used(self) -> None:
        servers = [await Server(address).listen() for address in [STRANGERS[0], SECOND_SERVER, STRANGERS[1]]]
        self.site.names.names["mixed.contoso.com"] = [server.address for server in servers]
        await self.answered_call("+14255550202", "<sip:mixed.contoso.com;transport=tcp>")
        await until("the ACK arrives", lambda: any(server.find("ACK") for server in servers))
        require(
            [bool(server.received) for server in servers] == [False, True, False],
            "only the listed address is contacted",
        )

    async def port_of_contact_counts(self) -> None:
        number, other_port = "+14255550203", await Server(PHONES, 5080).listen()
        await self.answered_call(number, f"<sip:{PHONES}:5080;transport=tcp>")
        await until("the ACK arrives", lambda: any(server.find("ACK", number) for server in (other_port, self.phones)))
        require(bool(other_port.find("ACK")), "the ACK goes to port 5080")

    async def dialog_accepts_only_its_side(self) -> None:
        number, intruder = "+14255550204", Server("127.0.0.50")
        to = await self.answered_call(number, f"<sip:{PHONES};transport=tcp>")
        flow = await intruder.connect()
        flow.write(intruder.request("BYE", number, to, 2).bytes())
        await until("the BYE has an effect", lambda: intruder.find("SIP/2.0 ", number) or self.phones.find("BYE"))
        flow.close()
        require(bool(intruder.find("SIP/2.0 403")), "a phone system cannot end Lync's dialog")

    async def refused_gateway_is_reported(self) -> None:
        number = "+14255550205"
        (await self.lync.connect()).write(self.lync.request("INVITE", number).bytes())
        invite, flow = await self.phones.next("INVITE", number)
        flow.write(response_to(invite, "401 Unauthorized").bytes())
        await self.phones.next("ACK", number)

        async def is_shown() -> bool:
            return "pbx1 refuses the gateway's calls: it answers 401" in await self.status()

        await until_reported("the status names the cause", is_shown)
        require("refuses the gateway's calls" in self.log.read_text(), "the log names the cause")

    async def unreachable_peer_is_logged_once(self) -> None:
        await until("pbx2 is down", lambda: "gets no calls until" in self.log.read_text())
        require(self.log.read_text().count("cannot connect to a peer") == 1, "five failed attempts are one warning")


async def addresses(site: Site) -> None:
    scripted = Scripted(site)
    await scripted.start()
    await site.checks(
        unreachable_peer_is_logged_once=scripted.unreachable_peer_is_logged_once(),
        only_listed_address_is_used=scripted.only_listed_address_is_used(),
        port_of_contact_counts=scripted.port_of_contact_counts(),
        dialog_accepts_only_its_side=scripted.dialog_accepts_only_its_side(),
    )
    await site.checks(narrowest_network_wins=scripted.narrowest_network_wins())
    # Last, because an accepted call ends the report.
    await site.checks(refused_gateway_is_reported=scripted.refused_gateway_is_reported())


async def pool(site: Site) -> None:
    """The name of one phone system has two addresses. The first server is drained."""
    scripted, second = Scripted(site), await Server(SECOND_SERVER).listen()
    site.names.names["pool.contoso.com"] = [PHONES, SECOND_SERVER]
    await scripted.start(CONFIGURATION.replace(f"tcp://{PHONES}:", "tcp://pool.contoso.com:"))
    flow = await scripted.lync.connect()

    async def refused_by_first(number: str) -> Message:
        invite = scripted.lync.request("INVITE", number)
        flow.write(invite.bytes())
        received, from_gateway = await scripted.phones.next("INVITE", number)
        from_gateway.write(response_to(received, "503 Service Unavailable").bytes())
        await until(
            "the call goes on", lambda: second.find("INVITE", number) or scripted.lync.find("SIP/2.0 503", number)
        )
        require(bool(second.find("INVITE", number)), "the other server gets the call")
        return invite

    async def second_responds(number: str, status: str) -> None:
        received, from_gateway = await second.next("INVITE", number)
        response = response_to(received, status)
        response.headers = [
            (name, "<sip:pool.contoso.com>" if name == "Contact" else value) for name, value in response.headers
        ]
        from_gateway.write(response.bytes())

    async def dialog_stays_at_its_server() -> None:
        number = "+14255550206"
        await refused_by_first(number)
        await second_responds(number, "200 OK")
        to = (await scripted.lync.next("SIP/2.0 200", number))[0].get("to")
        flow.write(scripted.lync.request("ACK", number, to).bytes())
        await second.next("ACK", number)

    async def cancel_follows_its_invite() -> None:
        number = "+14255550207"
        invite = await refused_by_first(number)
        await second_responds(number, "180 Ringing")
        await scripted.lync.next("SIP/2.0 180", number)
        flow.write(invite.bytes().replace(b"INVITE", b"CANCEL"))
        await second.next("CANCEL", number)

    async def each_server_is_asked_once() -> None:
        number = "+14255550208"
        await refused_by_first(number)
        await second_responds(number, "503 Service Unavailable")
        await scripted.lync.next("SIP/2.0 503", number)
        require(
            [len(server.find("INVITE", number)) for server in (scripted.phones, second)] == [1, 1],
            "no server is asked twice",
        )

    await site.checks(
        dialog_stays_at_its_server=dialog_stays_at_its_server(),
        cancel_follows_its_invite=cancel_follows_its_invite(),
        each_server_is_asked_once=each_server_is_asked_once(),
    )


async def woken(site: Site) -> None:
    """A node is frozen with an INVITE in its socket, and runs again after the other one has replaced it."""
    await site.pair.start(Settings())
    phones = await Server(PHONE_SYSTEM).listen()
    flow = await phones.connect(NODES[1])
    flow.write(phones.request("OPTIONS", "first").bytes())
    await phones.next("SIP/2.0 200", "first")
    site.pair.freeze(1)
    flow.write(phones.request("INVITE", whole(7001)).bytes())

    await until("node 1 is fenced", lambda: "a node was fenced" in (site.folder / "voter2.log").read_text())
    await asyncio.sleep(FROZEN)
    site.pair.processes[1].send_signal(signal.SIGCONT)

    async def old_call_does_not_ring() -> None:
        await until("node 1 exits", lambda: site.pair.processes[1].returncode is not None)
        require(not await within(3, lambda: site.lync.ringing(7001)), "Lync does not ring")

    await site.checks(old_call_does_not_ring=old_call_does_not_ring())


async def set_up_without_quorum(site: Site) -> None:
    """The phone system responds to emergency calls just after their node has lost its quorum."""
    standby = f'[[trunk.peers]]\nname = "pbx2"\naddress = "tcp://{PHONE_SYSTEM}:5070"\npriority = 90\n'
    await site.pair.start(
        Settings(cluster='without_quorum = "serve_alone"', links=dict.fromkeys(NODES, standby + SIMULATED_LINK))
    )
    first, second = await Server(PHONE_SYSTEM).listen(), await Server(PHONE_SYSTEM, 5070).listen()

    async def in_set_up(extension: int) -> tuple[Call, Message, asyncio.StreamWriter]:
        call = site.lync.dial(next(site.users), whole(extension), 1, more=[("Priority", "emergency")])
        await until("the phone system gets the call", lambda: invites(first, extension))
        invite, flow = invites(first, extension)[0]
        flow.write(response_to(invite, "180 Ringing").bytes())
        await until("the call rings", lambda: call.status == 180)
        return call, invite, flow

    def invites(server: Server, extension: int) -> list[tuple[Message, asyncio.StreamWriter]]:
        return [(invite, flow) for invite, flow in server.find("INVITE") if f"{extension}@" in invite.first]

    calls = [await in_set_up(extension) for extension in range(5001, 5005)]
    for voter in (2, WITNESS):
        site.pair.kill(voter)

    async def refused(at: int, after_s: float) -> None:
        _, invite, flow = calls[at]
        await asyncio.sleep(after_s)
        flow.write(response_to(invite, "503 Service Unavailable").bytes())
        await until("the next phone system gets the call", lambda: invites(second, 5001 + at))

    async def is_passed_on() -> None:
        call, invite, flow = calls[2]
        progress = response_to(invite, "183 Session Progress")
        progress.headers += [("Require", "100rel"), ("RSeq", "1")]
        # RFC 3262 §3.
        for interval_s in (0.5, 1, 2, 4, 8, 16):
            flow.write(progress.bytes())
            if await within(interval_s, lambda: call.status == 183):
                return
        require(False, "the caller gets the response that it has to acknowledge")

    # As if another node had cancelled the INVITE, to place the call again.
    _, cancelled, flow = calls[3]
    flow.write(response_to(cancelled, "487 Request Terminated").bytes())
    await site.checks(
        refusal_within_the_lease_leads_to_the_next_phone_system=refused(0, 0),
        refusal_without_a_lease_leads_to_the_next_phone_system=refused(1, 3),
        reliable_response_is_passed_on=is_passed_on(),
    )
    require(not invites(second, 5004), "a call that another node may have is not placed again")


async def slow_call(site: Site) -> None:
    """The only phone system sends just 100 Trying for a long time, as it may for a call abroad."""
    commands = blocks("powershell", "3. Lync")[0]
    require("-EnableFastFailoverTimer $false" in commands, "the guide's commands let Lync wait")
    scripted, number = Scripted(site), "+41445550123"
    await scripted.start(CONFIGURATION.partition('[[trunk.peers]]\nname = "pbx2"')[0] + SIMULATED_LINK)
    (await scripted.lync.connect()).write(scripted.lync.request("INVITE", number).bytes())
    invite, flow = await scripted.phones.next("INVITE", number)
    flow.write(response_to(invite, "100 Trying").bytes())
    await asyncio.sleep(WITHOUT_PROGRESS)
    flow.write(response_to(invite, "200 OK").bytes())
    await scripted.lync.next("SIP/2.0 200", number)
    require(not scripted.phones.find("CANCEL"), "the node waits too")


CASES: dict[str, Callable[[Site], Coroutine[Any, Any, None]]] = {
    "addresses": addresses,
    "pool": pool,
    "slow_call": slow_call,
    "woken": woken,
    "set_up_without_quorum": set_up_without_quorum,
}
