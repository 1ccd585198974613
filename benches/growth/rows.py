"""What the benchmark times. A row prepares its data, and returns the work. Its name begins with its route, if it has one."""

import re
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any
from urllib.parse import quote

from company import ANNA, BEN, DESK, LYNC, PAGE, SPARE_PHONES, Company
from gateway import pbx
from rig import PASSWORD, until
from simulated_site import address, line

Work = Callable[[], object]
Prepare = Callable[[Company], Work]
SOON_S = 0.002


@dataclass
class Row:
    name: str
    prepare: Prepare
    # The job itself grows with the site, as an export does.
    is_bulk: bool

    @property
    def is_repeatable(self) -> bool:
        """A change of all people leaves no work for a second one."""
        return not self.is_bulk or self.name.startswith("GET")

    @property
    def is_search(self) -> bool:
        """It searches, sorts or counts a whole list, so its job grows too. It must still answer at once."""
        return bool(re.search(r"[?&](like|search|sort|span)=|^ctl (history|sessions) ", self.name))


ROWS: list[Row] = []


def row(name: str, is_bulk: bool = False) -> Callable[[Prepare], Prepare]:
    def add(prepare: Prepare) -> Prepare:
        ROWS.append(Row(name, prepare, is_bulk))
        return prepare

    return add


def request(name: str, body: object = None, person: int | None = None, is_bulk: bool = False) -> None:
    """A row that needs no preparation. `name` is the method and the path. `person` sends it from the phone page."""
    method, path, *_ = name.split()

    def send(site: Company) -> object:
        return site.page(person, method, path.removeprefix("phone"), body) if person else site.ask(method, path, body)

    row(name, is_bulk)(lambda site: partial(send, site))


def command(site: Company, person: int, do: str, **members: object) -> object:
    return site.page(person, "POST", "/command", {"do": do, **members})


# Pages and lists.

PAGES_AND_LISTS = """
    / /phone /page/page.css /api/openapi.json /livez /readyz /metrics health node cluster links refusals events me
    sessions sessions?like=user1000 sessions?sort=-user users users?like=ma users?sort=-device users/sources
    directory directory?search=ma directory?search=1000 directory?sort=department contacts contacts?search=ma
    history history?kind=takeover history?like=user100017 history/figures history/customers?span=week
    history/customers.csv?span=week accounts access questions front-desk tokens sign-on log-level rehearsal settings
    settings/schema settings/versions settings/countries systems services acceptance webhooks import-progress
"""
for path in PAGES_AND_LISTS.split():
    request(f"GET {path}")
request(f"GET people/{quote(address(BEN))}/access")
for path in ("users.csv", "contacts.csv", "contacts.xlsx", "history.csv", "backup"):
    request(f"GET {path}", is_bulk=True)
request("GET phone/appearances of one phone", person=BEN)
for path in ("me", "sign-on", "renewal", "appearances", "holder", "tokens", "recent", "people", "directory?search=ma"):
    request(f"GET phone/{path}", person=ANNA)
for path in ("phone", "phone/recent", "phone/people", "phone/events?people=true", f"phone/call-back?number={BEN}"):
    request(f"GET {path} at the front desk", person=DESK)
request("POST phone/number", {"text": "(206) 555 0123"}, ANNA)
request("PUT phone/renewal", {}, ANNA)
request("PUT log-level", {"filter": "info"})
request("POST reload")
request("POST nodes/node2/reload")
request("POST mail/test")
request("POST webhooks/crm/test")
request("POST links/pbx/test", {})
request("POST trace", {"who": address(BEN), "for_s": 1})


def command_line(words: str) -> None:
    row(words)(lambda site: partial(site.ctl, *words.split()))


for words in ("ctl status", "ctl check", "ctl sessions user100017", "ctl history user100017", "ctl refusals"):
    command_line(words)


# People and contacts.


def new_user(site: Company) -> dict[str, str]:
    phone = site.spare(1 + next(site.serial) % (SPARE_PHONES // 2))
    return {"user": f"sip:new{next(site.serial)}@contoso.com", "line": line(phone), "device": str(phone)}


def new_contact(site: Company) -> dict[str, object]:
    return {"name": site.name(), "numbers": [site.outside_number()]}


def entry_rows(kind: str, new: Callable[[Company], dict[str, Any]]) -> None:
    def stored(site: Company, fields: dict[str, Any]) -> str:
        site.ask("POST", kind, fields)
        search = f"like={fields['user']}" if kind == "users" else f"search={fields['numbers'][0][1:]}"
        [entry] = site.ask("GET", f"{kind}?{search}")[kind]
        return f"{kind}/{entry['id']}?version={entry['version']}"

    @row(f"POST {kind}")
    def add(site: Company) -> Work:
        return partial(site.ask, "POST", kind, new(site))

    @row(f"PUT {kind}/ID")
    def change(site: Company) -> Work:
        return partial(site.ask, "PUT", stored(site, fields := new(site)), fields | {"title": "Director"})

    @row(f"DELETE {kind}/ID")
    def remove(site: Company) -> Work:
        return partial(site.ask, "DELETE", stored(site, new(site)))


entry_rows("users", new_user)
entry_rows("contacts", new_contact)


def user_file(site: Company) -> bytes:
    return f"sip,line,device,name\n{','.join(new_user(site).values())},{site.name()}".encode()


def import_rows(kind: str, file: Callable[[Company], bytes]) -> None:
    def send(path: str) -> None:
        row(f"POST {path} of one row")(lambda site: partial(site.ask, "POST", path, file(site)))

    send(f"{kind}/import")
    send(f"{kind}/import?dry_run=true")


import_rows("users", user_file)
import_rows("contacts", lambda site: site.contacts_file(1))


@row("POST users/import of one leaver")
def import_leaver(site: Company) -> Work:
    site.ask("POST", "users/import", file := user_file(site))
    return partial(site.ask, "POST", "users/import", file.replace(b"\n", b",enabled\n") + b",false\n")


@row("POST contacts with a shared number, until the phone book has it")
def add_sharer(site: Company) -> Work:
    def add(contact: dict[str, object]) -> None:
        site.ask("POST", "contacts", contact)
        search = f"directory?search={quote(str(contact['name']))}"
        until("the phone book has the contact", lambda: site.ask("GET", search)["total"], every_s=SOON_S)

    add(first := new_contact(site))
    return partial(add, first | {"name": f"{site.name()} {site.name()}"})


@row("GET users/ID")
def show_user(site: Company) -> Work:
    return partial(site.ask, "GET", f"users/{site.ask('GET', 'users?max=1')['users'][0]['id']}")


@row("POST people")
def add_person(site: Company) -> Work:
    return partial(site.ask, "POST", "people", new_user(site) | {"name": site.name()})


@row("POST invitations for one person")
def invite(site: Company) -> Work:
    return partial(site.ask, "POST", "invitations", {"user": address(site.spare(-next(site.serial) % 9 - 9))})


@row("POST phone/invitation")
def accept_invitation(site: Company) -> Work:
    site.ask("POST", "users", user := new_user(site))
    [invitation] = site.ask("POST", "invitations", {"user": user["user"]})["invitations"]
    body = {"token": invitation["link"].rpartition("=")[2], "password": PASSWORD}
    return partial(site.ask, "POST", "phone/invitation", body, "", PAGE)


# Accounts, sign-ins and tokens.


def new_account(site: Company) -> dict[str, str]:
    """Not for a person who acts in the rows, because further sign-ins would displace the first one."""
    user = address(site.random.randrange(LYNC + 1, LYNC + site.people // 2))
    return {"name": f"new{next(site.serial)}", "role": "user", "password": PASSWORD, "user": user}


def added_account(site: Company) -> str:
    site.ask("POST", "accounts", account := new_account(site))
    return account["name"]


def sign_in(site: Company, path: str, name: str) -> str:
    url = PAGE if path.startswith("phone") else ""
    return str(site.ask("POST", path, {"name": name, "password": PASSWORD}, "", url)["token"])


SAME_PASSWORD = {"old": PASSWORD, "new": PASSWORD}
row("POST accounts")(lambda site: partial(site.ask, "POST", "accounts", new_account(site)))
row("PUT accounts/NAME")(lambda site: partial(site.ask, "PUT", f"accounts/{added_account(site)}", {"role": "viewer"}))
row("DELETE accounts/NAME")(lambda site: partial(site.ask, "DELETE", f"accounts/{added_account(site)}"))
row("POST sign-in")(lambda site: partial(sign_in, site, "sign-in", "grace"))
row("DELETE sign-in")(lambda site: partial(site.ask, "DELETE", "sign-in", None, sign_in(site, "sign-in", "grace")))
row("PUT me/password")(
    lambda site: partial(site.ask, "PUT", "me/password", SAME_PASSWORD, sign_in(site, "sign-in", "grace"))
)
row("POST phone/sign-in")(lambda site: partial(sign_in, site, "phone/sign-in", added_account(site)))
request(f"DELETE people/{quote(address(LYNC))}/access")


@row("DELETE access/NAME")
def end_sign_ins(site: Company) -> Work:
    sign_in(site, "sign-in", "grace")
    return partial(site.ask, "DELETE", "access/grace")


def with_new_sign_in(method: str, path: str, body: object = None) -> None:
    @row(f"{method} {path}")
    def send(site: Company) -> Work:
        return partial(site.ask, method, path, body, sign_in(site, "phone/sign-in", added_account(site)), PAGE)


with_new_sign_in("DELETE", "phone/sign-in")
with_new_sign_in("PUT", "phone/password", SAME_PASSWORD)


def new_token(site: Company, scope: str, path: str = "tokens") -> Any:
    body = {"name": f"token {next(site.serial)}", "scope": scope}
    return site.ask("POST", path, body) if path == "tokens" else site.page(ANNA, "POST", "/tokens", body)


row("POST tokens")(lambda site: partial(new_token, site, "read"))
row("DELETE tokens/ID")(lambda site: partial(site.ask, "DELETE", f"tokens/{new_token(site, 'read')['id']}"))
row("POST phone/tokens")(lambda site: partial(new_token, site, "dial", "phone/tokens"))
row("DELETE phone/tokens/ID")(
    lambda site: partial(site.page, ANNA, "DELETE", f"/tokens/{new_token(site, 'dial', 'phone/tokens')['id']}")
)
row("GET phone/call-events")(
    lambda site: partial(site.ask, "GET", "phone/call-events", None, new_token(site, "events")["token"], PAGE)
)


# Calls, and the phone page.


def is_idle(view: Any) -> bool:
    return view["status"] == "ready" and not view["calls"]


def call_and_end(site: Company, dial: Work) -> None:
    dial()
    [call] = site.until_page(BEN, lambda view: view["calls"])["calls"]
    command(site, BEN, "end", call=call["id"])


@row("POST phone/command to call, and to end")
def dial_on_page(site: Company) -> Work:
    site.until_page(BEN, is_idle)
    return partial(call_and_end, site, partial(command, site, BEN, "call", number=site.outside_number()))


@row("POST phone/dial and the end on the page")
def dial_by_program(site: Company) -> Work:
    site.until_page(BEN, is_idle)
    body, token = {"number": site.outside_number(), "user": address(BEN)}, new_token(site, "dial")["token"]
    return partial(call_and_end, site, partial(site.ask, "POST", "phone/dial", body, token, PAGE))


row("POST phone/command to add a favourite")(
    lambda site: partial(command, site, BEN, "add_favourite", number=site.outside_number())
)
row("POST phone/command to forward")(lambda site: partial(command, site, ANNA, "forward", number=site.outside_number()))


@row("PUT phone/contact")
def name_number(site: Company) -> Work:
    return partial(site.page, BEN, "PUT", "/contact", {"number": f"tel:{site.outside_number()}", "name": site.name()})


@row("PUT phone/appearance")
def choose_phone(site: Company) -> Work:
    other = ANNA if site.page(ANNA, "GET")["device"] != str(ANNA) else site.spare(0)
    return partial(site.page, ANNA, "PUT", "/appearance", {"line": line(other), "device": str(other)})


@row("PUT phone/holder")
def take_shared_phone(site: Company) -> Work:
    phone = site.spare(SPARE_PHONES - next(site.shared_phones))
    tokens: list[str] = []

    def has_settled() -> bool:
        return bool(site.ask("GET", "phone", None, tokens[-1], PAGE)["status"] != "connecting")

    for _ in range(2):
        site.ask("POST", "users", user := new_user(site) | {"line": line(phone), "device": str(phone)})
        site.ask("POST", "accounts", account := new_account(site) | {"user": user["user"]})
        tokens.append(sign_in(site, "phone/sign-in", account["name"]))
        until("the page has settled", has_settled)
    return partial(site.ask, "PUT", "phone/holder", {}, tokens[-1], PAGE)


@row("Lync calls, and ends")
def dial_in_lync(site: Company) -> Work:
    def call_and_end() -> None:
        site.lync.do("call", number=f"tel:{site.outside_number()}")
        until("Lync shows the call", site.lync.view, every_s=SOON_S)
        site.lync.do("end", call=next(iter(site.lync.view())))

    until("Lync shows no call", lambda: not site.lync.view(), every_s=SOON_S)
    return call_and_end


@row("a call is missed, until its first webhook")
def miss_call(site: Company) -> Work:
    def miss() -> None:
        caller = site.miss_call(site.spare(-1))
        until("the CRM has the call", lambda: site.crm.events("ringing", number=caller), every_s=SOON_S)

    site.crm.by_id.clear()
    return miss


def call_back(site: Company) -> dict[str, object]:
    caller = site.miss_call(BEN)
    # The front desk lists it when its record is stored, which waits until the call is certainly lost.
    for phone in (BEN, DESK):
        site.until_page(phone, lambda view: caller in str(view["missed"]))
    return {"number": f"tel:{caller}", "at_ms": int(time.time() * 1000)}


row("POST phone/done")(lambda site: partial(site.page, BEN, "POST", "/done", call_back(site)))


@row("POST phone/not-reached")
def not_reached(site: Company) -> Work:
    site.page(BEN, "POST", "/done", done := call_back(site))
    return partial(site.page, BEN, "POST", "/not-reached", done)


@row("POST phone/call-back until its mail")
def take_message(site: Company) -> Work:
    if site.page(DESK, "GET")["calls"]:
        pbx("hangup", device=str(DESK))
        site.until_page(DESK, is_idle)
    pbx("ring", device=str(DESK), **{"from": site.outside_number()})
    pbx("answer", device=str(DESK))
    [call] = site.until_page(DESK, lambda view: [call["state"] for call in view["calls"]] == ["talking"])["calls"]
    text = f"message {next(site.serial)}."

    def take() -> None:
        site.page(DESK, "POST", "/call-back", {"call": call["id"], "number": str(LYNC), "text": text})
        until("the mail has arrived", lambda: site.mail.mails(text), every_s=SOON_S)

    return take


# Work for all. These rows run once, and last, because they change the site.

row("POST phone/done-all", is_bulk=True)(
    lambda site: partial(site.page, DESK, "POST", "/done-all", {"at_ms": int(time.time() * 1000)})
)
request("POST invitations for all", {}, is_bulk=True)
row("POST users/import with a new mail domain", is_bulk=True)(
    lambda site: partial(site.ask, "POST", "users/import", site.people_file("fabrikam.com"))
)
row("POST contacts/import", is_bulk=True)(
    lambda site: partial(site.ask, "POST", "contacts/import", site.contacts_file(site.people // 2))
)
row("POST restore", is_bulk=True)(lambda site: partial(site.ask, "POST", "restore", site.ask("GET", "backup")))

# Each route without a row, below the reason.
NOT_TIMED = {
    "`chaos goals` times the move of all sessions": """
        POST drain, DELETE drain, POST switchover, POST nodes/N/drain, DELETE nodes/N/drain, POST nodes/N/switchover,
        POST rehearsal, POST turn, DELETE turn, POST settings, POST settings/versions/ID/restore""",
    "it needs a pair from `lyncpin init`, and reads no record of people": """
        POST feature-level, POST voters, DELETE voters/ID, POST join-tokens, GET balancer, PUT certificate,
        DELETE certificate, GET authority, GET recovery-key, POST recovery-key, PUT recovery-key/ID,
        GET settings/versions/ID, POST settings/check, POST settings/try-number""",
    "it waits for a phone system, a person or a provider": """
        POST settings/test-link, POST settings/list-queues, POST settings/test-directory, POST settings/test-sign-on,
        GET links/L/extensions, POST links/L/call, POST links/L/caller-test, POST links/L/recording, POST acceptance,
        DELETE acceptance, POST /, POST /phone, POST sign-on, PUT sign-on, POST phone/sign-on, PUT phone/sign-on,
        DELETE people/USER/binding""",
    "only a change of a fifth of all people leads to questions": "POST questions",
}
