"""Release 0.6.0 or 0.7.0 has open questions. The keys decide them after the upgrade, unless they are held back."""

import os
from pathlib import Path
from urllib.request import Request, urlopen

from answers import company, failure, open_kinds, save_list
from installation import PAGE, Person, Site
from missed_calls import FIRST, SECOND, THIRD, owes
from questions import users, with_account
from rig import PROGRAM, until

IMPORT = "Name,Extension,E-Mail\n"
ACCOUNTS = {"anna": "5101", "bert": "5102", "dora": "5103", "emil": "5104", "gus": "5107"}


def monitoring_clients(site: Site, device: str) -> list[str]:
    return [
        one["client"]
        for one in site.admin("GET", "sessions")["sessions"]
        if one["device"] == device and one["monitors"]
    ]


def misses_call_unseen(site: Site, device: str, caller: str) -> None:
    """The phone has no page, so only the site's stream of events shows that its call is recorded."""
    token = site.admin("POST", "tokens", {"name": caller[1:], "scope": "events"})["token"]
    request = Request(f"{PAGE}/api/v1/phone/call-events", headers={"Authorization": f"Bearer {token}"})
    with urlopen(request, timeout=30) as events:
        until("only a watch has the phone", lambda: monitoring_clients(site, device) == ["watch"])
        site.phone_system(op="ring", device=device, **{"from": caller})
        until("it rings", lambda: b"call.ringing" in events.readline())
        site.phone_system(op="hangup", device=caller)
        until("it has ended", lambda: b"call.ended" in events.readline())


def newer() -> Path:
    return Path(os.environ["LYNCPIN_NEXT"]).resolve()


def users_file(dora: str, emil: str, more: str = "") -> str:
    rows = [("d", "5103", dora), ("e", "5104", emil), ("g", "5107", "Gus Holm")]
    rows += [(f"room{n}", f"511{n}", f"Room {n}") for n in range(4)]
    return (
        "sip,line,device,name\n"
        + "".join(f"{user}@contoso.com,tel:{phone},{phone},{name}\n" for user, phone, name in rows)
        + more
    )


def enrol(site: Site) -> dict[str, Person]:
    """Each person has an account, a token and a call."""
    site.use_table("file", users_file("Dora Lang", "Emil Roth"))
    site.import_users(f"{IMPORT}Ana Berg,5101,anna@contoso.com\nBert Ulm,5102,bert@contoso.com\n")
    people = {name: with_account(site, name, phone) for name, phone in ACCOUNTS.items()}
    for name, phone in ACCOUNTS.items():
        people[name].misses_call(site, phone, f"+1503555{phone}")
    return people


def has_questions(site: Site, count: int) -> None:
    until(f"{count} questions are open", lambda: site.admin("GET", "questions")["questions_count"] == count)


def raise_questions(site: Site) -> None:
    site.import_users(f"{IMPORT}Anna Berg,5101,anna@contoso.com\nCarl Kern,5102,carl@contoso.com\n", "replace=true")
    site.save_users_file(users_file("Dora Kurz", "Finn Wolf", "g@contoso.com,tel:5108,5108,G. Holm\n"))
    has_questions(site, len(ACCOUNTS))
    for phone, caller in [("5102", FIRST), ("5103", SECOND), ("5104", THIRD)]:
        misses_call_unseen(site, phone, caller)


def has_callers(person: Person, *callers: str) -> None:
    until(f"{person.account} has the calls of {callers}", lambda: set(person.callers()) == set(callers))


def is_settled(site: Site, people: dict[str, Person]) -> None:
    has_questions(site, 0)
    assert [site.entry(f"510{n}")["name"] for n in range(1, 5)] == ["Anna Berg", "Carl Kern", "Dora Kurz", "Finn Wolf"]
    assert {one["name"] for one in site.admin("GET", "accounts")} >= set(ACCOUNTS)
    people["bert"].has_no_access()
    people["emil"].has_no_access()
    until("Gus has both phones", lambda: len(people["gus"].page("GET", "/appearances")) == 2)
    for name, later_calls in {"anna": [], "dora": [SECOND]}.items():
        people[name].dials_from(site, ACCOUNTS[name])
        has_callers(people[name], f"+1503555{ACCOUNTS[name]}", *later_calls)
    for name, phone, caller in [("carl", "5102", FIRST), ("finn", "5104", THIRD)]:
        people[name] = people.get(name) or with_account(site, name, phone)
        has_callers(people[name], caller)


def upgrade_with_open_questions(site: Site) -> None:
    people = enrol(site)
    raise_questions(site)
    site.restart_with("", newer())
    is_settled(site, people)
    site.restart_with("", PROGRAM)
    people["dora"].dials_from(site, "5103")
    people["emil"].has_no_access()
    site.restart_with("", newer())
    is_settled(site, people)
    site.save_users_file(users_file("Dora Kurz", "Emil Roth"))
    has_callers(people["emil"], "+15035555104")


def upgrade_with_kept_calls(site: Site) -> None:
    """Release 0.7.0 keeps the calls of Anna's phone, which has gained Bert, and those of Carl's next phone."""
    site.import_users(f"{IMPORT}Anna Berg,5101,anna@contoso.com\nCarl Roth,5103,carl@contoso.com\n")
    anna, carl = with_account(site, "anna", "5101"), with_account(site, "carl", "5103")
    anna.misses_call(site, "5101", FIRST)
    site.add("Bert Ulm", "5101", "bert@contoso.com", password="")
    site.import_users(f"{IMPORT}Karl Roth,5104,carl@contoso.com\n")
    has_questions(site, 2)
    misses_call_unseen(site, "5101", SECOND)
    misses_call_unseen(site, "5104", THIRD)
    site.restart_with("", newer())
    site.add_account("bert", "bert@contoso.com")
    for person, caller in [(anna, FIRST), (Person("bert"), SECOND), (carl, THIRD)]:
        has_callers(person, caller)
        owes(person, caller)


def upgrade_with_a_held_import(site: Site) -> None:
    anna, *_, zoe = company(site)
    failure(site, "import", "--replace", save_list(site, "fabrikam.com", "Yusuf Demir", "Vera Ott"))
    misses_call_unseen(site, "5108", FIRST)
    site.restart_with("", newer())
    until("only the held rows wait", lambda: open_kinds(site) == ["mail_domain"])
    users(site, "answer", "--same", "mail_domain")
    assert (site.entry("5101")["mail"], site.entry("5107")["name"]) == ("Berg@fabrikam.com", "Yusuf Demir")
    anna.dials_from(site, "5101")
    zoe.has_no_access()
    has_callers(with_account(site, "vera", "5108"), FIRST)


def questions_in_a_mixed_pair(site: Site) -> None:
    site.grow()
    people = enrol(site)
    with site.files[2].open("a") as config:
        config.write(f'[users]\nfile = "{site.folder}/file.csv"\n')
    site.restart_in_pair(2, PROGRAM)
    raise_questions(site)
    site.restart_in_pair(1, newer())
    people["dora"].is_at("5103")
    people["bert"].has_no_access()
    people["emil"].has_no_access()
    site.restart_in_pair(2, newer())
    is_settled(site, people)


CASES = [upgrade_with_open_questions, upgrade_with_kept_calls, upgrade_with_a_held_import, questions_in_a_mixed_pair]
