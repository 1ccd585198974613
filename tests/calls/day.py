"""A random day at the office, while nodes are killed and frozen. Asterisk's own event log (CEL) is the judge.

Each customer calls from a number of their own. The judge uses only that log: it does not know what the people did.
"""

import csv
import os
import random
import signal
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial

from cases import whole
from office import PHONES, Office
from rig import NODES, until

# The lab's groups ring a phone and the next one.
TEAMS = list(zip(PHONES[::2], PHONES[1::2], strict=True))
PROVIDER = "1234567"
# The freeze is longer than a lease. Afterwards the node has time to report what it has missed.
FREEZE_S, AWAKE_S = 8.0, 2.0
# One call is parked at a time, so it gets the first space.
PARKING = threading.Lock()


class Team:
    """Two colleagues, and their customers one after another."""

    def __init__(self, office: Office, phones: tuple[str, str], seed: int) -> None:
        self.office, self.first, self.random = office, phones[0], random.Random(f"{seed} {phones}")
        self.phones, self.customer = list(phones), ""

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
            self.random.shuffle(self.phones)
            one, other = self.phones
            number = self.random.choice([one, one, f"*1{self.first}", f"*2{self.first}", f"*3{self.first}", f"61{one}"])
            self.act(self.customer, f"dial {number}")
            self.office.phone_is(one, "ringing")
            if self.random.random() < 0.7:
                if number == one and self.random.random() < 0.3:
                    self.act(other, f"dial **{one}")
                    self.office.phone_is(other, "up")
                    one, other = other, one
                else:
                    self.answers(one)
                for _ in range(self.random.randrange(3)):
                    self.office.phone_is(other)
                    self.random.choice([self.transfers, self.asks_first, self.hands_on, self.parks])(one, other)
                    one, other = other, one
            self.act(self.customer, "hangup")
            for phone in (self.customer, *self.phones):
                self.office.phone_is(phone)

    def transfers(self, one: str, other: str) -> None:
        self.act(one, f"transfer {other}")
        self.answers(other)

    def asks_first(self, one: str, other: str) -> None:
        self.act(one, "hold")
        self.act(one, f"dial {other}")
        self.answers(other)
        self.office.phone_is(one, "held", "up")
        self.act(one, "join")
        self.office.phone_is(one)

    def hands_on(self, one: str, other: str) -> None:
        self.act(one, "hold")
        self.act(one, f"dial {other}")
        self.office.phone_is(other, "ringing")
        self.act(one, "join")
        self.office.phone_is(one)
        self.answers(other)

    def parks(self, one: str, other: str) -> None:
        with PARKING:
            self.act(one, "transfer 700")
            self.office.phone_is(one)
            self.act(other, "dial 701")
            until("the call has left its space", lambda: "PJSIP/" not in str(self.office.ask("cli parking show default")))


def break_nodes(office: Office, draw: random.Random, is_over: threading.Event) -> Counter[str]:
    faults: Counter[str] = Counter()
    while not is_over.wait(draw.uniform(2, 6)):
        node, fault = draw.choice(NODES), "kill" if faults["kill"] <= faults["freeze"] else "freeze"
        faults[fault] += 1
        if fault == "freeze":
            office.processes.running[f"voter{node}"].send_signal(signal.SIGSTOP)
            time.sleep(FREEZE_S)
            office.processes.running[f"voter{node}"].send_signal(signal.SIGCONT)
            # A node that was fenced exits by itself. One that owned no record may continue.
            time.sleep(AWAKE_S)
        office.stop(node, signal.SIGKILL)
        office.start(node)
        office.until_whole()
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
    further = [call for call in office.crm.events("completed", joined=None) if call["pbx_id"] not in calls]
    assert not further, f"the CRM has further calls: {further}"
    missed = sum(len(call.phones) for call in calls.values() if not call.talked)
    assert len(office.crm.events("ended", result="missed")) == missed, "a call is missed only if no phone has answered it"


def random_day(office: Office) -> None:
    seed, count = int(os.environ.get("SEED", "1")), int(os.environ.get("CALLS", "24")) // len(TEAMS)
    is_over = threading.Event()
    with ThreadPoolExecutor(len(TEAMS) + 1) as threads:
        faults = threads.submit(break_nodes, office, random.Random(seed), is_over)
        try:
            for team in [threads.submit(Team(office, phones, seed).take_calls, count) for phones in TEAMS]:
                team.result()
        finally:
            is_over.set()
    office.hang_up()
    until("Asterisk has logged each call", lambda: len(logged_calls(office)) == count * len(TEAMS))
    calls = logged_calls(office)
    print(f"SEED={seed}: {len(calls)} calls, {sum(not call.talked for call in calls.values())} missed, faults {dict(faults.result())}")
    judge(office, calls)
