"""What must work at every phone system. Each case begins and ends without calls."""

import signal
from collections.abc import Callable
from functools import partial

from lync import EVERY_S, Client, Refused
from office import DIAL_PLAN, Office, Page, shows
from phone_systems import (
    ADD,
    FORWARD_IF_BUSY,
    LAMP,
    LIST,
    PHONES,
    A,
    Avaya,
    B,
    C,
    Cisco,
    Csta,
    D,
    E,
    F,
    Genesys,
    Simulated,
)
from rig import NODES, TESTS, NotYet, until

User = Client | Page


def is_reported(office: Office, phone: str, number: str, results: str) -> None:
    """The CRM has the end of this call once. So has the list of recent calls, if the person has a page."""
    # A conference may give its number to a later call, too.
    until(f"the CRM has a call of {phone} with {number}", lambda: office.crm.events("ringing", phone, number=number))
    call = office.crm.gets("ended", id=office.crm.events("ringing", phone, number=number)[0]["id"])
    assert call["result"] in results.split(), call

    def is_listed() -> bool:
        rows = [row for row in office.page.ask()["recent"] if row["id"] == call["id"]]
        if len(rows) != 1 or rows[0]["result"] not in results.split():
            raise NotYet(f"It has {rows}")
        return True

    if phone == A:
        until(f"{call} is a recent call", is_listed)


def answers(user: User) -> str:
    [call] = shows(user, "incoming")
    user.do("answer", call=call)
    return shows(user, "talking")[0]


def hangs_up(user: User, state: str = "talking") -> None:
    [call] = shows(user, state)
    user.do("end", call=call)
    shows(user)


def calls_outside(office: Office, user: User, number: str) -> None:
    user.do("call", number=f"tel:{number}")

    def is_answered() -> bool:
        office.system.outside_answers()
        return list(user.view().values()) == ["talking"]

    until(f"{number} answers", is_answered)


def consults(office: Office, user: User, colleague: str) -> dict[str, str]:
    [call] = shows(user, "talking")
    user.do("consult", call=call, number=office.lync[colleague].line)
    answers(office.lync[colleague])
    return dict(zip(("held", "active"), shows(user, "held", "talking"), strict=True))


# The call services. `user` controls the phone A, and `number` is outside. Each returns the possible results of that call.


def answer_hold_and_digits(office: Office, user: User, number: str) -> str:
    office.system.ring(A, number)
    call = answers(user)
    user.do("hold", call=call)
    shows(user, "held")
    user.do("resume", call=call)
    shows(user, "talking")
    user.do("digits", call=call, digits="12")
    hangs_up(user)
    return "answered"


def dial(office: Office, user: User, number: str) -> str:
    calls_outside(office, user, number)
    hangs_up(user)
    return "answered"


def miss(office: Office, user: User, number: str) -> str:
    hang_up = office.system.ring(A, number)
    shows(user, "incoming")
    hang_up()
    return "missed"


def redirect(office: Office, user: User, number: str) -> str:
    office.system.ring(A, number)
    user.do("transfer", call=shows(user, "incoming")[0], number=office.lync[B].line)
    answers(office.lync[B])
    shows(user)
    hangs_up(office.lync[B])
    return "missed declined answered_elsewhere"


def transfer(office: Office, user: User, number: str) -> str:
    office.system.ring(A, number)
    user.do("transfer", call=answers(user), number=office.lync[B].line)
    answers(office.lync[B])
    shows(user)
    hangs_up(office.lync[B])
    return "answered"


def consult_and_connect(office: Office, user: User, number: str) -> str:
    office.system.ring(A, number)
    answers(user)
    calls = consults(office, user, B)
    for held, active in [(calls["held"], calls["active"]), (calls["active"], calls["held"])]:
        user.do("swap", held=held, active=active)
        until(
            "the calls are swapped",
            partial(lambda view: user.view() == view, {held: "talking", active: "held"}),
            every_s=EVERY_S,
        )
    user.do("reconnect", **calls)
    shows(office.lync[B])
    user.do("connect", **consults(office, user, C))
    shows(user)
    # The colleague's call may get another id.
    office.lync[C].catch_up()
    hangs_up(office.lync[C])
    return "answered"


def conference(office: Office, user: User, number: str) -> str:
    hang_up = office.system.ring(A, number)
    answers(user)
    user.do("conference", **consults(office, user, B))
    shows(user, "talking")
    office.lync[B].catch_up()
    hangs_up(office.lync[B])
    shows(user, "talking")
    hang_up()
    return "answered"


def has_settings(user: User, is_forwarded: bool, is_do_not_disturb: bool) -> None:
    expected = is_forwarded, is_do_not_disturb
    until(
        f"forwarding and do not disturb of {user.user} are {expected}",
        lambda: user.settings() == expected,
        every_s=EVERY_S,
    )


def forward_and_do_not_disturb(office: Office, user: User) -> None:
    user.do("forward", number=office.lync[B].line)
    has_settings(user, True, False)
    hang_up = office.system.ring(A, next(office.callers))
    shows(office.lync[B], "incoming")
    hang_up()
    user.do("forward", number=None)
    has_settings(user, False, False)
    for is_on in (True, False):
        user.do("do_not_disturb", is_on=is_on)
        has_settings(user, False, is_on)


def services(office: Office, user: User) -> None:
    results = {}
    for service in (answer_hold_and_digits, dial, miss, redirect, transfer, consult_and_connect, conference):
        number = next(office.callers)
        results[number] = service(office, user, number)
        office.until_idle()
    forward_and_do_not_disturb(office, user)
    for number, result in results.items():
        is_reported(office, A, number, result)


def from_lync(office: Office) -> None:
    services(office, office.lync[A])


def from_the_page(office: Office) -> None:
    services(office, office.page)


def page_has(office: Office, **members: object) -> None:
    """Waits until the page has one call, with these values."""

    def is_shown() -> bool:
        calls = office.page.ask()["calls"]
        if len(calls) != 1 or not calls[0].items() >= members.items():
            raise NotYet(f"It has {calls}")
        return True

    until(f"the page shows {members}", is_shown, every_s=EVERY_S)


def parties(office: Office) -> None:
    """People and programs get the number of an outside party, and never its trunk."""
    page, lync, system = office.page, office.lync, office.system
    number = next(office.callers)
    calls_outside(office, page, number)
    page_has(office, number=f"tel:{number}", others=1)
    page.do("hold", call=shows(page, "talking")[0])
    page_has(office, number=f"tel:{number}", state="held")
    page.do("resume", call=shows(page, "held")[0])
    hangs_up(page)
    for event in ("answered", "ended"):
        office.crm.gets(event, A, number=number)
    until("it is a recent call", lambda: office.page.ask()["recent"][0]["number"] == f"tel:{number}")

    # PureConnect reports no transfer to the new party, so a caller without a number cannot replace the colleague.
    for caller in [next(office.callers), *([] if isinstance(system, Genesys) else [None])]:
        system.ring(B, caller)
        answers(lync[B])
        lync[B].do("connect", **consults(office, lync[B], A))
        page_has(office, number=f"tel:{caller}" if caller else "", state="talking")
        hangs_up(page)
        office.until_idle()
        if caller:
            office.crm.gets("ended", A, number=caller)

    hang_up = system.ring(A, next(office.callers))
    answers(page)
    page.do("conference", **consults(office, page, B))
    page_has(office, others=2)
    hang_up()
    page_has(office, number=lync[B].line, others=1)
    hangs_up(page)
    office.until_idle()

    if isinstance(system, Cisco):
        number = next(office.callers)
        hang_up = system.ring(A, number, "Fabrikam Sales")
        page_has(office, number=f"tel:{number}", name="Fabrikam Sales")
        hang_up()
        office.crm.gets("ended", A, number=number, name="Fabrikam Sales")
    assert "T7#" not in f"{office.crm.by_id} {page.ask()}"


def is_refused(function: Callable[[], object]) -> bool:
    try:
        function()
    except Refused:
        return True
    return False


def called_numbers(office: Office) -> None:
    """A person calls Berlin at the desk phone, and the phone system removes the outside line from its report."""
    system, page = office.system, office.page
    assert isinstance(system, Simulated)

    def is_listed(number: str, can_redial: bool) -> None:
        office.until_idle()
        system.ask("dial", device=A, to="030555012")
        page_has(office, number=number)
        system.ask("hangup", device=A)
        until(
            f"{number} is a recent call",
            lambda: (number, can_redial) in [(row["number"], row["can_redial"]) for row in page.ask()["recent"]],
        )

    uncertain = "tel:030555012;phone-context=uncertain.invalid"
    office.save({"dial_plan": {**DIAL_PLAN, "outside_line": "0"}})
    is_listed(uncertain, can_redial=False)
    assert is_refused(partial(page.do, "call", number=uncertain))
    assert is_refused(partial(office.lync[A].do, "call", number=uncertain))

    office.save({"dial_plan": {**DIAL_PLAN, "outside_line": "0", "called_numbers": "without_outside_line"}})
    is_listed("tel:+4930555012", can_redial=True)
    office.crm.gets("ended", A, number="+4930555012")
    office.crm.gets("ended", A, number=uncertain)
    office.save({"dial_plan": DIAL_PLAN})


def transferred_numbers(office: Office) -> None:
    """The digits are a local number if they were dialled, and Berlin as a caller. A transfer does not show which."""
    office.save({"dial_plan": {**DIAL_PLAN, "outside_line": "0", "called_numbers": "as_dialled"}})
    # The page signs in again, at either node, and must be at the node that sees the dialling.
    office.until_idle()
    office.gather()
    calls_outside(office, office.lync[B], "030555012;phone-context=dialstring")
    hands_on(office, "+498930555012")
    office.system.ring(B, "030555012")
    answers(office.lync[B])
    hands_on(office, "+4930555012")
    transfer_from_an_unmonitored_phone(office)
    office.save({"dial_plan": {**DIAL_PLAN, **office.system.dial_plan}})


def transfer_from_an_unmonitored_phone(office: Office) -> None:
    """No node sees the dialling. PureConnect's direction still shows it, whereas CSTA only names the transfer."""
    system, phone = office.system, "5110"
    assert isinstance(system, Simulated) and phone not in PHONES
    system.ask("dial", device=phone, to="030555012")
    until(
        "the outside party answers",
        lambda: [party["state"] for party in system.ask("calls")["calls"][0]["parties"]] == ["connected"] * 2,
    )
    system.ask("blind_transfer", device=phone, to=A)
    number = "+498930555012" if isinstance(system, Genesys) else "030555012;phone-context=uncertain.invalid"
    page_has(office, number=f"tel:{number}")
    answers(office.page)
    hangs_up(office.page)
    office.until_idle()


def conference_after_transfer(office: Office) -> None:
    """PureConnect's conference lists the customer under another id than that of the transferred call. It is still one call."""
    page, lync, system, number = office.page, office.lync, office.system, next(office.callers)
    assert isinstance(system, Simulated)
    hang_up = system.ring(B, number)
    answers(lync[B])
    consults(office, lync[B], A)
    system.ask("transfer", device=B)
    page_has(office, number=f"tel:{number}", state="talking")
    calls = consults(office, page, C)
    page.do("conference", **calls)
    page_has(office, id=calls["held"], others=2)
    hang_up()
    page_has(office, others=1)
    hangs_up(page)
    office.until_idle()
    key = office.crm.gets("ended", A, number=number)["key"]
    office.crm.gets("ended", C, key=key)
    office.crm.gets("completed", joined=key)


def hands_on(office: Office, number: str) -> None:
    """B transfers its call to A, whose page and recent call then have this number."""
    office.lync[B].do("transfer", call=shows(office.lync[B], "talking")[0], number=office.lync[A].line)
    page_has(office, number=f"tel:{number}")
    answers(office.page)
    has_party_after_sign_in(office, number)
    hangs_up(office.page)
    office.until_idle()
    office.crm.gets("ended", A, number=number, direction="incoming")


def has_party_after_sign_in(office: Office, number: str) -> None:
    client = office.sign_in_again(A)
    until(f"the new client has only {number}", lambda: client.parties() - {office.lync[B].line} == {f"tel:{number}"})


def first_call(office: Office, phone: str = A) -> None:
    office.admin("POST", "links/pbx/call", {"phone": phone, "number": B})
    answers(office.lync[B])
    hangs_up(office.lync[phone])


def link_tests(office: Office) -> None:
    """Test the link, Test a phone and First call, while the link is up."""
    unsaved = {"change": office.change({"cti": [office.link]}), "link": "pbx", "phone": A}
    for result in (
        office.admin("POST", "settings/test-link", unsaved),
        office.admin("POST", "links/pbx/test", {"phone": A}),
    ):
        [phone] = result["phones"]
        assert not result["trouble"] and all(
            function["works"] in ("yes", "offered") for function in phone["functions"]
        ), result
    first_call(office)


def exceptions(office: Office) -> None:
    """The system refuses exactly what the manual lists."""
    user, colleague = office.lync[A], office.lync[B]

    def forward_if_busy() -> None:
        for kind in ("forwardBusy", "forwardNoAns"):
            for number in (colleague.line, None):
                user.do("forward", kind=kind, number=number)

    def add() -> None:
        hang_up = office.system.ring(A, next(office.callers))
        try:
            user.do("add", call=answers(user), number=colleague.line)
            answers(colleague)
            hangs_up(colleague)
        finally:
            hang_up()

    def list_phones() -> None:
        assert set(PHONES) <= {phone["device"] for phone in office.admin("GET", "links/pbx/extensions")}

    functions: dict[str, Callable[[], None]] = {
        FORWARD_IF_BUSY: forward_if_busy,
        LAMP: partial(user.do, "lamp"),
        ADD: add,
        LIST: list_phones,
    }
    refused = tuple(name for name, function in functions.items() if is_refused(function))
    assert refused == office.system.cannot, refused
    overview = (TESTS.parent / "docs/phone-systems/overview.md").read_text()
    [row] = [row for row in overview.splitlines() if row.startswith("| [") and f"({office.system.guide})" in row]
    assert row.endswith(f"| {', '.join(refused)} |"), f"the overview must list {refused}: {row}"


def changes_nothing(office: Office, disturbance: Callable[[], None]) -> None:
    """Calls in each state cause no event. A call that begins meanwhile is shown, and all can be ended afterwards."""
    lync, system = office.lync, office.system
    held, ringing, dialled, late = (next(office.callers) for _ in range(4))
    for phone, caller in {A: held, C: None, D: None}.items():
        system.ring(phone, caller)
    hang_ups = [system.ring(B, ringing)]
    lync[A].do("hold", call=answers(lync[A]))
    answers(lync[C])
    calls_outside(office, lync[E], dialled)
    states = {A: "held", B: "incoming", C: "talking", D: "incoming", E: "talking"}
    for phone, state in states.items():
        shows(lync[phone], state)
        lync[phone].catch_up()
        lync[phone].events.clear()
    for event, phone, number in [("answered", A, held), ("ringing", B, ringing), ("answered", E, dialled)]:
        office.crm.gets(event, phone, number=number)
    disturbance()
    hang_ups.append(system.ring(F, late))
    shows(lync[F], "incoming")
    office.crm.gets("ringing", F, number=late)
    for phone in states:
        lync[phone].catch_up()
        assert not lync[phone].events, f"{phone} has an unchanged call, and got {lync[phone].events}"
    office.page.do("resume", call=shows(office.page, "held")[0])
    answers(lync[D])
    for phone in (A, C, D, E):
        hangs_up(lync[phone])
    for hang_up in hang_ups:
        hang_up()
    # The watch of B may have no monitor yet.
    for phone, number, results in [
        (A, held, "answered"),
        (B, ringing, "missed unknown"),
        (E, dialled, "answered"),
        (F, late, "missed"),
    ]:
        is_reported(office, phone, number, results)


def survives(how: signal.Signals, office: Office) -> None:
    """The node that serves all users gets this signal."""
    office.system.answer_slowly()
    node, other = f"voter{office.front_end.node}", office.gather()

    def disturbance() -> None:
        office.front_end.node = other
        if how == signal.SIGSTOP:
            office.services.running[node].send_signal(how)
        else:
            office.services.kill(node, how)

    changes_nothing(office, disturbance)
    if how == signal.SIGSTOP:
        office.services.kill(node)


def link_loss(office: Office) -> None:
    changes_nothing(office, office.system.close_links)


def link_change(office: Office) -> None:
    """It turns standby monitors on. The other key makes the nodes test the link first."""
    changes_nothing(office, partial(office.change_link, {"standby_monitors": True, "connect_timeout_ms": 20000}))


def has_problem(office: Office, words: str) -> None:
    def is_named() -> bool:
        problems = [problem["says"] for problem in office.admin("GET", "health")["problems"]]
        if not any(words in problem for problem in problems):
            raise NotYet(f"It has {problems}")
        return True

    until(f"the verdict has {words!r}", is_named)


def limits(office: Office) -> None:
    """One connection for each node, one monitor for each phone, and too few rights. No case can follow."""
    system, front_end = office.system, office.front_end
    if not isinstance(system, (Avaya, Csta)):
        return
    # An AES keeps the monitors of a killed node for a minute.
    system.close_links()
    system.has_habits(connections_max=len(NODES))
    office.until_whole()
    office.change_link({"standby_monitors": False, "recovery_window": 32}, calls={"watch": False})
    until(
        "each phone has one monitor",
        lambda: office.page.ask() and office.gather() and system.ask("stats")["monitors"] == len(PHONES),
    )
    node, other = f"voter{front_end.node}", office.gather()
    users = [office.lync[phone] for phone in PHONES if phone != A]
    for user in users:
        user.catch_up()
        user.was_out_of_service = False
    system.has_habits(monitors_per_phone_max=1)
    first_call(office, C)
    front_end.node = other
    office.services.kill(node, signal.SIGTERM)
    for phone in (B, C, D, E, F):
        system.ring(phone, next(office.callers))
    for user in users:
        answers(user)
        assert not user.was_out_of_service, user.user
    office.until_whole()
    for service, words in {
        "SnapshotDevice": "pbx: the phone system refuses snapshots",
        "MonitorStart": "is refused by pbx",
    }.items():
        system.has_habits(forbidden=[service])
        front_end.node = sum(NODES) - front_end.node
        office.gather()
        has_problem(office, words)
    until("each client shows that its phone has no monitor", lambda: all(user.was_out_of_service for user in users))
