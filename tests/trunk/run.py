"""Real peers at the trunk of a real pair, with the names, addresses and settings of `docs/features/trunk.md`.

Each case is a job of `tests/run trunk`, in namespaces of its own. `--list` prints the cases for its table.
"""

import asyncio
import sys
import tempfile
from contextlib import AsyncExitStack
from pathlib import Path

import cases
import encryption
import interruptions
import pair_address
import scripted
import sites
import standby
from customer import Site
from suite import chosen, run_cases

CASES = (
    pair_address.CASES
    | standby.CASES
    | sites.CASES
    | cases.CASES
    | interruptions.CASES
    | scripted.CASES
    | encryption.CASES
)
# Only the long run has these variants of `unplugged` and `killed`. Other cases also freeze a node and cut it off.
LONG = ["frozen", "cut_off"]
# These cases wait 30 s or more for the timers of SIP. They start first, and the short ones run meanwhile.
SLOW = [
    "sites",
    "pair_address",
    "standby",
    "without_update",
    "unplugged",
    "killed",
    "frozen",
    "cut_off",
    "old_connection",
    "lost_200",
    "lost_ack",
    "woken",
    "changes_of_mode",
]
CASE_TIMEOUT = 600.0


async def run(name: str) -> None:
    async with AsyncExitStack() as stack, asyncio.timeout(CASE_TIMEOUT):
        site = Site(name, Path(tempfile.gettempdir()), stack)
        await site.names.start()
        await site.lync.start()
        await site.check("its preparation", CASES[name](site), is_shown=False)
    assert not site.has_failed, "a check above has failed"


def main() -> None:
    if sys.argv[1:] == ["--list"]:
        for name in dict.fromkeys([*SLOW, *CASES]):
            print(name, "long" if name in LONG else "usual")
    else:
        run_cases(chosen([], CASES), lambda name: asyncio.run(run(name)), share_a_site=True)


if __name__ == "__main__":
    main()
