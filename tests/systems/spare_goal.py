"""The measurement behind `chaos goals asterisk`: a pair, a real Asterisk and its spare, and USERS phones with a Lync user each.

It prints a line `row JSON` for each state and fault. A figure that misses its goal is no failure.
"""

import json
import os
import tempfile
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial
from pathlib import Path
from random import Random

from lync import Refused
from phone_systems import A
from rig import WITNESS, Asterisk, until
from spare_site import AsteriskWithSpare, Habit, SpareOffice

CALLS_A_ROW, CALLS_A_SECOND, DIALLERS_A_ROW = 60, 10, 50
# Of the phones that move, up to this many get a call, evenly spread. The calls set the pace of the moves.
CALLS_A_MOVE = 200
# A caller gives up after this time, and so does a user who dials.
GIVES_UP_AFTER_S = 5.0
EVERY_S = 0.05
Step = Callable[[], None]


def happens(is_so: Callable[[], object]) -> bool:
    with suppress(SystemExit):
        until("", is_so, GIVES_UP_AFTER_S, EVERY_S)
        return True
    return False


class Measurement(SpareOffice):
    def __init__(self, folder: Path, users: int, pace: str) -> None:
        phones = [str(int(A) + at) for at in range(users)]
        super().__init__(folder, partial(AsteriskWithSpare, phones=phones), pace=pace)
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
        for server in self.system.running:
            # Calls that no client has shown, or that it could not end.
            server.ask("cli channel request hangup all")
        until("the servers have no call", lambda: not self.system.has_calls())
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
        self.calls_during_moves("half of the phones return, one by one", self.phones[:half], system.primary)
        self.calls_while_a_node_is_killed("half of the phones have returned")
        self.calls_during_moves("the other phones return, one by one", self.phones[half:], system.primary)


if __name__ == "__main__":
    Measurement(
        Path(tempfile.gettempdir()), int(os.environ.get("USERS", "1000")), os.environ.get("PACE", "default")
    ).run()
