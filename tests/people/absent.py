"""A phone is followed while anybody reads its calls, under the default settings."""

from collections.abc import Callable
from contextlib import closing

import domain
from installation import ADMIN, PAGE, Person, Site, new_browser
from missed_calls import FIRST, SECOND, owes
from providers import OidcProvider
from rig import PASSWORD, NotYet, exchange, until
from single_sign_on import PAGES, at_phone, settings

ANNA = "anna@contoso.com"
BY_DEFAULT = {"calls": {"list": "full"}}


def watches(site: Site, *devices: str) -> None:
    """Waits until exactly these phones have a watch and a monitor, and no page has a session."""

    def is_so() -> bool:
        found = sorted((one["device"], one["client"]) for one in site.admin("GET", "sessions")["sessions"])
        monitors = site.phone_system(op="stats")["monitors"]
        if (found, monitors) != ([(device, "watch") for device in devices], len(devices)):
            raise NotYet(f"There are {monitors} monitors for {found}")
        return True

    until(f"{devices} are watched", is_so)


def gives_up(site: Site, device: str, caller: str) -> None:
    site.phone_system(op="ring", device=device, **{"from": caller})
    until("it rings", lambda: any(one["calls"] for one in site.admin("GET", "sessions")["sessions"]))
    site.phone_system(op="hangup", device=caller)


def signs_out(site: Site, name: str, device: str, user: str = "") -> None:
    site.add(name, device, user)
    person = Person(device)
    person.is_at(device)
    person.page("DELETE", "/sign-in")


def a_caller_of_a_long_weekend_gets_a_call_back(site: Site) -> None:
    site.configure(BY_DEFAULT)
    site.add("Anna", "5101")
    site.add("Bert, who never uses the page", "5102")
    anna = Person("5101")
    anna.is_at("5101")
    site.skip_days(4)
    assert exchange("GET", f"{PAGE}/api/v1/phone", None, anna.sign_in)[0] == 401
    watches(site, "5101")
    gives_up(site, "5101", FIRST)
    anna = Person("5101")
    owes(anna, FIRST)

    anna.page("DELETE", "/sign-in")
    site.lose_machine()
    site.restore()
    watches(site, "5101")
    site.skip_days(33)
    watches(site, "5101")
    site.skip_days(35)
    watches(site)


def a_long_weekend_outlasts_a_single_sign_on(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    site.add("Anna", "5101", ANNA, password="")
    site.configure(BY_DEFAULT | settings(provider))
    at_phone(provider, "anna", "5101")
    site.skip_days(9)
    watches(site, "5101")


def a_phone_is_not_followed_for_a_person_whose_access_has_ended(site: Site) -> None:
    site.configure(BY_DEFAULT)
    signs_out(site, "Anna", "5101", ANNA)
    for name, device in [("Bert", "5102"), ("Carl", "5103"), ("Dora", "5104")]:
        signs_out(site, name, device)
    watches(site, "5101", "5102", "5103", "5104")
    site.remove("5101")
    site.admin("DELETE", "accounts/5102")
    site.change("5103", is_licensed=False)
    watches(site, "5104")
    site.configure({"calls": {"list": "full", "watch": False}})
    watches(site)


def a_phone_is_followed_for_a_person_who_may_sign_in_again(site: Site) -> None:
    site.configure(BY_DEFAULT)
    site.add("Anna", "5101", ANNA)
    anna = Person("5101")
    anna.is_at("5101")
    site.admin("DELETE", f"people/{ANNA}/access")
    anna.loses_access()
    watches(site, "5101")
    gives_up(site, "5101", FIRST)
    anna = Person("5101")
    owes(anna, FIRST)

    site.change("5101", is_licensed=False)
    anna.loses_access()
    watches(site)
    site.change("5101", is_licensed=True)
    watches(site, "5101")


def a_phone_is_not_followed_for_a_disabled_domain_account(site: Site) -> None:
    site.configure(BY_DEFAULT)
    with closing(domain.Domain(site)) as company:
        bert = Person("bert", domain.PASSWORD)
        bert.is_at("5102")
        bert.page("DELETE", "/sign-in")
        watches(site, "5102")
        company.change_user("disable", "bert")
        watches(site)


def a_site_token_for_events_reads_the_calls_of_all(site: Site) -> None:
    site.configure(BY_DEFAULT)
    site.add("Anna Miller", "5101")
    token = site.admin("POST", "tokens", {"name": "crm", "scope": "events"})
    watches(site, "5101")
    gives_up(site, "5101", SECOND)

    site.admin("POST", "accounts", {"name": "admin", "role": "administrator", "password": PASSWORD})
    browser = new_browser()
    browser.open(f"{ADMIN}/#users")
    browser.type("#account", "admin")
    browser.type("#password", PASSWORD + "\n")
    browser.click("//a[contains(., 'Anna Miller')]")
    browser.sees("#card-body", "The phone is watched")
    browser.sees("//h3[.='Signed in']/following-sibling::*[1]", "Not now")

    site.admin("DELETE", f"tokens/{token['id']}")
    watches(site)
    owes(Person("5101"), SECOND)


CASES: list[Callable[[Site], None]] = [
    a_caller_of_a_long_weekend_gets_a_call_back,
    a_long_weekend_outlasts_a_single_sign_on,
    a_phone_is_not_followed_for_a_person_whose_access_has_ended,
    a_phone_is_followed_for_a_person_who_may_sign_in_again,
    a_phone_is_not_followed_for_a_disabled_domain_account,
    a_site_token_for_events_reads_the_calls_of_all,
]
