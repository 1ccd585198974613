"""Log-on names, mail addresses and SIP addresses collide, in a real Active Directory, the users file and at the provider."""

import json
import os
import random
import subprocess
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from domain import PASSWORD
from installation import PAGE, Site
from providers import OidcProvider
from rig import Lab, exchange, until
from single_sign_on import (
    PAGES,
    at_admin_page,
    at_phone,
    is_operator,
    is_refused,
    settings,
    sign_on,
)

# Runs beside the domain controller. Each line has the name of an account and its attributes, or null to delete it. The answer is its SID.
EDITOR = """
import json, sys
sys.path.append(sys.argv[1])
from fill import Domain
from samba.dcerpc.security import dom_sid
from samba.ndr import ndr_unpack
domain = Domain(f"{sys.argv[1]}/smb.conf")
parent = domain.container("Staff", domain.base)
for line in sys.stdin:
    name, attributes = json.loads(line)
    if not domain.db.search(parent, expression=f"(cn={name})"):
        domain.account(name, parent)
    sid = ndr_unpack(dom_sid, domain.db.search(f"CN={name},{parent}")[0]["objectSid"][0])
    domain.change(f"CN={name},{parent}", **attributes) if attributes else domain.db.delete(f"CN={name},{parent}")
    print(sid, flush=True)
"""
POOL = [f"{letter}@contoso.test" for letter in "abcdef"]


@dataclass
class Colleague:
    """`source`: "domain", "file", or "both" for a row of the file whose person has a domain account."""

    account: str
    source: str
    phone: str
    log_on: str
    mail: str
    sip: str
    surname: str = "Miller"
    is_enabled: bool = True
    sid: str = ""


class Company(Lab):
    """A Lync site. Each change is made in the domain, the users file and at the provider."""

    def __init__(self, site: Site, preset: str) -> None:
        super().__init__("active_directory/lab", "forest")
        address, folder = self.read().split()
        self.site, self.present, self.sends_sid = site, list[Colleague](), False
        root, name = Path(folder).parent, Path(folder).name
        command = ["chroot", str(root), "python3", "-c", EDITOR, f"/{name}"]
        self.editor = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.provider = OidcProvider(site, PAGES)
        self.store(
            Colleague("lobby", "domain", "5110", "lobby@contoso.test", "lobby@contoso.test", "lobby@contoso.test")
        )
        site.configure(settings(self.provider, preset, roles_claim="roles"))
        (site.folder / "reader").write_text(PASSWORD)
        (site.folder / "file.csv").write_text(self.table())
        site.restart_with(
            f'[users]\nfile = "{site.folder}/file.csv"\n[active_directory]\nservers = ["ldaps://{address}"]\nuser = "reader@contoso.test"\n'
            f'password_file = "{site.folder}/reader"\nauthorities = "{folder}/ca.pem"\nbase = "OU=Staff,DC=contoso,DC=test"\npoll_s = 1\n'
        )

    def close(self) -> None:
        self.editor.communicate()
        super().close()

    def edit(self, account: str, attributes: dict[str, str] | None) -> str:
        print(json.dumps([account, attributes]), file=self.editor.stdin, flush=True)
        assert self.editor.stdout
        return str(self.editor.stdout.readline().strip())

    def store(self, one: Colleague) -> None:
        attributes = {
            "userPrincipalName": one.log_on,
            "mail": one.mail,
            "userAccountControl": "66048" if one.is_enabled else "66050",
        }
        attributes |= {"displayName": f"{one.account} {one.surname}", "msRTCSIP-PrimaryUserAddress": f"sip:{one.sip}"}
        if one.source == "domain":
            attributes |= {
                "msRTCSIP-UserEnabled": "TRUE",
                "msRTCSIP-OptionFlags": "272",
                "msRTCSIP-Line": f"tel:+1425555{one.phone};ext={one.phone}",
            }
        if one.source != "file":
            one.sid = self.edit(one.account, attributes)
        sid = {"onprem_sid": one.sid} if self.sends_sid and one.sid else {}
        self.provider.set_account(one.account, upn=one.log_on, email=one.mail, roles=["lyncpin-operator"], **sid)

    def table(self) -> str:
        rows = [
            f"sip:{one.sip},tel:{one.phone},{one.phone},{one.account} {one.surname},{one.mail},{one.account}-1\n"
            for one in self.present
            if one.source != "domain"
        ]
        return "sip,line,device,name,mail,employee_id\nsip:hall@contoso.test,tel:5111,5111,Hall,,\n" + "".join(rows)

    def publish(self, *changed: Colleague) -> None:
        """Returns when the node uses the result."""
        for one in changed:
            self.store(one)
        self.site.save_users_file(self.table())
        wanted = {
            (f"sip:{one.sip}", one.phone, one.mail) for one in self.present if one.is_enabled or one.source != "domain"
        }

        def is_in_use() -> bool:
            listed = {
                (one["user"], one["device"], one["mail"])
                for one in self.site.admin("GET", "users")["users"]
                if one["device"] < "5110"
            }
            return listed == wanted and self.site.admin("GET", "node")["service"]["users"]["count"] == len(wanted) + 2

        until(f"the node has {wanted}", is_in_use)

    def hire(self, *new: Colleague) -> None:
        self.present += new
        self.publish(*new)

    def dismiss(self, one: Colleague) -> None:
        """Its account at the provider stays."""
        self.present.remove(one)
        if one.source != "file":
            self.edit(one.account, None)
        self.publish()


def namesakes() -> tuple[Colleague, Colleague]:
    """Adam's log-on name is Anna's SIP address."""
    return Colleague("anna", "domain", "5101", POOL[1], POOL[2], POOL[0]), Colleague(
        "adam", "domain", "5102", POOL[0], POOL[3], POOL[4]
    )


def log_on_name_of_a_colleague(site: Site) -> None:
    with closing(Company(site, "adfs")) as company:
        company.hire(*namesakes())
        at_phone(company.provider, "adam", "5102")
        at_phone(company.provider, "anna", "5101")
        company.provider.set_account("stranger", upn=POOL[4])
        is_refused(site, company.provider, "stranger", "not_certain")


def disabled_domain_account(site: Site) -> None:
    with closing(Company(site, "adfs")) as company:
        carl = Colleague("carl", "both", "5103", POOL[0], POOL[0], POOL[0])
        company.hire(carl)
        person, token = at_phone(company.provider, "carl", "5103"), at_admin_page(company.provider, "carl")
        carl.is_enabled = False
        company.publish(carl)
        person.loses_access()
        until("the sign-in to the admin page ends", lambda: not is_operator(token))
        is_refused(site, company.provider, "carl", "account_disabled")
        carl.is_enabled = True
        company.publish(carl)
        person.sign_in = at_phone(company.provider, "carl", "5103").sign_in
        status, _ = exchange("POST", f"{PAGE}/api/v1/phone/dial", {"number": "5199"}, person.token)
        assert status == 401, "a token ends permanently with its disabled account"


def domain_account_returns_after_eight_days(site: Site) -> None:
    with closing(Company(site, "adfs")) as company:
        carl = Colleague("carl", "domain", "5103", POOL[0], POOL[0], POOL[0])
        company.hire(carl)
        person = at_phone(company.provider, "carl", "5103")
        carl.is_enabled = False
        company.publish(carl)
        person.loses_access()
        site.kill("provider")
        site.skip_days(8)
        company.provider = OidcProvider(site, PAGES)
        company.publish(carl)
        carl.is_enabled = True
        company.publish(carl)
        at_phone(company.provider, "carl", "5103")


def imported_mail_addresses(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    site.import_users(
        "Name,Extension,E-Mail\nAnna Berg,5101,Anna@contoso.com\nBert Ulm,5102,bert@contoso.com\nBert's desk,5103,bert@contoso.com\n"
    )
    site.configure(settings(provider))
    at_phone(provider, "anna", "5101")
    is_refused(site, provider, "bert", "not_certain")
    site.remove("5101")
    site.import_users("Name,Extension,E-Mail\nAlice Berg,5101,anna@contoso.com\n")
    is_refused(site, provider, "anna", "other_subject")
    site.admin("DELETE", f"people/{site.entry('5101')['user']}/binding")
    at_phone(provider, "anna", "5101")


def new_surname_in_the_file(site: Site) -> None:
    provider = OidcProvider(site, PAGES)
    table = "sip,line,device,name\nb@contoso.com,tel:5102,5102,Bert\n{}@contoso.com,tel:5101,5101,Anna {}\n"
    site.use_table("file", table.format("anna", "Miller"))
    site.configure(settings(provider))
    at_phone(provider, "anna", "5101")
    provider.set_account("anna", email="aberg@contoso.com")
    site.save_users_file(table.format("aberg", "Berg"))
    at_phone(provider, "anna", "5101")


class RandomCompany(Company):
    def __init__(self, site: Site, preset: str, seed: int) -> None:
        super().__init__(site, preset)
        self.random = random.Random(seed)
        self.sends_sid = preset == "adfs" and seed % 2 == 0
        self.left: list[Colleague] = []
        # The last changed person, and their address before that. Sign-ins get a new list a moment after the admin page.
        self.changed = ("", "")

    def draw_names(self, one: Colleague) -> None:
        """Each kind of name is unique by itself. Only the mail address identifies a person without a domain account."""

        def free(*kinds: str) -> list[str]:
            return [
                name
                for name in POOL
                if all(getattr(other, kind) != name for other in self.present if other is not one for kind in kinds)
            ]

        one.log_on, one.mail, one.sip = (self.random.choice(free(kind)) for kind in ("log_on", "mail", "sip"))
        if one.source == "file":
            one.log_on = one.mail = self.random.choice(free("log_on", "mail") or [f"{one.account}@contoso.test"])

    def step(self) -> None:
        change = self.random.choice(
            ["hire", "rename", "disable", "dismiss"]
            if len(self.present) == 3
            else ["hire"]
            if len(self.present) < 3
            else ["rename", "dismiss"]
        )
        if change == "hire":
            phone = self.random.choice(sorted({"5101", "5102", "5103", "5104"} - {one.phone for one in self.present}))
            one = Colleague(
                f"p{len(self.present) + len(self.left)}",
                self.random.choice(["domain", "domain", "both", "file"]),
                phone,
                "",
                "",
                "",
            )
            one.surname = f"s{self.random.random()}"
            self.draw_names(one)
            self.changed = (one.account, one.sip)
            self.hire(one)
            return
        one = self.random.choice(self.present)
        self.changed = (one.account, one.sip)
        if change == "dismiss":
            self.left.append(one)
            self.dismiss(one)
            return
        if change == "rename":
            self.draw_names(one)
            one.surname = f"s{self.random.random()}"
        else:
            one.is_enabled = not one.is_enabled or one.source == "file"
        self.publish(one)

    def check(self) -> None:
        """Leavers try first, before the rightful person is bound."""
        for one in self.left + self.random.sample(self.present, len(self.present)):
            until(
                f"{one} gets the own phone, or none if disabled or dismissed",
                partial(self.gets_own_phone, one),
                every_s=1,
            )

    def gets_own_phone(self, one: Colleague) -> bool:
        """False: the last change of this person is not in use yet. Any other wrong answer fails at once."""
        answers = [sign_on(self.provider, one.account)]
        if one.source != "file" and one not in self.left:
            answers.append(exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": one.log_on, "password": PASSWORD}))
        wanted = {f"sip:{one.sip}" if one.is_enabled and one not in self.left else None}
        account, former = self.changed
        outdated = {None, f"sip:{former}"} if account == one.account else set()
        users = {answer["user"] if status == 200 else None for status, answer in answers}
        assert users <= wanted | outdated, f"{one} gets {answers}, among {self.present}"
        return users == wanted


def run(site: Site, preset: str, case: str) -> None:
    seed = int(os.environ.get("SEED", "5"))
    print(f"  SEED={seed} tests/run people {case}", flush=True)
    with closing(RandomCompany(site, preset, seed)) as company:
        for _ in range(int(os.environ.get("STEPS", "10"))):
            company.step()
            company.check()


def random_log_on_names(site: Site) -> None:
    run(site, "adfs", "random_log_on_names")


def random_mail_addresses(site: Site) -> None:
    run(site, "keycloak", "random_mail_addresses")


CASES: list[Callable[[Site], None]] = [
    log_on_name_of_a_colleague,
    disabled_domain_account,
    domain_account_returns_after_eight_days,
    imported_mail_addresses,
    new_surname_in_the_file,
    random_log_on_names,
    random_mail_addresses,
]
