"""Runs the cases of a Python suite, and prints their results as Rust's test programs do, which tests/run reads."""

import os
import sys
import tempfile
import time
import traceback
from collections.abc import Callable, Collection, Sequence
from pathlib import Path

# If the product is broken, each further case would only wait for its time-out.
SITES_MAX = 4


def chosen(usual: Sequence[str], known: Collection[str]) -> Sequence[str]:
    """The cases that the command line names, or else the usual ones."""
    if unknown := [name for name in sys.argv[1:] if name not in known]:
        raise SystemExit(f"there is no case {', '.join(unknown)}: use {', '.join(known)}")
    return sys.argv[1:] or usual


def is_selected(name: str) -> bool:
    """Applies the filters with which tests/run divides a suite into its sample and its rest."""
    only, skipped = os.environ.get("CASES_ONLY", "").split(), os.environ.get("CASES_SKIPPED", "").split()
    if any(part in name for part in skipped):
        return False
    return not only or any(part in name for part in only)


def run_cases(names: Sequence[str], run: Callable[[str], object], share_a_site: bool) -> None:
    """Exits if a case has failed.

    A failure leaves a shared site in an unknown state. The file `resume` then asks tests/run to start the suite again for
    the later cases. It holds the number of the sites and of the cases so far.
    """
    earlier_sites, earlier_cases = map(int, (os.environ.get("CASES_RESUME") or "0 0").split())
    names = [name for name in names if is_selected(name)][earlier_cases:]
    passed = failed = 0
    for name in names:
        began, result = time.monotonic(), "ok"
        try:
            run(name)
            passed += 1
        except (Exception, SystemExit):  # noqa: BLE001
            traceback.print_exc()
            failed, result = failed + 1, "FAILED"
        print(f"test {name} ... {result} <{time.monotonic() - began:.3f}s>", flush=True)
        if failed and share_a_site:
            break
    ignored = len(names) - passed - failed
    if ignored and earlier_sites + 1 < SITES_MAX:
        Path(tempfile.gettempdir(), "resume").write_text(f"{earlier_sites + 1} {earlier_cases + passed + failed}")
        ignored = 0
    print(
        f"test result: {'FAILED' if failed else 'ok'}. {passed} passed; {failed} failed; {ignored} ignored", flush=True
    )
    if failed:
        raise SystemExit(1)
