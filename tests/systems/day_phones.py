"""What people and customers do at each phone system without Lyncpin, and that system's own record of it.

A customer is an E.164 number, and calls once.
"""

import csv
import json
import re
import tempfile
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from phone_systems import PHONES, Avaya, Cisco, Genesys, RealAsterisk, Simulated, System
from rig import Asterisk, until

# The members of each group, in the order in which they are hunted.
TEAMS = list(zip(PHONES[::2], PHONES[1::2], strict=True))
Members = tuple[str, str]
# How long a phone rings before a double passes its call on.
RINGS_S = 0.3
GIVES_UP_AFTER_S = 0.8


def direct_number(phone: str) -> str:
    return f"089770{5109 - int(phone)}"


@dataclass
class LoggedCall:
    """One customer's call."""

    # The phones that have rung or talked.
    phones: set[str] = field(default_factory=set)
    # The phones that have talked, in their order.
    talked: list[str] = field(default_factory=list)
    # The phones that have rung since the last answer.
    unanswered: set[str] = field(default_factory=set)
    # The phone system's id, if the call has only one.
    pbx_id: str | None = field(default=None, compare=False)
    # The dialled number, if the phone system also reports a phone that forwards without ringing.
    dialled: str = field(default="", compare=False)
    # The person to whom the customer was sent last, or who has parked the call, if no phone has talked since.
    sent_to: set[str] = field(default_factory=set, compare=False)
    last_talked: str = field(default="", compare=False)
    is_conference: bool = field(default=False, compare=False)
    # The call has continued under an id that the phone system does not relate to the first one.
    is_split: bool = field(default=False, compare=False)

    def missed_at(self) -> set[str]:
        """The phones that have a missed call. A phone that has its entry already gets another only if it rings."""
        dialled = {self.dialled} if self.dialled in PHONES and not self.talked else set()
        return self.unanswered | dialled | (self.sent_to - self.phones - {self.dialled})

    def owed_by(self) -> set[str]:
        """The person or team that the customer was last sent to, and has not reached."""
        return self.missed_at() | self.sent_to

    def group(self) -> str:
        """The queue or ring group of Asterisk's lab that was dialled, or an empty text."""
        if self.dialled.startswith("*3"):
            return f"q{self.dialled[2:]}"
        return self.dialled if self.dialled.startswith("*") else ""

    def rings(self, phone: str) -> None:
        self.phones.add(phone)
        self.unanswered.add(phone)

    def talks(self, phone: str) -> None:
        self.phones.add(phone)
        self.unanswered.clear()
        self.sent_to.clear()
        self.last_talked = phone
        if phone not in self.talked:
            self.talked.append(phone)


class Phones(ABC):
    """The phones and groups of one phone system."""

    @abstractmethod
    def call(self, customer: str, phone: str) -> None: ...

    @abstractmethod
    def call_together(self, customer: str, members: Members) -> None: ...

    @abstractmethod
    def call_in_turn(self, customer: str, members: Members) -> None:
        """The first member does not answer, so the second one rings."""

    @abstractmethod
    def call_forwarded(self, customer: str, phone: str, to: str) -> None:
        """The phone forwards all calls, and does not ring."""

    @abstractmethod
    def call_covered(self, customer: str, phone: str, to: str) -> None:
        """The phone rings, and forwards on no answer."""

    @abstractmethod
    def answer(self, phone: str) -> None: ...

    @abstractmethod
    def pick_up(self, phone: str, ringing: str) -> None: ...

    @abstractmethod
    def blind_transfer(self, phone: str, to: str) -> None: ...

    @abstractmethod
    def consult(self, phone: str, to: str) -> None: ...

    @abstractmethod
    def complete_transfer(self, phone: str) -> None: ...

    @abstractmethod
    def hang_up(self, party: str) -> None: ...

    @abstractmethod
    def states(self, party: str) -> list[str]:
        """`ringing`, `held` or `up` for each call of a phone or customer, oldest first."""

    @abstractmethod
    def record(self) -> dict[str, LoggedCall]:
        """All calls so far, by customer."""

    def until_in(self, party: str, *states: str) -> None:
        until(f"the calls of {party} are {states}", lambda: tuple(self.states(party)) == states, every_s=0.05)


class AsteriskPhones(Phones):
    """Scripted SIP phones. The record is Asterisk's event log (CEL)."""

    PROVIDER = "1234567"

    def __init__(self, lab: Asterisk, seed: int) -> None:
        self.lab, self.seed = lab, seed
        # One call is parked at a time, so it gets the first space.
        self.parking = threading.Lock()

    def press(self, party: str, command: str) -> None:
        self.lab.ask(f"{party.replace('+49', 'outside:0')} {command}")

    def draw(self, customer: str, *ways: str) -> str:
        """One of several ways through the lab's dial plan."""
        return Random(f"{self.seed} {customer}").choice(ways)

    def call(self, customer: str, phone: str) -> None:
        self.press(customer, "dial " + self.draw(customer, direct_number(phone), f"61{phone}"))

    def call_together(self, customer: str, members: Members) -> None:
        prefix = self.draw(customer, "*1", "*2", "*3")
        self.press(customer, f"dial {prefix}{members[0]}")

    def call_in_turn(self, customer: str, members: Members) -> None:
        self.press(customer, f"dial 69{members[0]}")

    def call_forwarded(self, customer: str, phone: str, to: str) -> None:
        self.call_with_rule("CF", customer, phone, to)

    def call_covered(self, customer: str, phone: str, to: str) -> None:
        self.call_with_rule("CFU", customer, phone, to)

    def call_with_rule(self, rule: str, customer: str, phone: str, to: str) -> None:
        with self.stored(rule, phone, to):
            self.press(customer, f"dial {phone}")
            self.until_in(to, "ringing")

    @contextmanager
    def stored(self, family: str, key: str, value: str) -> Iterator[None]:
        self.lab.ask(f"cli database put {family} {key} {value}")
        yield
        self.lab.ask(f"cli database del {family} {key}")

    def leave_message(self, customer: str, phone: str) -> None:
        until("the mailbox answers", lambda: customer[3:] in str(self.lab.ask(f"cli database get VOICEMAIL {phone}")))
        self.until_in(customer, "up")
        time.sleep(GIVES_UP_AFTER_S)
        self.hang_up(customer)

    def answer(self, phone: str) -> None:
        self.press(phone, "answer")
        self.until_bridged(phone)

    def until_bridged(self, phone: str) -> None:
        def is_bridged() -> bool:
            own = [channel for channel in self.lab.ask("channels") if channel["channel"].startswith(f"PJSIP/{phone}-")]
            return [(channel["state"], bool(channel["bridge"])) for channel in own] == [("Up", True)]

        until(f"Asterisk has connected {phone}", is_bridged)

    def pick_up(self, phone: str, ringing: str) -> None:
        self.press(phone, f"dial **{ringing}")
        self.until_bridged(phone)

    def blind_transfer(self, phone: str, to: str) -> None:
        self.press(phone, f"transfer {to}")

    def consult(self, phone: str, to: str) -> None:
        self.press(phone, "hold")
        self.until_in(phone, "held")
        self.press(phone, f"dial {to}")

    def complete_transfer(self, phone: str) -> None:
        self.press(phone, "join")

    @contextmanager
    def parked_by(self, phone: str) -> Iterator[None]:
        with self.parking:
            self.press(phone, "transfer 700")
            self.until_in(phone)
            until("the call is parked", self.has_parked_call)
            yield
            until("the call has left its space", lambda: not self.has_parked_call())

    def has_parked_call(self) -> bool:
        return "PJSIP/" in str(self.lab.ask("cli parking show default"))

    def hang_up(self, party: str) -> None:
        self.press(party, "hangup")

    def states(self, party: str) -> list[str]:
        return [call["state"] for call in self.lab.ask(f"{party.replace('+49', 'outside:0')} state")["calls"]]

    def record(self) -> dict[str, LoggedCall]:
        # The copy stays with the files of a failed job.
        log, copy = (
            self.lab.folder / "log/cel-custom/Master.csv",
            Path(tempfile.gettempdir(), f"cel{self.lab.number}.csv"),
        )
        # A server has the file only after its first call.
        copy.write_text(log.read_text() if log.exists() else "")
        rows = list(csv.reader(copy.read_text().splitlines()))
        related = related_ids(rows)
        by_channel: dict[str, LoggedCall] = {}
        calls: dict[str, LoggedCall] = {}
        # The phone of each channel that has talked and has not ended.
        talking: dict[str, str] = {}
        for kind, name, channel, link, number, dialled, arguments, _ in rows:
            phone = name.removeprefix("PJSIP/").rpartition("-")[0]
            if kind == "CHAN_START" and phone == self.PROVIDER and channel == link:
                calls[f"+49{number[1:]}"] = begun = LoggedCall(pbx_id=link, dialled=dialled)
                by_channel |= dict.fromkeys(related[channel], begun)
            call = by_channel.get(channel)
            if call and kind == "CHAN_END" and channel == call.pbx_id:
                call.is_conference = len({talking[other] for other in related[channel] & talking.keys()}) > 1
            if call and kind == "PARK_START":
                call.sent_to = {call.last_talked}
            if call and kind == "APP_START" and (person := re.match(r"(?:macro-exten-vm,s,1\()?(\d+)", arguments)):
                call.sent_to = {person[1]}
            if not call or phone not in PHONES:
                continue
            if kind == "CHAN_START" and channel != link:
                call.rings(phone)
            elif kind == "BRIDGE_ENTER":
                call.talks(phone)
                talking[channel] = phone
            elif kind == "CHAN_END":
                talking.pop(channel, None)
        return calls


def related_ids(rows: list[list[str]]) -> dict[str, set[str]]:
    """For each id in Asterisk's event log, all ids of its call.

    A `linkedid` does not spread across a Local pair, nor to a consultation that is transferred while it rings.
    """
    related: dict[str, set[str]] = {}
    for kind, _, channel, link, *_, details in rows:
        ids = {channel, link}
        if kind == "ATTENDEDTRANSFER":
            ids.add(json.loads(details)["channel2_uniqueid"])
        for known in ids & related.keys():
            ids |= related[known]
        related |= dict.fromkeys(ids, ids)
    return related


class DoublePhones(Phones):
    """A double changes only on a request. So its table of calls, read after each request, is a complete record."""

    def __init__(self) -> None:
        self.logged: dict[str, LoggedCall] = {}
        self.reading = threading.Lock()

    @abstractmethod
    def calls(self) -> dict[str, dict[str, str]]:
        """The state of each party, by the call's id."""

    @abstractmethod
    def conference(self, phone: str) -> None: ...

    def states(self, party: str) -> list[str]:
        with self.reading:
            calls = list(self.calls().values())
            for parties in calls:
                self.log(parties)
        return [parties[party] for parties in calls if party in parties]

    def log(self, parties: dict[str, str]) -> None:
        for customer in parties.keys() - set(PHONES):
            call = self.logged.setdefault(customer, LoggedCall())
            call.is_conference |= list(parties.values()).count("up") > 2
            for phone in PHONES:
                if parties.get(phone) == "ringing":
                    call.rings(phone)
                elif phone in parties:
                    call.talks(phone)

    def let_ring(self, phone: str) -> None:
        self.until_in(phone, "ringing")
        time.sleep(RINGS_S)

    def record(self) -> dict[str, LoggedCall]:
        return self.logged


class SimulatedPhones(DoublePhones):
    """`src/lab/pbx/reporting.rs` describes what the seed varies."""

    def __init__(self, system: Simulated, seed: int) -> None:
        super().__init__()
        self.system, self.ask = system, system.ask
        self.ask("vary", seed=seed, as_avaya=isinstance(system, Avaya))

    def call(self, customer: str, phone: str) -> None:
        self.ask("ring", device=phone, **{"from": customer})

    def call_together(self, customer: str, members: Members) -> None:
        self.ask("ring_group", device=f"200{TEAMS.index(members)}", members=members, **{"from": customer})

    def call_in_turn(self, customer: str, members: Members) -> None:
        self.ask("ring_group", device=f"201{TEAMS.index(members)}", members=members[:1], **{"from": customer})
        self.let_ring(members[0])
        self.ask("hunt", device=members[0], to=members[1])

    def call_forwarded(self, customer: str, phone: str, to: str) -> None:
        self.ask("forward", device=phone, to=to)
        self.call(customer, phone)
        self.ask("forward", device=phone)

    def call_covered(self, customer: str, phone: str, to: str) -> None:
        self.call(customer, phone)
        self.let_ring(phone)
        self.ask("cover", device=phone, to=to)

    def answer(self, phone: str) -> None:
        self.ask("answer", device=phone)

    def pick_up(self, phone: str, ringing: str) -> None:
        self.ask("pick_up", device=phone, **{"from": ringing})

    def blind_transfer(self, phone: str, to: str) -> None:
        self.ask("blind_transfer", device=phone, to=to)

    def consult(self, phone: str, to: str) -> None:
        self.ask("consult", device=phone, to=to)

    def complete_transfer(self, phone: str) -> None:
        if isinstance(self.system, Genesys):
            self.note_split(phone)
        self.ask("transfer", device=phone)

    def note_split(self, phone: str) -> None:
        """At PureConnect, no attribute is known that relates the two calls of a transfer by the phone's key."""
        for parties in self.calls().values():
            for customer in parties.keys() - set(PHONES):
                if phone in parties:
                    self.logged[customer].is_split = True

    def conference(self, phone: str) -> None:
        self.ask("conference", device=phone)

    def hang_up(self, party: str) -> None:
        self.ask("hangup", device=party)

    def calls(self) -> dict[str, dict[str, str]]:
        names = {"alerting": "ringing", "hold": "held", "connected": "up"}
        return {
            call["call"]: {one["party"]: names[one["state"].lower()] for one in call["parties"]}
            for call in self.ask("calls")["calls"]
        }


class CiscoPhones(DoublePhones):
    """The commands are those of `deploy/cisco/double/Cucm.java`."""

    # The arguments of a redirection: the calling search space of the line, and two of JTAPI's reasons.
    OWN_RIGHTS, BLIND_TRANSFER, NO_ANSWER = "2", "2", "3"

    def __init__(self, system: Cisco, seed: int) -> None:
        super().__init__()
        self.system, self.ask = system, system.ask
        self.ask("seed", str(seed))
        for at, members in enumerate(TEAMS):
            self.ask("hunt-group", str(2001 + at), "together", *members)
            self.ask("hunt-group", str(2005 + at), "in-turn", *members)

    def ids(self, party: str) -> list[str]:
        return [call for call, parties in self.calls().items() if party in parties]

    def call(self, customer: str, phone: str) -> None:
        self.system.ring(phone, customer)

    def call_together(self, customer: str, members: Members) -> None:
        self.call(customer, str(2001 + TEAMS.index(members)))

    def call_in_turn(self, customer: str, members: Members) -> None:
        self.call(customer, str(2005 + TEAMS.index(members)))
        self.let_ring(members[0])
        self.ask("hunt-next", *self.ids(customer))

    def call_forwarded(self, customer: str, phone: str, to: str) -> None:
        self.ask("forward", f"{phone};", to)
        self.call(customer, phone)
        self.ask("forward", f"{phone};", "")

    def call_covered(self, customer: str, phone: str, to: str) -> None:
        self.call(customer, phone)
        self.let_ring(phone)
        self.ask("redirect", *self.ids(phone), f"{phone};", to, self.OWN_RIGHTS, self.NO_ANSWER)

    def answer(self, phone: str) -> None:
        self.ask("answer", *self.ids(phone), f"{phone};", f"SEP00000000{phone}")

    def pick_up(self, phone: str, ringing: str) -> None:
        self.ask("pickup", *self.ids(ringing), f"{phone};", f"SEP00000000{phone}")

    def blind_transfer(self, phone: str, to: str) -> None:
        self.ask("redirect", *self.ids(phone), f"{phone};", to, self.OWN_RIGHTS, self.BLIND_TRANSFER)

    def consult(self, phone: str, to: str) -> None:
        self.ask("consult", self.ask("create"), *self.ids(phone), f"{phone};", f"SEP00000000{phone}", to)

    def complete_transfer(self, phone: str) -> None:
        self.ask("transfer", *self.ids(phone), f"{phone};")

    def conference(self, phone: str) -> None:
        self.ask("conference", *self.ids(phone), f"{phone};")

    def hang_up(self, party: str) -> None:
        self.ask("disconnect", *self.ids(party), f"{party.replace('+49', '90')};")

    def calls(self) -> dict[str, dict[str, str]]:
        calls: dict[str, dict[str, str]] = {}
        names = {"ConnAlerting": "ringing", "TermConnHeld": "held", "ConnEstablished": "up"}
        for party in self.ask("parties").split():
            call, number, state = party.replace(";", "").replace(",90", ",+49").split(",")
            # Any other party is a hunt pilot.
            if number in PHONES or number.startswith("+"):
                calls.setdefault(call, {})[number] = names[state]
        return calls


def phones_of(system: System, seed: int) -> Phones:
    if isinstance(system, RealAsterisk):
        return AsteriskPhones(system.lab, seed)
    if isinstance(system, Cisco):
        return CiscoPhones(system, seed)
    assert isinstance(system, Simulated)
    return SimulatedPhones(system, seed)
