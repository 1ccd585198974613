"""One bad row refuses no list and changes no person, and the advice of an import works when it is followed."""

import re
import subprocess
from collections.abc import Callable

from installation import Site
from questions import with_account
from rig import until

HEADER = "sip,line,device,name,Status\n"
ANNA = "anna@contoso.com,tel:5101,5101,Anna Berg,Active\n"
BERT = "bert@contoso.com,tel:5102,5102,Bert Ulm,Active\n"
CORA = "cora@contoso.com,tel:5103,5103,Cora Roth,Active\n"
BAD_ANNAS = [
    *(ANNA.replace(",5101,", f",{cell},") for cell in ["TBD", "Remote", "NA", "?", "-", "#N/A", "5101 (old)", "5101?"]),
    ANNA.replace("@", "."),
    ANNA.replace("Anna Berg", "Berg, Anna"),
    ANNA.replace(",", ";"),
    "," + ANNA,
    '"' + ANNA,
    "anna@contoso.com,tel:5101\n",
    ANNA + ANNA,
    ANNA + "Ask HR about changes\n",
]


def run_import(site: Site, table: str, *options: str) -> subprocess.CompletedProcess[str]:
    (site.folder / "staff.csv").write_text(table)
    return site.command("users", "import", str(site.folder / "staff.csv"), *options)


def entries(site: Site) -> list[str]:
    return sorted(f"{entry['name']} {entry['device']}" for entry in site.admin("GET", "users")["users"])


def status_of_file(site: Site) -> str:
    return "".join(one["says"] for one in site.admin("GET", "node")["troubles"] if one["what"] == "users_file")


def bad_row_in_an_import(site: Site) -> None:
    site.import_users(HEADER + ANNA + CORA)
    anna = with_account(site, "anna", "5101")
    for row in [*BAD_ANNAS, ANNA + "Total,,3\n"]:
        # Bert has no row, or a faulty one that marks him as a leaver.
        for bert, options in [("", ["--replace"]), ("bert@contoso.com,tel:5102,5102,Ulm, Bert,Left\n", [])]:
            site.import_users(HEADER + BERT)
            said = run_import(site, HEADER + CORA + row + bert, *options).stdout
            assert re.search(r"line [34], ", said) and "The users were imported" in said, (row, said)
            assert entries(site) == ["Anna Berg 5101", "Cora Roth 5103"], (row, said)
    anna.dials_from(site, "5101")

    cut = run_import(site, HEADER + CORA + "bert@cont", "--replace")
    assert cut.returncode == 1 and "ends within a row" in cut.stderr, cut
    assert entries(site) == ["Anna Berg 5101", "Cora Roth 5103"]


def bad_row_in_the_users_file(site: Site) -> None:
    site.use_table("file", HEADER + CORA + ANNA + BERT)
    anna = with_account(site, "anna", "5101")
    for row in reversed(BAD_ANNAS):
        site.save_users_file(HEADER + CORA + ANNA + BERT)
        assert status_of_file(site) == ""
        site.save_users_file(HEADER + CORA + row)
        until(f"Bert has left beside {row}", lambda: entries(site) == ["Anna Berg 5101", "Cora Roth 5103"])
        assert re.search(r"skipped.*: line [34] ", status_of_file(site)), (row, status_of_file(site))
    site.restart_with("")
    assert "line 3 (device)" in status_of_file(site)
    anna.dials_from(site, "5101")


def advice_about_a_marriage(site: Site) -> None:
    berg, winter = (f"Name,Extension,E-Mail\nAnna {name},5101,{name}@contoso.com\n" for name in ("Berg", "Winter"))
    site.import_users(berg)
    anna = with_account(site, "anna", "5101")
    anna.misses_call(site, "5101", "+15035550101")
    said = run_import(site, winter, "--replace").stdout
    assert "import the former row within a week, and then the new one with that answer" in said, said
    anna.loses_access()
    run_import(site, berg, "--replace").check_returncode()
    run_import(site, winter, "--replace", "--same", "all").check_returncode()
    anna.dials_from(site, "5101")
    assert (entries(site), anna.callers()) == (["Anna Winter 5101"], ["+15035550101"])


def advice_about_a_phone_with_a_name(site: Site) -> None:
    site.import_users("Name,Extension,E-Mail\nAnna,5101,anna@contoso.com\nBert,5102,\n")
    table = "Name,Extension,E-Mail\nBert,5102,\nAnna,desk,anna@contoso.com\n"
    assert "give its number in a column `line`" in run_import(site, table, "--replace").stdout
    table = "Name,Extension,E-Mail,line\nBert,5102,,\nAnna,desk,anna@contoso.com,5101\n"
    assert "list it once in a further row" in run_import(site, table, "--replace").stdout
    assert entries(site) == ["Anna 5101", "Bert 5102"]
    for step in (table + "Anna,5101,anna@contoso.com,5101\n", table):
        run_import(site, step, "--replace").check_returncode()
    assert entries(site) == ["Anna desk", "Bert 5102"]

    assert "empty its cell and replace the list" in run_import(site, table.replace("5102", "-"), "--replace").stdout
    assert entries(site) == ["Anna desk", "Bert 5102"]
    run_import(site, table.replace("5102", ""), "--replace").check_returncode()
    assert entries(site) == ["Anna desk"]


def advice_about_a_status_under_an_unknown_heading(site: Site) -> None:
    table = HEADER + ANNA + BERT.replace("Active", "Resigned")
    said = run_import(site, table.replace("Status", "Situation"), "--replace").stdout
    assert "Resigned" in said and "call that column `Status`" in said, said
    assert entries(site) == ["Anna Berg 5101", "Bert Ulm 5102"]
    run_import(site, table, "--replace").check_returncode()
    assert entries(site) == ["Anna Berg 5101"]


CASES: list[Callable[[Site], None]] = [
    bad_row_in_an_import,
    bad_row_in_the_users_file,
    advice_about_a_marriage,
    advice_about_a_phone_with_a_name,
    advice_about_a_status_under_an_unknown_heading,
]
