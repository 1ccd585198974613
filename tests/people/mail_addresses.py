"""The settings and the API name people by their mail addresses."""

from collections.abc import Callable

from installation import PAGE, Person, Site
from questions import with_account
from rig import accepted, exchange, until

HEADER = "Name,Extension,E-Mail\n"
ANNA, BERT = "Anna Berg,5101,anna@contoso.com\n", "Bert Kern,5102,bert@contoso.com\n"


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
    site.change("5101", user="sip:lenz@contoso.com", mail="lenz@contoso.com")
    site.change("5102", mail="anna@contoso.com")
    until("the name that has passed on is reported", lambda: is_reported("has passed to another person"))
    assert is_front_desk(anna) and not is_front_desk(bert)
    name_front_desk("all")
    until("nothing is reported", lambda: not is_reported("callers_shown_to"))
    assert not is_front_desk(anna)


def api_with_mail_addresses(site: Site) -> None:
    site.import_users(HEADER + ANNA + BERT + "Carl Roth,5103,team@contoso.com\nDora Lenz,5104,team@contoso.com\n")
    site.add_account("anna", "anna@contoso.com")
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


CASES: list[Callable[[Site], None]] = [front_desk_by_mail_address, api_with_mail_addresses]
