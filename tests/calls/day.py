"""A random day at the office, while nodes are killed and frozen. Asterisk's own event log (CEL) is the judge.

Each customer calls from a number of their own. The log must name the people who were meant to talk to them, and the CRM must agree with
the log. People use their phones' keys, and between two faults also the commands of the phone page.
"""

import csv
import os
import random
import signal
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial

from cases import GIVES_UP_AFTER_S, whole
from office import PHONES, Office
from rig import NODES, NotYet, until

# The lab's groups ring a phone and the next one.
TEAMS = list(zip(PHONES[::2], PHONES[1::2], strict=True))
PROVIDER = "1234567"
# The freeze is longer than a lease. Afterwards the node has time to report what it has missed.
FREEZE_S, AWAKE_S = 8.0, 2.0
# One call is parked at a time, so it gets the first space.
PARKING = threading.Lock()
# Gets the phone that has the customer and its colleague. The result is the phone that has the customer afterwards.
Action = Callable[[str, str], str]


def whole_outside(number: str) -> str:
    return f"+49{number.removeprefix('outside:0')}"


class Team:
    """Two colleagues, and their customers one after another."""

    def __init__(self, office: Office, phones: tuple[str, str], seed: int) -> None:
        self.office, self.first, self.random = office, phones[0], random.Random(f"{seed} {phones}")
        self.phones, self.customer, self.is_from_queue = list(phones), "", False
        # By a customer's number: the phones that are meant to talk to them.
        self.meant: dict[str, list[str]] = {}
        # Held by a fault, or by an action on the page. A command that a fault interrupts has no certain result.
        self.calm = threading.Lock()
        self.at_phone: list[Action] = [self.transfers, self.asks_first, self.hands_on, self.parks]
        self.on_page: list[Action] = [self.pauses, self.hands_on_by_page, self.tries_a_mobile, self.transfers_while_it_rings]

    def act(self, phone: str, command: str) -> None:
        time.sleep(self.random.uniform(0.1, 0.6))
        self.office.ask(f"{phone} {command}")

    def answers(self, phone: str) -> None:
        self.office.phone_is(phone, "ringing")
        self.act(phone, "answer")
        self.office.phone_is(self.customer, "up")

    def take_calls(self, count: int) -> None:
        for call in range(count):
            self.customer = f"outside:030{self.first}{call:04}"
            self.meant[whole_outside(self.customer)] = []
            self.random.shuffle(self.phones)
            one, other = self.phones
            number = self.random.choice([one, one, f"*1{self.first}", f"*2{self.first}", f"*3{self.first}", f"61{one}"])
            self.is_from_queue = number.startswith("*3")
            self.act(self.customer, f"dial {number}")
            self.office.phone_is(one, "ringing")
            if self.random.random() < 0.7 or call == 0:
                if number == one and self.random.random() < 0.3:
                    self.act(other, f"dial **{one}")
                    self.office.phone_is(other, "up")
                    one, other = other, one
                else:
                    self.answers(one)
                self.talks(one)
                if call == 0:
                    # So the shortest day has each action on the page.
                    with self.calm:
                        for action in self.on_page[PHONES.index(self.first) // 2 :: len(TEAMS)]:
                            one = self.carries_out(action, one)
                for _ in range(self.random.randrange(3) if call else 0):
                    one = self.acts_somehow(one)
            else:
                time.sleep(GIVES_UP_AFTER_S)
            self.act(self.customer, "hangup")
            for phone in (self.customer, *self.phones):
                self.office.phone_is(phone)

    def acts_somehow(self, one: str) -> str:
        by_key, by_command = self.random.choice(self.at_phone), self.random.choice(self.on_page)
        if self.random.random() < 0.5 or not self.calm.acquire(blocking=False):
            return self.carries_out(by_key, one)
        try:
            return self.carries_out(by_command, one)
        finally:
            self.calm.release()

    def carries_out(self, action: Action, one: str) -> str:
        [other] = set(self.phones) - {one}
        self.office.phone_is(other)
        # By default, an agent's consultation is refused, because the transfer would end the call's entry in the queue log.
        if self.is_from_queue and action in (self.hands_on_by_page, self.tries_a_mobile):
            action = self.pauses
        phone = action(one, other)
        self.talks(phone)
        return phone

    def talks(self, phone: str) -> None:
        """Only this phone has a call, and the customer is not on hold."""
        for one in self.phones:
            self.office.phone_is(one, *(["up"] if one == phone else []))
        self.office.phone_is(self.customer, "up")

        def is_connected() -> bool:
            own = [channel for channel in self.office.ask("channels") if channel["channel"].startswith(f"PJSIP/{phone}-")]
            return [(channel["state"], bool(channel["bridge"])) for channel in own] == [("Up", True)]

        until(f"Asterisk has connected {phone}", is_connected)
        if phone not in (meant := self.meant[whole_outside(self.customer)]):
            meant.append(phone)

    def shown_call(self, phone: str, state: str = "talking") -> str:
        self.office.page_shows(phone, status="ready")
        return str(self.office.page_shows(phone, "calls", state=state)["id"])

    def consults(self, one: str, number: str) -> dict[str, str]:
        """Returns both calls, while the number rings."""
        held = self.shown_call(one)
        self.office.do(one, "consult", call=held, number=number)
        return {"held": held, "active": self.shown_call(one, "ringing")}

    def pauses(self, one: str, _: str) -> str:
        self.shown_call(one)
        self.office.do(one, "call", number="*46600")
        return one

    def hands_on_by_page(self, one: str, other: str) -> str:
        self.office.do(one, "connect", **self.consults(one, other))
        self.office.phone_is(one)
        until(f"the customer rings at {other}", lambda: self.customer.removeprefix("outside:") in str(self.office.ask(f"{other} state")))
        self.answers(other)
        return other

    def tries_a_mobile(self, one: str, _: str) -> str:
        mobile = f"0172{one}2"
        dialled = self.office.ask("dialled").get(mobile, 0)
        calls = self.consults(one, mobile)
        try:
            self.office.do(one, "connect", **calls)
        except NotYet:
            self.office.do(one, "reconnect", **calls)
        else:
            raise AssertionError("the transfer to a ringing mobile was not refused")
        assert self.office.ask("dialled")[mobile] == dialled + 1, "the mobile is called once"
        return one

    def transfers_while_it_rings(self, one: str, other: str) -> str:
        call, second = self.shown_call(one), f"outside:040{self.first}{len(self.meant):04}"
        self.meant[whole_outside(second)] = []
        self.office.ask(f"{second} dial {one}")
        self.shown_call(one, "incoming")
        self.office.do(one, "transfer", call=call, number=other)
        self.answers(other)
        self.office.phone_is(one, "ringing")
        self.office.ask(f"{second} hangup")
        return other

    def transfers(self, one: str, other: str) -> str:
        self.act(one, f"transfer {other}")
        self.answers(other)
        return other

    def asks_first(self, one: str, other: str) -> str:
        self.act(one, "hold")
        self.act(one, f"dial {other}")
        self.answers(other)
        self.office.phone_is(one, "held", "up")
        self.act(one, "join")
        return other

    def hands_on(self, one: str, other: str) -> str:
        self.act(one, "hold")
        self.act(one, f"dial {other}")
        self.office.phone_is(other, "ringing")
        self.act(one, "join")
        self.office.phone_is(one)
        self.answers(other)
        return other

    def parks(self, one: str, other: str) -> str:
        with PARKING:
            self.act(one, "transfer 700")
            self.office.phone_is(one)
            self.act(other, "dial 701")
            until("the call has left its space", lambda: "PJSIP/" not in str(self.office.ask("cli parking show default")))
        return other


def break_node(office: Office, node: int, fault: str) -> None:
    if fault == "freeze":
        office.processes.running[f"voter{node}"].send_signal(signal.SIGSTOP)
        time.sleep(FREEZE_S)
        office.processes.running[f"voter{node}"].send_signal(signal.SIGCONT)
        # A node that was fenced exits by itself. One that owned no record may continue.
        time.sleep(AWAKE_S)
    office.stop(node, signal.SIGKILL)
    office.start(node)
    office.until_whole()


def break_nodes(office: Office, teams: list[Team], draw: random.Random, is_over: threading.Event) -> Counter[str]:
    faults: Counter[str] = Counter()
    while not is_over.wait(draw.uniform(2, 6)):
        node, fault = draw.choice(NODES), "kill" if faults["kill"] <= faults["freeze"] else "freeze"
        faults[fault] += 1
        with ExitStack() as locks:
            for team in teams:
                locks.enter_context(team.calm)
            break_node(office, node, fault)
    return faults


@dataclass
class LoggedCall:
    number: str
    # The phones that have rung or talked, and those that have talked, in their order.
    phones: set[str]
    talked: list[str]


def logged_calls(office: Office) -> dict[str, LoggedCall]:
    """The customers' calls, by their ids. A phone's channel belongs to the last `linkedid` that it had."""
    with office.event_log.open() as file:
        rows = [row for row in csv.reader(file) if row[1].startswith("PJSIP/")]
    last_link = {channel: link for _, _, channel, link, *_ in rows}
    calls: dict[str, LoggedCall] = {}
    for kind, name, channel, link, number, *_ in rows:
        phone = name.removeprefix("PJSIP/").rpartition("-")[0]
        if kind == "CHAN_START" and phone == PROVIDER and channel == link:
            calls[link] = LoggedCall(f"+49{number[1:]}", set(), [])
        elif phone in PHONES and (call := calls.get(last_link[channel])):
            call.phones.add(phone)
            if kind == "BRIDGE_ENTER" and phone not in call.talked:
                call.talked.append(phone)
    return calls


def judge(office: Office, calls: dict[str, LoggedCall]) -> None:
    for pbx_id, call in calls.items():
        result, answered_by = ("answered", whole(call.talked[0])) if call.talked else ("missed", None)
        key = office.crm.gets("completed", pbx_id=pbx_id, number=call.number, result=result, answered_by=answered_by)["key"]
        for phone in call.phones:
            wanted = "answered" if phone in call.talked else "answered_elsewhere" if call.talked else "missed"
            part = partial(office.crm.events, "ended", phone, key=key, number=call.number, result=wanted)
            until(f"{phone} has the result {wanted} for {call}", part)
    # A consultation or a code on the page is a call of its own, unless the customer has joined it.
    further = [call for call in office.crm.events("completed", joined=None) if call["pbx_id"] not in calls]
    further = [call for call in further if not call["pbx_id"].startswith("lyncpin-")]
    assert not further, f"the CRM has further calls: {further}"
    missed = sum(len(call.phones) for call in calls.values() if not call.talked)
    assert len(office.crm.events("ended", result="missed")) == missed, "a call is missed only if no phone has answered it"


def judge_call_backs(office: Office, calls: list[LoggedCall]) -> None:
    """A customer whom no person has talked to is open for all whose phones rang. One Done settles it for them all."""
    for call in calls:
        office.owes(call.number, *([] if call.talked else call.phones))
    missed = [call for call in calls if not call.talked]
    for call in missed[::2]:
        office.presses_done(min(call.phones), call.number)
    break_node(office, NODES[0], "kill")
    for at, call in enumerate(missed):
        office.owes(call.number, *(call.phones if at % 2 else []))


def random_day(office: Office) -> None:
    seed, count = int(os.environ.get("SEED", "1")), int(os.environ.get("CALLS", "24")) // len(TEAMS)
    is_over, teams = threading.Event(), [Team(office, phones, seed) for phones in TEAMS]
    with ThreadPoolExecutor(len(TEAMS) + 1) as threads:
        faults = threads.submit(break_nodes, office, teams, random.Random(seed), is_over)
        try:
            for day in [threads.submit(team.take_calls, count) for team in teams]:
                day.result()
        finally:
            is_over.set()
    office.hang_up()
    meant = {number: phones for team in teams for number, phones in team.meant.items()}
    until("Asterisk has logged each call", lambda: len(logged_calls(office)) == len(meant))
    calls = logged_calls(office)
    for call in calls.values():
        assert call.talked == meant[call.number], f"{meant[call.number]} were meant to talk in {call}"
    print(f"SEED={seed}: {len(calls)} calls, {sum(not call.talked for call in calls.values())} missed, faults {dict(faults.result())}")
    judge(office, calls)
    judge_call_backs(office, list(calls.values()))
