"""A person's calls and failed commands in the history."""

import json
import urllib.parse
from typing import Any

from installation import PAGE, Person, Site
from rig import NotYet, exchange, until


def entries(site: Site, query: str, node: int = 1) -> list[Any]:
    return list(site.admin("GET", f"history?{query}", node=node)["entries"])


def has(site: Site, query: str, expected: list[tuple[str, str]], node: int = 1) -> None:
    """Waits for these reasons and numbers, the newest first."""

    def is_so() -> bool:
        found = entries(site, query, node)
        if [(entry["reason"], entry["number"]) for entry in found] != expected:
            raise NotYet(str(found))
        return True

    until(f"the history has {expected}", is_so)


def failed_commands_have_the_error_that_the_person_saw(site: Site) -> None:
    site.configure({"history": {"calls": "full"}})
    site.add("Zeynep Öztürk", "5101")
    zeynep = Person("5101")
    zeynep.is_at("5101")

    def fails(path: str, body: object, token: str, begin: str) -> Any:
        before = len(entries(site, "kind=call"))
        status, text = exchange("POST", f"{PAGE}/api/v1/phone/{path}", body, token)
        assert status >= 400, text
        problem = json.loads(text)
        newest, *earlier = entries(site, "kind=call&like=%C3%96zt%C3%BCrk")
        assert len(earlier) == before, earlier
        assert (newest["says"], newest["reason"]) == (f"{begin}: {problem['error']}", problem["code"]), newest
        assert newest["is_problem"] and newest["device"] == "5101"
        return newest

    call = "could not place a call"
    fails("command", {"do": "call", "number": "no number"}, zeynep.sign_in, f"{call} on the phone page")
    fails("command?source=person", {"do": "call", "number": "no number"}, zeynep.sign_in, f"{call} on the phone page")
    fails("command", {"do": "hold", "call": "1"}, zeynep.sign_in, "could not hold a call on the phone page")
    site.phone_system(op="freeze", link="pbx1", on=True)
    hung = fails("dial", {"number": "+15035550999,,820445#"}, zeynep.token, f"{call} through the API")
    assert hung["number"].startswith("+15035550999") and "820445" not in str(hung), hung


def calls_outlast_new_settings_and_a_failover(site: Site) -> None:
    site.grow()
    site.add("Anna Berg", "5101")
    anna = Person("5101")
    anna.misses_call(site, "5101", "+15035550101")
    has(site, "kind=call", [("missed", "+xxxxxxxxx01")])

    sessions, failovers = entries(site, "kind=session"), entries(site, "kind=takeover")
    assert [entry["says"] for entry in sessions] == ["signed in to the phone page"]
    site.configure({"calls": {"watch": True, "list": "off"}, "history": {"calls": "full"}})
    anna.is_at("5101")
    assert (entries(site, "kind=session"), entries(site, "kind=takeover")) == (sessions, failovers)

    until("the pair survives a loss", site.may_lose_node)
    site.phone_system(op="ring", device="5101", **{"from": "+15035550102"})
    site.phone_system(op="answer", device="5101")
    until("the overview has the call", lambda: site.admin("GET", "health", node=2)["calls"] == 1)
    lost, survivor = (1, 2) if site.admin("GET", "node")["service"]["sessions"] else (2, 1)
    site.stop(lost)
    until("the other node has taken over", lambda: entries(site, "kind=takeover", survivor) != failovers)
    site.phone_system(op="hangup", device="+15035550102")
    both = [("answered", "+15035550102"), ("missed", "+xxxxxxxxx01")]
    has(site, "kind=call", both, survivor)
    site.start(lost)
    until("no history is missing", lambda: site.admin("GET", "history", node=survivor)["missing"] == [])
    has(site, "kind=call", both, survivor)


def entries_stay_with_their_person(site: Site) -> None:
    for at, name in enumerate(["Bert Ott", "Carl Uhl", "Dora Eck", "Emil Fay"], 2):
        site.add(name, f"510{at}", f"{name.split()[0].lower()}@contoso.com")
        Person(f"510{at}").misses_call(site, f"510{at}", f"+1503555010{at}")
    bert, carl, dora, emil = ([("missed", f"+xxxxxxxxx0{at}")] for at in range(2, 6))
    has(site, "kind=call", emil + dora + carl + bert)

    site.remove("5102")
    site.change("5103", user="carl.neu@contoso.com", name="Carl Neu")
    site.change("5104", name="Zoe Quast")
    site.change("5105", name="Emil Neumann")

    def like(text: str, kind: str) -> str:
        return f"kind={kind}&like={urllib.parse.quote(text)}"

    def people(query: str) -> list[tuple[str, str]]:
        return [(entry["user_name"], entry["present_user"]) for entry in entries(site, query)]

    def check() -> None:
        for text, expected in [
            ("Bert Ott", bert),
            ("Carl Neu", carl),
            ("Carl Uhl", carl),
            ("carl.neu@contoso.com", carl),
            ("Dora Eck", dora),
            ("Emil Neumann", emil),
            ("Emil Fay", emil),
            ("Zoe Quast", []),
        ]:
            has(site, like(text, "call"), expected)
        # A card shows the entries whose `present_user` is its address.
        assert people("kind=call") == [
            ("Emil Neumann", "sip:emil@contoso.com"),
            ("Dora Eck", ""),
            ("Carl Neu", "sip:carl.neu@contoso.com"),
            ("Bert Ott", ""),
        ], people("kind=call")
        # Dora's session ends after Zoe has got the address.
        until("Dora is signed out", lambda: people(like("dora@", "session")) == [("Dora Eck", "")] * 2)
        assert people(like("dora@", "change")) == [("Zoe Quast", "sip:dora@contoso.com"), ("Dora Eck", "")]
        assert entries(site, like("Bert Ott", "change"))[0]["says"] == "removed a user"

    check()
    assert "Dora Eck (dora@contoso.com)" in site.ctl("history", "Dora Eck").stdout
    site.stop(1)
    site.start(1)
    check()


CASES = [
    failed_commands_have_the_error_that_the_person_saw,
    calls_outlast_new_settings_and_a_failover,
    entries_stay_with_their_person,
]
