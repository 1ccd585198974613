"""After the restart of a node or of a real Asterisk, a node follows 500 phones with a few actions for each.

tests/run systems spare_restart [CASE]
"""

import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import median

from phone_systems import A
from rig import NODES, Asterisk
from spare_site import AsteriskWithSpare, Habit, SpareOffice, has
from suite import run_cases

PHONES = [str(int(A) + at) for at in range(500)]
ACTIONS_MAX = 5
# This query puts a phone in service, before its configuration is read again.
FIRST_QUERIES = 1


class Site(SpareOffice):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder, partial(AsteriskWithSpare, phones=PHONES, habits=[Habit.AT_BOTH]))

    def actions_after(self, server: Asterisk, restart: Callable[[], None]) -> float:
        """The actions that name a usual phone. The first phones need more, until their families are listed."""
        self.until_quiet()
        before = Counter(server.ask("actions")["extensions"])
        restart()
        self.until_quiet()
        actions = Counter(server.ask("actions")["extensions"]) - before
        assert all(actions[phone] for phone in PHONES), "a phone was not read"
        print(f"{actions.total()} actions have named a phone", flush=True)
        return median(actions[phone] for phone in PHONES)


def node(site: Site) -> None:
    other = site.gather()
    actions = site.actions_after(site.system.primary, partial(site.services.stop, other))
    assert actions <= ACTIONS_MAX, f"{actions} actions for each phone"


def asterisk(site: Site) -> None:
    """No event reports the settings, so a client has them only from the reading after the restart."""
    primary, forwarded, undisturbed = site.system.primary, PHONES[::20], PHONES[5::20]

    def restart() -> None:
        for phone in forwarded:
            primary.ask(f"cli database put CF {phone} 0301234560")
        for phone in undisturbed:
            primary.ask(f"cli database put DND {phone} YES")
        primary.ask("stop")
        primary.ask("start")

    actions = site.actions_after(primary, restart) / len(NODES)
    assert actions <= FIRST_QUERIES + ACTIONS_MAX, f"{actions} actions of a node for each phone"
    for phone, client in site.lync.items():
        has(f"Lync of {phone} shows its settings", client.settings, (phone in forwarded, phone in undisturbed))


def main() -> None:
    cases = {case.__name__: case for case in (node, asterisk)}
    site = Site(Path(tempfile.gettempdir()))
    run_cases(sys.argv[1:] or list(cases), lambda name: cases[name](site), share_a_site=True)


if __name__ == "__main__":
    main()
