"""What the administrator of a new site uses: the acceptance test, the results of services, and recordings."""

import json
import os
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from cases import (
    answers,
    first_call,
    hangs_up,
    has_party_after_sign_in,
    has_problem,
    is_refused,
    page_has,
)
from office import DIAL_PLAN, Office, shows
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
    RealAsterisk,
    Simulated,
)
from rig import PASSWORD, PROGRAM, until

PIN = "2418"
# A session that has lost an answer takes two snapshots, a second apart.
SNAPSHOTS_TAKE_S = 2.0


def link(office: Office, *arguments: str | Path) -> list[str | Path]:
    return [PROGRAM, "link", "--config", office.services.files[office.front_end.node], *arguments]


def accepts(office: Office, third: str = D) -> Any:
    command = link(office, "test", B, C, third, "--yes", "--json")
    done = subprocess.run(command, check=False, capture_output=True, text=True)
    view = json.loads(done.stdout)
    assert done.returncode == (not view["has_passed"]), done
    return view


def named(view: Any, *results: str) -> set[str]:
    return {step["name"] for step in view["steps"] if step["result"] in results}


def acceptance(office: Office) -> None:
    """Everything works that the manual promises. The phone system refuses two services, and the test names exactly these."""
    system = office.system
    refused = system.forbid_two()
    view = accepts(office)
    system.allow_all()
    assert named(view, "fails", "not_tried") == refused and not view["has_passed"], view
    assert named(view, "not_offered") == {ADD} & set(system.cannot) | (
        {"decline calls"} if isinstance(system, Avaya) else set()
    ), view
    assert view["numbers"][0] == f"{B} sees {C} as {office.lync[C].line}", view
    counted = [
        row
        for row in office.admin("GET", "services", node=1 + office.front_end.node % 2)
        if row["service"] == "GenerateDigits"
    ]
    assert any(row["refused"] and row["last_refusal"]["remedy"] for row in counted), counted
    if isinstance(system, Genesys):
        assert any(
            "PureConnect reports for phone" in log.read_text() for log in office.services.folder.glob("voter*.log")
        )
    until("the settings are restored", lambda: office.lync[B].settings() == (False, False))


def acceptance_passes(office: Office) -> None:
    """The third phone's page is open, and keeps its session. The other phones are given back."""

    def controlled() -> list[str]:
        return [one["id"] for one in office.admin("GET", "sessions")["sessions"] if one["client"] == "phone_page"]

    before = controlled()
    view = accepts(office, third=A)
    assert view["has_passed"] and not named(view, "fails", "not_tried"), view
    assert "do not disturb" in named(view, "accepted"), view
    until("only the page controls a phone", lambda: controlled() == before)
    assert before


def acceptance_finds_empty_snapshots(office: Office) -> None:
    system = office.system
    assert isinstance(system, Csta)
    system.has_habits(spellings=[["snapshotDeviceResponseInfo", "unknown"]])
    view = accepts(office)
    system.allow_all()
    assert named(view, "fails", "not_tried") == {"see calls"} and "lists no held call" in str(view), view


def acceptance_spares_other_calls(office: Office) -> None:
    unasked = subprocess.run(
        link(office, "test", B, C, D), check=False, capture_output=True, text=True, stdin=subprocess.DEVNULL
    )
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
    until(
        "only the settings are left",
        lambda: "conference" in named(office.admin("GET", "acceptance"), "works"),
        every_s=0.02,
    )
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
            # The connector continues to report after a recording, so the next one does not ask it at once.
            is_first = list(file.parent.glob("*.jsonl")) in ([], [file])
            begun = "ReportLibraryEvents" if isinstance(office.system, Cisco) and is_first else "begun"
            until("it records", lambda: begun in file.read_text())
            yield
            until(
                "the call's end is recorded",
                lambda: "ConnectionClearedEvent" in file.read_text().partition("<ClearConnection ")[2],
            )
        finally:
            command.terminate()


@contextmanager
def recorded_call(office: Office, file: Path) -> Iterator[Callable[[], None]]:
    """A call with a PIN, which the block must hold. Yields the client's command for that. Afterwards the file is searched."""
    system, user, caller = office.system, office.lync[E], next(office.callers)
    with recorded(office, file):
        if isinstance(system, Cisco):
            system.ring(E, caller, "Person Outside")
        else:
            system.ring(E, caller)
        call = answers(user)
        user.do("digits", call=call, digits=PIN)
        yield lambda: user.do("hold", call=call)
        shows(user, "held")
        system.allow_all()
        # If the link has restarted, the other node may have the sessions.
        office.until_whole()
        office.gather()
        hangs_up(user, "held")
    entries = [json.loads(line) for line in file.read_text().splitlines()]
    assert {entry["kind"] for entry in entries} >= {"from_pbx", "to_pbx", "from_client", "to_client"}
    text = "\n".join(entry["text"] for entry in entries)
    words = "|".join([PIN, *PHONES, "lab", "Outside", PASSWORD])
    found = re.findall(
        rf".{{0,40}}(?:\b(?:{words})\b|{caller[3:]}|89123|Person|Phone \d|SEP0|contoso|secret|Digit: \d)", text
    )
    assert not found, found
    assert ("CallCtlTermConnHeldEv" in text) == isinstance(system, Cisco)


def unreadable_in(file: Path) -> list[str]:
    """The reasons that a replay gives. It must also show the call."""
    replayed = subprocess.run([PROGRAM, "link", "replay", file], check=False, capture_output=True, text=True)
    assert all(f": {event} " in replayed.stdout for event in ("Delivered", "Established", "ConnectionCleared")), (
        replayed
    )
    reasons = re.findall(r"^UNREADABLE line \d+: (.*)", replayed.stdout, re.MULTILINE)
    assert replayed.returncode == bool(reasons), replayed
    return reasons


def recording(office: Office) -> None:
    file = office.services.folder / "recording.jsonl"
    with recorded_call(office, file) as hold:
        hold()
    assert not (reasons := unreadable_in(file)), reasons
    if folder := os.environ.get("LYNCPIN_RECORDINGS"):
        shutil.copy(file, Path(folder, office.system.guide).with_suffix(".jsonl"))


def unreadable_event(office: Office) -> None:
    """The client's view stays right, and the recording alone gives the same reason as the running link."""
    file = office.services.folder / "unreadable.jsonl"
    with recorded_call(office, file) as hold:
        reason = office.system.hold_with_unreadable_event(E, hold)
    assert (reasons := unreadable_in(file)) == [reason], reasons
    log = office.services.folder / f"voter{office.front_end.node}.log"
    until("the node has logged it", lambda: reason in log.read_text())


def tests_need_no_login_at_cisco(office: Office) -> None:
    system = office.system
    assert isinstance(system, Cisco)
    logins = system.ask("logins")
    assert not (result := office.admin("POST", "links/pbx/test", {"phone": A}))["trouble"], result
    first_call(office)
    assert system.ask("logins") == logins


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


def results_of(office: Office, service: str) -> list[int]:
    """Done, refused and unanswered at both nodes, as `link services` prints them."""
    table = subprocess.run(link(office, "services"), check=True, capture_output=True, text=True).stdout
    rows = re.findall(rf"{service} .*?  +(\d+) +(\d+) +(\d+)(?: +[^\d ].*| *)$", table, re.MULTILINE)
    return [sum(int(row[column]) for row in rows) for column in range(3)]


def uncertain_result(office: Office) -> None:
    """The phone system dials, and then reports a failure without a reason."""
    system, user = office.system, office.lync[E]
    done, refused, unanswered = results_of(office, "MakeCall")
    system.fail_after_dialling()
    assert not is_refused(lambda: user.do("call", number=office.lync[D].line))
    system.allow_all()
    answers(office.lync[D])
    hangs_up(user)
    assert (counted := results_of(office, "MakeCall")) == [done, refused, unanswered + 1], counted


def paused_server(office: Office) -> None:
    """Two commands time out during a pause of the server, which may still carry them out. So neither is refused meanwhile."""
    system, lync = office.system, office.lync
    system.ring(A, next(office.callers))
    call = answers(lync[A])
    lync[A].was_refused_for_link = lync[E].was_refused_for_link = False
    unanswered = results_of(office, "ClearConnection")[-1]
    system.pause(True)
    with ThreadPoolExecutor() as users:
        commands = [users.submit(lync[A].do, "end", call=call)]
        # Asterisk has not been asked to dial at that time, because the link reads the phone's settings first.
        if not isinstance(system, RealAsterisk):
            commands.append(users.submit(lync[E].do, "call", number=lync[D].line))
        until("the commands time out", lambda: results_of(office, "ClearConnection")[-1] > unanswered)
        time.sleep(SNAPSHOTS_TAKE_S)
        refused = [phone for phone in (A, E) if lync[phone].was_refused_for_link]
        system.pause(False)
        errors = [str(error) for command in commands if (error := command.exception())]
    assert not refused, f"the commands of {refused} were refused, although their result was unknown"
    assert all("SIP/2.0 504" in error for error in errors), errors
    # Lync repeats a command that is refused after the pause. If the server had carried it out, E would have two calls.
    shows(lync[A])
    if len(commands) > 1:
        answers(lync[D])
        hangs_up(lync[E])


def held_call_at_avaya(office: Office) -> None:
    system = office.system
    assert isinstance(system, Avaya) and "decline" not in office.page.ask()["can"]
    system.has_habits(clears_only_active=True)
    system.ring(A, next(office.callers))
    assert is_refused(lambda: hangs_up(office.lync[A], "incoming"))
    assert "handset" in str(counted := office.admin("GET", "services")), counted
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


def system_statuses(office: Office) -> None:
    """`enabled` ends all monitors, and a system that is `partiallyDisabled` serves, also on a new connection."""
    system = office.system
    assert isinstance(system, Simulated)
    # A link without monitors has none to renew.
    office.gather()
    log = office.services.folder / f"voter{office.front_end.node}.log"
    for status in ("enabled", "partiallyDisabled"):
        before = log.read_text().count("link up")
        system.ask("status", link=system.server, status=status)
        if status == "partiallyDisabled":
            system.ask("drop", link=system.server)
        until("the link is up again", partial(lambda count: log.read_text().count("link up") > count, before))
        office.until_whole()
        system.ring(A, next(office.callers))
        answers(office.lync[A])
        hangs_up(office.lync[A])
    system.ask("heal")


def lost_end(office: Office) -> None:
    """No event reports it. This takes up to a minute."""
    system = office.system
    assert isinstance(system, (Csta, RealAsterisk))
    hang_up = system.ring(A, caller := next(office.callers))
    answers(office.page)
    if isinstance(system, Csta):
        system.has_habits(spellings=[["ConnectionClearedEvent", "Unknown"]])
    else:
        system.lab.ask(f"damage Hangup {A}")
    hang_up()
    system.allow_all()
    shows(office.lync[A])
    office.crm.gets("ended", number=caller)


def refused_events(office: Office) -> None:
    """Any accepted event ends the problem, also one for a user who had none refused."""
    office.gather()
    for accepting in (E, B):
        office.front_end.answer_to_events = "403 Forbidden"
        for phone in (B, C, D):
            office.lync[phone].catch_up()
        has_problem(office, "events for the front end 127.0.0.1")
        office.front_end.answer_to_events = "200 OK"
        office.lync[accepting].catch_up()
        until("the problem has ended", lambda: "front end" not in str(office.admin("GET", "health")["problems"]))


def pickup_and_hunt_at_cisco(office: Office) -> None:
    system, page = office.system, office.page
    assert isinstance(system, Cisco)
    system.ring(B, caller := next(office.callers))
    shows(office.lync[B], "incoming")
    system.ask("connect", system.ask("create"), f"SEP00000000{A}", f"{A};", "7100")
    office.crm.gets("ended", B, number=caller, result="answered_elsewhere")
    until(
        "the page shows the caller",
        lambda: [(call["number"], call["others"]) for call in page.ask()["calls"]] == [(f"tel:{caller}", 1)],
    )
    hangs_up(page)
    office.crm.gets("ended", A, number=caller, result="answered")
    assert "7100" not in [call["number"][-4:] for call in office.crm.events("ended")]
    system.ask("hunt-group", "2000", "together", B, C)
    system.ring("2000", caller := next(office.callers))
    office.crm.gets("ringing", C, number=caller)
    answers(office.lync[B])
    office.crm.gets("ended", C, number=caller, result="answered_elsewhere")
    hangs_up(office.lync[B])
    system.ask("hunt-group", "2000", "together")


def unparked_at_cisco(office: Office) -> None:
    """The caller's digits would be a number in Munich if a phone had dialled them."""
    system, page = office.system, office.page
    assert isinstance(system, Cisco)
    office.save({"dial_plan": {**DIAL_PLAN, "outside_line": "0", "called_numbers": "as_dialled"}})
    # The page signs in again, at either node, and must be at the node that sees the call begin.
    office.until_idle()
    office.gather()
    for swaps_ends, digits in [("true", "30555012"), ("false", "30555013")]:
        office.until_idle()
        system.ask("swaps-ends", swaps_ends)
        call = system.ask("call-from-outside", f"0{digits}", "", B, "")
        answers(office.lync[B])
        system.ask("park", call, f"{B};")
        shows(office.lync[B])
        page.do("call", number="7000")
        page_has(office, number=f"tel:+49{digits}")
        has_party_after_sign_in(office, f"+49{digits}")
        hangs_up(page)
        office.crm.gets("ended", A, number=f"+49{digits}")
        assert f"+4989{digits}" not in f"{office.crm.by_id} {page.ask()}"
    office.save({"dial_plan": {**DIAL_PLAN, **system.dial_plan}})


def parked_at_cisco(office: Office) -> None:
    system, page = office.system, office.page
    assert isinstance(system, Cisco)
    office.lync[B].do("call", number=office.lync[A].line)
    answers(page)
    system.ask("park", system.ask("calls").partition("[")[0], f"{B};")
    until("the page shows the park number", lambda: "7000" in str([call["number"] for call in page.ask()["calls"]]))
    hangs_up(page, "talking")


def caller_test(office: Office) -> None:
    """The guide's incoming test call. It is repeated, because the first one may come before the test's monitor."""
    caller = next(office.callers)
    with ThreadPoolExecutor() as pool:
        test = pool.submit(office.admin, "POST", "links/pbx/caller-test", {"phone": A, "number": caller})
        while not test.done():
            hang_up = office.system.ring(A, caller)
            until("it rings", lambda: office.page.ask()["calls"])
            hang_up()
            office.until_idle()
    view = test.result()
    assert view["is_right"] and view["shown"] == f"tel:{caller}" and view["fitting"], view


def unplugged_at_cisco(office: Office) -> None:
    """A user signs in while the phone is unplugged. That is no problem, and the phone works when it is back."""
    system, phone = office.system, f"SEP00000000{B}"
    assert isinstance(system, Cisco)
    system.ask("unplug", phone)
    client = office.sign_in_again(B)
    until("the client shows its phone as out of service", lambda: client.was_out_of_service)
    # These requests follow the refused snapshot.
    office.lync[A].catch_up()
    problems = office.admin("GET", "health")["problems"]
    assert "deviceOutOfService" not in str(problems), problems

    system.ask("plug", phone)
    system.ring(B, next(office.callers))
    answers(client)
    hangs_up(client)
