"""A phone gains a person, and the settings and the API name people by their mail addresses."""

import subprocess
import time
from collections.abc import Callable
from urllib.request import Request, urlopen

from installation import PAGE, Person, Site
from questions import users, with_account
from rig import PASSWORD, accepted, exchange, until

HEADER = "Name,Extension,E-Mail\n"
ANNA, BERT = "Anna Berg,5101,anna@contoso.com\n", "Bert Kern,5102,bert@contoso.com\n"
FIRST, SECOND = "+15035550101", "+15035550102"


def call_backs(person: Person) -> list[str]:
    return sorted(call["number"].removeprefix("tel:") for call in person.page()["recent"] if call["is_pending"])


def monitoring_clients(site: Site, device: str) -> list[str]:
    return [
        one["client"]
        for one in site.admin("GET", "sessions")["sessions"]
        if one["device"] == device and one["monitors"]
    ]


def misses_call_unseen(site: Site, device: str, caller: str, while_ringing: Callable[[], None] | None = None) -> None:
    """The phone has no page, so only the site's stream of events shows that its call is recorded."""
    token = site.admin("POST", "tokens", {"name": caller[1:], "scope": "events"})["token"]
    request = Request(f"{PAGE}/api/v1/phone/call-events", headers={"Authorization": f"Bearer {token}"})
    with urlopen(request, timeout=30) as events:
        until("only a watch has the phone", lambda: monitoring_clients(site, device) == ["watch"])
        site.phone_system(op="ring", device=device, **{"from": caller})
        until("it rings", lambda: b"call.ringing" in events.readline())
        if while_ringing:
            while_ringing()
        site.phone_system(op="hangup", device=caller)
        until("it has ended", lambda: b"call.ended" in events.readline())


def colleague_at_the_desk_of_a_leaver(site: Site) -> None:
    site.configure({"calls": {"watch": False, "list": "full"}})
    site.import_users(HEADER + ANNA + BERT)
    anna, bert = with_account(site, "anna", "5101"), with_account(site, "bert", "5102")
    anna.misses_call(site, "5101", FIRST)
    her_entry = site.entry("5101")
    site.import_users(HEADER + BERT.replace("5102", "5101"))
    anna.has_no_access()
    bert.misses_call(site, "5101", SECOND)
    until("he owes the call-back", lambda: call_backs(bert) == [SECOND])
    site.import_users(HEADER + ANNA.replace("5101", "5103"))
    anna.is_at("5103")
    assert site.entry("5103")["user"] == her_entry["user"]
    assert (anna.callers(), bert.callers()) == ([FIRST], [SECOND])


def card_with_a_phone_in_use(site: Site) -> None:
    """The two share the phone at first. Then a third person comes, and Anna has left."""
    site.configure({"calls": {"watch": False, "list": "full"}})
    site.import_users(HEADER + ANNA + BERT + "Carl Roth,5103,carl@contoso.com\n")
    anna = with_account(site, "anna", "5101")
    carls_address = site.entry("5103")["user"]
    anna.is_at("5101")
    site.change("5102", device="5101", line="tel:5101")
    anna.has_no_access()
    misses_call_unseen(site, "5101", FIRST)
    users(site, "answer", "--colleague", "shared_phone")
    until("she owes the call-back", lambda: call_backs(anna) == [FIRST])
    site.change("5103", device="5101", line="tel:5101")
    anna.has_no_access()
    misses_call_unseen(site, "5101", SECOND)
    users(site, "answer", "--successor", "shared_phone")
    site.admin("POST", "accounts", {"name": "carl", "role": "user", "password": PASSWORD, "user": carls_address})
    carl = Person("carl")
    until("he owes the call-back", lambda: call_backs(carl) == [SECOND])
    anna.has_no_access()


def calls_while_a_row_waits(site: Site) -> None:
    site.configure({"calls": {"watch": False, "list": "full"}})
    row = "sip,line,device,name\ndesk@contoso.com,tel:5101,5101,{}\n"
    site.use_table("file", row.format("Ana Berg"))
    anna = with_account(site, "anna", "5101")
    anna.is_at("5101")
    site.save_users_file(row.format("Anna Berg"))
    anna.loses_access()
    misses_call_unseen(site, "5101", FIRST)
    site.answer(same="Berg")
    until("she owes the call-back", lambda: call_backs(anna) == [FIRST])
    site.save_users_file(row.format("Dora Lenz"))
    anna.loses_access()
    misses_call_unseen(site, "5101", SECOND)
    site.answer()
    dora = with_account(site, "dora", "5101")
    until("her successor owes the call-back", lambda: call_backs(dora) == [SECOND])
    assert dora.callers() == [SECOND]
    site.admin("POST", "questions", {"undo": site.admin("GET", "questions")["answered"][0]["id"]})
    site.save_users_file(row.format("Anna Berg"))
    until("the undo has returned the call-back", lambda: SECOND in call_backs(anna))


def calls_at_a_new_phone_and_during_the_answer(site: Site) -> None:
    def answer_slowly() -> None:
        site.answer()
        time.sleep(1)  # A watch that ends with its question would be gone by then.

    site.configure({"calls": {"watch": False, "list": "full"}})
    site.import_users(HEADER + ANNA)
    with_account(site, "anna", "5101")
    site.import_users(HEADER + "Anna Kurz,5103,anna@contoso.com\n")
    misses_call_unseen(site, "5103", FIRST)
    site.answer()
    kurz = with_account(site, "kurz", "5103")
    until("she owes the call-back", lambda: call_backs(kurz) == [FIRST])
    site.import_users(HEADER + "Dora Lenz,5103,dora@contoso.com\n")
    kurz.loses_access()
    misses_call_unseen(site, "5103", SECOND, answer_slowly)
    dora = with_account(site, "dora", "5103")
    until("her successor owes the call-back", lambda: call_backs(dora) == [SECOND])
    assert [call["result"] for call in dora.page()["recent"]] == ["missed"]


def many_newcomers_and_a_leaver_whose_row_stays(site: Site) -> None:
    def table(*names: str) -> str:
        rows = [f"{name}{n}@contoso.com,tel:510{n},510{n},{name}{n}\n" for name in names for n in (1, 2, 3)]
        return "sip,line,device,name\n" + "".join(rows)

    site.use_table("file", table("kim"))
    people = [with_account(site, f"kim{n}", f"510{n}") for n in (1, 2, 3)]
    site.save_users_file(table("kim", "lee"))
    until("the status reports it", lambda: "held back" in str(site.admin("GET", "health")["problems"]))
    people[0].is_at("5101")
    assert "lee1" not in users(site, "list")
    users(site, "answer", "--successor", "shared_phone")
    site.admin(
        "POST", "accounts", {"name": "again", "role": "user", "password": PASSWORD, "user": "sip:kim1@contoso.com"}
    )
    assert "in_doubt" in str(exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": "again", "password": PASSWORD}))


def many_shared_phones_hold_an_import_back(site: Site) -> None:
    def table(name: str) -> str:
        return "sip,line,device,name\n" + "".join(
            f"{name}{n}@contoso.com,tel:510{n},510{n},{name}{n}\n" for n in (1, 2, 3)
        )

    site.import_users(table("kim"))
    people = [with_account(site, f"kim{n}", f"510{n}") for n in (1, 2, 3)]
    successors = site.folder / "next.csv"
    successors.write_text(table("lee"))
    try:
        raise AssertionError(users(site, "import", str(successors)))
    except subprocess.CalledProcessError as refusal:
        assert refusal.returncode == 1 and "held back" in refusal.stderr, refusal.stderr
    assert "lee1" not in users(site, "list")
    people[0].is_at("5101")
    until("the status reports it", lambda: "held back" in site.ctl("status").stdout)
    users(site, "import", "--successor", "shared_phone", str(successors))
    assert site.entry("5101")["name"] == "lee1"
    people[0].has_no_access()


def shared_phones_in_an_import(site: Site) -> None:
    site.import_users(HEADER + ANNA + BERT + "Carl Roth,5103,carl@contoso.com\n")
    anna = with_account(site, "anna", "5101")
    result = site.import_users(HEADER + BERT.replace("5102", "5101"), "colleague=shared_phone")
    assert (result["questions_count"], result["unanswered_count"]) == (1, 0), result
    anna.is_at("5101")
    table = HEADER + "Carl Roth,5101,carl@contoso.com\n"
    preview = site.import_users(table, "dry_run=true&successor=all")
    [question] = preview["questions"]
    assert "Anna Berg" in question["before"] and preview["unanswered_count"] == 1, preview
    site.import_users(table, f"successor={question['id']}")
    assert site.admin("GET", "accounts") == [] and site.admin("GET", "questions")["questions"] == []


def restore_with_open_questions(site: Site) -> None:
    site.import_users(HEADER + ANNA + BERT + "Carl Roth,5103,carl@contoso.com\n")
    with_account(site, "anna", "5101")
    with_account(site, "carl", "5103")
    site.import_users(HEADER + BERT.replace("5102", "5101") + "Dora Lenz,5103,dora@contoso.com\n")
    asked = site.admin("GET", "questions")["questions"]
    site.lose_machine()
    site.restore()
    assert len(asked) == 2 and site.admin("GET", "questions")["questions"] == asked
    users(site, "answer", "--successor", "phone", "--colleague", "shared_phone")
    site.restore()
    assert site.entry("5103")["name"] == "Dora Lenz" and site.admin("GET", "questions")["questions"] == []


def restore_after_a_wrong_answer(site: Site) -> None:
    table = "sip,line,device,name\nanna@contoso.com,tel:5101,5101,{}\n"
    site.use_table("file", table.format("Anna Berg"))
    with_account(site, "anna", "5101").page("POST", "/command", {"do": "add_favourite", "number": FIRST})
    assert site.ctl("backup", str(site.folder / "backup")).returncode == 0
    site.save_users_file(table.format("Anna Roth"))
    site.answer()
    too_early = site.restore("--also-removed")
    assert too_early.returncode == 1 and "correct the user list" in too_early.stdout, too_early
    site.save_users_file(table.format("Anna Berg"))
    assert "--also-removed" in site.restore().stdout and site.admin("GET", "accounts") == []
    restored = site.restore("--also-removed")
    assert restored.returncode == 0 and "--also-removed" not in restored.stdout, restored
    anna = Person("anna")
    anna.is_at("5101")
    assert [one["id"] for one in anna.page("GET", "/people")["favourites"]] == [FIRST]


def restore_of_a_leaver_at_a_phone_in_use(site: Site) -> None:
    site.add("Anna Berg", "5101", "anna@contoso.com")
    Person("5101").is_at("5101")
    assert site.ctl("backup", str(site.folder / "backup")).returncode == 0
    site.remove("5101")
    site.use_table("file", "sip,line,device,name\nbert@contoso.com,tel:5101,5101,Bert Kern\n")
    site.restore("--also-removed")
    assert "in_doubt" in str(exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": "5101", "password": PASSWORD}))


def front_desk_by_mail_address(site: Site) -> None:
    def is_front_desk(person: Person) -> bool:
        return "Carl Roth" in [one["name"] for one in person.page("GET", "/people")["colleagues"]]

    def is_reported(text: str) -> bool:
        return text in str(site.admin("GET", "health")["problems"])

    def name_front_desk(*names: str) -> None:
        site.configure(
            {"phone_page": site.admin("GET", "settings")["sections"]["phone_page"] | {"callers_shown_to": names}}
        )

    site.import_users(HEADER + ANNA + BERT)
    site.import_users("Name,Extension,Department\nCarl Roth,5103,Sales\n")
    anna, bert = with_account(site, "anna", "5101"), with_account(site, "bert", "5102")
    name_front_desk("Anna@contoso.com", "ana@contoso.com")
    until("she is the front desk", lambda: is_front_desk(anna))
    until("the typing error is reported", lambda: is_reported("ana@contoso.com fits no person"))
    site.import_users(HEADER + "Anna Lenz,5101,anna@contoso.com\n")
    site.answer(same="Anna")
    site.change("5101", user="sip:lenz@contoso.com", mail="lenz@contoso.com")
    site.change("5102", mail="anna@contoso.com")
    until("the name that has passed on is reported", lambda: is_reported("has passed to another person"))
    assert is_front_desk(anna) and not is_front_desk(bert)
    name_front_desk("all")
    until("nothing is reported", lambda: not is_reported("callers_shown_to"))
    assert not is_front_desk(anna)


def api_with_mail_addresses(site: Site) -> None:
    site.import_users(HEADER + ANNA + BERT + "Carl Roth,5103,team@contoso.com\nDora Lenz,5104,team@contoso.com\n")
    site.admin("POST", "accounts", {"name": "anna", "role": "user", "password": PASSWORD, "user": "anna@contoso.com"})
    anna = Person("anna")
    crm = site.admin("POST", "tokens", {"name": "crm", "scope": "dial"})["token"]
    dial = f"{PAGE}/api/v1/phone/dial"
    accepted("POST", dial, {"number": "bert@contoso.com", "user": "Anna@contoso.com"}, crm)
    assert [(call["calling"], call["called"]) for call in site.phone_system(op="calls")["calls"]] == [("5101", "5102")]
    assert "unknown_user" in str(exchange("POST", dial, {"number": "5102", "user": "team@contoso.com"}, crm))
    assert exchange("POST", dial, {"number": "5103", "user": "bert@contoso.com"}, anna.token)[0] == 403
    assert site.admin("POST", "invitations", {"user": "bert@contoso.com"})["invitations"][0]["device"] == "5102"
    plan = site.admin(
        "POST", "acceptance", {"phones": ["anna@contoso.com", "bert@contoso.com", "5103"], "dry_run": True}
    )
    assert "the phones 5101" in plan["says"], plan
    site.admin("DELETE", "people/anna@contoso.com/access")
    anna.has_no_access()


CASES: list[Callable[[Site], None]] = [
    colleague_at_the_desk_of_a_leaver,
    card_with_a_phone_in_use,
    calls_while_a_row_waits,
]
CASES += [calls_at_a_new_phone_and_during_the_answer, many_newcomers_and_a_leaver_whose_row_stays]
CASES += [many_shared_phones_hold_an_import_back, shared_phones_in_an_import, restore_with_open_questions]
CASES += [
    restore_after_a_wrong_answer,
    restore_of_a_leaver_at_a_phone_in_use,
    front_desk_by_mail_address,
    api_with_mail_addresses,
]
