"""A primary Asterisk and its spare, which have the same configuration and share nothing, and the phones that move between them."""

import subprocess
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from enum import Enum
from functools import partial
from itertools import cycle
from pathlib import Path
from typing import Any

from lync import EVERY_S
from office import ASTERISK_KEYS, Office, Page
from phone_systems import PHONES, A, HangUp, RealAsterisk
from rig import NODES, Asterisk, NotYet, Processes, until

FRONT_DESK = A
# What is left of a registration that a phone lets expire.
EXPIRES_AFTER_S = 2
# A session reads its settings 5 s after its monitor has started.
QUIET_FOR_S, QUIET_WITHIN_S = 7.0, 120.0


class Habit(Enum):
    """What a phone does with its registration at the server that it leaves. No phone can unregister at a killed server."""

    # Yealink's phones register at one server at a time. Their registration at the primary expires during its outage.
    UNREGISTERS = "unregisters"
    LETS_EXPIRE = "lets its registration expire"
    # With registrations of an hour, a server still has the phone long after it has left, and also after a restart.
    STAYS_LISTED = "leaves its registration behind"
    # Digium's phones register at both servers at once.
    AT_BOTH = "registers at both servers"


class AsteriskWithSpare(RealAsterisk):
    """The phones have each habit in turn, and begin at the primary. A phone takes calls from each server that has its address."""

    def __init__(
        self,
        processes: Processes,
        phones: Sequence[str] = PHONES,
        habits: Iterable[Habit] = Habit,
        qualified: Sequence[str] = (),
    ) -> None:
        """`qualified`: the phones that both servers check every minute."""
        self.phones = phones
        super().__init__(processes, servers=2)
        self.servers = self.primary, self.spare = self.lab.servers()
        self.further_links = [{"name": "spare", "address": f"ami://lyncpin@{self.spare.host}:5040"}]
        self.running = list(self.servers)
        # The primary does not count as running then, but its links are up.
        self.is_winding_down = False
        self.habits = dict(zip(phones, cycle(habits)))
        # The server through which each plugged-in phone gets its calls.
        self.used = dict.fromkeys(phones, self.primary)
        self.registered: dict[Asterisk, set[str]] = {self.primary: set(phones), self.spare: set()}
        for server in self.servers:
            # The usual 30 s would only make the tests wait.
            with (server.folder / "etc/pjsip.conf").open("a") as file:
                file.write("\n[global](+)\ncontact_expiration_check_interval = 1\n")
            server.ask(f"qualify {' '.join(qualified)}")
        for phone in phones:
            if self.habits[phone] is Habit.AT_BOTH:
                self.register(phone, self.spare)

    def name(self, server: Asterisk) -> str:
        return "the primary" if server is self.primary else "the spare"

    def described(self, phone: str) -> str:
        places = " and ".join(map(self.name, self.servers_of(phone))) or "no server"
        return f"{phone} (which {self.habits[phone].value}, and is registered at {places})"

    def servers_of(self, phone: str) -> list[Asterisk]:
        """The running servers at which it is registered, in the order of the links. The first one serves it while it is idle."""
        return [server for server in self.running if phone in self.registered[server]]

    def register(self, phone: str, server: Asterisk) -> None:
        server.ask(f"phone {phone}")
        self.registered[server].add(phone)

    def unregister(self, phone: str, server: Asterisk, after_s: int = 0) -> None:
        server.ask(f"{phone} register {after_s}")
        self.registered[server].discard(phone)

    def until_registered_as_meant(self, phone: str) -> None:
        """Waits for the end of the registrations that the phone has given up."""

        def is_as_meant(server: Asterisk) -> bool:
            has_contact = bool(server.ask(f"variable PJSIP_AOR({phone},contact)")["value"])
            is_available = str(server.ask(f"variable DEVICE_STATE(PJSIP/{phone})")["value"]) != "UNAVAILABLE"
            return has_contact == is_available == (phone in self.registered[server])

        for server in self.running:
            until(f"{self.name(server)} agrees with {self.described(phone)}", partial(is_as_meant, server))

    def move(self, phone: str, server: Asterisk) -> None:
        """Returns as soon as the phone is registered there."""
        former, habit = self.used[phone], self.habits[phone]
        self.register(phone, server)
        self.used[phone] = server
        if former in self.running and habit in (Habit.UNREGISTERS, Habit.LETS_EXPIRE):
            self.unregister(phone, former, EXPIRES_AFTER_S if habit is Habit.LETS_EXPIRE else 0)

    def plug_in(self, phone: str, server: Asterisk) -> None:
        self.register(phone, server)
        self.used[phone] = server

    def unplug(self, phone: str) -> None:
        for server in self.servers_of(phone):
            self.unregister(phone, server)
        del self.used[phone]
        self.until_registered_as_meant(phone)

    def kill_primary(self) -> None:
        """Asterisk commits its database once a second, so a kill alone could bring back a setting that was just turned off."""
        self.primary.ask('cli database query "COMMIT; BEGIN"')
        self.primary.ask("kill")
        self.running = [self.spare]

    def wind_down_primary(self, how: str = "stop") -> None:
        """`core stop gracefully`. The primary needs a call, or it stops at once. Only its phones and `console` work from now on."""
        self.primary.ask(f"wind_down {how}")
        self.running, self.is_winding_down = [self.spare], True

    def abort_wind_down(self) -> None:
        self.primary.ask("console core abort shutdown")
        self.running, self.is_winding_down = list(self.servers), False

    def until_primary_has_stopped(self) -> None:
        """After the end of its last call. `start_primary` may follow."""
        self.primary.ask("ended")
        self.is_winding_down = False

    def until_primary_has_restarted(self) -> None:
        """After the end of its last call. It keeps all registrations."""
        self.primary.ask("booted")
        self.running, self.is_winding_down = list(self.servers), False

    def start_primary(self) -> None:
        """It has the registrations that have outlasted the outage."""
        lasting = {phone for phone in self.used if self.habits[phone] in (Habit.STAYS_LISTED, Habit.AT_BOTH)}
        self.registered[self.primary] &= lasting
        self.primary.ask(f"expire {' '.join(set(self.phones) - lasting)}")
        self.primary.ask("start")
        self.running = list(self.servers)

    def ring_through(self, server: Asterisk, number: str, caller: str) -> HangUp:
        """The provider sends a call to this server."""
        person = f"outside:{caller.replace('+49', '0')}"
        server.ask(f"{person} dial {number}")
        return partial(server.ask, f"{person} hangup")

    def has_calls(self) -> bool:
        return any(server.ask("channels") for server in self.running)

    def times_dialled(self, number: str) -> int:
        """How often the provider has got a call to this outside number."""
        return sum(
            count for one in self.servers for own, count in one.ask("dialled").items() if own[-8:] == number[-8:]
        )

    def actions(self, by: str) -> Counter[str]:
        """The actions that both nodes have sent to both servers, by `kinds` or by `extensions`."""
        return sum((Counter(server.ask("actions")[by]) for server in self.servers), Counter[str]())


class SpareOffice(Office):
    """A pair with a link to each server, the primary first."""

    system: AsteriskWithSpare

    def __init__(self, folder: Path, system: Callable[[Processes], AsteriskWithSpare], **options: Any) -> None:
        super().__init__(folder, system, link=ASTERISK_KEYS | {"pickup_code": "**"}, **options)
        self.save({"phone_page": {"callers_shown_to": [f"{FRONT_DESK}@contoso.com"]}})

    def until_whole(self) -> None:
        """Each node runs, and has a link to each server that runs."""
        if len(self.system.running) == len(self.system.servers):
            super().until_whole()
        self.services.start_missing()
        self.services.until_ready()

        def has_links(node: int) -> bool:
            links = self.admin("GET", "links", node=node)
            up = sum(link["state"] == "up" and not link["recovering"] for link in links)
            if up != len(self.system.running) + self.system.is_winding_down:
                raise NotYet(f"It has {links}")
            return True

        for node in self.nodes:
            until(f"node {node} has a link to each server that runs", partial(has_links, node))
        until("nothing stands against the loss of a node", lambda: self.services.may_lose_node(self.front_end.node))

    def until_quiet(self) -> None:
        """Each node runs, and has read all that it needs about the phones."""
        self.until_whole()
        actions, changed_at = -1, 0.0

        def is_quiet() -> bool:
            nonlocal actions, changed_at
            if (latest := self.system.actions("extensions").total()) != actions:
                actions, changed_at = latest, time.monotonic()
            return time.monotonic() > changed_at + QUIET_FOR_S

        until("the nodes send no further action about a phone", is_quiet, QUIET_WITHIN_S, every_s=0.5)

    def sessions_at(self, node: int) -> int:
        return int(self.admin("GET", "node", node=node)["service"]["sessions"])

    @contextmanager
    def cut(self, node: int, server: Asterisk) -> Iterator[None]:
        """Drops the packets of this node's link to the server, and of every new link."""
        owner = f"pid={self.services.running[f'voter{node}'].pid},"
        listing = ["ss", "-Htnp", "state", "established", "dst", f"{server.host}:5040"]
        [link] = [line for line in subprocess.check_output(listing, text=True).splitlines() if owner in line]
        port = link.split()[2].rpartition(":")[2]
        rules = (
            f"ip daddr {server.host} tcp dport 5040 tcp flags syn drop; tcp sport {port} drop; tcp dport {port} drop;"
        )
        table = f"table ip cut {{ chain input {{ type filter hook input priority 0; {rules} }}; }}"
        subprocess.run(["nft", "--file", "-"], input=table + "\n", text=True, check=True)
        try:
            yield
        finally:
            subprocess.run(["nft", "delete", "table", "ip", "cut"], check=True)

    def kill_serving_node(self) -> None:
        """After `gather`. The balancer chooses the other node at once."""
        node = self.front_end.node
        self.front_end.node = sum(NODES) - node
        self.services.stop(node)


def problems(office: Office) -> list[str]:
    return [problem["says"] for problem in office.admin("GET", "health")["problems"]]


def has(what: str, read: Callable[[], object], wanted: object) -> None:
    """Waits until `read` returns this value."""

    def is_so() -> bool:
        if (seen := read()) != wanted:
            raise NotYet(f"It has {seen!r} instead of {wanted!r}")
        return True

    until(what, is_so, every_s=EVERY_S * 2)


def colleague(page: Page, phone: str) -> Any:
    [row] = [row for row in page.ask("/people")["colleagues"] if row["name"] == f"Person {phone}"]
    return row


def parked_callers(page: Page) -> list[str]:
    return [row["caller"]["number"] for row in page.ask("/people")["front_desk"]["parked"]]


def queued_callers(page: Page) -> list[str]:
    return [caller["number"] for queue in page.ask("/people")["front_desk"]["queues"] for caller in queue["callers"]]
