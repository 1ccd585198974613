"""The admin page in Chromium, with one real pair. ROUND names the part, and LYNCPIN_SCREENSHOTS a folder for pictures."""

import os

import accounts
import appearance
import conflicts
import failures
import history
import operations
import setting_forms
import users
import views
from company import Company, Page
from suite import chosen, run_cases

PARTS = {
    "views": [
        *history.CASES,
        *views.CASES,
        *appearance.CASES,
        *operations.CASES,
        *users.CASES,
        *accounts.CASES,
        *history.LATER_CASES,
    ],
    # The first case needs a pair that has not started yet, and the last one leaves it without a PBX.
    "changes": [failures.starting_node_shows_the_missing_voters, *failures.CASES, *setting_forms.CASES],
    "conflicts": conflicts.CASES,
}


def main() -> None:
    by_name = {case.__name__: case for case in PARTS[os.environ["ROUND"]]}
    wanted = chosen(list(by_name), by_name)
    page = Page()
    site = Company(page)

    def run(name: str) -> None:
        page.reset()
        if by_name[name] is not failures.starting_node_shows_the_missing_voters:
            site.prepare()
        by_name[name](site, page)

    run_cases([name for name in by_name if name in wanted], run, share_a_site=True)


if __name__ == "__main__":
    main()
