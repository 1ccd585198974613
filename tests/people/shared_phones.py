"""Carl gets the line of Anna, who stays listed. He uses Lync, and she uses the phone page."""

import json
from collections.abc import Callable

import lync
from edits import front_end
from installation import PAGE, Person, Site
from questions import with_account
from rig import exchange, until

LINE = "tel:+14255555101;ext=5101"
ANNA, CARL = "sip:anna@contoso.com", "sip:carl@contoso.com"
HEADER = "sip,line,device,name\n"
ANNAS_ROW, CARLS_ROW = f"{ANNA},{LINE},5101,Anna Berg\n", f"{CARL},{LINE},5101,Carl Kern\n"


def listen_for_lync(site: Site) -> None:
    """Only the first node does."""
    site.restart_with('[sip]\nlisten = ["tcp://127.0.0.1:5071"]\ntrusted_peers = ["127.0.0.1"]\n')


def in_lync(user: str, line: str = LINE) -> lync.Client | None:
    """Returns `None` if the sign-in is refused."""
    try:
        return lync.Client(front_end(), user, line)
    except AssertionError as error:
        if "SIP/2.0 403" not in str(error):
            raise
        return None


def visits_lync(site: Site, user: str) -> None:
    """Signs in and out, and returns when the phone is free again."""
    client = in_lync(user)
    assert client, f"{user} is refused"
    client.request("BYE", "MonitorStop", "")
    until("the session has ended", lambda: "lync2010" not in str(site.admin("GET", "sessions")))


def anna_before_carl(site: Site) -> Person:
    site.import_users(HEADER + ANNAS_ROW)
    anna = with_account(site, "anna", "5101")
    anna.is_at("5101")
    site.import_users(HEADER + ANNAS_ROW + CARLS_ROW)
    return anna


def is_named(site: Site, user: str, cause: str) -> None:
    def newest_cause() -> str:
        return str(next((one["cause"] for one in site.admin("GET", "refusals") if one["user"] == user), ""))

    until(f"the refusal of {user} has the cause: {cause}", lambda: newest_cause() == cause)
    assert cause in site.ctl("refusals").stdout
    until("the history has it", lambda: cause in site.ctl("history").stdout)
    until("the log has it", lambda: cause in (site.folder / "voter1.log").read_text())


def until_page_has_the_phone_again(site: Site) -> None:
    """This does not open the page."""

    def has_session() -> bool:
        sessions = site.admin("GET", "sessions")["sessions"]
        return any((one["user"], one["client"]) == (ANNA, "phone_page") for one in sessions)

    until("Anna's closed page has the phone", has_session)


def closed_page_yields_to_lync(site: Site) -> None:
    listen_for_lync(site)
    anna = anna_before_carl(site)
    site.restart_with("")
    until_page_has_the_phone_again(site)
    until("Carl works in Lync", lambda: in_lync(CARL))
    assert exchange("GET", f"{PAGE}/api/v1/phone", None, anna.sign_in)[0] == 401


def closed_page_yields_to_lync_at_the_other_node(site: Site) -> None:
    site.grow()
    anna = anna_before_carl(site)
    # After this restart, the second node owns her session.
    listen_for_lync(site)
    until("the pair is whole", site.may_lose_node)
    until_page_has_the_phone_again(site)
    until("Carl works in Lync", lambda: in_lync(CARL))
    until("Anna is signed out", lambda: exchange("GET", f"{PAGE}/api/v1/phone", None, anna.sign_in)[0] == 401)


def refusals_name_who_has_the_phone(site: Site) -> None:
    listen_for_lync(site)
    anna = anna_before_carl(site)
    anna.is_at("5101")
    assert not in_lync(CARL)
    is_named(site, CARL, "the phone is used by Anna Berg (anna@contoso.com) on the phone page")

    anna.page("DELETE", "/sign-in")
    until("Carl works in Lync", lambda: in_lync(CARL))
    status, refused = exchange("POST", f"{PAGE}/api/v1/phone/dial", {"number": "5199"}, anna.token)
    assert status == 409 and "phone_taken" in json.dumps(refused), (status, refused)
    is_named(site, ANNA, "the phone is used by Carl Kern (carl@contoso.com) in Lync")

    site.restart_with("")
    anna = Person("anna")
    until("her page is refused", lambda: anna.page()["problem_code"] == "phone_taken")
    is_named(site, ANNA, "the phone is used by Carl Kern (carl@contoso.com) in Lync")
    assert anna.page("GET", "/holder") == {"name": "Carl Kern"}


CASES: list[Callable[[Site], None]] = [
    closed_page_yields_to_lync,
    closed_page_yields_to_lync_at_the_other_node,
    refusals_name_who_has_the_phone,
]
