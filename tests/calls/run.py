"""Runs the named cases, or all except `upgrade`, in one office."""

import sys
import tempfile
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import cases
from day import random_day
from office import Office

USUAL: list[Callable[[Office], None]] = [*cases.CASES, random_day]
BY_NAME = {case.__name__: case for case in [*USUAL, cases.upgrade]}


def main() -> None:
    if unknown := set(sys.argv[1:]) - BY_NAME.keys():
        raise SystemExit(f"there is no case {unknown}")
    with closing(Office(Path(tempfile.gettempdir()))) as office:
        for case in [BY_NAME[name] for name in sys.argv[1:]] or USUAL:
            print(case.__name__, flush=True)
            office.begin_case()
            case(office)
    print("these cases passed")


if __name__ == "__main__":
    main()
