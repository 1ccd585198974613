"""An upgrade from LYNCPIN to LYNCPIN_NEXT, and a rollback. The forms of earlier releases are tested in src/people/migration."""

import os
from pathlib import Path

from answers import company, failure, open_kinds, save_list
from installation import ADMIN, Person, Site
from missed_calls import FIRST, FOURTH, SECOND, THIRD, owes, presses, stored_call_backs
from providers import OidcProvider
from questions import users
from rig import PASSWORD, PROGRAM, accepted, until
from single_sign_on import PAGES, at_admin_page, at_phone, is_operator, settings


def newer() -> Path:
    return Path(os.environ["LYNCPIN_NEXT"]).resolve()


def upgrade(site: Site) -> None:
    """An upgrade, a rollback and another upgrade, while an import is held back. Each version adds and settles a call-back."""
    anna, *_, zoe = company(site)
    for caller in (FIRST, SECOND):
        anna.misses_call(site, "5101", caller)
    presses(anna, "done", FIRST)
    failure(site, "import", "--replace", save_list(site, "fabrikam.com", "Yusuf Demir"))
    before = [site.admin("GET", path) for path in ("users", "accounts")]

    def restart_with(program: Path, *callers: str) -> None:
        site.restart_with("", program)
        owes(anna, *callers)
        until("the question is open", lambda: open_kinds(site) == ["mail_domain"])
        assert [site.admin("GET", path) for path in ("users", "accounts")] == before
        zoe.has_no_access()

    restart_with(newer(), SECOND)
    presses(anna, "not-reached", FIRST)
    presses(anna, "done", SECOND)
    anna.misses_call(site, "5101", THIRD)
    owes(anna, FIRST, THIRD)

    restart_with(PROGRAM, FIRST, THIRD)
    presses(anna, "done", FIRST)
    anna.misses_call(site, "5101", FOURTH)

    restart_with(newer(), THIRD, FOURTH)
    assert anna.callers() == [FOURTH, THIRD, SECOND, FIRST]
    users(site, "answer", "--same", "mail_domain")
    assert site.entry("5101")["mail"] == "Berg@fabrikam.com"
    anna.dials_from(site, "5101")


def mixed_pair(site: Site) -> None:
    """A call is missed before the upgrade, and after each of its steps. Either version serves the page of a mixed pair."""
    site.add("Anna", "5101")
    site.grow()
    anna = Person("5101")
    callers = [FIRST]
    anna.misses_call(site, "5101", FIRST)
    for node, program, caller in [(2, newer(), SECOND), (1, PROGRAM, THIRD), (1, newer(), FOURTH)]:
        site.restart_in_pair(node, program)
        anna.misses_call(site, "5101", caller)
        callers.append(caller)
        owes(anna, *callers)
    assert stored_call_backs(site) == len(callers)


def sign_ins_outlast_an_upgrade(site: Site) -> None:
    """The pair is set up as the guides say, and is upgraded one machine at a time."""
    site.add("Anna", "5101", "anna@contoso.com", password="")
    site.add("Bert", "5102", "bert@contoso.com")
    linked = {"name": "boss", "role": "administrator", "password": PASSWORD}
    site.admin("POST", "accounts", linked | {"user": "bert@contoso.com"})
    provider = OidcProvider(site, PAGES)
    site.configure(settings(provider))
    site.grow()
    people = {"5101": at_phone(provider, "anna", "5101"), "5102": Person("5102")}
    boss = accepted("POST", f"{ADMIN}/api/v1/sign-in", {"name": "boss", "password": PASSWORD})["token"]
    admins = [boss, at_admin_page(provider, "anna")]
    for voter in (3, 2, 1):
        site.restart_in_pair(voter, newer())
        assert all(map(is_operator, admins)), f"after voter {voter}"
        for phone, person in people.items():
            person.dials_from(site, phone)


CASES = [upgrade, mixed_pair, sign_ins_outlast_an_upgrade]
