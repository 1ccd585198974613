"""People are added, renamed, moved, removed and imported in a seeded order, with few addresses and phones."""

import os
import random
from dataclasses import dataclass, field

from installation import PAGE, Person, Site
from rig import PASSWORD, accepted, until

ADDRESSES = [f"{name}@contoso.com" for name in "abcd"]
PHONES = ["5101", "5102", "5103", "5104"]


@dataclass
class Colleague:
    name: str
    address: str
    phone: str
    person: Person
    callers: list[str] = field(default_factory=list)


class Company:
    def __init__(self, site: Site, seed: int) -> None:
        self.site, self.random = site, random.Random(seed)
        self.present: list[Colleague] = []
        self.removed: list[Colleague] = []
        self.count = 0

    def free(self) -> tuple[str, str]:
        address = self.random.choice([one for one in ADDRESSES if all(other.address != one for other in self.present)])
        return address, self.random.choice([one for one in PHONES if all(other.phone != one for other in self.present)])

    def ring(self, colleague: Colleague) -> None:
        self.count += 1
        colleague.callers.insert(0, f"+1503555{self.count:04}")
        colleague.person.misses_call(self.site, colleague.phone, colleague.callers[0])

    def add(self) -> None:
        name, (address, phone) = f"Person {self.count}", self.free()
        self.site.admin(
            "POST",
            "people",
            {"name": name, "device": phone, "user": address, "password": PASSWORD, "account": f"p{self.count}"},
        )
        self.site.answer()
        self.present.append(Colleague(name, address, phone, Person(f"p{self.count}")))
        self.ring(self.present[-1])

    def rename(self) -> None:
        colleague = self.random.choice(self.present)
        colleague.address, _ = self.free()
        self.site.change(colleague.phone, user=colleague.address)

    def move(self) -> None:
        colleague = self.random.choice(self.present)
        _, phone = self.free()
        self.site.change(colleague.phone, device=phone, line=f"tel:{phone}")
        colleague.phone = phone

    def remove(self) -> None:
        self.removed.append(self.present.pop(self.random.randrange(len(self.present))))
        self.site.remove(self.removed[-1].phone)

    def replace_by_import(self) -> None:
        """The file lacks one person, and has a new one, who is then invited."""
        name, (address, phone) = f"Person {self.count}", self.free()
        self.removed.append(self.present.pop(self.random.randrange(len(self.present))))
        rows = [(one.address, one.phone, one.name) for one in self.present] + [(address, phone, name)]
        table = "sip,line,device,name\n" + "".join(
            f"sip:{user},tel:{device},{device},{shown}\n" for user, device, shown in rows
        )
        self.site.import_users(table, "replace=true&accept_loss=true&successor=all")
        self.site.answer()
        [invitation] = self.site.admin("POST", "invitations", {})["invitations"]
        acceptance = {"token": invitation["link"].rpartition("=")[2], "password": PASSWORD}
        self.present.append(
            Colleague(
                name, address, phone, Person(accepted("POST", f"{PAGE}/api/v1/phone/invitation", acceptance)["name"])
            )
        )
        self.ring(self.present[-1])

    def step(self) -> None:
        has_room = len(self.present) < len(PHONES)
        changes = [self.add, self.add] if has_room else []
        if self.present:
            changes += [self.remove, self.rename, self.move, self.replace_by_import] if has_room else [self.remove]
        self.random.choice(changes)()
        for colleague in self.removed:
            colleague.person.has_no_access()
        for colleague in self.present:
            self.check(colleague)

    def check(self, colleague: Colleague) -> None:
        person = colleague.person
        person.is_at(colleague.phone)
        assert person.page()["user"] == f"sip:{colleague.address}"
        assert set(person.callers()) <= set(colleague.callers), f"{colleague} has {person.callers()}"
        until(f"{colleague} has all own calls", lambda: person.callers() == colleague.callers)


class CompanyWithFile(Company):
    """Its people are in the users file, which has no ids."""

    def __init__(self, site: Site, seed: int) -> None:
        super().__init__(site, seed)
        site.use_table("file", self.table([]))

    def table(self, new: list[tuple[str, str, str]]) -> str:
        rows = [
            ("lobby@contoso.com", "5110", "Lobby"),
            *((one.address, one.phone, one.name) for one in self.present),
            *new,
        ]
        return "sip,line,device,name\n" + "".join(
            f"sip:{user},tel:{device},{device},{name}\n" for user, device, name in rows
        )

    def add(self) -> None:
        name, (address, phone) = f"p{self.count}", self.free()
        self.site.save_users_file(self.table([(address, phone, name)]))
        self.site.answer()
        self.site.admin(
            "POST", "accounts", {"name": name, "role": "user", "password": PASSWORD, "user": f"sip:{address}"}
        )
        self.present.append(Colleague(name, address, phone, Person(name)))
        self.ring(self.present[-1])

    def rename(self) -> None:
        colleague = self.random.choice(self.present)
        colleague.address, _ = self.free()
        self.site.save_users_file(self.table([]))
        self.site.answer(same=f"{colleague.name},")

    def move(self) -> None:
        _, self.random.choice(self.present).phone = self.free()
        self.site.save_users_file(self.table([]))

    def remove(self) -> None:
        self.removed.append(self.present.pop(self.random.randrange(len(self.present))))
        self.site.save_users_file(self.table([]))

    def replace_by_import(self) -> None:
        """In one save. The successor may get both the address and the phone."""
        self.removed.append(self.present.pop(self.random.randrange(len(self.present))))
        self.add()


def random_changes(site: Site) -> None:
    run(Company, "random_changes", site)


def random_changes_of_the_file(site: Site) -> None:
    run(CompanyWithFile, "random_changes_of_the_file", site)


def run(kind: type[Company], case: str, site: Site) -> None:
    seed = int(os.environ.get("SEED", "5"))
    print(f"  SEED={seed} tests/run people {case}", flush=True)
    company = kind(site, seed)
    for _ in range(int(os.environ.get("STEPS", "30"))):
        company.step()
    for colleague in company.present:
        colleague.person.dials_from(site, colleague.phone)
