"""What the administrator of a new site uses: the acceptance test, the results of services, and recordings."""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from cases import answers, hangs_up, has_problem, is_refused
from office import Office, shows
from phone_systems import (
    ADD,
    PHONES,
    A,
    Avaya,
    B,
    C,
    Cisco,
    Csta,
    D,
    E,
    Genesys,
    Simulated,
)
from rig import PROGRAM, until

PIN = "2418"


def link(office: Office, *arguments: str | Path) -> list[str | Path]:
    return [PROGRAM, "link", "--admin", f"127.0.0.1:848{office.front_end.node}", *arguments]


def accepts(office: Office) -> Any:
    done = subprocess.run(link(office, "test", B, C, D, "--yes", "--json"), check=False, capture_output=True, text=True)
    view = json.loads(done.stdout)
    assert done.returncode == (not view["has_passed"]), done
    return view


def named(view: Any, *results: str) -> set[str]:
    return {step["name"] for step in view["steps"] if step["result"] in results}


def acceptance(office: Office) -> None:
    """Everything works that the manual promises. If a double refuses two services, the test names exactly these."""
    system = office.system
    refused = system.forbid_two()
    view = accepts(office)
    system.allow_all()
    assert named(view, "fails", "not_tried") == refused and view["has_passed"] == (not refused), view
    assert named(view, "not_offered") == {ADD} & set(system.cannot) | ({"decline calls"} if isinstance(system, Avaya) else set()), view
    assert view["numbers"][0] == f"{B} sees {C} as {office.lync[C].line}", view
    counted = [row for row in office.admin("GET", "services", node=1 + office.front_end.node % 2) if row["service"] == "GenerateDigits"]
    assert counted and any(row["refused"] and row["last_refusal"]["remedy"] for row in counted) == bool(refused), counted
    until("the settings are restored", lambda: office.lync[B].settings() == (False, False))


def acceptance_spares_other_calls(office: Office) -> None:
    unasked = subprocess.run(link(office, "test", B, C, D), check=False, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert unasked.returncode == 1 and "will ring" in unasked.stdout and not office.system.has_calls(), unasked
    office.admin("POST", "acceptance", {"phones": [B, C, D]})
    until("the test has begun its calls", lambda: office.admin("GET", "acceptance")["steps"], every_s=0.02)
    office.system.ring(D, None)
    until("the test has ended", lambda: not office.admin("GET", "acceptance")["is_running"])
    assert "outside the test" in (view := office.admin("GET", "acceptance"))["says"], view
    assert f"{D} is in a call" in (view := accepts(office))["says"], view
    answers(office.lync[D])
    hangs_up(office.lync[D])


def acceptance_outlasts_its_node(office: Office) -> None:
    """The node is killed while the phone forwards its calls."""
    system, node = office.system, office.front_end.node
    assert isinstance(system, Csta)
    office.admin("POST", "acceptance", {"phones": [B, C, D]})
    until("only the settings are left", lambda: "conference" in named(office.admin("GET", "acceptance"), "works"), every_s=0.02)
    system.ask("delay", link=system.server, ms=1000)
    until("the phone is forwarded", lambda: office.lync[B].settings()[0], every_s=0.02)
    office.services.kill(f"voter{node}")
    system.ask("heal")
    office.front_end.node = 1 + node % 2
    until("the other node has restored it", lambda: office.lync[B].settings() == (False, False))


@contextmanager
def recorded(office: Office, file: Path) -> Iterator[None]:
    office.gather()
    with subprocess.Popen(link(office, "record", "pbx", file), stdout=subprocess.DEVNULL) as command:
        try:
            begun = "ReportLibraryEvents" if isinstance(office.system, Cisco) else "begun"
            until("it records", lambda: begun in file.read_text())
            yield
            until("the call's end is recorded", lambda: "ConnectionClearedEvent" in file.read_text().partition("<ClearConnection ")[2])
        finally:
            command.terminate()


def recording(office: Office) -> None:
    """It has a call with a PIN. Where the double can, it also has an event that cannot be read."""
    system, user, caller = office.system, office.lync[E], next(office.callers)
    file, is_csta = office.services.folder / "recording.jsonl", isinstance(system, (Avaya, Csta))
    with recorded(office, file):
        system.ring(E, caller)
        call = answers(user)
        user.do("digits", call=call, digits=PIN)
        if isinstance(system, (Avaya, Csta)):
            system.has_habits(spellings=[["heldConnection", "connectionOnHold"]])
        user.do("hold", call=call)
        shows(user, "held")
        system.allow_all()
        hangs_up(user, "held")
    entries = [json.loads(line) for line in file.read_text().splitlines()]
    assert {entry["kind"] for entry in entries} >= {"from_pbx", "to_pbx", "from_client", "to_client"}
    text = "\n".join(entry["text"] for entry in entries)
    found = re.findall(rf".{{0,40}}(?:\b(?:{'|'.join([PIN, *PHONES])})\b|{caller[3:]}|89123|Person|contoso|secret|Digit: \d)", text)
    assert not found, found
    assert ("CallCtlTermConnHeldEv" in text) == isinstance(system, Cisco)
    replayed = subprocess.run([PROGRAM, "link", "replay", file], check=False, capture_output=True, text=True)
    assert all(f": {event} " in replayed.stdout for event in ("Delivered", "Established", "ConnectionCleared")), replayed
    assert replayed.returncode == is_csta == ("HeldEvent lacks its mandatory heldConnection" in replayed.stdout), replayed
    if folder := os.environ.get("LYNCPIN_RECORDINGS"):
        shutil.copy(file, Path(folder, system.guide).with_suffix(".jsonl"))


def one_monitor(office: Office) -> None:
    """Lync, the page, the watch and the test of a phone need no second one."""
    system = office.system
    assert isinstance(system, Simulated)
    office.gather()
    until("each phone has one monitor", lambda: system.ask("stats")["monitors"] == len(PHONES))
    system.has_habits(monitors_per_phone_max=1, connections_max=len(office.nodes))
    [phone] = office.admin("POST", "links/pbx/test", {"phone": A})["phones"]
    assert all(function["works"] != "no" for function in phone["functions"]), phone
    client = office.sign_in_again(A)
    system.ring(A, next(office.callers))
    answers(client)
    hangs_up(office.page)
    system.allow_all()


def uncertain_result(office: Office) -> None:
    """The phone system dials, and then reports a failure without a reason."""
    system, user = office.system, office.lync[E]
    system.fail_after_dialling()
    # PureConnect's double refuses with a reason.
    assert not is_refused(lambda: user.do("call", number=office.lync[D].line)) or isinstance(system, Genesys)
    system.allow_all()
    answers(office.lync[D])
    hangs_up(user)


def held_call_at_avaya(office: Office) -> None:
    system = office.system
    assert isinstance(system, Avaya) and "decline" not in office.page.ask()["can"]
    system.has_habits(clears_only_active=True)
    system.ring(A, next(office.callers))
    assert is_refused(lambda: hangs_up(office.lync[A], "incoming"))
    office.page.do("hold", call=answers(office.page))
    hangs_up(office.page, "held")
    system.allow_all()


def setting_changes_without_a_link(office: Office) -> None:
    system, user = office.system, office.lync[E]
    assert isinstance(system, Csta)
    user.do("do_not_disturb", is_on=True)
    user.has_do_not_disturb(True)
    system.ask("refuse", link=system.server, on=True)
    system.ask("drop", link=system.server)
    system.ask("dnd", device=E, on=False)
    system.ask("heal")
    user.has_do_not_disturb(False)


def lost_end(office: Office) -> None:
    """No event reports it. This takes a minute."""
    system = office.system
    assert isinstance(system, Csta)
    hang_up = system.ring(A, caller := next(office.callers))
    answers(office.page)
    system.has_habits(spellings=[["ConnectionClearedEvent", "Unknown"]])
    hang_up()
    system.allow_all()
    shows(office.lync[A])
    office.crm.gets("ended", number=caller)


def refused_events(office: Office) -> None:
    office.gather()
    office.front_end.answer_to_events = "403 Forbidden"
    for phone in (B, C, D):
        office.lync[phone].catch_up()
    has_problem(office, "events for the front end 127.0.0.1")
    office.front_end.answer_to_events = "200 OK"
    office.lync[B].catch_up()
    until("the problem has ended", lambda: "front end" not in str(office.admin("GET", "health")["problems"]))


def pickup_and_hunt_at_cisco(office: Office) -> None:
    system, page = office.system, office.page
    assert isinstance(system, Cisco)
    system.ring(B, caller := next(office.callers))
    shows(office.lync[B], "incoming")
    system.ask("connect", system.ask("create"), f"SEP00000000{A}", f"{A};", "7100")
    office.crm.gets("ended", B, number=caller, result="answered_elsewhere")
    until("the page shows the caller", lambda: [(call["number"], call["others"]) for call in page.ask()["calls"]] == [(f"tel:{caller}", 1)])
    hangs_up(page)
    office.crm.gets("ended", A, number=caller, result="answered")
    assert "7100" not in [call["number"][-4:] for call in office.crm.events("ended")]
    system.ask("hunt-list", B, C)
    system.ring("2000", caller := next(office.callers))
    office.crm.gets("ringing", C, number=caller)
    answers(office.lync[B])
    office.crm.gets("ended", C, number=caller, result="answered_elsewhere")
    hangs_up(office.lync[B])
    system.ask("hunt-list")
