"""An upgrade removes nobody and lets nobody back in. The cases with a leaver begin with release 0.7.0."""

import subprocess
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from urllib.parse import quote

import domain
from installation import PAGE, Person, Site
from missed_calls import FIRST
from questions import users, with_account
from rig import PASSWORD, PROGRAM, exchange, until
from shared_phones import (
    ANNA,
    ANNAS_ROW,
    CARL,
    CARLS_ROW,
    HEADER,
    LINE,
    in_lync,
    listen_for_lync,
    visits_lync,
)
from upgrades import has_questions, misses_call_unseen, newer

FIRST_NAMES = ["Anna", "Bert", "Carl", "Dora", "Emil", "Finn"]
LAST_NAMES = ["Berg", "Ulm", "Kern", "Lang"]


def run_import(site: Site, table: str, program: Path) -> subprocess.CompletedProcess[str]:
    """As a nightly script does it, with the installed program."""
    site.replace_file("staff.csv", table)
    command: list[str | Path] = [
        program,
        "users",
        "--config",
        site.files[1],
        "import",
        "--replace",
        site.folder / "staff.csv",
    ]
    return subprocess.run(command, check=False, capture_output=True, text=True)


def answer_that_the_former_has_left(site: Site) -> None:
    has_questions(site, 1)
    users(site, "answer", "--successor", "shared_phone")


def opens_page(account: str, password: str) -> bool:
    return exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": account, "password": password})[0] == 200


def stays_out(site: Site, user: str = ANNA, line: str = LINE, account: str = "again", password: str = PASSWORD) -> None:
    """The phone is free, so only the answer can be the reason."""

    def licences() -> list[bool]:
        entries = site.admin("GET", "users")["users"]
        return [entry["is_licensed"] for entry in entries if (entry["user"], entry["source"]) == (user, "entered")]

    until(f"{user} has an entry without a licence", lambda: licences() == [False])
    # The first sign-in waits until the node uses that entry.
    assert not opens_page(account, password)
    assert not in_lync(user, line)
    assert site.admin("GET", "refusals")[0]["reason"] == "no_client_license"


def anna_has_left_the_file(site: Site) -> None:
    site.use_table("file", HEADER + ANNAS_ROW)
    with_account(site, "anna", "5101").is_at("5101")
    site.save_users_file(HEADER + ANNAS_ROW + CARLS_ROW)
    answer_that_the_former_has_left(site)
    site.add_account("again", ANNA)
    assert not opens_page("again", PASSWORD) and not in_lync(ANNA)


def upgrade_with_a_leaver_in_the_file(site: Site) -> None:
    listen_for_lync(site)
    anna_has_left_the_file(site)
    misses_call_unseen(site, "5101", FIRST)
    site.restart_with("", newer())
    stays_out(site)
    visits_lync(site, CARL)

    site.restart_with("", PROGRAM)
    assert not opens_page("again", PASSWORD) and not in_lync(ANNA)
    site.restart_with("", newer())
    # It removes all other entries, and so her exception.
    site.import_users("Name,Extension\nGus Holm,5107\n", "replace=true&accept_loss=true")
    stays_out(site)

    users(site, "remove", "anna@contoso.com")
    site.restart_with("", newer())
    visits_lync(site, ANNA)
    anna = Person("again")
    anna.dials_from(site, "5101")
    assert anna.callers() == []


def upgrade_with_a_leaver_in_the_import(site: Site) -> None:
    """Release 0.7.0 marks only a person whom the file or the domain lists. The script imports her row as well."""
    listen_for_lync(site)
    anna_has_left_the_file(site)
    site.restart_with("", newer())
    stays_out(site)
    table = HEADER + ANNAS_ROW + CARLS_ROW
    for _ in range(2):
        run_import(site, table, newer()).check_returncode()
        stays_out(site)
    visits_lync(site, CARL)

    [entry] = [one for one in site.admin("GET", "users?like=anna")["users"] if one["source"] == "entered"]
    licensed = {name: entry[name] for name in ("user", "line", "device", "name")} | {"is_licensed": True}
    site.admin("PUT", f"users/{quote(entry['id'])}?version={entry['version']}", licensed)
    run_import(site, table, newer()).check_returncode()
    visits_lync(site, ANNA)
    Person("again").dials_from(site, "5101")


def upgrade_with_a_leaver_in_the_domain(site: Site) -> None:
    listen_for_lync(site)
    with closing(domain.Domain(site)) as directory:
        bert = site.entry("5102")
        Person("bert", domain.PASSWORD).is_at("5102")
        successor = ["--userou=OU=People", "--telephone-number=5102", "--given-name=Vera", "--surname=Ott"]
        directory.change_user("add", "vera", domain.PASSWORD, *successor)
        answer_that_the_former_has_left(site)
        assert not domain.signs_in("bert") and not in_lync(bert["user"], bert["line"])

        site.restart_with("", newer())
        stays_out(site, bert["user"], bert["line"], "bert", domain.PASSWORD)
        vera = Person("vera", domain.PASSWORD)
        vera.misses_call(site, "5102", FIRST)

        users(site, "remove", bert["user"])
        until("Bert signs in again", lambda: domain.signs_in("bert"))
        assert Person("bert", domain.PASSWORD).callers() == []


def leaver_in_a_mixed_pair(site: Site) -> None:
    site.grow()
    listen_for_lync(site)
    anna_has_left_the_file(site)
    with site.files[2].open("a") as config:
        config.write(f'[users]\nfile = "{site.folder}/file.csv"\n')
    site.restart_in_pair(2, newer())
    assert not opens_page("again", PASSWORD) and not in_lync(ANNA)
    site.restart_in_pair(1, newer())
    stays_out(site)
    visits_lync(site, CARL)


def hr_export(terminated: int = -1, undecided: int = -1) -> str:
    """Of its 24 people, each third one has only a direct number. The arguments are the positions of people."""
    table = "First Name,Last Name,Work Phone,Work Ext.,Status\n"
    for at in range(24):
        name = f"{FIRST_NAMES[at % 6]},{LAST_NAMES[at // 6]}"
        phone = "TBD,TBD" if at == undecided else f"+1425555{5101 + at},{'' if at % 3 == 0 else 5101 + at}"
        table += f"{name},{phone},{'Terminated' if at == terminated else 'Active'}\n"
    return table


def upgrade_with_a_nightly_import(site: Site) -> None:
    """It also begins with release 0.8.0, which leaves out the people who have only a direct number."""

    def addresses() -> dict[str, str]:
        return {entry["name"]: entry["user"] for entry in site.admin("GET", "users")["users"]}

    run_import(site, hr_export(), PROGRAM).check_returncode()
    accounts = {name: name.replace(" ", "").lower() for name in addresses()}
    for name in accounts.keys() & {"Anna Berg", "Bert Berg", "Carl Berg", "Emil Berg"}:
        site.add_account(accounts[name], addresses()[name])
    people = {name: Person(accounts[name]) for name in ("Bert Berg", "Carl Berg", "Emil Berg")}
    run_import(site, hr_export(terminated=1), PROGRAM).check_returncode()
    before = addresses()
    print(f"  the old release has {len(before)} people", flush=True)

    site.restart_with("", newer())
    assert addresses() == before
    run_import(site, hr_export(terminated=1), newer()).check_returncode()
    after = addresses()
    assert len(after) == 23 and "Bert Berg" not in after, after
    assert all(after[name] == user for name, user in before.items() if name != "Bert Berg"), (before, after)
    people["Bert Berg"].has_no_access()
    assert "Anna Berg" not in before or opens_page("annaberg", PASSWORD)

    # Emil's cell does not keep Carl in, who is missing now.
    table = "".join(row for row in hr_export(1, undecided=4).splitlines(keepends=True) if "Carl,Berg" not in row)
    done = run_import(site, table, newer())
    assert done.returncode == 0 and "TBD" in done.stdout + done.stderr, done
    assert addresses() == {name: user for name, user in after.items() if name != "Carl Berg"}
    people["Carl Berg"].has_no_access()
    people["Emil Berg"].dials_from(site, "5105")
    has_questions(site, 0)


CASES: list[Callable[[Site], None]] = [
    upgrade_with_a_leaver_in_the_file,
    upgrade_with_a_leaver_in_the_import,
    upgrade_with_a_leaver_in_the_domain,
    leaver_in_a_mixed_pair,
    upgrade_with_a_nightly_import,
]
