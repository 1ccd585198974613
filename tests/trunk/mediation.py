"""A scripted Mediation Server with mutual TLS. It keeps a connection until the other end closes it, also a dead one."""

import asyncio
import re
import ssl
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote

from guide import GATEWAY, HOLDER, LYNC, LYNC_NAME, NODES, PAIR_ADDRESS, TLS_PORT, whole
from network import NameServer
from phones import Headers, Message, branch_of, number_of, target_of, token
from waiting import PATIENCE, Failed, until

ALLOW = "INVITE, ACK, CANCEL, BYE, OPTIONS, UPDATE, REFER, NOTIFY"
# RFC 3261 §13.3.1.4: without an ACK for this long, the call is ended.
ACK_TIMEOUT = 32.0
CONNECT_TIMEOUT = 20.0
ADDRESSES = NODES | {HOLDER: PAIR_ADDRESS}


def tag_of(address: str) -> str:
    found = re.search(r";tag=([^;]+)", address)
    return found.group(1) if found else ""


def status_of(response: Message) -> int:
    return int(response.first.split()[1])


@dataclass(eq=False)
class Flow:
    """A connection with a node."""

    node: int
    writer: asyncio.StreamWriter
    log: Callable[[str], None]

    def send(self, message: Message) -> None:
        self.log(f"to node {self.node}{', closed' if self.writer.is_closing() else ''}\n{message.bytes().decode()}")
        if not self.writer.is_closing():
            self.writer.write(message.bytes())


@dataclass(eq=False)
class Call:
    """One dialog.

    dialling ─▶ up ◀─ answered ◀─ ringing, and from each to ended
    """

    server: "MediationServer"
    state: str
    # The Lync user's number.
    user: str
    call_id: str
    local: str
    remote: str
    target: str
    # Requests go to this node, if the target's name leads to it and it accepts connections.
    node: int
    # The INVITE that has begun a received call, the flow of either kind of call, and the last response to that INVITE.
    invite: Message | None = None
    flow: Flow | None = None
    response: Message | None = None
    # The last status of the INVITE that has begun a placed call.
    status: int = 0
    # The status lines of a transfer's NOTIFY requests.
    transfer: list[str] = field(default_factory=list)
    # The branch of the INVITE that has begun a placed call.
    branch: str = ""
    cseq: int = 0
    version: int = 0

    def sdp(self, direction: str) -> str:
        self.version += 1
        return (
            f"v=0\r\no=- 1 {self.version} IN IP4 {LYNC}\r\ns=session\r\nc=IN IP4 {LYNC}\r\nt=0 0\r\nm=audio 9 RTP/AVP 0 8 101\r\n"
            f"a=rtpmap:0 PCMU/8000\r\na=rtpmap:8 PCMA/8000\r\na=rtpmap:101 telephone-event/8000\r\na={direction}\r\n"
            f"{self.server.key_line}"
        )

    def answer_to(self, offer: str) -> str:
        return self.sdp("recvonly" if "a=sendonly" in offer else "inactive" if "a=inactive" in offer else "sendrecv")

    def message(self, method: str, cseq: int, branch: str, more: Headers, body: str = "") -> Message:
        via = [("Via", f"SIP/2.0/TLS {LYNC_NAME}:{TLS_PORT};branch={branch}"), ("Max-Forwards", "70")]
        dialog = [("From", self.local), ("To", self.remote), ("Call-ID", self.call_id), ("CSeq", f"{cseq} {method}")]
        return Message(f"{method} {self.target} SIP/2.0", via + dialog + more + own_headers(body), body)

    async def request(self, method: str, body: str = "", more: Headers | None = None) -> int:
        """Sends a request and returns its final status, or 408 if none arrives."""
        flow = await self.server.flow_to(self.target, self.node)
        self.flow = self.flow or flow
        self.cseq += 1
        cseq, branch, responses = self.cseq, token(), asyncio.Queue[Message]()
        self.server.transactions[branch] = responses
        self.branch = self.branch or branch
        flow.send(self.message(method, cseq, branch, more or [], body))
        while True:
            try:
                response = await asyncio.wait_for(responses.get(), None if self.state == "dialling" else PATIENCE)
            except TimeoutError:
                return 408
            if response.get("cseq").endswith("CANCEL"):
                continue
            status = status_of(response)
            if self.state == "dialling":
                self.status, self.remote = status, response.get("to")
            if status < 300 and method == "INVITE" and response.get("contact"):
                self.target = target_of(response.get("contact"))
            if status >= 200:
                break
        if method == "INVITE":
            flow = await self.server.flow_to(self.target, self.node) if status < 300 else flow
            ack = self.server.acks[branch] = self.message("ACK", cseq, token() if status < 300 else branch, [])
            flow.send(ack)
        if self.state == "dialling":
            self.state = "up" if status < 300 else "ended"
        return status

    async def offer(self, direction: str) -> None:
        """Holds or resumes the call. After 491 or 500 it tries again (RFC 3261 §14)."""
        for _ in range(10):
            if (status := await self.request("INVITE", self.sdp(direction))) not in (491, 500):
                break
            await asyncio.sleep(2)
        if status != 200:
            raise Failed(f"Lync's re-INVITE with {direction} got {status}")

    def reply(self, status: str, body: str = "") -> None:
        """Responds to the INVITE of a received call."""
        assert self.invite and self.flow
        self.response = response_to(self.invite, status, self.local, body)
        self.flow.send(self.response)

    def pick_up(self) -> None:
        if self.state == "ringing" and self.invite:
            self.state = "answered"
            self.reply("200 OK", self.answer_to(self.invite.body))
            asyncio.get_running_loop().call_later(ACK_TIMEOUT, self.ack_is_due)

    def ack_is_due(self) -> None:
        if self.state == "answered":
            self.hang_up()

    def cancel(self) -> None:
        """Gives up a placed call that rings (RFC 3261 §9.1)."""
        assert self.flow
        cancel = self.message("CANCEL", 1, self.branch, [])
        cancel.headers = [
            (name, value.partition(";tag=")[0] if name == "To" else value) for name, value in cancel.headers
        ]
        self.flow.send(cancel)

    def hang_up(self) -> None:
        if self.state != "ended":
            self.state = "ended"
            self.server.start_task(self.request("BYE"))

    def replaces(self) -> str:
        """This dialog as the gateway knows it (RFC 3891)."""
        return f"{self.call_id};to-tag={tag_of(self.remote)};from-tag={tag_of(self.local)}"

    async def connect_to(self, other: "Call") -> None:
        """An attended transfer: the parties of both calls are connected, and Lync leaves."""
        refer_to = f"<sip:{GATEWAY}?Replaces={quote(other.replaces(), safe='')}>"
        status = await self.request(
            "REFER", more=[("Refer-To", refer_to), ("Referred-By", self.local.partition(";tag=")[0])]
        )
        if status != 202:
            raise Failed(f"Lync's REFER got {status}")
        await until(
            "the transfer has a result", lambda: self.transfer and not self.transfer[-1].startswith("SIP/2.0 1")
        )
        if not self.transfer[-1].startswith("SIP/2.0 200"):
            raise Failed(f"the transfer ended with {self.transfer[-1]}")
        self.hang_up()


def own_headers(body: str) -> Headers:
    headers = [("Contact", f"<sip:{LYNC_NAME}:{TLS_PORT};transport=tls>"), ("Allow", ALLOW)]
    return [*headers, ("Content-Type", "application/sdp")] if body else headers


def response_to(request: Message, status: str, to: str = "", body: str = "") -> Message:
    copied = [(name, value) for name, value in request.headers if name in ("via", "from", "call-id", "cseq")]
    to = to or request.get("to")
    return Message(
        f"SIP/2.0 {status}", [*copied, ("To", to if tag_of(to) else f"{to};tag=med01"), *own_headers(body)], body
    )


class MediationServer:
    def __init__(self, names: NameServer, certificate: tuple[Path, Path], authority: Path, log: Path) -> None:
        self.names, self.file = names, log.open("a", buffering=1)
        self.calls: list[Call] = []
        # The numbers of users who answer 486.
        self.busy: set[str] = set()
        # The last line of each description. Empty: it offers no encryption.
        self.key_line = ""
        # Is called before a re-INVITE is answered.
        self.on_offer: Callable[[], None] = lambda: None
        self.flows: dict[int, Flow] = {}
        self.connecting = {node: asyncio.Lock() for node in ADDRESSES}
        self.transactions: dict[str, asyncio.Queue[Message]] = {}
        # By the branch of their INVITE, whose response may be repeated.
        self.acks: dict[str, Message] = {}
        self.tasks: list[asyncio.Future[object]] = []
        self.client, self.server = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        for context in (self.client, self.server):
            context.load_cert_chain(*certificate)
            context.load_verify_locations(authority)
            context.verify_mode = ssl.CERT_REQUIRED

    def log(self, text: str) -> None:
        self.file.write(f"--- {time.strftime('%T')} {text}\n")

    def start_task(self, work: Awaitable[object]) -> None:
        self.tasks.append(asyncio.ensure_future(work))

    async def start(self) -> None:
        def accepted(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            self.serve(reader, writer)

        await asyncio.start_server(accepted, LYNC, TLS_PORT, ssl=self.server)

    def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> Flow:
        [node] = [node for node, address in ADDRESSES.items() if address == writer.get_extra_info("peername")[0]]
        flow = Flow(node, writer, self.log)
        self.start_task(self.read(reader, flow))
        return flow

    async def flow_to(self, uri: str, preferred: int) -> Flow:
        host = re.split("[:;]", uri.removeprefix("sip:").rpartition("@")[2])[0]
        nodes = [node for node, address in ADDRESSES.items() if address in self.names.names.get(host, [host])]
        for node in sorted(nodes, key=lambda node: node != preferred):
            async with self.connecting[node]:
                if node not in self.flows or self.flows[node].writer.is_closing():
                    opening = asyncio.open_connection(
                        ADDRESSES[node], TLS_PORT, ssl=self.client, server_hostname=host, local_addr=(LYNC, 0)
                    )
                    try:
                        self.flows[node] = self.serve(*await asyncio.wait_for(opening, CONNECT_TIMEOUT))
                    except OSError as why:
                        self.log(f"node {node} cannot be reached: {why!r}")
                        continue
                return self.flows[node]
        raise Failed(f"Lync cannot reach {host}")

    async def until_reset(self, node: int) -> None:
        """Sends keep-alives (RFC 5626 §3.5.1) until the present connection with this node proves to be dead."""
        writer = self.flows[node].writer

        def is_reset() -> bool:
            if not writer.is_closing():
                writer.write(b"\r\n\r\n")
            return writer.is_closing()

        await until("Lync's connection is reset", is_reset)

    def dial(self, user: int, number: str, node: int, name: str = GATEWAY, more: Headers | None = None) -> Call:
        local, target = f"<sip:{whole(user)}@{LYNC_NAME};user=phone>;tag={token()}", f"sip:{number}@{name};user=phone"
        call = Call(self, "dialling", whole(user), token(), local, f"<{target}>", target, node)
        self.calls.append(call)
        self.start_task(call.request("INVITE", call.sdp("sendrecv"), more))
        return call

    def ringing(self, user: int) -> list[Call]:
        return [call for call in self.calls if call.user == whole(user) and call.state == "ringing"]

    async def until_ringing(self, user: int) -> Call:
        await until(f"the Lync user {user} rings", lambda: self.ringing(user))
        return self.ringing(user)[-1]

    async def read(self, reader: asyncio.StreamReader, flow: Flow) -> None:
        try:
            while True:
                if not (head := (await reader.readuntil(b"\r\n\r\n")).lstrip()):
                    continue
                message = Message.parse(head)
                message.body = (await reader.readexactly(int(message.get("content-length")))).decode()
                self.log(f"from node {flow.node}\n{head.decode()}{message.body}")
                if not message.first.startswith("SIP/2.0"):
                    self.on_request(message, flow)
                elif ack := self.acks.get(branch_of(message)):
                    flow.send(ack)
                elif responses := self.transactions.get(branch_of(message)):
                    responses.put_nowait(message)
        except (asyncio.IncompleteReadError, OSError):
            self.log(f"a connection with node {flow.node} is closed")
            flow.writer.close()
            # RFC 3261 §8.1.3.1. A call that rings may continue over another connection.
            for call in self.calls:
                if call.flow is flow and call.state == "dialling" and call.status <= 100:
                    call.state, call.status = "ended", 503

    def on_request(self, request: Message, flow: Flow) -> None:
        method, is_in_dialog = request.first.split()[0], bool(tag_of(request.get("to")))
        calls = [call for call in self.calls if call.call_id == request.get("call-id")]
        if is_in_dialog:
            call = next((call for call in calls if tag_of(call.local) == tag_of(request.get("to"))), None)
        else:
            call = next((call for call in calls if call.invite and branch_of(call.invite) == branch_of(request)), None)
        if method == "ACK":
            if call and call.state == "answered":
                call.state = "up"
        elif method == "OPTIONS" and not is_in_dialog:
            flow.send(response_to(request, "200 OK"))
        elif method == "INVITE" and not is_in_dialog:
            self.on_invite(request, flow, call)
        elif not call or call.state == "ended":
            flow.send(response_to(request, "481 Call Leg Does Not Exist"))
        else:
            self.on_request_in_call(method, request, flow, call)

    def on_invite(self, request: Message, flow: Flow, repeated: Call | None) -> None:
        if repeated and repeated.flow and repeated.response:
            # RFC 3261 §18.2.2: responses use the first connection while it is open.
            if repeated.flow.writer.is_closing():
                repeated.flow = flow
            return repeated.flow.send(repeated.response)
        user, local, target = (
            number_of(request.first),
            f"{request.get('to')};tag={token()}",
            target_of(request.get("contact")),
        )
        call = Call(
            self, "ringing", user, request.get("call-id"), local, request.get("from"), target, flow.node, request, flow
        )
        self.calls.append(call)
        if user in self.busy:
            call.state = "ended"
        return call.reply("486 Busy Here" if user in self.busy else "180 Ringing")

    def on_request_in_call(self, method: str, request: Message, flow: Flow, call: Call) -> None:
        if method == "INVITE":
            self.on_offer()
        has_answer = method == "INVITE" or (method == "UPDATE" and bool(request.body))
        flow.send(response_to(request, "200 OK", call.local, call.answer_to(request.body) if has_answer else ""))
        if method in ("INVITE", "UPDATE") and request.get("contact"):
            call.target = target_of(request.get("contact"))
        elif method == "NOTIFY":
            call.transfer.append(request.body.partition("\r\n")[0])
        elif method in ("BYE", "CANCEL") and call.state == "ringing":
            call.state = "ended"
            call.reply("487 Request Terminated")
        elif method == "BYE":
            call.state = "ended"
