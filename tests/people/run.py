"""People, contacts, restores, invitations and single sign-on. Each case has a new site.

SEED and STEPS shape the random cases. An upgrade runs only if it is named: it begins with LYNCPIN, and ends with LYNCPIN_NEXT.
"""

from collections.abc import Callable
from contextlib import closing

import absent
import access
import answers
import bad_rows
import caller_forms
import connection_tests
import contacts
import cost
import domain
import doubtful_numbers
import edits
import ended_pages
import endings
import history
import identity
import mail_addresses
import manual
import missed_calls
import names
import questions
import restores
import shared_phones
import sign_ins
import single_sign_on
import successors
import upgrades
from installation import Site
from suite import chosen, run_cases

CASES: list[Callable[[Site], None]] = [
    *identity.CASES,
    *domain.CASES,
    *restores.CASES,
    *edits.CASES,
    *bad_rows.CASES,
    *successors.CASES,
]
CASES += [*single_sign_on.CASES, *access.CASES, *names.CASES, *sign_ins.CASES, *questions.CASES, *contacts.CASES]
CASES += [*endings.CASES, *ended_pages.CASES]
CASES += [*missed_calls.CASES, *shared_phones.CASES, *absent.CASES]
CASES += doubtful_numbers.CASES
CASES += history.CASES
CASES += connection_tests.CASES
CASES += [*mail_addresses.CASES, *answers.CASES, *caller_forms.CASES, manual.help_search]
IF_NAMED = [cost.sign_in_cost, contacts.contacts_and_week_cost, *upgrades.CASES]
BY_NAME = {case.__name__: case for case in [*CASES, *IF_NAMED]}


def run(name: str) -> None:
    with closing(Site()) as site:
        BY_NAME[name.partition("::")[2]](site)


def main() -> None:
    wanted = chosen([case.__name__ for case in CASES], BY_NAME)
    run_cases([f"{BY_NAME[name].__module__}::{name}" for name in wanted], run, share_a_site=False)


if __name__ == "__main__":
    main()
