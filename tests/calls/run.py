"""Customers call a real Asterisk, and a pair reports their calls to a CRM and the phone page.

The case upgrade runs only if it is named: it begins with LYNCPIN, and ends with LYNCPIN_NEXT. So does
rollback_keeps_a_message, which goes from LYNCPIN_NEXT to LYNCPIN and back.
"""

import tempfile
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import absence
import call_backs
import cases
import history
import messages
import missed_mail
from office import Office
from suite import chosen, run_cases

USUAL: list[Callable[[Office], None]] = [
    *call_backs.CASES,
    *history.CASES,
    *absence.CASES,
    *cases.CASES,
    call_backs.site_chooses_the_numbers_of_the_front_desk,
    *messages.CASES,
    *missed_mail.CASES,
]
BY_NAME = {case.__name__: case for case in [*USUAL, cases.upgrade, messages.rollback_keeps_a_message]}


def main() -> None:
    names = chosen([case.__name__ for case in USUAL], BY_NAME)
    with closing(Office(Path(tempfile.gettempdir()))) as office:

        def run(name: str) -> None:
            office.begin_case()
            BY_NAME[name](office)

        run_cases(names, run, share_a_site=True)


if __name__ == "__main__":
    main()
