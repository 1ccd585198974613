"""The administrator's history has each call once for each of its users, with the result that the CRM gets."""

import re
import signal
import time
from typing import Any

from cases import CUSTOMER, pickup, ring_group
from gateway import page_token
from lync import Client, FrontEnd
from office import PAGE, A, B, C, E, Office
from rig import NODES, NotYet, accepted, until


class History:
    """The calls from now on."""

    def __init__(self, office: Office) -> None:
        self.office, self.since_ms = office, int(time.time() * 1000)

    def has(self, *expected: tuple[str, str]) -> None:
        """Both nodes must have exactly these phones and texts. N stands for each number of seconds."""

        def is_so() -> bool:
            for node in NODES:
                found = self.office.pair.admin("GET", f"history?kind=call&since_ms={self.since_ms}", node=node)
                rows = sorted((one["device"], re.sub(r"\d+ s", "N s", one["says"])) for one in found["entries"])
                if rows != sorted(expected):
                    raise NotYet(f"It has {rows}")
            return True

        until(f"the history has {expected}", is_so)
        self.since_ms = int(time.time() * 1000)


def counted_calls(office: Office) -> int:
    nodes: Any = office.pair.admin("GET", "history/figures?span=day")["nodes"]
    return sum(point["calls"] for node in nodes for point in node["points"])


def history_has_the_results_of_the_journal(office: Office) -> None:
    history, before = History(office), counted_calls(office)
    office.do(A, "call", number=B)
    ringing = office.page_shows(B, "calls", state="incoming")
    until("the overview has one call", lambda: office.pair.admin("GET", "health")["calls"] == 1)
    office.do(B, "end", call=ringing["id"])
    office.hang_up()
    failure = office.crm.gets("ended", A, result="failed")["failure"]
    history.has((A, f"called, {failure}"), (B, "was called, declined"))

    office.begin_case()
    ring_group(office)
    history.has((B, "was called, talked for N s"), (C, f"was called, answered by Person {B}"))
    office.begin_case()
    pickup(office)
    history.has((B, "was called, talked for N s"), (A, f"was called, answered by Person {B}"))

    office.ask("outside:0306090 dial 660002")
    office.phone_is("outside:0306090", "up")
    office.hang_up("outside:0306090")
    history.has(("", "a caller reached no user, and left after N s"))
    until("the graph has the four calls", lambda: counted_calls(office) == before + 4)


def only_the_history_has_a_call_of_an_unwatched_lync_user(office: Office) -> None:
    def restart(is_watching: bool) -> None:
        office.is_watching = is_watching
        for node in NODES:
            office.pair.stop(node, signal.SIGTERM)
            office.start(node)
            office.pair.until_ready()

    own = office.page(E)
    accepted("DELETE", f"{PAGE}/api/v1/phone/sign-in", None, office.tokens[E])
    restart(is_watching=False)
    lync, history = Client(FrontEnd(), own["user"], own["line"]), History(office)
    office.ask(f"{CUSTOMER} dial {E}")
    until("Lync shows the call", lambda: "incoming" in lync.calls.values())
    office.hang_up(CUSTOMER)
    history.has((E, "missed a call, it rang for N s"))

    # The CRM gets the events in order, so this call marks the end of the first one's.
    office.ask(f"outside:0306091 dial {A}")
    office.picks_up(A)
    office.hang_up("outside:0306091")
    office.crm.gets("completed", number="+49306091")
    assert {event["number"] for event in office.crm.by_id.values()} == {"+49306091"}
    lync.request("BYE", "RequestSystemStatus", "")
    restart(is_watching=True)
    office.tokens[E] = page_token(PAGE, E)
    assert office.page_shows(E, status="ready")["recent"] == own["recent"]


CASES = [history_has_the_results_of_the_journal, only_the_history_has_a_call_of_an_unwatched_lync_user]
