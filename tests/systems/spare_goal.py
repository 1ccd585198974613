"""The measurement behind `chaos goals asterisk`: a pair, a real Asterisk and its spare, and USERS phones with a Lync user each.

It prints a line `row JSON` for each state and fault, and a line `office JSON` for what belongs to the whole office. Half
of the phones are qualified. A figure that misses its goal is no failure.
"""

import json
import os
import tempfile
import threading
import time
import urllib.request
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from pathlib import Path
from random import Random

from lync import Client, Refused
from office import Page
from phone_systems import A, C
from rig import NODES, WITNESS, Asterisk, until
from spare_site import AsteriskWithSpare, Habit, SpareOffice

CALLS_A_ROW, CALLS_A_SECOND, DIALLERS_A_ROW = 60, 10, 50
# Of the phones that move, up to this many get a call, evenly spread. The calls set the pace of the moves.
CALLS_A_MOVE = 200
# A caller gives up after this time, and so does a user who dials.
GIVES_UP_AFTER_S = 5.0
EVERY_S = 0.05
# The front desk's phone stays registered at a server that it has left.
RECEPTIONIST = C
QUEUED, PARKED, FORWARDINGS = 10, 10, 50
# Asterisk checks each qualified phone within a minute of its start.
IN_SERVICE_WITHIN_S = 90.0
Step = Callable[[], None]


def happens(is_so: Callable[[], object]) -> bool:
    with suppress(SystemExit):
        until("", is_so, GIVES_UP_AFTER_S, EVERY_S)
        return True
    return False


def is_in_service(client: Client) -> bool:
    names = (event.tag.partition("}")[2] for event in reversed(client.documents))
    return next((name for name in names if name.endswith("ServiceEvent")), "") != "OutOfServiceEvent"


class OpenDesk:
    """Reads the events of a page of the front desk, as a browser does."""

    def __init__(self, page: Page) -> None:
        # When the page has first listed each caller, since 1970.
        self.listed: dict[str, float] = {}
        headers = {"authorization": f"Bearer {page.token}"}
        request = urllib.request.Request(f"{page.url()}/api/v1/phone/events?people=true", headers=headers)
        self.is_open, self.stream = True, urllib.request.urlopen(request)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        with self.stream:
            while self.is_open and (line := self.stream.readline()):
                if line.startswith(b"data: ") and (desk := json.loads(line.removeprefix(b"data: ")).get("front_desk")):
                    queued = [caller for queue in desk["queues"] for caller in queue["callers"]]
                    for caller in queued + [row["caller"] for row in desk["parked"]]:
                        self.listed.setdefault(caller["number"].removeprefix("tel:"), time.time())

    def delay(self, caller: str, since: float) -> float | None:
        return self.listed[caller] - since if happens(lambda: caller in self.listed) else None


class Measurement(SpareOffice):
    def __init__(self, folder: Path, users: int, pace: str) -> None:
        phones = [str(int(A) + at) for at in range(users)]
        # Half of the phones of each habit.
        qualified = [phone for at, phone in enumerate(phones) if at // len(Habit) % 2]
        system = partial(AsteriskWithSpare, phones=phones, qualified=qualified)
        super().__init__(folder, system, with_password=(A, RECEPTIONIST), pace=pace)
        self.save({"phone_page": {"callers_shown_to": [f"{RECEPTIONIST}@contoso.com"]}})
        self.phones, self.random = phones, Random(1)

    def sample(self, phones: Sequence[str], count: int) -> list[str]:
        return self.random.sample(phones, min(count, len(phones)))

    def provider_chooses(self, phone: str) -> Asterisk:
        """Every second call for a phone that registers at both servers comes through the spare."""
        is_at_both = self.system.habits[phone] is Habit.AT_BOTH
        return self.random.choice(self.system.servers_of(phone)) if is_at_both else self.system.used[phone]

    def call(self, phone: str, server: Asterisk, caller: str) -> float | None:
        """The seconds from the phone's ringing until Lync shows the call. `None`: it has never shown it."""
        client, began = self.lync[phone], time.time()
        hang_up = self.system.ring_through(server, phone, caller)
        is_shown = happens(lambda: client.rang > began)
        server.phone_is(phone, "ringing")
        rang = float(server.ask(f"{phone} state")["rang"])
        hang_up()
        return max(0.0, client.rang - rang) if is_shown else None

    def can_dial(self, phone: str, number: str) -> bool:
        client = self.lync[phone]
        if not happens(lambda: not client.view()):
            return False
        # The client raises `AssertionError` for a 504.
        with suppress(Refused, AssertionError):
            client.do("call", number=f"tel:{number}")
            if happens(lambda: list(client.view().values()) == ["talking"]):
                client.do("end", call=next(iter(client.view())))
                return self.system.times_dialled(number) == 1
        return False

    def end_calls(self) -> None:
        """Also those that no client has shown, or that it could not end."""
        for server in self.system.running:
            server.ask("cli channel request hangup all")
        until("the servers have no call", lambda: not self.system.has_calls())

    def row(self, name: str, callees: Sequence[str], steps: dict[str, list[Step]]) -> None:
        """The callees ring in turn, each right after its steps. Then some of their users dial."""
        actions = self.system.actions("kinds")
        with ThreadPoolExecutor(len(callees)) as callers:
            calls = []
            for phone in callees:
                next_at = time.monotonic() + 1 / CALLS_A_SECOND
                for step in steps.get(phone, []):
                    step()
                calls.append(callers.submit(self.call, phone, self.provider_chooses(phone), next(self.callers)))
                time.sleep(max(0.0, next_at - time.monotonic()))
        delays = [delay for call in calls if (delay := call.result()) is not None]
        diallers = self.sample(callees, DIALLERS_A_ROW)
        with ThreadPoolExecutor(CALLS_A_SECOND) as users:
            have_dialled = sum(users.map(self.can_dial, diallers, self.callers))
        self.end_calls()
        actions = self.system.actions("kinds") - actions
        figures = {
            "name": name,
            "calls": len(calls),
            "never_shown": len(calls) - len(delays),
            "latest_s": max(delays, default=None),
            "diallers": len(diallers),
            "have_dialled": have_dialled,
            "actions": actions.total() - actions["Ping"],
        }
        print("row", json.dumps(figures), flush=True)

    def calls_during(self, name: str, *faults: Step) -> None:
        """The fault follows the first quarter of the calls."""
        callees = self.sample(self.phones, CALLS_A_ROW)
        self.row(name, callees, {callees[len(callees) // 4]: list(faults)})

    def calls_while_a_node_is_killed(self, state: str) -> None:
        self.until_whole()
        self.gather()
        self.calls_during(f"{state}, the serving node is killed", self.kill_serving_node)
        self.until_whole()

    def calls_during_moves(self, name: str, phones: Sequence[str], server: Asterisk, *faults: Step) -> None:
        """The faults come first. A callee rings as soon as it has registered."""
        chosen = {*self.sample(phones[:-1], CALLS_A_MOVE * len(phones) // len(self.phones) - 1), phones[-1]}
        steps, due = {}, list(faults)
        for phone in phones:
            due.append(partial(self.system.move, phone, server))
            if phone in chosen:
                steps[phone], due = due, []
        self.row(name, list(steps), steps)

    def move_all(self, server: Asterisk) -> None:
        for phone in self.phones:
            self.system.move(phone, server)

    def enter_queue(self, caller: str, place: int) -> float:
        """Returns the last time at which the queue did not have the caller. `Answer` waits half a second for audio."""
        spare, absent_at = self.system.spare, time.time()
        self.system.ring_through(spare, "600", caller)

        def has_entered() -> bool:
            nonlocal absent_at
            asked_at = time.time()
            if int(spare.ask("variable QUEUE_WAITING_COUNT(600)")["value"]) == place:
                return True
            absent_at = asked_at
            return False

        until("the customer is in the queue", has_entered, every_s=EVERY_S / 5)
        return absent_at

    def front_desk(self) -> dict[str, object]:
        """Customers come through the spare. Their delay counts from the queue's entry or the transfer, at the later node."""
        spare = self.system.spare
        pages = [Page(self.front_end, RECEPTIONIST, node) for node in NODES]
        desks = [OpenDesk(page) for page in pages]
        for page in pages:
            until("the front desk's page is ready", partial(lambda one: not one.view(), page))
        delays = []
        for at in range(QUEUED + PARKED):
            # The customers arrive at any moment between two readings of the queue.
            time.sleep(self.random.random())
            caller = next(self.callers)
            if at < QUEUED:
                since = self.enter_queue(caller, at + 1)
            else:
                self.system.ring_through(spare, RECEPTIONIST, caller)
                spare.picks_up(RECEPTIONIST)
                spare.phone_is(f"outside:{caller.replace('+49', '0')}", "up")
                since = time.time()
                spare.ask(f"{RECEPTIONIST} transfer 700")
                spare.phone_is(RECEPTIONIST)
            seen = [delay for desk in desks if (delay := desk.delay(caller, since)) is not None]
            if len(seen) == len(desks):
                delays.append(max(seen))
        for desk in desks:
            desk.is_open = False
        self.end_calls()
        customers = QUEUED + PARKED
        return {"customers": customers, "customers_seen": len(delays), "latest_seen_s": max(delays, default=None)}

    def restart(self) -> dict[str, object]:
        """The primary keeps its registrations. The time counts from its start, for the phones that only it has."""
        primary = self.system.primary
        clients = [self.lync[phone] for phone in self.phones if self.system.servers_of(phone) == [primary]]
        primary.ask("stop")
        until("the clients are out of service", lambda: not any(map(is_in_service, clients)))
        primary.ask("start")

        def are_in_service() -> bool:
            while clients and is_in_service(clients[-1]):
                clients.pop()
            return not clients

        took_s = None
        with suppress(SystemExit):
            took_s = until("", are_in_service, IN_SERVICE_WITHIN_S, EVERY_S)
        self.until_whole()
        return {"in_service_s": took_s}

    def node_restart(self) -> dict[str, object]:
        """The node without sessions restarts. Its actions count at the server that gets more of them."""

        def sent_to(server: Asterisk) -> int:
            actions = Counter(server.ask("actions")["kinds"])
            return actions.total() - actions["Ping"] - actions["QueueStatus"]

        other = self.gather()
        self.until_quiet()
        before = [sent_to(server) for server in self.system.servers]
        self.services.stop(other)
        self.until_quiet()
        most = max(sent_to(server) - earlier for server, earlier in zip(self.system.servers, before))
        return {"actions_per_phone": most / len(self.phones)}

    def can_dial_at_once(self, phone: str, number: str) -> bool:
        """The client repeats a request that is refused for lack of a link, which a user would have to do."""
        client = self.lync[phone]
        client.was_refused_for_link = False
        with suppress(SystemExit):
            return self.can_dial(phone, number) and not client.was_refused_for_link
        return False

    def graceful_stop(self) -> dict[str, object]:
        """A waiting customer keeps the primary running, with all its registrations. The phones register at the spare."""
        system = self.system
        hang_up = system.ring_through(system.primary, "600", next(self.callers))
        until("the primary has the customer", system.has_calls)
        system.wind_down_primary()
        self.move_all(system.spare)
        diallers = self.sample(self.phones, DIALLERS_A_ROW)
        with ThreadPoolExecutor(CALLS_A_SECOND) as users:
            have_dialled = sum(users.map(self.can_dial_at_once, diallers, self.callers))
        self.end_calls()
        hang_up()
        system.until_primary_has_stopped()
        system.start_primary()
        self.move_all(system.primary)
        self.until_whole()
        return {"diallers": len(diallers), "have_dialled": have_dialled}

    def forwardings(self) -> dict[str, object]:
        """Users forward to their mobiles while the primary runs. After its crash, a customer calls each one."""
        system = self.system
        mobiles = dict(zip(self.sample(self.phones, FORWARDINGS), self.callers))
        for phone, mobile in mobiles.items():
            client = self.lync[phone]
            until(f"{phone} is in service", partial(is_in_service, client), IN_SERVICE_WITHIN_S)
            client.do("forward", number=f"tel:{mobile}")
        system.kill_primary()
        self.move_all(system.spare)

        def holds(phone: str, caller: str) -> bool:
            system.ring_through(system.spare, phone, caller)
            return happens(lambda: system.times_dialled(mobiles[phone]) == 1)

        with ThreadPoolExecutor(CALLS_A_SECOND) as customers:
            have_held = sum(customers.map(holds, mobiles, self.callers))
        self.end_calls()
        return {"forwardings": len(mobiles), "forwardings_held": have_held}

    def run(self) -> None:
        system, half = self.system, len(self.phones) // 2
        self.calls_during("both run")
        self.calls_while_a_node_is_killed("both run")
        self.calls_during("both run, the witness is killed", partial(self.services.stop, WITNESS))
        self.until_whole()
        self.calls_during_moves(
            "the primary is killed, the phones move", self.phones, system.spare, system.kill_primary
        )
        self.calls_while_a_node_is_killed("the primary is down")
        system.start_primary()
        self.until_whole()
        self.calls_during("the primary is back, the phones are at the spare")
        self.calls_while_a_node_is_killed("the primary is back")
        office = self.front_desk()
        self.calls_during_moves("half of the phones return, one by one", self.phones[:half], system.primary)
        self.calls_while_a_node_is_killed("half of the phones have returned")
        self.calls_during_moves("the other phones return, one by one", self.phones[half:], system.primary)
        office |= self.restart() | self.node_restart() | self.graceful_stop() | self.forwardings()
        print("office", json.dumps(office), flush=True)


if __name__ == "__main__":
    Measurement(
        Path(tempfile.gettempdir()), int(os.environ.get("USERS", "1000")), os.environ.get("PACE", "default")
    ).run()
