"""Desk phones and the outside world for one Asterisk: SIP over UDP, any number of phones behind one socket.

They answer, hold and resume when a NOTIFY inside the call requests it (`Event: talk`, `Event: hold`), as desk phones do, and pick up
by themselves when the INVITE asks for it. `Phone.mode` plays phones that are older, busy or broken.
"""

import asyncio
import itertools
import re
import socket
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from audio import Audio

# RFC 3261 §17.1.1.1: first pause before a message is sent again, and the longest.
T1, T2 = 0.5, 4.0
# How long a phone that picks up by itself lets it ring.
PICKS_UP_AFTER = 0.05
# How long a `slow` phone or provider needs.
SLOW = 1.3
# A person who is told to answer waits this long for the phone to ring.
RINGS_WITHIN_S = 5
# Linux, since 2.6.14; Python does not name it.
SO_RCVBUFFORCE = 33
RECEIVE_BYTES = 8 * 1024 * 1024
# The discard port, for calls without sound.
NO_AUDIO_PORT = 9
# Answers kept for requests that come again.
ANSWERS_MAX = 20_000
# The modes of a phone, several at a time: `auto` answers by itself, `busy` and `dnd` refuse, `deaf` sends no SIP answer,
# `manual` ignores a request to pick up by itself; a NOTIFY gets 489 from `plain` and 481 from `brittle`, which ends the call.
# `slow` reacts late to both requests. `audio` sends and receives sound. `polite` holds its other calls when it picks up.
# `withheld` calls with `Privacy: id`. `single` has call waiting off. `unlisted` is a model that the gateway does not know.
# `late` begins to ring late.
MODES = {
    "auto",
    "busy",
    "dnd",
    "deaf",
    "manual",
    "plain",
    "brittle",
    "slow",
    "audio",
    "polite",
    "withheld",
    "single",
    "unlisted",
    "late",
}
REFUSALS = {
    "busy": "486 Busy Here",
    "dnd": "480 Temporarily Unavailable",
    "unknown": "404 Not Found",
    "full": "503 Service Unavailable",
}
# A phone without call waiting stays busy for a moment after a call.
BUSY_AFTER_CALL_S = 0.2
# An outside number behaves according to its last digit; the others answer, and so does a person with the mode `auto`.
OUTSIDE = {"1": "busy", "2": "ring", "3": "unknown", "4": "full", "5": "late", "6": "progress", "7": "late busy"}

# As phones call themselves that understand `Event: talk`, and as others do.
NEW_PHONE, OLD_PHONE = "Yealink SIP-T46U 108.86.0.118", "baresip v1.0.0"
UNLISTED_PHONE = "Fanvil X4U 2.12.17"

Headers = list[tuple[str, str]]
_count = itertools.count(int(time.time() * 1000) % 10**9)


def token() -> str:
    return f"z9hG4bK{next(_count):x}"


def number_of(uri: str) -> str:
    """The user part of an address."""
    found = re.search(r"sip:([^@;>]+)@", uri)
    return found.group(1) if found else ""


def target_of(contact: str) -> str:
    found = re.search(r"<?(sip:[^>]+)", contact)
    return found.group(1) if found else ""


def branch_of(message: "Message") -> str:
    found = re.search(r"branch=([^;,]+)", message.get("via"))
    return found.group(1) if found else ""


@dataclass
class Message:
    first: str
    headers: Headers
    body: str = ""

    @classmethod
    def parse(cls, data: bytes) -> "Message":
        head, _, body = data.decode(errors="replace").partition("\r\n\r\n")
        first, *lines = head.split("\r\n")
        pairs = (line.partition(":") for line in lines)
        return cls(first, [(name.strip().lower(), value.strip()) for name, _, value in pairs], body)

    def get(self, name: str) -> str:
        return next((value for own, value in self.headers if own == name), "")

    def bytes(self) -> bytes:
        headers = [*self.headers, ("Content-Length", str(len(self.body)))]
        lines = [self.first, *(f"{name}: {value}" for name, value in headers), "", self.body]
        return "\r\n".join(lines).encode()


class Repeated:
    """A message that is sent until an answer comes: UDP loses some."""

    def __init__(self, send: Callable[[], None]) -> None:
        self.send, self.pause = send, T1
        self.timer = asyncio.get_running_loop().call_later(self.pause, self.again)

    def again(self) -> None:
        self.send()
        self.pause = min(self.pause * 2, T2)
        self.timer = asyncio.get_running_loop().call_later(self.pause, self.again)

    def stop(self) -> None:
        self.timer.cancel()


@dataclass(eq=False)
class Call:
    """One dialog of a phone.

    dialling ──► up ◄── ringing
    """

    phone: "Phone"
    call_id: str
    local: str
    remote: str
    target: str
    state: str
    party: str
    is_held: bool = False
    digits: str = ""
    cseq: int = 0
    invite_branch: str = ""
    reply: Callable[..., None] | None = None
    audio: Audio | None = None

    def __post_init__(self) -> None:
        if "audio" in self.phone.mode:
            self.audio = Audio(self.phone.wire.host, lambda: self.state == "up" and not self.is_held)
        self.phone.calls.append(self)
        self.phone.wire.calls[self.call_id] = self

    def shown(self) -> dict[str, Any]:
        hears = self.audio.hears() if self.audio else ""
        return {
            "state": "held" if self.is_held else self.state,
            "party": self.party,
            "digits": self.digits,
            "hears": hears,
        }

    def sdp(self, direction: str = "sendrecv") -> str:
        return self.phone.wire.sdp(direction, self.audio.port if self.audio else NO_AUDIO_PORT)

    def received_sdp(self, body: str) -> None:
        if self.audio and (found := re.search(r"m=audio (\d+)", body)):
            self.audio.remote_port = int(found.group(1))

    def request(self, method: str, body: str = "", kind: str = "application/sdp", more: Headers | None = None) -> None:
        self.cseq += 1
        branch = token()
        if method == "INVITE":
            self.invite_branch = branch
        self.send(method, self.cseq, self.remote, branch, body, kind, more or [])

    def send(
        self, method: str, cseq: int, to: str, branch: str, body: str = "", kind: str = "", more: Headers | None = None
    ) -> None:
        headers = [
            ("From", self.local),
            ("To", to),
            ("Call-ID", self.call_id),
            ("CSeq", f"{cseq} {method}"),
            *(more or []),
        ]
        self.phone.wire.request(method, self.target, self.phone, headers, branch, body, kind)

    def act(self, what: str) -> None:
        """`talk` answers a ringing call and resumes a held one, `hold` holds an active one."""
        if self not in self.phone.calls:
            return
        if what == "talk" and self.state == "ringing":
            for other in self.phone.calls if "polite" in self.phone.mode else []:
                other.act("hold")
            self.state = "up"
            self.answer("200 OK", self.sdp())
        elif self.state == "up" and self.is_held != (what == "hold"):
            self.is_held = what == "hold"
            self.offer()

    def offer(self) -> None:
        if self in self.phone.calls:
            self.request("INVITE", self.sdp("sendonly" if self.is_held else "sendrecv"))

    def answer(self, status: str, body: str = "") -> None:
        """The final answer to the INVITE that began this call; the other side acknowledges it."""
        if self.reply:
            reply, self.reply = self.reply, None
            reply(status, body)
            self.phone.wire.unconfirmed[self.call_id] = Repeated(lambda: reply(status, body))

    def hang_up(self) -> None:
        if self.state == "dialling":
            # It has the branch and the To of the INVITE, whose 487 ends the call.
            self.send("CANCEL", self.cseq, self.remote.split(";tag=")[0], self.invite_branch)
        elif self.state == "ringing":
            self.answer("486 Busy Here")
            self.end()
        else:
            self.request("BYE")
            self.end()

    def end(self) -> None:
        if self in self.phone.calls:
            self.phone.calls.remove(self)
            self.phone.ended = time.monotonic()
            self.phone.wire.calls.pop(self.call_id, None)
            if self.audio:
                self.audio.close()


@dataclass(eq=False)
class Phone:
    name: str
    wire: "Wire"
    mode: set[str] = field(default_factory=set)
    calls: list[Call] = field(default_factory=list)
    is_registered: bool = False
    has_messages: bool = False
    # When it began to ring last, since 1970.
    rang: float = 0.0
    # When its last call ended, by the monotonic clock.
    ended: float = 0.0
    # Forwarding that is set in the phone's own menu.
    forwards_to: str = ""
    # The name that it sends when it calls.
    display_name: str = ""
    # Set while it registers a port at which it no longer listens.
    old_port: int = 0
    # Calls that have rung, those among them that asked to be picked up, and those that the phone lists as missed.
    counts: Counter[str] = field(default_factory=Counter)

    @property
    def account(self) -> str:
        return self.name.partition("~")[0]

    def register(self, seconds: int) -> None:
        host = self.wire.host
        own = f"<sip:{self.account}@{host}>"
        headers = [
            ("From", f"{own};tag=r"),
            ("To", own),
            ("Call-ID", f"register-{self.name}-{host}"),
            ("Expires", str(seconds)),
        ]
        headers.append(("CSeq", f"{next(_count)} REGISTER"))
        self.is_registered = False
        self.wire.request("REGISTER", f"sip:{host}", self, headers, token())

    def dial(self, number: str, own: str) -> None:
        host = self.wire.host
        far = f"sip:{number}@{host}"
        privacy: Headers = []
        if "withheld" in self.mode:
            privacy, own = [("Privacy", "id"), ("P-Asserted-Identity", f"<sip:{own}@{host}>")], "anonymous"
        name = f'"{self.display_name}" ' if self.display_name else ""
        call = Call(self, token(), f"{name}<sip:{own}@{host}>;tag={token()}", f"<{far}>", far, "dialling", number)
        call.request("INVITE", call.sdp(), more=privacy)

    def join(self) -> None:
        """Attended transfer by the phone's own key: the first call's party gets the last call's."""
        first, last = self.calls[0], self.calls[-1]
        tags = [text.rsplit(";tag=", 1)[1] for text in (last.remote, last.local)]
        replaces = f"{last.call_id}%3Bto-tag%3D{tags[0]}%3Bfrom-tag%3D{tags[1]}"
        more = [
            ("Refer-To", f"<{last.target}?Replaces={replaces}>"),
            ("Referred-By", f"<sip:{self.account}@{self.wire.host}>"),
        ]
        first.request("REFER", more=more)

    async def until_it_rings(self) -> None:
        """Asterisk reports a call to its manager before it sends the INVITE, so a test can know of it before the phone."""
        gives_up_at = time.monotonic() + RINGS_WITHIN_S
        while not any(call.state == "ringing" for call in self.calls) and time.monotonic() < gives_up_at:
            await asyncio.sleep(0.01)

    def do(self, command: str, arguments: list[str]) -> Any:
        """Carries out one command of a person at this phone; a text is an error."""
        ringing = next((call for call in self.calls if call.state == "ringing"), None)
        match command, arguments:
            case "dial", [number]:
                self.dial(number, self.account)
            case "dial", [number, own]:
                self.dial(number, own)
            case "mode", modes if set(modes) <= MODES:
                self.mode = set(modes)
            case "state", []:
                calls = [call.shown() for call in self.calls]
                return {
                    "calls": calls,
                    "registered": self.is_registered,
                    "messages": self.has_messages,
                    "rang": self.rang,
                    **self.counts,
                }
            case "forward", number:
                self.forwards_to = "".join(number)
            case "name", words:
                self.display_name = " ".join(words)
            case "becomes", [number] if self.calls:  # the far phone system has transferred the call
                self.calls[-1].request(
                    "INVITE", self.calls[-1].sdp(), more=[("P-Asserted-Identity", f"<sip:{number}@{self.wire.host}>")]
                )
            case "forget", []:  # as after a power cut
                for call in list(self.calls):
                    call.end()
            case "register", []:
                self.register(3600)
            case "register", [seconds]:
                self.register(int(seconds))
            case "restarted", [port]:  # its registration from that port has not expired
                self.old_port = int(port)
                self.register(3000)
                self.old_port = 0
            case "unregister", []:
                self.register(0)
            case (("answer" | "hold" | "resume" | "hangup" | "digits" | "transfer" | "join"), _) if not self.calls:
                return "no call"
            case "answer", []:
                (ringing or self.calls[-1]).act("talk")
            case "hold", []:
                self.calls[-1].act("hold")
            case "resume", []:
                next((call for call in self.calls if call.is_held), self.calls[-1]).act("talk")
            case "hangup", []:
                (ringing or self.calls[-1]).hang_up()
            case "digits", [digits]:
                for digit in digits:
                    self.calls[-1].request("INFO", f"Signal={digit}\r\nDuration=160\r\n", "application/dtmf-relay")
            case "transfer", [number]:  # blind, by the phone's own key
                self.calls[-1].request("REFER", more=[("Refer-To", f"<sip:{number}@{self.wire.host}>")])
            case "join", []:
                self.join()
            case _:
                return f"{command!r} is no command of a phone, or has other arguments"
        return None


class Wire(asyncio.DatagramProtocol):
    """The socket of all phones of one Asterisk, and who is behind it."""

    def __init__(self, host: str, port: int, pbx_port: int = 5060) -> None:
        self.host, self.port, self.pbx = host, port, (host, pbx_port)
        self.phones: dict[str, Phone] = {}
        # All callers that are not one of the phones.
        self.outside = Phone("outside", self)
        # People outside who have a name in a command, by their numbers.
        self.people_outside: dict[str, Phone] = {}
        # The callers of a storm.
        self.stormy: list[Phone] = []
        # How often each outside number was called.
        self.dialled: Counter[str] = Counter()
        # By Call-ID.
        self.calls: dict[str, Call] = {}
        self.unconfirmed: dict[str, Repeated] = {}
        # By branch and method: requests without an answer, and answers given.
        self.waiting: dict[tuple[str, str], Repeated] = {}
        self.answers: dict[tuple[str, str], bytes] = {}
        # Requests to deaf phones. Asterisk repeats one for 32 s, which must not reach into the next test.
        self.lost: set[tuple[str, str]] = set()
        self.transport: asyncio.DatagramTransport

    async def open(self) -> None:
        loop = asyncio.get_running_loop()
        self.transport, _ = await loop.create_datagram_endpoint(lambda: self, (self.host, self.port))
        # Hundreds of calls may begin at once.
        self.transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, RECEIVE_BYTES)

    def named(self, name: str) -> Phone | None:
        if name.startswith("outside:"):
            number = name.removeprefix("outside:")
            return self.people_outside.setdefault(number, Phone(number, self))
        return self.outside if name == "outside" else self.phones.get(name)

    def plug_in(self, names: list[str], mode: set[str]) -> list[Phone]:
        """New phones, which register."""
        phones = [Phone(name, self, set(mode)) for name in names]
        for phone in phones:
            self.phones[phone.name] = phone
            phone.register(3600)
        return phones

    def storm(self, first: int, count: int) -> None:
        """Every second phone calls its neighbour."""
        for number in range(first, first + count, 2):
            self.phones[str(number)].dial(str(number + 1), str(number))
            self.stormy.append(self.phones[str(number)])

    def calm(self) -> None:
        for phone in self.stormy:
            for call in list(phone.calls):
                call.hang_up()
        self.stormy.clear()

    def sdp(self, direction: str, port: int) -> str:
        address = f"IN IP4 {self.host}"
        return (
            f"v=0\r\no=- 1 {next(_count)} {address}\r\ns=-\r\nc={address}\r\nt=0 0\r\nm=audio {port} RTP/AVP 0 18 101\r\n"
            f"a=rtpmap:0 PCMU/8000\r\na=rtpmap:18 G729/8000\r\na=rtpmap:101 telephone-event/8000\r\na={direction}\r\n"
        )

    def own_headers(self, phone: Phone, body: str, kind: str) -> Headers:
        is_old = phone.mode & {"plain", "brittle"}
        model = OLD_PHONE if is_old else UNLISTED_PHONE if "unlisted" in phone.mode else NEW_PHONE
        headers = [("Contact", f"<sip:{phone.name}@{self.host}:{phone.old_port or self.port}>"), ("User-Agent", model)]
        if not is_old:
            headers.append(("Allow-Events", "talk, hold"))
        return [*headers, ("Content-Type", kind)] if body else headers

    def request(
        self, method: str, uri: str, phone: Phone, headers: Headers, branch: str, body: str = "", kind: str = ""
    ) -> None:
        via = ("Via", f"SIP/2.0/UDP {self.host}:{self.port};branch={branch}")
        all_headers = [via, ("Max-Forwards", "70"), *headers, *self.own_headers(phone, body, kind)]
        data = Message(f"{method} {uri} SIP/2.0", all_headers, body).bytes()
        self.transport.sendto(data, self.pbx)
        if method != "ACK":
            self.waiting[branch, method] = Repeated(lambda: self.transport.sendto(data, self.pbx))

    def datagram_received(self, data: bytes, _: Any) -> None:
        message = Message.parse(data)
        call = self.calls.get(message.get("call-id"))
        if message.first.startswith("SIP/2.0"):
            self.response(message, int(message.first.split()[1]), call)
        else:
            self.asked(message, call)

    def response(self, message: Message, status: int, call: Call | None) -> None:
        method = message.get("cseq").split()[-1]
        key = (branch_of(message), method)
        if key in self.waiting:
            self.waiting[key].stop()
            if status >= 200:
                del self.waiting[key]
        if method == "REGISTER" and status == 200:
            # The answer lists the contacts that are left.
            name = message.get("call-id").removeprefix("register-").removesuffix(f"-{self.host}")
            self.phones[name].is_registered = any(
                own == "contact" and number_of(uri) == name for own, uri in message.headers
            )
        if method != "INVITE" or not call:
            return
        # A call that still rings can be transferred by the tag of its early dialog (RFC 3891).
        if status >= 200 or (call.state == "dialling" and ";tag=" in message.get("to")):
            call.remote = message.get("to")
        if status < 200:
            return
        call.received_sdp(message.body)
        if status < 300 and message.get("contact"):
            call.target = target_of(message.get("contact"))
        cseq = int(message.get("cseq").split()[0])
        # A refusal is acknowledged inside the INVITE's transaction (RFC 3261 §17.1.1.3).
        call.send("ACK", cseq, call.remote, token() if status < 300 else key[0])
        if status < 300:
            call.state = "up"
        elif status == 491 or (status == 500 and call.state == "up"):  # another offer is under way (RFC 3261 §14)
            asyncio.get_running_loop().call_later(0.1, call.offer)
        elif call.state == "dialling":
            call.end()

    def asked(self, message: Message, call: Call | None) -> None:
        method, uri, _ = message.first.split(" ", 2)
        if method == "ACK":
            if confirmed := self.unconfirmed.pop(message.get("call-id"), None):
                confirmed.stop()
            return
        phone = (
            call.phone
            if call
            else self.phones.get(number_of(uri)) or self.people_outside.get(number_of(uri), self.outside)
        )
        key = (branch_of(message), method)
        if "deaf" in phone.mode or key in self.lost:
            self.lost.add(key)
            return
        if key in self.answers:
            self.transport.sendto(self.answers[key], self.pbx)
            return
        to = message.get("to")
        to = to if ";tag=" in to else f"{to};tag={phone.name}"

        def reply(status: str, body: str = "", contact: str = "") -> None:
            vias = [("Via", value) for name, value in message.headers if name == "via"]
            same = [
                ("From", message.get("from")),
                ("To", to),
                ("Call-ID", message.get("call-id")),
                ("CSeq", message.get("cseq")),
            ]
            headers = [
                *vias,
                *same,
                *([("Contact", contact)] if contact else self.own_headers(phone, body, "application/sdp")),
            ]
            data = self.answers[key] = Message(f"SIP/2.0 {status}", headers, body).bytes()
            if len(self.answers) > ANSWERS_MAX:
                del self.answers[next(iter(self.answers))]
            self.transport.sendto(data, self.pbx)

        if method == "INVITE" and not call and ";tag=" in message.get("to"):
            reply("481 Call Does Not Exist")
        elif method == "INVITE" and not call:
            self.ring(phone, message, number_of(uri), to, reply)
        elif call:
            self.asked_in_call(call, method, message, reply)
        elif method == "OPTIONS":
            reply("200 OK")
        else:
            phone.has_messages = "messages-waiting: yes" in message.body.lower()
            reply("200 OK")

    def ring(self, phone: Phone, message: Message, number: str, to: str, reply: Callable[..., None]) -> None:
        mode, is_outside = phone.mode, phone.name not in self.phones
        if is_outside:
            self.dialled[number] += 1
            mode = {"auto"} if "auto" in mode else set(OUTSIDE.get(number[-1], "auto").split())
        if phone.forwards_to:
            return reply("302 Moved Temporarily", contact=f"<sip:{phone.forwards_to}@{self.host}:{self.port}>")
        later = asyncio.get_running_loop().call_later
        refusal = next((REFUSALS[word] for word in mode if word in REFUSALS), None)
        if "single" in mode and (phone.calls or time.monotonic() < phone.ended + BUSY_AFTER_CALL_S):
            return reply(REFUSALS["busy"])
        if refusal and "late" not in mode:
            return reply(refusal)
        call_id = message.get("call-id")
        party = number if is_outside else number_of(message.get("from"))
        call = Call(
            phone, call_id, to, message.get("from"), target_of(message.get("contact")), "ringing", party, reply=reply
        )
        call.received_sdp(message.body)
        phone.rang = time.time()
        asks = re.search("answer-after=0|auto.?answer", (message.get("call-info") + message.get("alert-info")).lower())
        phone.counts.update(["rings", "asked_to_pick_up"] if asks else ["rings"])
        if "late" in mode:
            reply("100 Trying")
            later(SLOW, call.hang_up if refusal else lambda: call.reply and call.reply("180 Ringing"))
        elif "progress" in mode:
            reply("183 Session Progress", call.sdp())
        else:
            reply("180 Ringing")
        if "auto" in mode or (asks and "manual" not in mode):
            later(SLOW if "slow" in mode else PICKS_UP_AFTER, call.act, "talk")

    def asked_in_call(self, call: Call, method: str, message: Message, reply: Callable[..., None]) -> None:
        event, mode = message.get("event"), call.phone.mode
        if method == "INVITE":
            call.received_sdp(message.body)
            return reply(
                "200 OK",
                call.sdp("sendonly" if call.is_held else "recvonly" if "a=sendonly" in message.body else "sendrecv"),
            )
        if method == "NOTIFY" and event in ("talk", "hold") and mode & {"plain", "brittle"}:
            return reply("489 Bad Event" if "plain" in mode else "481 Call Does Not Exist")
        reply("200 OK")
        if method == "CANCEL" and call.state == "ringing":
            call.phone.counts["missed"] += "cause=200" not in message.get("reason")
            call.answer("487 Request Terminated")
            call.end()
        elif method == "BYE":
            call.end()
        elif method == "NOTIFY" and event in ("talk", "hold"):
            asyncio.get_running_loop().call_later(SLOW if "slow" in mode else 0, call.act, event)
        elif method == "NOTIFY" and " 200 " in message.body:  # our transfer is done: leave
            call.hang_up()
        elif method == "INFO" and (found := re.search(r"Signal=\s*(\S)", message.body)):
            call.digits += found.group(1)
        return None
