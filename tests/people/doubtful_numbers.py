"""Digits that are known to be doubtful are not dialled, at either node. The dial plan's form demands what it needs."""

from collections.abc import Callable
from functools import partial
from typing import Any

from browser import Browser
from installation import ADMIN, PAGE, Person, Site, new_browser
from rig import PASSWORD, accepted, exchange, until

PHONE = "5101"
MUNICH = {"country_code": "49", "area_code": "89", "outside_line": "0"}
SECOND_PAGE = "http://127.0.0.2:8080"


def dialled(site: Site) -> list[str]:
    """The digits of Anna's calls, which then end."""
    calls = [call["called"] for call in site.phone_system("calls")["calls"]]
    site.phone_system("hangup", device=PHONE)
    return calls


def call_from_page(anna: Person, number: str, page: str = PAGE) -> tuple[int, Any]:
    command = {"do": "call", "number": number}
    return exchange("POST", f"{page}/api/v1/phone/command?source=person", command, anna.sign_in)


def signed_in_administrator(site: Site) -> Browser:
    site.admin("POST", "accounts", {"name": "admin", "role": "administrator", "password": PASSWORD})
    browser = new_browser()
    browser.open(ADMIN)
    browser.type("#account", "admin")
    browser.type("#password", PASSWORD + "\n")
    browser.sees("#view-overview", "node1")
    return browser


def doubt_about_callers_holds_at_both_nodes_and_after_a_failover(site: Site) -> None:
    site.configure({"dial_plan": MUNICH})
    site.add("Anna Berg", PHONE)
    site.grow()
    anna = Person(PHONE)

    def view() -> Any:
        return accepted("GET", f"{SECOND_PAGE}/api/v1/phone", None, anna.sign_in)

    def misses_call(caller: str) -> Any:
        until("her phone is ready", lambda: view()["status"] == "ready")
        count = len(view()["recent"])
        site.phone_system("ring", device=PHONE, **{"from": caller})
        until("it rings", lambda: view()["calls"])
        site.phone_system("hangup", device=caller)
        until("she has the call", lambda: len(view()["recent"]) > count)
        return view()["recent"][0]

    def warns(node: int) -> bool:
        return "seem to be reported with the outside line" in str(site.admin("GET", "node", node=node))

    assert misses_call("0015125550121")["number"] == "tel:+15125550121"
    for last in range(5):
        misses_call(f"00171555020{last}")
    for node in site.nodes:
        until(f"node {node} warns", partial(warns, node))
    site.configure({"history": {"days_max": 20}})
    until("the pair survives a loss", site.may_lose_node)
    site.stop(1)
    until("node 2 still warns", partial(warns, 2))
    until(
        "node 2 has her session",
        lambda: {one["node"] for one in site.admin("GET", f"sessions?like={PHONE}", node=2)["sessions"]} == {"node2"},
    )
    misses_call("0015125550123")
    later, *_, earlier = view()["recent"]
    for row, digits in [(later, "0015125550123"), (earlier, "0015125550121")]:
        assert (row["can_redial"], row["redial_number"]) == (False, f"tel:{digits};phone-context=uncertain.invalid"), (
            row
        )
        status, refusal = call_from_page(anna, row["redial_number"], SECOND_PAGE)
        assert status == 409 and "ambiguous_number" in refusal, refusal
    assert call_from_page(anna, "112", SECOND_PAGE)[0] == 200
    assert dialled(site) == ["112"]


def administrator_completes_the_dial_plan(site: Site) -> None:
    site.configure({"dial_plan": {"country_code": "82"}})
    site.add("Anna Berg", PHONE)
    anna = Person(PHONE)
    anna.is_at(PHONE)
    status, refusal = exchange("POST", f"{PAGE}/api/v1/phone/dial", {"number": "+442079460123"}, anna.token)
    assert status == 409 and "dial_plan.international_prefix" in refusal, refusal
    assert call_from_page(anna, "119")[0] == 200
    assert dialled(site) == ["119"]
    page = new_browser()
    page.open(PAGE)
    page.type("#phone-account", PHONE)
    page.type("#phone-password", PASSWORD + "\n")
    page.type("#dial-text", "+44 20 7946 0123")
    page.sees("#dial-found", "Calls abroad are not set up")

    browser = signed_in_administrator(site)

    def enter(key: str, text: str) -> None:
        browser.run(f"document.getElementById('set-dial_plan-{key}').select()")
        browser.press(*text)

    def save_and_call(number: str) -> list[str]:
        browser.click("#set-dial_plan-save")
        browser.sees("#set-dial_plan-outcome", "In use on node1")
        anna.is_at(PHONE)
        assert call_from_page(anna, number)[0] == 200
        return dialled(site)

    browser.open(f"{ADMIN}/#settings/dial_plan")
    browser.sees("#set-dial_plan-country", "South Korea")
    enter("outside_line", "9")
    browser.click("#set-dial_plan-save")
    browser.sees("#set-dial_plan-international_prefix-problems", "Each carrier")
    assert site.admin("GET", "settings")["sections"]["dial_plan"] == {"country_code": "82"}
    enter("international_prefix", "001")
    assert save_and_call("+44 20 7946 0123") == ["9001442079460123"]

    for key, text in {"country_code": "49", "area_code": "089", "international_prefix": "00"}.items():
        enter(key, text)
    assert save_and_call("765 4321") == ["90897654321"]

    browser.type("#set-dial_plan-country", "Canada")
    enter("area_code", "416")
    assert save_and_call("555 0123") == ["914165550123"]
    browser.run("location.reload()")
    browser.has(
        "document.getElementById('set-dial_plan-country')?.selectedOptions[0]?.text",
        "United States, Canada or the Caribbean",
    )


def stored_numbers_ask_as_typed_ones_do(site: Site) -> None:
    doubtful = {
        "Zurich": "41 44 5550123",
        "Own": "89 7654321",
        "Postal": "030 555012 10115",
        "Global": "+49 30 555013 10115",
        "London": "44 20 7946 0123",
    }
    certain = {"Berlin": "030 555012", "Bern": "0041 31 5550123", "Local": "765 4321"}
    site.configure({"dial_plan": MUNICH})
    site.add("Anna Berg", PHONE)
    site.import_users("Name,Extension,mobile\nBert Ulm,5102,89 7654322\n")
    rows = "".join(f"{name},{number}\n" for name, number in (doubtful | certain).items())
    site.admin("POST", "contacts/import", f"name,phone\n{rows}".encode())
    site.admin("POST", "contacts", {"name": "Form", "numbers": ["89 7654323"]})
    anna = Person(PHONE)
    anna.is_at(PHONE)

    def number_of(name: str) -> str:
        until(f"{name} is listed", lambda: anna.page("GET", f"/directory?search={name}")["entries"])
        return str(anna.page("GET", f"/directory?search={name}")["entries"][0]["numbers"][-1])

    def choices(number: str) -> set[str]:
        status, refusal = call_from_page(anna, number)
        assert status == 409 and "ambiguous_number" in refusal, (number, refusal)
        return {choice["shown"] for choice in anna.page("POST", "/number", {"text": number})["choices"]}

    for name, meant in {
        "Zurich": "+41445550123",
        "Own": "+49897654321",
        "Postal": "+493055501210115",
        "Global": "+493055501310115",
        "London": "+442079460123",
        "Ulm": "+49897654322",
        "Form": "+49897654323",
    }.items():
        assert f"tel:{meant}" in choices(number_of(name)), name
    assert [number_of(name) for name in certain] == ["tel:+4930555012", "tel:+41315550123", "tel:+49897654321"]
    assert choices(doubtful["Postal"]) == {"tel:+4930555012", "tel:+493055501210115"}

    for number in (doubtful["Zurich"], number_of("Own")):
        anna.page("POST", "/command", {"do": "add_favourite", "number": number})
    assert [bool(choices(one["number"])) for one in anna.page("GET", "/people")["favourites"]] == [True, True]
    favourite = {"do": "add_favourite", "number": f"Tel. {doubtful['Postal']}"}
    assert exchange("POST", f"{PAGE}/api/v1/phone/command", favourite, anna.sign_in)[0] == 409
    exported = site.command("contacts", "export").stdout
    assert "tel:89 7654321" in exported and "+4989897654321" not in exported, exported

    page = new_browser()
    page.open(PAGE)
    page.type("#phone-account", PHONE)
    page.type("#phone-password", PASSWORD + "\n")
    page.type("#dial-text", "Zurich\n")
    page.shows("#readings", "Switzerland")
    assert site.phone_system("calls")["calls"] == []
    page.click("#readings [data-number='tel:+41445550123']")
    until("her phone dials", lambda: site.phone_system("calls")["calls"])
    assert dialled(site) == ["00041445550123"]

    site.phone_system("ring", device=PHONE, **{"from": "+442079460123"})
    until("the caller has his name", lambda: [call["name"] for call in anna.page()["calls"]] == ["London"])


def emergency_number_passes_with_any_punctuation(site: Site) -> None:
    site.configure({"dial_plan": {"country_code": "1", "area_code": "206", "outside_line": "9"}})
    site.add("Anna Berg", PHONE)
    anna = Person(PHONE)
    anna.is_at(PHONE)
    for digits, texts in {
        "911": ["(911)", "[911]", "9.1.1", "9,1,1", "9-11", "911!", "Emergency: (911)"],
        "9911": ["9,911", "9,,911", "(9) 911", "9.911", "tel:9%2C911"],
    }.items():
        for text in texts:
            assert call_from_page(anna, text)[0] == 200, text
            assert dialled(site) == [digits], text
            until("the call has ended", lambda: not anna.page()["calls"])
    for text in ("9.11", "9/11", "-911", "x911", "$911"):
        assert call_from_page(anna, text)[0] == 409, text
    assert exchange("POST", f"{PAGE}/api/v1/phone/dial", {"number": "9,911"}, anna.token)[0] == 200
    assert dialled(site) == ["9911"]


def new_password_can_be_shown(site: Site) -> None:
    browser = signed_in_administrator(site)
    browser.has("['account-password', 'edit-password'].every((id) => document.getElementById(`${id}-shown`))")
    browser.click("#own-password")
    browser.click("#own-password-new-shown")
    browser.has("document.getElementById('own-password-new').type", "text")
    browser.click("#own-password-no")
    browser.has("document.getElementById('own-password-new').type", "password")


def transfer_names_who_is_unavailable_and_who_has_asked(site: Site) -> None:
    site.add("Anna Berg", PHONE)
    site.add("Ben Roth", "5102")
    anna, ben = Person(PHONE), Person("5102")
    anna.is_at(PHONE)
    ben.is_at("5102")

    def talks(person: Person) -> str:
        until("they talk", lambda: any(call["state"] == "talking" for call in person.page()["calls"]))
        return str(next(call["id"] for call in person.page()["calls"] if call["state"] == "talking"))

    site.phone_system("ring", device=PHONE, **{"from": "+4930555012"})
    site.phone_system("answer", device=PHONE)
    held = talks(anna)
    site.phone_system("dnd", device="5102", on=True)
    command = {"do": "transfer", "call": held, "number": "5102"}
    status, refusal = exchange("POST", f"{PAGE}/api/v1/phone/command", command, anna.sign_in)
    assert status == 409 and "party_unavailable" in refusal, refusal

    site.phone_system("dnd", device="5102", on=False)
    anna.page("POST", "/command", command | {"do": "consult"})
    site.phone_system("answer", device="5102")
    talks(ben)
    until("her first call is held", lambda: talks(anna) != held)
    anna.page("POST", "/command", {"do": "connect", "held": held, "active": talks(anna)})
    site.phone_system("hangup", device="5102")
    until(
        "his list has both parties",
        lambda: (
            [(row["number"], row["talked_first"]) for row in ben.page()["recent"]] == [("tel:+4930555012", "Anna Berg")]
        ),
    )


CASES: list[Callable[[Site], None]] = [
    doubt_about_callers_holds_at_both_nodes_and_after_a_failover,
    administrator_completes_the_dial_plan,
    stored_numbers_ask_as_typed_ones_do,
    emergency_number_passes_with_any_punctuation,
    new_password_can_be_shown,
    transfer_names_who_is_unavailable_and_who_has_asked,
]
