"""Runs the cases of a Python suite, and prints their results as Rust's test programs do, which tests/run reads."""

import sys
import time
import traceback
from collections.abc import Callable, Collection, Sequence


def chosen(usual: Sequence[str], known: Collection[str]) -> Sequence[str]:
    """The cases that the command line names, or else the usual ones."""
    if unknown := [name for name in sys.argv[1:] if name not in known]:
        raise SystemExit(f"there is no case {', '.join(unknown)}: use {', '.join(known)}")
    return sys.argv[1:] or usual


def run_cases(names: Sequence[str], run: Callable[[str], object], share_a_site: bool) -> None:
    """Exits if a case has failed. A failure leaves a shared site in an unknown state, so the later cases are then skipped."""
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
    print(
        f"test result: {'FAILED' if failed else 'ok'}. {passed} passed; {failed} failed; {len(names) - passed - failed} ignored",
        flush=True,
    )
    if failed:
        raise SystemExit(1)
