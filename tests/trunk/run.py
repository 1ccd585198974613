"""Real peers at the trunk of a real pair, with the names, addresses and settings of `docs/features/trunk.md`.

Each case runs in namespaces of its own, which end with it. Needs root. The logs of a case that fails are kept.
"""

import argparse
import asyncio
import shutil
import sys
import tempfile
from contextlib import AsyncExitStack
from pathlib import Path

import cases
import interruptions
import scripted
from customer import PREPARED, Site
from waiting import within

import pair_address

CASES = pair_address.CASES | cases.CASES | interruptions.CASES | scripted.CASES
# A site needs the processor mostly while it starts. With more sites at a time, a busy machine would fence their nodes.
STARTING_MAX, RUNNING_MAX = 2, 7
starting, running = asyncio.Semaphore(STARTING_MAX), asyncio.Semaphore(RUNNING_MAX)
CASE_TIMEOUT = 600.0
LOG_TAIL = 25


async def run_inside(name: str, program: Path, folder: Path) -> bool:
    async with AsyncExitStack() as stack, asyncio.timeout(CASE_TIMEOUT):
        site = Site(name, program, folder, stack)
        await site.names.start()
        await site.lync.start()
        await site.check("its preparation", CASES[name](site), is_shown=False)
        return not site.has_failed


async def run(name: str, program: Path, keeps_logs: bool) -> bool:
    folder = Path(tempfile.mkdtemp(prefix=f"trunk-{name}."))
    namespaces = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
    async with running:
        async with starting:
            process = await asyncio.create_subprocess_exec(*namespaces, sys.executable, __file__, "--inside", folder, program, name)
            await within(CASE_TIMEOUT, lambda: process.returncode is not None or (folder / PREPARED).exists())
        has_passed = await process.wait() == 0
    if has_passed and not keeps_logs:
        shutil.rmtree(folder)
        return True
    print(f"{name}: the logs are in {folder}", flush=True)
    for log in [] if keeps_logs else sorted(folder.glob("voter[12].log")):
        print(f"--- the end of {log.name}", *log.read_text().splitlines()[-LOG_TAIL:], sep="\n", flush=True)
    return has_passed


async def run_all(names: list[str], program: Path, keeps_logs: bool) -> bool:
    results = await asyncio.gather(*(run(name, program, keeps_logs) for name in names))
    print(f"{sum(results)} of {len(results)} cases passed")
    return all(results)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="lyncpin")
    parser.add_argument("cases", nargs="*", help=f"default: all of {', '.join(CASES)}")
    parser.add_argument("--keep", action="store_true", help="keep the logs of each case, and print none")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := set(options.cases) - CASES.keys():
        parser.error(f"no such case: {', '.join(unknown)}")
    if options.inside:
        sys.exit(not asyncio.run(run_inside(options.cases[0], options.program, options.inside)))
    sys.exit(not asyncio.run(run_all(options.cases or list(CASES), options.program.resolve(), options.keep)))


if __name__ == "__main__":
    main()
