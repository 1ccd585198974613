"""The front desk takes messages, which reach the colleagues by their pages and through a real mail server."""

import json
import os
import signal
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from office import PAGE, A, B, C, D, E, F, Office
from postfix import PORT, SETTINGS, Postfix
from rig import NODES, VOTERS, exchange, insist, until
from scripted_mail import ScriptedMail

MAIL = "\n[mail]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in SETTINGS.items())
TEXT = "Grüße: <b>the offer</b> & its price"


def restart_voters(office: Office, voters: tuple[int, ...]) -> None:
    for voter in voters:
        until("the pair may lose a machine", office.pair.may_lose_node)
        office.pair.stop(voter, signal.SIGTERM)
        office.start(voter)
        office.pair.until_ready()


def restart(office: Office) -> None:
    restart_voters(office, NODES)
    office.begin_case()


@contextmanager
def mail_server(office: Office, table: str = MAIL) -> Iterator[Postfix]:
    """It is not started yet. C has a mailbox there, and the address of A is wrong."""
    office.further_tables = table
    restart(office)
    with closing(Postfix(C)) as postfix:
        yield postfix


def answers(office: Office, caller: str) -> str:
    """Returns the id of the front desk's call."""
    office.ask(f"outside:{caller} dial {F}")
    office.picks_up(F)
    return str(office.page_shows(F, "calls")["id"])


def takes(office: Office, call: str, colleague: str, **members: str) -> None:
    insist("POST", f"{PAGE}/api/v1/phone/call-back", {"call": call, "number": colleague} | members, office.tokens[F])


def message(office: Office, phone: str, text: str, **members: object) -> Any:
    """Waits for the row of the message with this text."""

    def rows() -> list[Any]:
        found = [row for row in office.page(phone)["recent"] if row["message"] and row["message"]["text"] == text]
        return [row for row in found if members.items() <= (row | row["message"]).items()]

    until(f"{phone} has the message {text!r} with {members}", rows)
    [row] = rows()
    return row


def presses(office: Office, phone: str, path: str, row: Any) -> None:
    office.page(phone, path, {"number": row["number"], "at_ms": row["at_ms"]})


def each_message_is_settled_by_itself(office: Office) -> None:
    office.ask(f"outside:0308010 dial {B}")
    office.page_shows(B, "calls", state="incoming")
    office.hang_up("outside:0308010")
    missed = office.page_shows(B, "recent", number="tel:+49308010", is_pending=True, message=None)
    call = answers(office, "0308010")
    takes(office, call, B, text=" first\r\nline ")
    for refused, code in [({"text": "ü" * 201}, "text_too_long"), ({"caller": "soon"}, "invalid_number")]:
        answer = exchange(
            "POST", f"{PAGE}/api/v1/phone/call-back", {"call": call, "number": B} | refused, office.tokens[F]
        )
        assert code in answer[1], answer
    office.hang_up("outside:0308010")
    office.page_shows(F, calls=[])
    takes(office, call, B, caller="0171 8010", text="ü" * 200)
    for text in ("no number", "none either"):
        takes(office, call, B, caller="", text=text)

    first = message(office, B, "first line", number="tel:+49308010", sender=f"Person {F}", recipient=None, is_new=True)
    message(office, F, "first line", recipient=f"Person {B}", is_pending=True, is_new=False, is_mail_waiting=False)
    assert "tel:+49308010" not in [row["number"] for row in office.page(F)["missed"]]
    presses(office, B, "/done", first)
    message(office, F, "first line", is_pending=False, answered_by=f"Person {B}")
    office.page_shows(B, "recent", id=missed["id"], is_pending=True)
    presses(office, B, "/done", missed)

    presses(office, F, "/done", message(office, F, "none either", number=""))
    settled = message(office, B, "none either", is_pending=False, can_reopen=True)
    message(office, B, "no number", is_pending=True)
    presses(office, B, "/not-reached", settled)
    message(office, F, "none either", is_pending=True)

    message(office, B, "ü" * 200, number="tel:+491718010", is_pending=True)
    office.do(B, "see_missed")
    office.do(B, "call", number="01718010")
    message(office, F, "ü" * 200, is_pending=False)
    office.hang_up(B)
    assert not any(row["message"] for row in office.page(C)["recent"])


def reaches(office: Office, caller: str, phone: str) -> None:
    office.ask(f"outside:{caller} dial {phone}")
    office.picks_up(phone)
    office.hang_up(f"outside:{caller}")
    office.page_shows(phone, calls=[])


def unread_text_needs_done(office: Office) -> None:
    call = answers(office, "0308060")
    for text in ("The meeting is at ten", ""):
        takes(office, call, D, text=text)
        message(office, D, text, number="tel:+49308060")
    office.hang_up("outside:0308060")
    reaches(office, "0308060", D)
    # One commit would settle both.
    message(office, D, "", number="tel:+49308060", is_pending=False)
    message(office, D, "The meeting is at ten", is_pending=True, is_new=True)
    message(office, F, "The meeting is at ten", is_pending=True)


def corrected_number_keeps_the_caller(office: Office) -> None:
    for name, number in [("Frank Ott", "030 8070"), ("Erin Berg", "030 8090")]:
        office.pair.admin("POST", "contacts", {"name": name, "numbers": [number]})
    call = answers(office, "0308070")
    office.page_shows(F, "calls", name="Frank Ott")
    for number in ("030 8090", "+49 30 8100 x12"):
        takes(office, call, E, caller=number)
    office.hang_up("outside:0308070")
    for phone in (E, F):
        message(office, phone, "", number="tel:+49308090", name="Frank Ott")

    for caller in ("0308090", "0308100"):
        reaches(office, caller, E)
    office.owes("+49308100;ext=12", E, F)
    office.do(E, "call", number="tel:+49308100;ext=12")
    office.owes("+49308100;ext=12")
    office.hang_up(E)
    office.page_shows(E, calls=[])
    office.owes("+49308090", E, F)
    office.do(E, "call", number="0308090")
    office.owes("+49308090")
    office.hang_up(E)


def reply_goes_to_the_sender_and_a_mailed_text_needs_no_done(office: Office) -> None:
    # No earlier case has a mail server.
    assert office.page(F, f"/call-back?number={C}") == {"name": f"Person {C}", "has_page": True, "gets_mail": False}
    with mail_server(office) as postfix:
        postfix.start()
        request = {"call": "ended", "number": C, "caller": "0308080", "text": "to be answered"}
        insist("POST", f"{PAGE}/api/v1/phone/call-back", request, office.tokens[A])
        assert postfix.gets(C, "to be answered")["reply-to"] == f"{A}@contoso.com"
        message(office, A, "to be answered", is_mail_waiting=False)
        reaches(office, "0308080", C)
        message(office, A, "to be answered", is_pending=False)


def mail_survives_a_stopped_server_and_a_killed_node(office: Office) -> None:
    with mail_server(office) as postfix:
        postfix.start()
        assert [office.page(F, f"/call-back?number={phone}")["gets_mail"] for phone in (B, C)] == [False, True]
        call = answers(office, "0308020")
        takes(office, call, A, text="to a wrong address")
        # These are more than the alerts' rate limit allows, and the first request is repeated.
        for text in [TEXT, TEXT, *(f"number {n}" for n in range(8))]:
            takes(office, call, C, text=text)
        mail = postfix.gets(C, TEXT)
        assert (mail["subject"], mail["to"]) == ("Please call back +49308020", f"{C}@contoso.com")
        assert (mail.get_content_type(), mail["reply-to"]) == ("text/plain", None)
        for_everybody, with_account, origin = mail.get_content().strip().split("\n\n")[2:]
        assert for_everybody == "Call from this device: tel:+49308020"
        assert with_account.endswith("/#dial=tel:+49308020")
        assert origin == f"Person {F} took this message."
        postfix.gets(C, "number 7")
        message(office, F, "number 7", is_mail_waiting=False)
        assert len(postfix.mails(C, TEXT)) == 1
        message(office, F, "to a wrong address", is_mail_waiting=True)
        office.hang_up("outside:0308020")

        # The older node sends, so each one is killed once while it has that job.
        for node in NODES:
            postfix.stop()
            text = f"before the end of node {node}"
            takes(office, call, C, caller="0308030", text=text)
            message(office, F, text, is_mail_waiting=True)
            until("the alert is raised", lambda: f"cannot be sent through 127.0.0.1:{PORT}" in str(status(office)))
            until("the pair may lose a node", office.pair.may_lose_node)
            office.pair.stop(node)
            postfix.start()
            postfix.gets(C, text)
            office.start(node)
            office.pair.until_ready()
            message(office, F, text, is_mail_waiting=False)
    for voter in VOTERS:
        log = (office.pair.folder / f"voter{voter}.log").read_text()
        assert not any(words in log for words in ("the offer", "wrong address", "before the end"))


def set_mail_address(office: Office, phone: str, mail: str) -> None:
    [user] = office.pair.admin("GET", f"users?like={phone}")["users"]
    entry = {name: user[name] for name in ("user", "name", "line", "device")} | {"mail": mail}
    office.pair.admin("PUT", f"users/{user['id']}?version={user['version']}", entry)


def waiting_mail_goes_to_the_present_address(office: Office) -> None:
    with mail_server(office) as postfix:
        postfix.start()
        call = answers(office, "0308050")
        office.hang_up("outside:0308050")
        set_mail_address(office, A, "mistyped@contoso.com")
        takes(office, call, A, caller="0308050", text="address corrected")
        until("Postfix rejects it", lambda: "550 5.1.1 <mistyped@" in (postfix.folder / "log").read_text())
        message(office, F, "address corrected", is_mail_refused=True)
        until(
            "the status names the address",
            lambda: "mistyped@contoso.com" in office.pair.command("ctl", "status").stdout,
        )
        set_mail_address(office, A, f"{C}@contoso.com")
        postfix.gets(C, "address corrected")
        message(office, F, "address corrected", is_mail_waiting=False, is_mail_refused=False)
        until("the alert has ended", lambda: "mistyped@" not in str(status(office)))

        postfix.stop()
        takes(office, call, A, caller="0308050", text="address deleted")
        message(office, F, "address deleted", is_mail_waiting=True)
        set_mail_address(office, A, "")
        message(office, F, "address deleted", is_mail_waiting=False, is_pending=True)
        set_mail_address(office, A, f"{A}@contoso.com")


def leaves(office: Office, text: str, colleague: str = C) -> None:
    takes(office, "ended", colleague, caller="0308110", text=text)


def refused_sender_shows_until_a_test_mail_is_accepted(office: Office) -> None:
    with mail_server(office) as postfix:
        postfix.configure(sender_rule="reject")
        postfix.start()
        set_mail_address(office, A, f"{C}@müller.example")
        until("the address is in use", lambda: f"{C}@müller" in str(office.pair.admin("GET", f"users?like={A}")))
        leaves(office, "from a refused sender", A)
        message(office, F, "from a refused sender", is_mail_refused=True)
        until("the status has the reply", lambda: "Sender address rejected" in str(status(office)))
        assert "Sender address rejected" in office.pair.command("ctl", "test-mail").stderr

        postfix.stop()
        postfix.users += ("telephony",)
        postfix.configure()
        postfix.start()
        assert office.pair.command("ctl", "test-mail").returncode == 0
        assert "xn--mller-kva.example" in str(postfix.gets(C, "from a refused sender")["delivered-to"])
        message(office, F, "from a refused sender", is_mail_waiting=False)
        set_mail_address(office, A, f"{A}@contoso.com")


@contextmanager
def scripted_server(office: Office) -> Iterator[ScriptedMail]:
    password = office.pair.folder / "mail-password"
    password.write_text("secret")
    office.further_tables = f'{MAIL}user = "lyncpin"\npassword_file = "{password}"\n'
    with closing(ScriptedMail()) as server:
        restart(office)
        yield server


def unconfirmed_mail_delays_no_other_and_keeps_its_id_in_a_failover(office: Office) -> None:
    with scripted_server(office) as server:
        leaves(office, "slow")
        server.gets("slow")
        leaves(office, "overtakes")
        message(office, F, "overtakes", is_mail_waiting=False)
        assert [len(server.mails(text)) for text in ("slow", "overtakes")] == [1, 1]

        for node in NODES:
            until("the pair may lose a node", office.pair.may_lose_node)
            office.pair.stop(node)
            office.start(node)
            office.pair.until_ready()
        server.gets("slow", 2)
        server.confirms.set()
        message(office, F, "slow", is_mail_waiting=False)
        assert len({(str(mail["message-id"]), str(mail["date"])) for mail in server.mails("slow")}) == 1
        assert server.mails("slow")[0]["message-id"] != server.mails("overtakes")[0]["message-id"]


def test_mail_at_either_node_ends_the_pause_after_a_refused_log_in(office: Office) -> None:
    with scripted_server(office) as server:
        for node in NODES:
            server.refuses_log_in = True
            texts = [f"{which} before the test at node {node}" for which in ("first", "second")]
            for text in texts:
                leaves(office, text)
                message(office, F, text, is_mail_refused=True)
            until("the status has the reply", lambda: "refuses the log-in" in str(status(office)))
            server.refuses_log_in = False
            assert office.pair.command("ctl", "test-mail", node=node).returncode == 0
            for text in texts:
                message(office, F, text, is_mail_waiting=False)
                assert len(server.mails(text)) == 1


def status(office: Office) -> list[Any]:
    return [office.pair.admin("GET", "node", node=node) for node in NODES]


def rollback_keeps_a_message(office: Office) -> None:
    """During a call: from LYNCPIN_NEXT back to LYNCPIN, which changes the record twice, and forward again. The mail goes last."""
    text = "from before the rollback"
    # A pair that begins with the newer version has a feature level that allows no rollback.
    previous, office.program = office.program, Path(os.environ["LYNCPIN_NEXT"]).resolve()
    restart_voters(office, VOTERS)
    with mail_server(office) as postfix:
        takes(office, answers(office, "0308040"), C, text=text)
        office.hang_up("outside:0308040")
        office.ask(f"outside:0308041 dial {A}")
        office.picks_up(A)
        present, office.program = office.program, previous
        restart_voters(office, VOTERS)
        presses(office, C, "/done", message(office, C, text, is_pending=True))
        presses(office, C, "/not-reached", message(office, C, text, can_reopen=True))
        message(office, C, text, is_pending=True)
        office.page_shows(A, "calls", number="tel:+49308041")
        office.program = present
        restart_voters(office, VOTERS)
        postfix.start()
        message(office, C, text, sender=f"Person {F}", is_pending=True)
        message(office, F, text, recipient=f"Person {C}")
        postfix.gets(C, text)
        office.hang_up("outside:0308041")
        office.crm.gets("ended", A, number="+49308041", result="answered")


CASES: list[Callable[[Office], None]] = [
    each_message_is_settled_by_itself,
    unread_text_needs_done,
    corrected_number_keeps_the_caller,
    reply_goes_to_the_sender_and_a_mailed_text_needs_no_done,
    mail_survives_a_stopped_server_and_a_killed_node,
    waiting_mail_goes_to_the_present_address,
    refused_sender_shows_until_a_test_mail_is_accepted,
    unconfirmed_mail_delays_no_other_and_keeps_its_id_in_a_failover,
    test_mail_at_either_node_ends_the_pause_after_a_refused_log_in,
]
