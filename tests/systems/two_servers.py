"""A phone system with two servers loses each of them in turn, as during its upgrade."""

import time
from typing import Any

from cases import answers, hangs_up, is_reported
from lync import EVERY_S
from office import Office, shows
from phone_systems import A, B, C, Cisco, D, Genesys, TwoServers
from rig import NotYet, until

LINKS = "pbx", "second"
# Sessions leave a silent server after about four seconds.
PAUSE_S = 6


def links(office: Office, node: int) -> list[Any]:
    by_name = {link["name"]: link for link in office.admin("GET", "links", node=node)}
    return [by_name[name] for name in LINKS]


def until_server_may_stop(office: Office) -> None:
    def are_links_up() -> bool:
        for node in office.nodes:
            for link in links(office, node):
                if link["state"] != "up" or link["is_silent"] or link["recovering"]:
                    raise NotYet(f"Node {node} has {link}")
        return True

    def is_allowed() -> bool:
        summary = office.admin("GET", "health")["says"]
        if "Any one server of the phone system may be restarted" not in summary:
            raise NotYet(summary)
        return True

    until("both servers serve both nodes", are_links_up)
    if not isinstance(office.system, Genesys):
        until("the status allows a restart", is_allowed)


def lose_server(office: Office, system: TwoServers, hangs: bool) -> None:
    """The server with the most sessions fails."""
    lync, talking, ringing = office.lync, next(office.callers), next(office.callers)
    until_server_may_stop(office)
    system.ring(A, talking)
    call = answers(lync[A])
    office.crm.gets("answered", A, number=talking)
    lync[A].catch_up()
    lync[A].events.clear()
    lync[C].was_refused_for_link = False
    owner = max(office.nodes, key=lambda node: sum(link["sessions"] for link in links(office, node)))
    before = links(office, owner)
    server = 0 if before[0]["sessions"] >= before[1]["sessions"] else 1
    # Both links of PureConnect use its primary.
    lost = [0, 1] if isinstance(system, Genesys) else [server]

    def has_ended(at: int) -> bool:
        link = links(office, owner)[at]
        return bool(link["state"] != "up" or link["generation"] != before[at]["generation"])

    system.fail_server(server, hangs)
    began = time.monotonic()
    hang_up = system.ring(B, ringing)
    # An earlier command could reach the lost server, and would never be sent again.
    until("the node has ended the link", lambda: all(has_ended(at) for at in lost), every_s=EVERY_S)
    noticed_s = time.monotonic() - began
    lync[C].do("call", number=lync[D].line)
    shows(lync[B], "incoming")
    shown_s = time.monotonic() - began
    print(f"a server {'hangs' if hangs else 'closes'}: noticed after {noticed_s:.1f} s, call shown by {shown_s:.1f} s")

    assert not lync[C].was_refused_for_link, "the command has not waited for the move"
    answers(lync[D])
    lync[A].catch_up()
    assert not lync[A].events, f"an unchanged call has got {lync[A].events}"
    lync[A].do("hold", call=call)
    office.page.do("resume", call=shows(office.page, "held")[0])
    office.crm.gets("ringing", B, number=ringing)
    hangs_up(lync[A])
    hangs_up(lync[C])
    hang_up()

    system.restart_server(server)
    # A second call of C would remain.
    office.until_idle()
    is_reported(office, A, talking, "answered")
    is_reported(office, B, ringing, "missed")


def server_loss(office: Office) -> None:
    """One server closes its connections. All sessions then use the other one, which hangs."""
    system = office.system
    if not isinstance(system, TwoServers):
        return
    [former] = office.admin("GET", "settings")["sections"]["cti"]
    # Missed heartbeats would end a silent link only after the test has given up.
    first = office.link | {"standby_monitors": not isinstance(system, Genesys), "heartbeat_misses_max": 10}
    office.save({"cti": [first, first | {"name": LINKS[1], "address": system.second_address()}]})
    office.gather()
    lose_server(office, system, hangs=False)
    lose_server(office, system, hangs=True)
    until_server_may_stop(office)
    office.save({"cti": [former]})


def both_servers_pause(office: Office) -> None:
    """The way to both CTIManagers pauses, while only the first connector has phones. Nothing may move."""
    system = office.system
    assert isinstance(system, Cisco)
    [former] = office.admin("GET", "settings")["sections"]["cti"]
    first = office.link | {"standby_monitors": False, "heartbeat_misses_max": 10}
    office.save({"cti": [first, first | {"name": LINKS[1], "address": system.second_address()}]})
    office.gather()

    def places() -> tuple[list[int], list[tuple[str, str]]]:
        generations = [link["generation"] for node in office.nodes for link in links(office, node)]
        # The new settings have replaced the page's session. A watch bridged that gap, and may end at any time.
        sessions = [one for one in office.admin("GET", "sessions")["sessions"] if one["client"] != "watch"]
        return generations, sorted((one["node"], one["link"]) for one in sessions)

    until("all links are up", lambda: all(link["state"] == "up" for n in office.nodes for link in links(office, n)))
    office.until_idle()
    hang_up = system.ring(A, next(office.callers))
    shows(office.lync[A], "incoming")
    before = places()
    system.pause(True)
    time.sleep(PAUSE_S)
    system.pause(False)
    hang_up()
    shows(office.lync[A])
    after = places()
    assert after == before, f"the links' generations and sessions were {before}, and are {after}"
    office.save({"cti": [former]})
