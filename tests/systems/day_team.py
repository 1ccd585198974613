"""Two colleagues, and the stories of their customers' calls.

A story is how the call arrives, and the steps that follow. Each step waits for its result at the phone system, never at the CRM.
"""

import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from random import Random

from day_phones import (
    GIVES_UP_AFTER_S,
    AsteriskPhones,
    DoublePhones,
    LoggedCall,
    Members,
    Phones,
    direct_number,
)
from lync import Client, Refused
from office import Page, shows
from rig import until

Step = Callable[["Team"], None]
Story = Sequence[Step]


class Team:
    """`one` is the phone that has the customer, or will answer next. `other` is its colleague."""

    def __init__(self, phones: Phones, clients: dict[str, Client | Page], members: Members, seed: int) -> None:
        self.phones, self.clients, self.members, self.random = phones, clients, members, Random(f"{seed} {members}")
        self.one, self.other = members
        self.customer = ""
        self.unanswered_consultations = 0
        # By customer: what the phone system should record, and the story in words.
        self.meant: dict[str, LoggedCall] = {}
        self.stories: dict[str, str] = {}

    def new_customer(self, story: str) -> str:
        customer = f"+4930{self.members[0]}{len(self.meant):04}"
        self.meant[customer], self.stories[customer] = LoggedCall(), f"{time.strftime('%T')} {story}"
        return customer

    def play(self, story: Story, is_hurried: bool = False) -> None:
        self.customer = self.new_customer(", ".join(step.__name__ for step in story))
        self.one, self.other = self.random.sample(self.members, 2)
        try:
            for step in story:
                step(self)
                if not is_hurried:
                    self.hesitate()
            for party in (self.customer, *self.members):
                self.phones.until_in(party)
        except (Exception, SystemExit) as error:
            error.add_note(f"{self.customer}: {self.stories[self.customer]}")
            raise

    def hesitate(self) -> None:
        time.sleep(self.random.uniform(0.1, 0.3))

    def rings(self, phone: str) -> None:
        self.phones.until_in(phone, "ringing")
        self.meant[self.customer].rings(phone)

    def talks(self) -> None:
        """Only `one` has a call, and the customer is not on hold."""
        self.phones.until_in(self.other)
        self.phones.until_in(self.one, "up")
        self.phones.until_in(self.customer, "up")
        if isinstance(self.phones, AsteriskPhones):
            self.phones.until_bridged(self.one)
        self.meant[self.customer].talks(self.one)

    def change_places(self) -> None:
        self.phones.until_in(self.one)
        self.one, self.other = self.other, self.one

    # A call arrives, and rings at `one`.

    def direct(self) -> None:
        self.phones.call(self.customer, self.one)
        self.rings(self.one)

    def together(self) -> None:
        self.phones.call_together(self.customer, self.members)
        self.rings(self.one)
        self.rings(self.other)

    def in_turn(self) -> None:
        self.other, self.one = self.members
        self.phones.call_in_turn(self.customer, self.members)
        self.meant[self.customer].rings(self.other)
        self.rings(self.one)

    def forwarded(self) -> None:
        self.phones.call_forwarded(self.customer, self.other, self.one)
        self.rings(self.one)

    def covered(self) -> None:
        self.phones.call_covered(self.customer, self.other, self.one)
        self.meant[self.customer].rings(self.other)
        self.rings(self.one)

    # The ringing ends.

    def answer(self) -> None:
        self.phones.answer(self.one)
        self.talks()

    def pick_up(self) -> None:
        self.phones.pick_up(self.other, self.one)
        self.change_places()
        self.talks()

    def give_up(self) -> None:
        time.sleep(GIVES_UP_AFTER_S)
        self.phones.hang_up(self.customer)

    # The keys of the phone.

    def blind_transfer(self) -> None:
        self.phones.blind_transfer(self.one, self.other)
        self.change_places()
        self.rings(self.one)

    def consult(self) -> None:
        self.phones.consult(self.one, self.other)
        self.phones.until_in(self.other, "ringing")

    def colleague_answers(self) -> None:
        self.phones.answer(self.other)
        self.phones.until_in(self.one, "held", "up")

    def transfer(self) -> None:
        self.phones.complete_transfer(self.one)
        self.change_places()
        self.talks()

    def transfer_ringing(self) -> None:
        self.phones.complete_transfer(self.one)
        self.change_places()
        self.rings(self.one)

    def conference(self) -> None:
        assert isinstance(self.phones, DoublePhones), "a SIP phone mixes its own conference"
        self.phones.conference(self.one)
        self.phones.until_in(self.one, "up")
        self.meant[self.customer].talks(self.other)

    def customer_leaves(self) -> None:
        self.phones.hang_up(self.customer)
        self.phones.until_in(self.customer)

    def hang_up(self) -> None:
        self.phones.hang_up(self.one)

    # The commands of the phone page and of Lync.

    def command(self, name: str, number: str) -> None:
        """Acts on the talking call. On a busy machine the client may still show an earlier call, for which the command is refused."""
        client = self.clients[self.one]
        [call] = shows(client, "talking")
        try:
            client.do(name, call=call, number=number)
        except Refused as refusal:
            until(f"the call has ended, which explains {refusal}", lambda: call not in client.view())
            self.command(name, number)

    def client_consults(self, number: str) -> dict[str, str]:
        """Returns both calls, while the number rings."""
        client = self.clients[self.one]
        self.command("consult", number)
        held, active = shows(client, "held", "ringing")
        if isinstance(client, Client) and isinstance(self.phones, AsteriskPhones):
            # Asterisk calls the user's own phone first, and Lync already shows that as ringing.
            until(f"{number} rings", lambda: client.is_delivered(active))
        return {"held": held, "active": active}

    def client_blind_transfer(self) -> None:
        self.command("transfer", self.other)
        self.change_places()
        self.rings(self.one)

    def client_transfer_ringing(self) -> None:
        self.clients[self.one].do("connect", **self.client_consults(self.other))
        self.change_places()
        if isinstance(phones := self.phones, AsteriskPhones):
            until(
                f"the customer rings at {self.one}",
                lambda: self.customer[3:] in str(phones.lab.ask(f"{self.one} state")),
            )
        self.rings(self.one)

    def client_asks_in_vain(self) -> None:
        calls = self.client_consults(self.other)
        self.phones.until_in(self.other, "ringing")
        self.hesitate()
        self.clients[self.one].do("reconnect", **calls)
        self.unanswered_consultations += 1
        self.talks()

    def client_conference(self) -> None:
        client = self.clients[self.one]
        self.client_consults(self.other)
        self.phones.until_in(self.other, "ringing")
        self.phones.answer(self.other)
        held, active = shows(client, "held", "talking")
        client.do("conference", held=held, active=active)
        shows(client, "talking")
        self.phones.until_in(self.other, "up")
        self.meant[self.customer].talks(self.other)

    # Only Asterisk has these.

    @property
    def asterisk(self) -> AsteriskPhones:
        assert isinstance(self.phones, AsteriskPhones)
        return self.phones

    def reaches_mailbox(self, customer: str) -> None:
        with self.asterisk.stored("AMPUSER", f"{self.one}/voicemail", "default"):
            self.asterisk.press(customer, f"dial {direct_number(self.one)}")
            self.asterisk.leave_message(customer, self.one)

    def do_not_disturb(self) -> None:
        with self.asterisk.stored("DND", self.one, "YES"):
            self.reaches_mailbox(self.customer)

    def busy_tone(self) -> None:
        with self.asterisk.stored("DND", self.one, "YES"):
            self.asterisk.press(self.customer, f"dial {direct_number(self.one)}")
            self.phones.until_in(self.customer)

    def unplugged(self) -> None:
        def has_contact() -> bool:
            return f"{self.one}/sip:" in str(self.asterisk.lab.ask("cli pjsip show contacts"))

        self.asterisk.press(self.one, "unregister")
        until("the phone is unplugged", lambda: not has_contact())
        self.reaches_mailbox(self.customer)
        self.asterisk.press(self.one, "register")
        until("the phone is back", has_contact)

    def second_caller_finds_it_busy(self) -> None:
        with self.asterisk.stored("CW", self.one, "OFF"):
            self.reaches_mailbox(self.new_customer("busy without call waiting"))

    def transfer_to_mailbox(self) -> None:
        self.phones.blind_transfer(self.one, f"*{self.other}")
        self.asterisk.leave_message(self.customer, self.other)

    def transfer_to_do_not_disturb(self) -> None:
        with self.asterisk.stored("DND", self.other, "YES"):
            self.phones.blind_transfer(self.one, self.other)
            self.phones.until_in(self.customer)
        # A phone keeps its call if Asterisk reports the transfer as failed.
        with suppress(KeyError):
            self.hang_up()

    def park_and_forget(self) -> None:
        with self.asterisk.parked_by(self.one):
            self.give_up()

    def park(self) -> None:
        with self.asterisk.parked_by(self.one):
            self.asterisk.press(self.other, "dial 701")
        self.change_places()
        self.talks()

    def client_pause(self) -> None:
        shows(self.clients[self.one], "talking")
        self.clients[self.one].do("call", number="*46600")
        self.talks()

    def client_tries_mobile(self) -> None:
        client, mobile = self.clients[self.one], f"0172{self.one}2"
        dialled = self.asterisk.lab.ask("dialled").get(mobile, 0)
        calls = self.client_consults(mobile)
        try:
            client.do("connect", **calls)
        except Refused:
            client.do("reconnect", **calls)
        else:
            raise AssertionError("the transfer to a ringing mobile was not refused")
        assert self.asterisk.lab.ask("dialled")[mobile] == dialled + 1, "the mobile is called once"
        self.talks()

    def client_transfer_beside_waiting_call(self) -> None:
        client, second = self.clients[self.one], self.new_customer("waits during a transfer")
        self.phones.call(second, self.one)
        self.meant[second].rings(self.one)
        client.do("transfer", call=shows(client, "talking", "incoming")[0], number=self.other)
        self.rings(self.other)
        self.phones.until_in(self.one, "ringing")
        self.phones.hang_up(second)
        self.change_places()


def stories(phones: Phones, random: Random, has_clients: bool) -> list[Story]:
    """Each arrival and each transfer is answered once and missed once. Their combinations and their order are random."""
    is_asterisk = isinstance(phones, AsteriskPhones)
    arrivals: list[Step] = [Team.direct, Team.together, Team.in_turn, Team.forwarded, Team.covered]
    # After a ringing transfer, the colleague's phone rings. After a handover, a phone talks to the customer.
    ringing_transfers: list[Story] = [[Team.blind_transfer], [Team.consult, Team.transfer_ringing]]
    handovers: list[Story] = [[Team.consult, Team.colleague_answers, Team.transfer]]
    conferences: list[Story] = []
    if is_asterisk:
        handovers += [[Team.park], [Team.second_caller_finds_it_busy]]
    else:
        conferences.append([Team.consult, Team.colleague_answers, Team.conference])
    if has_clients:
        ringing_transfers += [[Team.client_blind_transfer], [Team.client_transfer_ringing]]
        conferences.append([Team.client_conference])
        handovers.append([Team.client_asks_in_vain])
    if has_clients and is_asterisk:
        handovers.append(
            [Team.client_pause, Team.client_tries_mobile, Team.client_transfer_beside_waiting_call, Team.answer]
        )
    handovers += [[*transfer, Team.answer] for transfer in ringing_transfers]

    endings: list[Story] = [[Team.customer_leaves], [Team.hang_up]]
    endings += [[*handover, Team.customer_leaves] for handover in handovers]
    endings += [[*transfer, Team.give_up] for transfer in ringing_transfers]
    endings += [[*conference, Team.customer_leaves, Team.hang_up] for conference in conferences]
    if is_asterisk:
        endings += [[Team.transfer_to_mailbox], [Team.transfer_to_do_not_disturb], [Team.park_and_forget]]
    random.shuffle(endings)

    beginnings: list[Story] = [[Team.direct, Team.pick_up], *([arrival, Team.answer] for arrival in arrivals)]
    drawn: list[Story] = [[arrival, Team.give_up] for arrival in arrivals]
    if is_asterisk:
        drawn += [[Team.do_not_disturb], [Team.busy_tone], [Team.unplugged]]
    for at, ending in enumerate(endings):
        middle = random.choice(handovers) if random.random() < 0.25 else []
        drawn.append([*beginnings[at % len(beginnings)], *middle, *ending])
    random.shuffle(drawn)
    return drawn
