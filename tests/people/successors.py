"""A leaver loses the phone and does not get it back, in whichever way the list shows that."""

from collections.abc import Callable

from bad_rows import entries, run_import
from installation import PAGE, Person, Site
from questions import CALLER, open_users, with_account
from rig import PASSWORD, exchange, until

HEADER = "sip,line,device,name,employee_id,"
ANNA = "anna@contoso.com,tel:5101,5101,Anna Berg,7,"
BERT = "bert@contoso.com,tel:5102,5102,Bert Ulm,8,"


def signs_in(account: str) -> bool:
    return exchange("POST", f"{PAGE}/api/v1/phone/sign-in", {"name": account, "password": PASSWORD})[0] == 200


def successor_typed_over_a_card(site: Site) -> None:
    site.import_users("Employee ID,Name,Extension,E-Mail\n7,Anna Berg,5101,anna@contoso.com\n")
    anna = with_account(site, "anna", "5101")
    anna.misses_call(site, "5101", CALLER)
    browser = open_users(site)
    browser.click("//a[contains(., 'Anna Berg')]")
    browser.click("#change-entry")
    browser.sees("#edit-yes", "")
    browser.run("document.getElementById('edit-name').value = ''")
    browser.type("#edit-name", "Vera Stein\n")
    browser.sees("#card", "Vera Stein")
    anna.loses_access()
    assert not signs_in("anna") and entries(site) == ["Vera Stein 5101"]
    vera = with_account(site, "vera", "5101")
    vera.is_at("5101")
    assert vera.callers() == []
    # Her own id does not make her a third person.
    site.import_users("Employee ID,Name,Extension\n9,Vera Stein,5101\n")
    vera.dials_from(site, "5101")


def successor_in_an_import(site: Site) -> None:
    for number, row in enumerate(["7,Vera Stein,5101,vera", ",Vera Stein,5101,vera", ",Anna Weiss,5109,anna"]):
        header = "Employee ID,Name,Extension,E-Mail\n"
        run_import(site, f"{header}7,Anna Berg,5101,anna@contoso.com\n", "--replace").check_returncode()
        anna = with_account(site, f"anna{number}", "5101")
        options = ["--replace"] if "5109" in row else []
        done = run_import(site, f"{header}{row}@contoso.com\nTotal,,1\n", *options)
        assert done.returncode == 0 and "stop working" in done.stdout, done
        anna.loses_access()
        assert entries(site) == [" ".join(row.split(",")[1:3])]
        site.remove(row.split(",")[2])
        site.admin("DELETE", f"accounts/anna{number}")


def statuses(site: Site, publish: Callable[[str], object]) -> None:
    def table(heading: str, anna: str, bert: str = "") -> str:
        return f"{HEADER}{heading}\n{ANNA}{anna}\n{BERT}{bert}\n"

    anna = with_account(site, "anna", "5101")
    for heading, word in [("Status", "FALSE"), ("Status", "Gone"), ("Termination Date", "2024-03-31")]:
        publish(table(heading, word))
        anna.loses_access()
        publish(table("HR State", "Terminated", "Active"))
        site.restart_with("")
        publish(table("Status", "", "Active"))
        assert entries(site) == ["Bert Ulm 5102"] and not signs_in("anna"), word
        publish(table("Status", "Active"))
        until("she is back", lambda: signs_in("anna"))
        anna = Person("anna")
    anna.dials_from(site, "5101")


def statuses_in_an_import(site: Site) -> None:
    site.import_users(f"{HEADER}Status\n{ANNA}Active\n{BERT}Active\n")
    statuses(site, lambda table: run_import(site, table).check_returncode())
    done = run_import(site, f"{HEADER}Termination Date\n{ANNA}1/0/1900\n{BERT}in March\n,,,,,2\n", "--replace")
    assert done.returncode == 0 and "in March" in done.stdout, done
    assert entries(site) == ["Anna Berg 5101"]


def statuses_in_the_users_file(site: Site) -> None:
    site.use_table("file", f"{HEADER}Status\n{ANNA}Active\n{BERT}Active\n")
    statuses(site, site.save_users_file)
    site.save_users_file(f"{HEADER}Terminated\n{ANNA}Yes\n{BERT}No\n")
    until("she has left", lambda: not signs_in("anna"))
    done = run_import(site, f"{HEADER}Remark\n{ANNA}\ncarl@contoso.com,tel:5103,5103,Carl Kern,9,\n")
    assert done.returncode == 0 and "stay without access" in done.stdout, done
    assert sorted(entries(site)) == ["Bert Ulm 5102", "Carl Kern 5103"] and not signs_in("anna")


CASES: list[Callable[[Site], None]] = [
    successor_typed_over_a_card,
    successor_in_an_import,
    statuses_in_an_import,
    statuses_in_the_users_file,
]
