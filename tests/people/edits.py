"""Ten ordinary edits at each kind of site, without any answer. Only a person whose key changes needs a new account."""

import functools
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass, field

import lync
from installation import Person, Site
from names import Company
from questions import users
from rig import until

NAMES = ["Anna Berg", "Bert Ulm", "Cora Roth", "Dora Lang", "Finn Wolf", "Gus Holm", "Hans Alt", "Ida Voss"]


@functools.cache
def front_end() -> lync.FrontEnd:
    # It outlives its site, and each new node listens on the usual port.
    lync.PORT = 5069
    return lync.FrontEnd()


@dataclass
class Employee:
    """`sip` and `mail` are local parts."""

    number: int
    name: str
    phone: int
    sip: str
    mail: str
    page: Person | None = None
    client: lync.Client | None = None
    callers: list[str] = field(default_factory=list)

    def cells(self) -> dict[str, str]:
        line = f"tel:+1425555{self.phone};ext={self.phone}"
        of_file = {"sip": f"sip:{self.sip}@contoso.test", "line": line, "device": str(self.phone), "name": self.name}
        of_export = {"Employee ID": str(self.number), "Employee Name": self.name, "Extension": str(self.phone)}
        return of_file | of_export | {"Work Email": f"{self.mail}@contoso.test"}


class Office:
    """The first column is the key. A table with SIP addresses is the users file, and its people use Lync."""

    def __init__(self, site: Site, header: str, has_page: Callable[[Employee], bool] = lambda _: True) -> None:
        self.site, self.columns, self.has_page = site, header.split(","), has_page
        self.staff: list[Employee] = []
        self.count = 0
        # The key and the phone of each person after the last edit, by number.
        self.known: dict[int, tuple[str, int]] = {}
        for phone, name in enumerate(NAMES, 5101):
            self.hire(name, phone)
        if "sip" in self.columns:
            site.configure({"sip": {"listen": ["tcp://127.0.0.1:5071"], "trusted_peers": ["127.0.0.1"]}})
        if self.columns[0] == "sip":
            site.use_table("file", self.table())

    def hire(self, name: str, phone: int) -> None:
        self.count += 1
        surname = name.split()[1].lower()
        self.staff.append(Employee(self.count, name, phone, surname, surname))

    def table(self) -> str:
        """It also has a driver, whose phone is empty or a failed look-up."""
        driver = Employee(999, "Dave Driver", 0, "dave", "dave").cells()
        driver |= {"line": "", "device": "", "Extension": "#N/A" if "Work Email" in self.columns else ""}
        rows = [
            ",".join(cells[column] for column in self.columns) for cells in [driver, *map(Employee.cells, self.staff)]
        ]
        return "\n".join([",".join(self.columns), *rows, ""])

    def publish(self, leaver: Employee | None) -> None:
        if "sip" in self.columns:
            self.site.save_users_file(self.table())
        else:
            (self.site.folder / "staff.csv").write_text(self.table())
            assert "1 row" in users(self.site, "import", "--replace", str(self.site.folder / "staff.csv"))

    def leaves_lync(self, one: Employee) -> None:
        def has_ended() -> bool:
            sessions = self.site.admin("GET", "sessions")["sessions"]
            return all(session["user"] != user or session["client"] != "lync2010" for session in sessions)

        if one.client:
            user, one.client = one.client.user, None
            until(f"the Lync session of {one.name} ends", has_ended)

    def is_closed(self, one: Employee) -> None:
        self.leaves_lync(one)
        if one.page:
            one.page.loses_access()
        one.page, one.callers = None, []

    def works(self, one: Employee) -> None:
        cells = one.cells()
        if self.has_page(one) and not one.page:
            self.count += 1
            account = f"u{self.count}"
            self.site.add_account(account, self.site.entry(cells["device"])["user"])
            one.page, one.callers = Person(account), [f"+1503555{self.count:04}"]
            one.page.misses_call(self.site, cells["device"], one.callers[0])
        if one.page:
            one.page.is_at(cells["device"])
            assert one.page.callers() == one.callers, one
        if "sip" in self.columns:
            one.client = one.client or lync.Client(front_end(), cells["sip"], cells["line"])
            one.client.do("snapshot")
            assert "lync2010" in str(self.site.admin("GET", f"sessions?like={one.sip}"))

    def check(self, edit: str, leaver: Employee | None = None) -> None:
        print(f"  {edit}", flush=True)
        self.staff = [one for one in self.staff if one is not leaver]
        self.publish(leaver)
        if leaver:
            self.is_closed(leaver)
        for one in self.staff:
            key = one.cells()[self.columns[0]]
            former_key, former_phone = self.known.get(one.number, (key, one.phone))
            self.known[one.number] = key, one.phone
            if key != former_key:
                self.is_closed(one)
            elif one.client and one.client.user != one.cells()["sip"]:
                self.leaves_lync(one)
            elif one.phone != former_phone:
                if any(other.phone == former_phone for other in self.staff):
                    self.leaves_lync(one)
                # Lync signs in again with its new line.
                one.client = None
        # A shared phone has one user at a time, so the first one keeps it.
        for one in {one.phone: one for one in reversed(self.staff)}.values():
            self.works(one)
        assert self.site.admin("GET", "questions")["questions"] == []

    def make_ten_edits(self) -> None:
        anna, bert, cora, dora, finn, gus, hans, ida = self.staff
        self.check("the first list")
        self.hire("Jo Kern", 5109)
        self.check("a hire")
        self.check("a leaver", bert)
        self.hire("Vera Ott", anna.phone)
        self.check("a successor", anna)
        cora.name = "Cora Lenz"
        self.check("a marriage")
        dora.name, dora.sip, dora.mail = "Dora Kurz", "kurz", "kurz"
        self.check("a marriage with new addresses")
        finn.name = "Fynn Wolf"
        self.check("a typo")
        gus.phone = bert.phone
        self.check("a move")
        hans.phone, ida.phone = ida.phone, hans.phone
        self.check("a desk swap")
        self.hire("Udo Zahn", finn.phone)
        self.check("a shared phone")
        assert self.site.admin("GET", f"users?like={finn.phone}")["users"][0]["problem"].count("has this phone too")
        ida.mail = "ida"
        self.check("a new mail address")


class OfficeWithDomain(Office):
    def __init__(self, site: Site, domain: Company) -> None:
        super().__init__(site, "Employee ID,sip")
        self.domain = domain

    def publish(self, leaver: Employee | None) -> None:
        def is_listed() -> bool:
            listed = self.site.admin("GET", "users")["users"]
            return wanted == {
                (one["user"], one["line"], one["name"], one["mail"]) for one in listed if one["device"] < "5110"
            }

        if leaver:
            self.domain.edit(f"e{leaver.number}", {"userAccountControl": "66050"})
        wanted = set()
        for one in self.staff:
            sip, line, name, mail = (one.cells()[column] for column in ("sip", "line", "name", "Work Email"))
            of_lync = {"PrimaryUserAddress": sip, "Line": line, "UserEnabled": "TRUE", "OptionFlags": "272"}
            attributes = {f"msRTCSIP-{key}": value for key, value in of_lync.items()}
            self.domain.edit(
                f"e{one.number}", attributes | {"displayName": name, "mail": mail, "userAccountControl": "66048"}
            )
            wanted.add((sip, line, name, mail))
        until("the node has read the domain", is_listed)


def edits_with_only_lync(site: Site) -> None:
    site.configure({"calls": {"watch": False}})
    Office(site, "sip,line,device", lambda _: False).make_ten_edits()
    printed = users(site, "add", "typo@contoso.test", "tel:5101", "5101")
    assert "ott@contoso.test has this phone too" in printed, printed


def edits_with_lync_and_one_page(site: Site) -> None:
    Office(site, "sip,line,device,name", lambda one: one.sip == "wolf").make_ten_edits()


def edits_with_lync_and_pages(site: Site) -> None:
    Office(site, "sip,line,device,name,Work Email").make_ten_edits()


def edits_with_mail_addresses(site: Site) -> None:
    Office(site, "Work Email,Employee Name,Extension").make_ten_edits()


def edits_with_only_names(site: Site) -> None:
    Office(site, "Employee Name,Extension").make_ten_edits()


def edits_with_employee_ids(site: Site) -> None:
    Office(site, "Employee ID,Employee Name,Extension,Work Email").make_ten_edits()


def edits_in_the_domain(site: Site) -> None:
    with closing(Company(site, "adfs")) as domain:
        OfficeWithDomain(site, domain).make_ten_edits()


CASES: list[Callable[[Site], None]] = [
    edits_with_only_lync,
    edits_with_lync_and_one_page,
    edits_with_lync_and_pages,
    edits_with_mail_addresses,
    edits_with_only_names,
    edits_with_employee_ids,
    edits_in_the_domain,
]
