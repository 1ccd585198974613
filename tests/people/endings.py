"""Crosses every kind of credential with every way in which access ends, at every entrance of a pair.

Each ending gets a person of its own, who has all credentials that an account of that kind can have. It names those that
end. All others must still work.
"""

import functools
import secrets
import subprocess
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import domain
import lync
from credentials import (
    ADMIN_PORT,
    SIP_PORT,
    Bearer,
    Credential,
    FrontDesk,
    FrontEnd,
    Invitation,
    Lync,
    Password,
    Route,
    ask,
    guarded_routes,
    send,
)
from installation import ADMIN, PAGE, Site
from providers import OidcProvider
from rig import NODES, PASSWORD, PROGRAM, Lab, accepted, insist, until
from single_sign_on import PAGES, at_admin_page, settings, sign_on

NEW_PASSWORD = "An0ther long password"
PHONE_SIGN_IN, ADMIN_SIGN_IN = "/api/v1/phone/sign-in", "/api/v1/sign-in"
ME, PHONE_ME = ("GET", "/api/v1/me"), ("GET", "/api/v1/phone/me")
PROBES = {"dial": ("POST", "/api/v1/phone/dial"), "events": ("GET", "/api/v1/phone/call-events"), "read": ME}

TOKENS = {"dial token", "events token"}
PHONE = {"phone page", *TOKENS}
OPEN = {*PHONE, "admin page"}
PASSWORDS = {"phone password", "admin password"}
LISTED = {"Lync", "front desk"}
ALL = {*OPEN, *PASSWORDS, *LISTED, "invitation"}
SITE_TOKENS = {f"site's {scope} token" for scope in PROBES}


@dataclass
class Subject:
    """One person. `source`: "entered", "file" or "domain". `account`: "local", "provider", "domain" or "none"."""

    office: "Office"
    phone: str
    source: str
    account: str
    credentials: dict[str, Credential] = field(default_factory=dict)
    ids: dict[str, str] = field(default_factory=dict)

    @property
    def name(self) -> str:
        """Unlike that of any colleague."""
        letters = "".join("bdfgklmnpr"[int(digit)] + "aeiou"[int(digit) % 5] for digit in self.phone[2:])
        return f"{letters}ra {letters[::-1]}sen".title()

    @property
    def log_on(self) -> str:
        return f"p{self.phone}"

    @property
    def mail(self) -> str:
        return f"{self.log_on}@contoso.test"

    @property
    def sip(self) -> str:
        return f"sip:{self.mail}"

    def row(self, status: str = "active", licensed: str = "true") -> str:
        return f"{self.sip},tel:{self.phone},{self.phone},{self.name},{status},{licensed}\n"

    def token(self, kind: str, node: int = 1) -> str:
        credential = self.credentials[kind]
        assert isinstance(credential, Bearer)
        return credential.tokens[node]

    def send(self, kind: str, method: str, path: str, body: object = None) -> None:
        accepted(method, f"{ADMIN}{path}", body, self.token(kind))


@dataclass
class Ending:
    """`undo` reverts the cause. Of the ended credentials, only those in `returns` then work again."""

    name: str
    source: str
    account: str
    act: Callable[[Subject], object]
    ends: set[str]
    undo: Callable[[Subject], object] | None = None
    returns: set[str] = field(default_factory=set)


@functools.cache
def front_end() -> FrontEnd:
    lync.PORT = 5068
    return FrontEnd()


class Office(Lab):
    """A pair with entered people, a users file, a real domain, a provider of single sign-on, and Lync."""

    HEADER = "sip,line,device,name,status,licensed\n"

    def __init__(self, site: Site, endings: list[Ending]) -> None:
        super().__init__("active_directory/lab", "plain")
        address, folder = self.read().split()
        self.site, self.folder = site, Path(folder)
        self.subjects = [Subject(self, str(phone), one.source, one.account) for phone, one in enumerate(endings, 5150)]
        self.provider = OidcProvider(site, PAGES)
        self.in_file = {one.phone: one.row() for one in self.subjects if one.source == "file"}
        self.entered = {one.phone: one.row() for one in self.subjects if one.source == "entered"}
        for one in self.subjects:
            self.provider.set_account(one.log_on, email=one.mail, roles=["lyncpin-operator"])
            if one.source == "domain":
                phone, mail = f"--telephone-number={one.phone}", f"--mail-address={one.mail}"
                self.samba("add", one.log_on, domain.PASSWORD, "--userou=OU=People", phone, mail)
            elif one.account == "domain":
                self.samba("add", one.log_on, domain.PASSWORD)

        site.grow()
        (site.folder / "file.csv").write_text(self.table(self.in_file))
        for node in NODES:
            with site.files[node].open("a") as file:
                file.write(f'[users]\nfile = "{site.folder}/file.csv"\n')
            site.restart_in_pair(node, PROGRAM)
        self.import_entered()
        directory = {
            "servers": [f"ldaps://{address}"],
            "user": "reader@contoso.test",
            "password_file": {"text": domain.PASSWORD},
            "authorities": {"text": (self.folder / "ca.pem").read_text()},
            "operator_group": "CONTOSO\\Domain Users",
            "lync": False,
            "line": "telephoneNumber",
            "poll_s": 1,
        }
        page = site.admin("GET", "settings")["sections"]["phone_page"]
        sections = {
            "active_directory": directory,
            "sip": {"listen": [f"tcp://0.0.0.0:{SIP_PORT}"], "trusted_peers": ["127.0.0.0/8"]},
            "phone_page": page | {"callers_shown_to": [one.mail for one in self.subjects]},
        }
        site.configure(sections | settings(self.provider))
        until("the pair is whole", site.may_lose_node)

    def samba(self, *arguments: str) -> None:
        tool = ["chroot", str(self.folder.parent), "samba-tool", "user"]
        configuration = f"--configfile=/{self.folder.name}/smb.conf"
        subprocess.run([*tool, *arguments, configuration], check=True, stdout=subprocess.DEVNULL)

    def table(self, rows: dict[str, str]) -> str:
        """The lobby keeps a table from becoming empty."""
        phone = "5148" if rows is self.in_file else "5149"
        return f"{self.HEADER}sip:lobby{phone}@contoso.test,tel:{phone},{phone},,active,true\n" + "".join(rows.values())

    def import_entered(self, query: str = "") -> None:
        self.site.import_users(self.table(self.entered), query)

    def publish(self, one: Subject, row: str) -> None:
        """Replaces the person's row in its source. An empty one removes it."""
        (self.in_file if one.source == "file" else self.entered)[one.phone] = row
        if one.source == "file":
            self.site.save_users_file(self.table(self.in_file))
        else:
            self.import_entered("replace=true")

    def equip(self, one: Subject) -> None:
        site, own = self.site, one.credentials
        machine_tokens = {node: site.token(node) for node in NODES}
        if one.account == "none":
            own["machine's token"] = Bearer(machine_tokens, ME, one.sip)
            for scope, probe in PROBES.items():
                created = site.admin("POST", "tokens", {"name": f"{scope} {one.phone}", "scope": scope})
                own[f"site's {scope} token"], one.ids[scope] = Bearer(created["token"], probe), created["id"]
            return

        until(
            f"{one.sip} is listed", lambda: one.sip in [entry["user"] for entry in site.admin("GET", "users")["users"]]
        )
        if one.account == "provider":
            phone_token = sign_on(self.provider, one.log_on)[1]["token"]
            admin_token = at_admin_page(self.provider, one.log_on)
        else:
            if one.account == "local":
                site.add_account(one.log_on, one.sip)
                linked = {"name": f"boss{one.phone}", "role": "administrator", "password": PASSWORD, "user": one.sip}
                site.admin("POST", "accounts", linked)
            names = [one.log_on, f"boss{one.phone}" if one.account == "local" else one.log_on]
            password = PASSWORD if one.account == "local" else domain.PASSWORD
            phone, admin = Password(PHONE_SIGN_IN, names[0], password), Password(ADMIN_SIGN_IN, names[1], password)
            own["phone password"], own["admin password"] = phone, admin
            phone_token, admin_token = phone.token(), admin.token()
        own["phone page"], own["admin page"] = Bearer(phone_token, PHONE_ME), Bearer(admin_token, ME, one.sip)
        for scope in ("dial", "events"):
            created = insist("POST", f"{PAGE}/api/v1/phone/tokens", {"name": scope, "scope": scope}, phone_token)
            own[f"{scope} token"], one.ids[scope] = Bearer(created["token"], PROBES[scope]), created["id"]
        if one.account == "local":
            [invited] = site.admin("POST", "invitations", {"user": one.sip})["invitations"]
            own["invitation"] = Invitation(invited["link"].partition("#invitation=")[2])
        own["Lync"] = Lync(front_end(), one.sip, site.entry(one.phone)["line"])
        own["front desk"] = FrontDesk(machine_tokens, one.sip)


def remove_on_card(one: Subject) -> None:
    one.office.site.remove(one.phone)
    del one.office.entered[one.phone]


def add_namesake(one: Subject) -> None:
    one.office.site.add(one.name, one.phone, one.sip, password="")
    one.office.entered[one.phone] = one.row()


def tick(one: Subject, may_sign_in: bool) -> None:
    one.office.site.change(one.phone, is_licensed=may_sign_in)


def type_over(one: Subject) -> None:
    one.office.site.change(one.phone, name="Vera Stein")
    one.office.entered[one.phone] = one.row().replace(one.name, "Vera Stein")


def publish(row: Callable[[Subject], str]) -> Callable[[Subject], None]:
    return lambda one: one.office.publish(one, row(one))


def admin(method: str, path: str, body: object = None) -> Callable[[Subject], object]:
    """`path` may name the person's attributes, as in `{one.phone}`."""
    return lambda one: one.office.site.admin(method, path.format(one=one), body)


def by(kind: str, method: str, path: str, body: object = None) -> Callable[[Subject], None]:
    return lambda one: one.send(kind, method, path.format(one=one), body)


def samba(verb: str, *options: str) -> Callable[[Subject], None]:
    return lambda one: one.office.samba(verb, one.log_on, *options)


def use_single_sign_on(one: Subject) -> None:
    assert sign_on(one.office.provider, one.log_on)[0] == 200


def use_domain_account(one: Subject) -> None:
    one.office.samba("add", one.log_on, domain.PASSWORD)
    Password(PHONE_SIGN_IN, f"CONTOSO\\{one.log_on}", domain.PASSWORD).token()


def let_access_last(seconds: int) -> Callable[[Subject], None]:
    return lambda one: one.office.site.configure(settings(one.office.provider, access_s=seconds))


def revoke_site_tokens(one: Subject) -> None:
    for token in one.ids.values():
        one.office.site.admin("DELETE", f"tokens/{token}")


def replace_machine_tokens(one: Subject) -> None:
    for node in NODES:
        one.office.site.token_files[node].write_text(secrets.token_urlsafe(32))


LEAVER, BLOCKED = publish(partial(Subject.row, status="terminated")), publish(partial(Subject.row, licensed="false"))
WITHOUT_ROW, WITH_ROW = publish(lambda _: ""), publish(Subject.row)
PASSWORD_CHANGE = {"old": PASSWORD, "new": NEW_PASSWORD}
NEW = {"password": NEW_PASSWORD}
OF_PHONE_PASSWORD = {*PHONE, "phone password", "invitation"}
OF_ADMIN_PASSWORD = {"admin page", "admin password"}
# A role from the domain or the provider depends on no person in the user list. Only they can withdraw it.
OF_PERSON = {*PHONE, "phone password", "Lync"}
ENDINGS = [
    Ending("removed on the card", "entered", "local", remove_on_card, ALL, add_namesake, {"Lync"}),
    Ending("removed by an import", "entered", "local", WITHOUT_ROW, ALL),
    Ending("removed, with single sign-on", "entered", "provider", remove_on_card, {*PHONE, *LISTED}),
    Ending("a successor is typed over", "entered", "local", type_over, ALL - {"Lync"}),
    Ending("missing from the users file", "file", "local", WITHOUT_ROW, ALL, WITH_ROW, ALL - {"admin page"}),
    Ending(
        "May sign in is cleared",
        "entered",
        "local",
        partial(tick, may_sign_in=False),
        ALL - {"front desk"},
        partial(tick, may_sign_in=True),
        {*PASSWORDS, "Lync"},
    ),
    Ending("a leaver's status in an import", "entered", "local", LEAVER, ALL, WITH_ROW, {*PASSWORDS, *LISTED}),
    Ending("a leaver's status in the file", "file", "local", LEAVER, ALL, WITH_ROW, {*PASSWORDS, *LISTED}),
    Ending("blocked in the file", "file", "local", BLOCKED, ALL - {"front desk"}, WITH_ROW, {*PASSWORDS, "Lync"}),
    Ending("blocked, with single sign-on", "entered", "provider", BLOCKED, {*PHONE, "Lync"}, WITH_ROW, {"Lync"}),
    Ending(
        "blocked, with a domain account", "entered", "domain", BLOCKED, OF_PERSON, WITH_ROW, {"phone password", "Lync"}
    ),
    Ending("End all", "entered", "local", admin("DELETE", "people/{one.mail}/access"), {*OPEN, "invitation"}),
    Ending("End all, with single sign-on", "entered", "provider", admin("DELETE", "people/{one.mail}/access"), OPEN),
    Ending("End all, with a domain account", "domain", "domain", admin("DELETE", "people/{one.mail}/access"), OPEN),
    Ending("a password is set", "entered", "local", admin("PUT", "accounts/{one.log_on}", NEW), OF_PHONE_PASSWORD),
    Ending(
        "an admin password is set", "entered", "local", admin("PUT", "accounts/boss{one.phone}", NEW), OF_ADMIN_PASSWORD
    ),
    Ending(
        "she changes her password",
        "entered",
        "local",
        by("phone page", "PUT", "/api/v1/phone/password", PASSWORD_CHANGE),
        OF_PHONE_PASSWORD - {"phone page"},
    ),
    Ending("her account is removed", "entered", "local", admin("DELETE", "accounts/{one.log_on}"), OF_PHONE_PASSWORD),
    Ending(
        "her admin account is removed",
        "entered",
        "local",
        admin("DELETE", "accounts/boss{one.phone}"),
        OF_ADMIN_PASSWORD,
    ),
    Ending(
        "she signs out of the phone page", "entered", "local", by("phone page", "DELETE", PHONE_SIGN_IN), {"phone page"}
    ),
    Ending(
        "she signs out of the admin page", "entered", "local", by("admin page", "DELETE", ADMIN_SIGN_IN), {"admin page"}
    ),
    Ending(
        "she revokes a token",
        "entered",
        "local",
        by("phone page", "DELETE", "/api/v1/phone/tokens/{one.ids[events]}"),
        {"events token"},
    ),
    Ending("she begins to use single sign-on", "entered", "local", use_single_sign_on, OF_PHONE_PASSWORD),
    Ending("she begins to use a domain account", "entered", "local", use_domain_account, OF_PHONE_PASSWORD),
    Ending(
        "her single sign-on is forgotten", "entered", "provider", admin("DELETE", "people/{one.mail}/binding"), PHONE
    ),
    Ending("disabled in the domain", "domain", "domain", samba("disable"), ALL, samba("enable"), {*PASSWORDS, *LISTED}),
    Ending(
        "disabled, but listed here",
        "entered",
        "domain",
        samba("disable"),
        {*OPEN, *PASSWORDS},
        samba("enable"),
        PASSWORDS,
    ),
    Ending("deleted in the domain", "domain", "domain", samba("delete"), ALL),
    # Samba accepts the former password for an hour. `domain.former_password_lasts_an_hour` continues from here.
    Ending("a new domain password", "domain", "domain", samba("setpassword", f"--newpassword={NEW_PASSWORD}"), OPEN),
    Ending(
        "the same, with single sign-on",
        "domain",
        "provider",
        samba("setpassword", f"--newpassword={NEW_PASSWORD}"),
        OPEN,
    ),
    Ending("the provider's time is over", "entered", "provider", let_access_last(1), PHONE),
    Ending("the site's tokens are revoked", "entered", "none", revoke_site_tokens, SITE_TOKENS),
    Ending("the machines' tokens are replaced", "entered", "none", replace_machine_tokens, {"machine's token"}),
]


def until_works(one: Subject, kinds: set[str], when: str) -> None:
    for kind in sorted(kinds & one.credentials.keys()):
        for node in NODES:
            until(f"{when}, the {kind} works at node {node}", partial(one.credentials[kind].works, node))


def check(ending: Ending, one: Subject, routes: list[Route]) -> set[Route]:
    """Returns the streams that it has seen end."""
    one.office.equip(one)
    kinds = set(one.credentials)
    ended = {kind: one.credentials[kind] for kind in sorted(ending.ends & kinds)}
    until_works(one, kinds, f"before {ending.name!r}")
    streams = set().union(*(credential.stay_open(routes) for credential in ended.values()))
    assert ended and not any(
        credential.is_closed() for credential in ended.values() if getattr(credential, "readers", 0)
    )

    ending.act(one)
    began = time.monotonic()
    for kind, credential in ended.items():
        until(f"after {ending.name!r}, all that the {kind} had open ends", credential.is_closed, every_s=0.05)
    print(f"{ending.name}: all was closed after {time.monotonic() - began:.1f} s", flush=True)
    for kind, credential in ended.items():
        for node in NODES:
            until(f"after {ending.name!r}, node {node} refuses the {kind}", lambda: not credential.works(node))  # noqa: B023
        assert not (entrances := credential.open_entrances(routes)), f"{ending.name}, the {kind}: {entrances}"
    until_works(one, kinds - ending.ends, f"after {ending.name!r}")

    if ending.undo:
        ending.undo(one)
        until_works(one, ending.returns, f"when {ending.name!r} is reverted")
        for kind in ended.keys() - ending.returns:
            assert not any(map(ended[kind].works, NODES)), f"when {ending.name!r} is reverted, the {kind} returns"
    return streams


def every_credential_meets_every_ending(site: Site) -> None:
    with closing(Office(site, ENDINGS)) as office:
        routes = guarded_routes(accepted("GET", f"{ADMIN}/api/openapi.json", None, site.token()))
        streams = set().union(*(check(*case, routes) for case in zip(ENDINGS, office.subjects, strict=True)))
        assert not (unopened := {route for route in routes if route.is_stream} - streams), unopened
        kinds = {kind for one in office.subjects for kind in one.credentials}
        assert kinds == set().union(*(ending.ends for ending in ENDINGS)), "a kind of credential never ends"
        print(f"{len(kinds)} kinds of credentials, {len(ENDINGS)} endings, {len(routes)} routes at each node")


def node_without_a_quorum_keeps_its_secrets(site: Site) -> None:
    """The others may have removed the account meanwhile."""
    site.grow()
    site.admin("POST", "accounts", {"name": "ada", "role": "administrator", "password": PASSWORD})
    token = Password(ADMIN_SIGN_IN, "ada", PASSWORD).token()
    change = {"base": site.admin("GET", "settings")["version"], "sections": {}}
    secret = [("GET", "backup", None), ("POST", "recovery-key", None), ("POST", "settings/test-sign-on", change)]

    def answers(token: str) -> list[int]:
        statuses = []
        for method, path, body in secret:
            with closing(send(1, ADMIN_PORT, method, f"/api/v1/{path}", token, body)) as answer:
                statuses.append(answer.status)
        return statuses

    until("an administrator gets them", lambda: answers(token) == [200] * len(secret))
    site.stop(2)
    site.stop(3)
    assert answers(token) == [503] * len(secret), "before the node serves alone"
    until("the node serves alone", lambda: site.admin("GET", "node")["service"]["serves_alone"])
    until("her sign-in works", lambda: ask(1, ADMIN_PORT, *ME, token)[0] == 200)
    assert answers(token) == [503] * len(secret)
    assert answers(site.token())[:2] == [200, 200]


CASES: list[Callable[[Site], None]] = [every_credential_meets_every_ending, node_without_a_quorum_keeps_its_secrets]
