"""Lync clients behind one front end. They share no code with the gateway."""

import socket
import threading
import time
import xml.etree.ElementTree as ET
from collections.abc import Iterable
from contextlib import suppress
from itertools import takewhile

from phones import Message, branch_of, token
from rig import NotYet, until

PORT = 5060
CSTA = "http://www.ecma-international.org/standards/ecma-323/csta/ed3"
EVERY_S = 0.02
TWO_CALLS = "<heldCall>{held}</heldCall><activeCall>{active}</activeCall>"
FORWARDING = "<device>{line}</device><forwardingType>{kind}</forwardingType><activateForward>{is_on}</activateForward>"
# By the commands of the phone page, if it has one.
SERVICES = {
    "call": (
        "MakeCall",
        "<callingDevice>{line}</callingDevice><calledDirectoryNumber>{number}</calledDirectoryNumber>",
    ),
    "answer": ("AnswerCall", "<callToBeAnswered>{call}</callToBeAnswered>"),
    "hold": ("HoldCall", "<callToBeHeld>{call}</callToBeHeld>"),
    "resume": ("RetrieveCall", "<callToBeRetrieved>{call}</callToBeRetrieved>"),
    "end": ("ClearConnection", "<connectionToBeCleared>{call}</connectionToBeCleared>"),
    "transfer": ("SingleStepTransferCall", "<activeCall>{call}</activeCall><transferredTo>{number}</transferredTo>"),
    "redirect": ("DeflectCall", "<callToBeDiverted>{call}</callToBeDiverted><newDestination>{number}</newDestination>"),
    "consult": ("ConsultationCall", "<existingCall>{call}</existingCall><consultedDevice>{number}</consultedDevice>"),
    "connect": ("TransferCall", TWO_CALLS),
    "conference": ("ConferenceCall", TWO_CALLS),
    "swap": ("AlternateCall", TWO_CALLS),
    "reconnect": ("ReconnectCall", "<activeCall>{active}</activeCall><heldCall>{held}</heldCall>"),
    "add": ("SingleStepConferenceCall", "<activeCall>{call}</activeCall><deviceToJoin>{number}</deviceToJoin>"),
    "digits": (
        "GenerateDigits",
        "<connectionToSendDigits>{call}</connectionToSendDigits><charactersToSend>{digits}</charactersToSend>",
    ),
    "forward": ("SetForwarding", FORWARDING + "<forwardDN>{number}</forwardDN>"),
    "end_forwarding": ("SetForwarding", FORWARDING),
    "do_not_disturb": ("SetDoNotDisturb", "<device>{line}</device><doNotDisturbOn>{is_on}</doNotDisturbOn>"),
    "lamp": ("GetMessageWaitingIndicator", "<device>{line}</device>"),
    "monitor": ("MonitorStart", "<monitorObject><deviceObject>{line}</deviceObject></monitorObject>"),
    "snapshot": ("SnapshotDevice", "<snapshotObject>{line}</snapshotObject>"),
}
STATES = {"alerting": "incoming", "hold": "held", "fail": "failed"}
TALKING_AFTER = ("EstablishedEvent", "RetrievedEvent", "TransferedEvent", "ConferencedEvent")


def read_head(lines: Iterable[bytes]) -> bytes:
    head: list[bytes] = list(takewhile(lambda line: line != b"\r\n", lines))
    return b"".join(head)


class Refused(Exception):
    """The gateway has refused a command."""


class FrontEnd:
    def __init__(self) -> None:
        # The balancer's choice.
        self.node = 1
        self.answer_to_events = "200 OK"
        self.clients: dict[str, Client] = {}
        self.responses: dict[str, Message] = {}
        self.flows: dict[int, socket.socket] = {}
        self.listener = socket.create_server(("127.0.0.1", PORT))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            self.serve(self.listener.accept()[0])

    def serve(self, flow: socket.socket) -> socket.socket:
        flow.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        threading.Thread(target=self.read, args=[flow], daemon=True).start()
        return flow

    def read(self, flow: socket.socket) -> None:
        with suppress(OSError), flow, flow.makefile("rb") as stream:
            while head := read_head(stream):
                message = Message.parse(head.rstrip())
                message.body = stream.read(int(message.get("content-length"))).decode()
                if not message.first.startswith("SIP/2.0"):
                    if client := self.clients.get(message.get("call-id")):
                        client.received(message)
                    same = [
                        header for header in message.headers if header[0] in ("via", "from", "to", "call-id", "cseq")
                    ]
                    flow.sendall(Message(f"SIP/2.0 {self.answer_to_events}", same).bytes())
                elif not message.first.startswith("SIP/2.0 1"):
                    self.responses[branch_of(message)] = message

    def flow(self) -> socket.socket:
        if self.node not in self.flows or self.flows[self.node].fileno() < 0:
            self.flows[self.node] = self.serve(socket.create_connection(("127.0.0.1", 5070 + self.node)))
        return self.flows[self.node]

    def transact(self, request: Message, branch: str) -> Message:
        """Repeats the request over each new connection."""
        used: set[socket.socket] = set()

        def is_answered() -> bool:
            if branch not in self.responses and (flow := self.flow()) not in used:
                used.add(flow)
                flow.sendall(request.bytes())
            return branch in self.responses

        until(f"Lync gets a response to {request.body}", is_answered, every_s=EVERY_S / 4)
        return self.responses.pop(branch)


class Client:
    """Signs in once. Its dialog must survive everything that follows."""

    user_agent = "UCCAPI/4.0.7577.314 OC/4.0.7577.314 (Microsoft Lync 2010)"

    def __init__(self, front_end: FrontEnd, user: str, line: str) -> None:
        self.front_end, self.user, self.line = front_end, user, line
        self.call_id, self.to, self.cseq = token(), "<sip:rccgw@localhost>", 0
        self.receiving, self.last_received = threading.Lock(), -1
        # The state of each call, in the words of the phone page.
        self.calls: dict[str, str] = {}
        # When it last began to show an incoming call, since 1970.
        self.rang = 0.0
        self.events: list[str] = []
        # The events as they have arrived.
        self.documents: list[ET.Element] = []
        self.was_out_of_service = self.is_do_not_disturb = self.is_forwarded = False
        self.was_refused_for_link = False
        front_end.clients[self.call_id] = self
        own_line = f'<lcs:line xmlns:lcs="http://schemas.microsoft.com/Lcs/2005/04/RCCExtension">{line}</lcs:line>'
        extensions = f"<extensions><privateData><private>{own_line}</private></privateData></extensions>"
        self.to = self.request("INVITE", "RequestSystemStatus", extensions).get("to")
        front_end.flow().sendall(self.message("ACK", token(), "").bytes())
        self.do("monitor")

    def is_delivered(self, call: str) -> bool:
        return any(event.tag.endswith("DeliveredEvent") and call in event.itertext() for event in self.documents)

    def message(self, method: str, branch: str, body: str) -> Message:
        headers = [
            ("Via", f"SIP/2.0/TCP 127.0.0.1:{PORT};branch={branch}"),
            ("Record-Route", f"<sip:127.0.0.1:{PORT};transport=tcp;lr>"),
            ("Max-Forwards", "69"),
            ("From", f"<{self.user}>;tag=1"),
            ("To", self.to),
            ("Call-ID", self.call_id),
            ("CSeq", f"{self.cseq} {method}"),
            ("Contact", f"<{self.user}>"),
            ("User-Agent", self.user_agent),
            ("Content-Type", "application/csta+xml"),
        ]
        return Message(f"{method} sip:rccgw@localhost SIP/2.0", headers, body)

    def request(self, method: str, service: str, content: str) -> Message:
        """Tries again while a busy pair has no quorum or no link."""
        responses: list[Message] = []

        def is_served() -> bool:
            self.cseq += 1
            branch, body = token(), f'<?xml version="1.0"?><{service} xmlns="{CSTA}">{content}</{service}>'
            response = self.front_end.transact(self.message(method, branch, body), branch)
            responses.append(response)
            has_no_link = ">resourceOutOfService<" in response.body
            self.was_refused_for_link |= has_no_link
            if response.first.split()[1] in ("500", "503") or has_no_link:
                raise NotYet(f"{response.first} {response.body}")
            return True

        until(f"{service} of {self.user} is served", is_served)
        response = responses[-1]
        assert response.first.split()[1] == "200", f"{service} of {self.user}: {response.first}"
        if "CSTAErrorCode" in response.body:
            raise Refused(f"{service} of {self.user}: {response.body}")
        return response

    def do(self, command: str, **members: str | bool | None) -> None:
        if command == "transfer" and self.calls[str(members["call"])] == "incoming":
            command = "redirect"
        elif command == "forward":
            members = {"kind": "forwardImmediate", "is_on": bool(members["number"]), **members}
            command = "forward" if members["number"] else "end_forwarding"
        texts = {name: str(value).lower() if isinstance(value, bool) else value for name, value in members.items()}
        for name in texts.keys() & {"call", "held", "active"}:
            texts[name] = f"<callID>{texts[name]}</callID><deviceID>{self.line}</deviceID>"
        service, content = SERVICES[command]
        self.request("INFO", service, content.format(line=self.line, **texts))

    def received(self, request: Message) -> None:
        with self.receiving:
            cseq = int(request.get("cseq").split()[0])
            if cseq > self.last_received and request.body:
                self.apply(ET.fromstring(request.body))
            self.last_received = max(cseq, self.last_received)

    def apply(self, event: ET.Element) -> None:
        def text(path: str) -> str:
            return event.findtext(path, "", {"": CSTA})

        name, call, local = event.tag.partition("}")[2], text(".//callID"), text("localConnectionInfo")
        self.documents.append(event)
        if name == "DoNotDisturbEvent":
            self.is_do_not_disturb = text("doNotDisturbOn") == "true"
        elif name == "ForwardingEvent":
            self.is_forwarded = text("forwardStatus") == "true"
        elif name == "OutOfServiceEvent":
            self.was_out_of_service = True
        if not call:
            return
        self.events.append(f"{name} {call}/{text('.//deviceID')} {local}")
        calls = dict(self.calls)
        is_talking = name in TALKING_AFTER or calls.get(call) == "talking"
        if name in ("TransferedEvent", "ConferencedEvent"):
            for old in (call, text("secondaryOldCall/callID")):
                calls.pop(old, None)
            call = text(".//newConnection/callID") or call
        if local == "null":
            calls.pop(call, None)
        elif local:
            calls[call] = (
                "failed" if name == "FailedEvent" else STATES.get(local, "talking" if is_talking else "ringing")
            )
        if calls.get(call) == "incoming" and call not in self.calls:
            self.rang = time.time()
        self.calls = calls

    def parties(self) -> set[str]:
        """The devices in all its events, without its own line."""
        devices = [device for event in self.documents for device in event.iterfind(".//deviceIdentifier", {"": CSTA})]
        return {device.text or "" for device in devices} - {self.line}

    def view(self) -> dict[str, str]:
        return self.calls

    def settings(self) -> tuple[bool, bool]:
        return self.is_forwarded, self.is_do_not_disturb

    def catch_up(self) -> None:
        """Returns when the session has compared its calls with the phone system's, and the client has all earlier events."""
        for is_on in (True, False):
            self.do("snapshot")
            self.do("do_not_disturb", is_on=is_on)
            self.has_do_not_disturb(is_on)

    def has_do_not_disturb(self, is_on: bool) -> None:
        until(f"{self.user} has do not disturb: {is_on}", lambda: self.is_do_not_disturb == is_on, every_s=EVERY_S)
