"""Call-backs through a restore, a removal, and a stricter privacy setting."""

from collections.abc import Callable
from typing import Any

from installation import SETTINGS, Person, Site
from rig import NotYet, until

FIRST, SECOND, THIRD, FOURTH = (f"+493055501{n}" for n in range(4))


def owes(person: Person, *callers: str) -> None:
    def is_so() -> bool:
        rows = person.page()["recent"]
        if sorted(row["number"] for row in rows if row["is_pending"]) != [f"tel:{caller}" for caller in callers]:
            raise NotYet(f"The page has {rows}")
        return True

    until(f"{person.account} owes {callers} a call", is_so)


def presses(person: Person, button: str, caller: str) -> None:
    [row] = [row for row in person.page()["recent"] if row["number"] == f"tel:{caller}"]
    person.page("POST", f"/{button}", {"number": row["number"], "at_ms": row["at_ms"]})


def stored_call_backs(site: Site) -> int:
    file = site.folder / "counted"
    file.unlink(missing_ok=True)
    site.ctl("backup", str(file)).check_returncode()
    return file.read_bytes().count(b"site/calls/back/")


def call_backs_follow_a_restore_a_removal_and_the_privacy_setting(site: Site) -> None:
    site.add("Anna", "5101")
    site.add("Bert", "5102")
    anna, bert = Person("5101"), Person("5102")
    anna.misses_call(site, "5101", FIRST)
    anna.misses_call(site, "5101", SECOND)
    bert.misses_call(site, "5102", THIRD)
    owes(anna, FIRST, SECOND)
    presses(anna, "done", FIRST)
    anna.page("POST", "/command", {"do": "clear_recent"})
    until("only the open call-back is left", lambda: anna.callers() == [SECOND])

    site.lose_machine()
    restored = site.restore()
    assert "2 call-backs" in restored.stdout, restored
    anna = Person("5101")
    owes(anna, SECOND)
    assert anna.callers() == [SECOND], "the cleared list stays cleared"

    site.remove("5102")
    until("the history names Bert's call-back", lambda: "passed 1 open call-back" in str(site.admin("GET", "history")))
    site.configure({"phone_page": SETTINGS["phone_page"] | {"callers_shown_to": [site.entry("5101")["user"]]}})
    owes(anna, SECOND, THIRD)

    site.configure({"calls": {"watch": True, "list": "off", "days_max": 1}})
    anna.is_at("5101")
    site.phone_system(op="ring", device="5101", **{"from": FOURTH})
    until("it rings", lambda: anna.page()["calls"])
    site.phone_system(op="hangup", device=FOURTH)
    site.skip_days(2)
    owes(anna, SECOND, THIRD)
    until("only the open ones are stored", lambda: stored_call_backs(site) == 2)
    site.configure({"calls": SETTINGS["calls"]})
    owes(anna, SECOND, THIRD)


def message_for_a_removed_person_returns_to_its_sender(site: Site) -> None:
    def messages() -> list[Any]:
        return [row["message"] for row in anna.page()["recent"] if row["is_pending"]]

    site.add("Anna", "5101")
    site.add("Bert", "5102")
    anna = Person("5101")
    anna.is_at("5101")
    anna.page("POST", "/call-back", {"call": "ended", "number": "5102", "caller": FIRST, "text": "At ten"})
    until("she has sent it", lambda: [message["recipient"] for message in messages()] == ["Bert"])
    site.remove("5102")
    until("it has returned", lambda: [message["is_returned"] for message in messages()] == [True])
    assert [(message["text"], message["recipient"]) for message in messages()] == [("At ten", None)]
    presses(anna, "done", FIRST)
    owes(anna)


def the_front_desk_has_the_call_backs_that_their_people_cannot_see(site: Site) -> None:
    def has_page(number: str) -> Any:
        return anna.page("GET", f"/call-back?number={number}")["has_page"]

    def messages() -> list[Any]:
        found = [row["message"] for row in bert.page()["recent"] if row["message"]]
        return [(message["recipient"], message["is_returned"]) for message in found]

    for number, name in enumerate(["Anna Berg", "Bert Ott", "Carl Uhl", "Dora Eck"], 5101):
        site.add(name, str(number), f"{name.split()[0].lower()}@contoso.com")
    site.configure({"phone_page": SETTINGS["phone_page"] | {"callers_shown_to": ["sip:anna@contoso.com"]}})
    anna, bert = Person("5101"), Person("5102")
    for device, caller in [("5102", FIRST), ("5103", SECOND), ("5104", THIRD)]:
        person = Person(device)
        person.misses_call(site, device, caller)
        owes(person, caller)
    assert has_page("5102")
    owes(anna)

    site.change("5102", is_licensed=False)
    owes(anna, FIRST)
    assert not has_page("5102")
    bert.loses_access()
    site.change("5102", is_licensed=True)
    owes(anna)
    bert = Person("5102")
    owes(bert, FIRST)

    site.admin("DELETE", "accounts/5103")
    owes(anna, SECOND)
    presses(anna, "done", SECOND)
    owes(anna)
    site.restart_with("")
    until("she can reopen it after a restart", lambda: any(row["can_reopen"] for row in anna.page()["recent"]))
    presses(anna, "not-reached", SECOND)
    owes(anna, SECOND)

    bert.is_at("5102")
    bert.page("POST", "/call-back", {"call": "ended", "number": "5104", "caller": FOURTH, "text": "At ten"})
    until("he has sent it", lambda: messages() == [("Dora Eck", False)])
    site.change("5104", name="Zoe Quast")
    owes(anna, SECOND, THIRD, FOURTH)
    until("it has returned to him", lambda: messages() == [(None, True)])

    anna.page("POST", "/done-all", {"at_ms": max(row["at_ms"] for row in anna.page()["recent"])})
    owes(anna)
    owes(bert, FIRST)


def a_site_without_a_history_keeps_its_call_backs(site: Site) -> None:
    site.add("Anna", "5101")
    anna = Person("5101")
    anna.misses_call(site, "5101", FIRST)
    owes(anna, FIRST)
    site.configure({"calls": {"watch": True}, "history": {"days_max": 0}})
    until("the list is off", lambda: anna.page()["recent_list"] == "off")
    anna.misses_call(site, "5101", SECOND)
    owes(anna, FIRST, SECOND)
    presses(anna, "done", FIRST)
    owes(anna, SECOND)


def a_caller_who_gets_through_at_once_is_owed_no_call(site: Site) -> None:
    site.add("Anna", "5101")
    anna = Person("5101")
    anna.is_at("5101")
    for steps in (["hangup"], ["answer", "hangup"]):
        site.phone_system(op="ring", device="5101", **{"from": FIRST})
        until("it rings", lambda: anna.page()["calls"])
        for step in steps:
            site.phone_system(op=step, device="5101")
        until("it has ended", lambda: not anna.page()["calls"])
    until("the call-back is settled", lambda: any(row["can_reopen"] for row in anna.page()["recent"]))


def a_caller_who_gives_up_on_hold_is_owed_a_call(site: Site) -> None:
    def is_in(*states: str) -> None:
        until(f"the calls are {states}", lambda: tuple(call["state"] for call in anna.page()["calls"]) == states)

    site.add("Anna", "5101")
    anna = Person("5101")
    anna.is_at("5101")
    for caller, is_held in [(FIRST, False), (SECOND, True)]:
        site.phone_system(op="ring", device="5101", **{"from": caller})
        site.phone_system(op="answer", device="5101")
        is_in("talking")
        if is_held:
            anna.page("POST", "/command", {"do": "hold", "call": anna.page()["calls"][0]["id"]})
            is_in("held")
        site.phone_system(op="hangup", device=caller)
        is_in()
    owes(anna, SECOND)


CASES: list[Callable[[Site], None]] = [
    call_backs_follow_a_restore_a_removal_and_the_privacy_setting,
    message_for_a_removed_person_returns_to_its_sender,
    the_front_desk_has_the_call_backs_that_their_people_cannot_see,
    a_site_without_a_history_keeps_its_call_backs,
    a_caller_who_gets_through_at_once_is_owed_no_call,
    a_caller_who_gives_up_on_hold_is_owed_a_call,
]
