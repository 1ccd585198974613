"""Accounts of a real Active Directory are renamed, disabled, deleted and created again."""

import subprocess
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

from installation import ADMIN, PAGE, Person, Site
from missed_calls import FIRST, SECOND, owes
from rig import PROGRAM, Lab, exchange, until

PASSWORD = "Reader-Passw0rd"
CALLER = "+15035550101"


class Domain(Lab):
    """The site's source of users. Bert has the phone 5102."""

    def __init__(self, site: Site) -> None:
        super().__init__("active_directory/lab", "plain")
        self.site = site
        address, folder = self.read().split()
        self.folder, self.host = Path(folder), address.partition(":")[0]
        (site.folder / "reader").write_text(PASSWORD)
        site.restart_with(
            f'[active_directory]\nservers = ["ldaps://{address}"]\nuser = "reader@contoso.test"\npassword_file = "{site.folder}/reader"\n'
            f'authorities = "{folder}/ca.pem"\nlync = false\nline = "telephoneNumber"\npoll_s = 1\n'
        )
        until("the domain's users are in use", lambda: self.list_in_use()["count"])

    def list_in_use(self) -> Any:
        """`/users` shows a change as soon as it is stored. Sign-ins follow this list, which is merged a moment later."""
        return self.site.admin("GET", "node")["service"]["users"]

    def write_own_number(self, name: str, number: str) -> None:
        """Changes an entry with the rights of its own account."""
        script = f"""
from samba import credentials, param, samdb
settings = param.LoadParm()
settings.load("/{self.folder.name}/smb.conf")
own = credentials.Credentials()
own.guess(settings)
own.set_username({name!r})
own.set_password({PASSWORD!r})
own.set_kerberos_state(credentials.DONT_USE_KERBEROS)
samdb.SamDB("ldap://{self.host}", credentials=own, lp=settings).modify_ldif(
    "dn: CN={name},OU=People,DC=contoso,DC=test\\nchangetype: modify\\nreplace: telephoneNumber\\ntelephoneNumber: {number}\\n"
)
"""
        subprocess.run(["chroot", str(self.folder.parent), "python3", "-c", script], check=True)

    def change_account(self, *arguments: str) -> None:
        command = [
            "chroot",
            str(self.folder.parent),
            "samba-tool",
            "user",
            *arguments,
            f"--configfile=/{self.folder.name}/smb.conf",
        ]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    def change_user(self, *arguments: str) -> None:
        """Returns when the node uses the change."""
        before = self.list_in_use()["digest"]
        self.change_account(*arguments)
        until(f"the node uses the result of {arguments[0]}", lambda: self.list_in_use()["digest"] != before)

    def is_listed(self, name: str) -> bool:
        return any(entry["user"] == f"sip:{name}@contoso.test" for entry in self.site.admin("GET", "users")["users"])


def signs_in(name: str) -> bool:
    return exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": name, "password": PASSWORD})[0] == 200


def favourites(person: Person) -> list[str]:
    return [one["number"] for one in person.page("GET", "/people")["favourites"]]


def changes_in_the_domain(site: Site) -> None:
    with closing(Domain(site)) as domain:
        bert = Person("bert", PASSWORD)
        bert.misses_call(site, "5102", CALLER)
        bert.page("POST", "/command", {"do": "add_favourite", "number": CALLER})
        own = ([CALLER], favourites(bert))
        assert len(own[1]) == 1

        domain.change_user("rename", "bert", "--samaccountname=bulm", "--upn=bulm@contoso.test")
        assert signs_in("bulm"), "the new name works as soon as the list is in use"
        bert.dials_from(site, "5102")
        assert (bert.callers(), favourites(bert)) == own

        domain.change_user("disable", "bulm")
        assert not domain.is_listed("bulm")
        bert.has_no_access()
        assert not signs_in("bulm")
        domain.change_user("enable", "bulm")
        again = Person("bulm", PASSWORD)
        again.is_at("5102")
        assert (again.callers(), favourites(again)) == own
        bert.has_no_access()

        domain.change_user("delete", "bulm")
        assert not domain.is_listed("bulm")
        again.has_no_access()
        domain.change_user(
            "add",
            "bulm",
            PASSWORD,
            "--userou=OU=People",
            "--telephone-number=5102",
            "--given-name=Bert",
            "--surname=Ulm",
        )
        namesake = Person("bulm", PASSWORD)
        namesake.is_at("5102")
        assert (namesake.page()["recent"], favourites(namesake)) == ([], [])
        again.has_no_access()


def call_backs_follow_an_account_outside_the_user_list(site: Site) -> None:
    def rename(old: str, new: str) -> None:
        domain.change_account("rename", old, f"--samaccountname={new}", f"--upn={new}@contoso.test")

    with closing(Domain(site)) as domain:
        for name, device in [("left", "5107"), ("right", "5108")]:
            site.admin(
                "POST",
                "users",
                {"user": f"sip:{name}@contoso.test", "line": f"tel:+1425555{device};ext={device}", "device": device},
            )
        domain.change_account("add", "left", PASSWORD)
        mover = Person("left", PASSWORD)
        mover.misses_call(site, "5107", FIRST)
        owes(mover, FIRST)

        rename("left", "right")
        domain.change_account("add", "left", PASSWORD, "--surname=Newcomer")
        newcomer = Person("left", PASSWORD)
        assert newcomer.callers() == []
        owes(Person("right", PASSWORD), FIRST)
        newcomer.misses_call(site, "5107", SECOND)
        owes(newcomer, SECOND)

        for old, new in [("left", "between"), ("right", "left"), ("between", "right")]:
            rename(old, new)
        mover, newcomer = Person("left", PASSWORD), Person("right", PASSWORD)
        assert SECOND not in mover.callers()
        assert FIRST not in newcomer.callers()
        owes(mover, FIRST)
        owes(newcomer, SECOND)


def own_entry_gives_no_phone_of_a_colleague(site: Site) -> None:
    def users_of(device: str) -> list[str]:
        return sorted(one["user"] for one in site.admin("GET", "users")["users"] if one["device"] == device)

    def source() -> Any:
        return next(one for one in site.admin("GET", "users/sources") if one["source"] == "active_directory")

    def is_left_out(name: str) -> bool:
        named = [one["named"] for one in source()["left_out"] if "same phone" in one["why"]]
        return named == [[f"sip:{name}@contoso.test"]]

    with closing(Domain(site)) as domain:
        bert = Person("bert", PASSWORD)
        domain.write_own_number("anna", "5102")
        until("she is left out", lambda: is_left_out("anna"))
        bert.misses_call(site, "5102", CALLER)
        assert users_of("5102") == ["sip:bert@contoso.test"] and not signs_in("anna")

        read_at_ms = source()["read_at_ms"]
        site.restart_with("")
        until("the whole domain is read again", lambda: source()["read_at_ms"] > read_at_ms)
        assert users_of("5102") == ["sip:bert@contoso.test"] and is_left_out("anna")

        site.add("Ida Voss", "5107", password="")
        domain.write_own_number("anna", "5108")
        until("she has a free phone", lambda: users_of("5108"))
        domain.write_own_number("anna", "5107")
        until("an entered person keeps her phone too", lambda: is_left_out("anna"))
        site.remove("5107")
        until("that phone is free", lambda: users_of("5107") == ["sip:anna@contoso.test"])

        domain.write_own_number("anna", "5102")
        until("she is left out again", lambda: is_left_out("anna"))
        site.add("Anna Berg", "5102", "anna@contoso.test", password="")
        until("an administrator lets them share", lambda: not is_left_out("anna") and signs_in("anna"))
        assert set(users_of("5102")) == {"sip:anna@contoso.test", "sip:bert@contoso.test"}


def phone_stays_with_its_account_after_a_failover(site: Site) -> None:
    def has_read() -> bool:
        [source] = [one for one in site.admin("GET", "users/sources", node=2) if one["source"] == "active_directory"]
        return "sip:anna@contoso.test" in str(source["left_out"]) and "sip:marker" in listed()

    def listed() -> str:
        return str([(one["user"], one["device"]) for one in site.admin("GET", "users", node=2)["users"]])

    with closing(Domain(site)) as domain:
        site.grow()
        with site.files[2].open("a") as config:
            config.write("[active_directory]" + site.files[1].read_text().partition("[active_directory]")[2])
        site.restart_in_pair(2, PROGRAM)
        site.stop(1)
        domain.write_own_number("anna", "5102")
        domain.change_account("add", "marker", PASSWORD, "--userou=OU=People", "--telephone-number=5109")
        until("the other node has read the domain", has_read)
        assert "('sip:bert@contoso.test', '5102')" in listed() and "anna@" not in listed()


def former_password_lasts_an_hour(site: Site) -> None:
    """A domain controller accepts it for that long."""
    new_password = "An0ther long password"
    with closing(Domain(site)) as domain:
        before = Person("bert", PASSWORD)
        domain.change_account("setpassword", "bert", f"--newpassword={new_password}")
        before.loses_access()
        thief = Person("bert", PASSWORD)
        thief.dials_from(site, "5102")
        site.skip_days(1)
        thief.loses_access()
        bert = Person("bert", new_password)
        site.skip_days(2)
        domain.change_user("add", "marker", PASSWORD, "--userou=OU=People", "--telephone-number=5109")
        bert.dials_from(site, "5102")


def outage_hides_which_names_are_local(site: Site) -> None:
    site.add("Anna", "5101")
    with closing(Domain(site)):
        site.restart_with('operator_group = "CN=Domain Users,CN=Users,DC=contoso,DC=test"\n')
    wrong = {"password": "a wrong password"}
    for api in (f"{PAGE}/api/v1/phone", f"{ADMIN}/api/v1"):
        # From the eleventh guess on, a local account is locked.
        names = ["unknown", "admin", *["5101"] * 12, "unknown"]
        answers = {str(exchange("POST", f"{api}/sign-in", {"name": name} | wrong)) for name in names}
        assert len(answers) == 1, answers


CASES: list[Callable[[Site], None]] = [
    former_password_lasts_an_hour,
    outage_hides_which_names_are_local,
    changes_in_the_domain,
    call_backs_follow_an_account_outside_the_user_list,
    own_entry_gives_no_phone_of_a_colleague,
    phone_stays_with_its_account_after_a_failover,
]
