"""A person who never looks at the page gets a customer's missed call through a real mail server."""

from messages import MAIL, mail_server
from office import A, B, C, Office
from rig import VOTERS, until


def gives_up(office: Office, caller: str, number: str, *ringing: str) -> None:
    office.ask(f"{caller} dial {number}")
    for phone in ringing or [number]:
        office.page_shows(phone, "calls", state="incoming")
    office.hang_up(caller)
    office.page_shows(C, calls=[])


def six_minutes_pass(office: Office, in_total: str) -> None:
    for voter in VOTERS:
        office.pair.stop(voter)
    office.pair.set_clocks_ahead(in_total)
    for voter in VOTERS:
        office.start(voter)
    office.pair.until_ready()
    office.begin_case()


def missed_call_is_mailed_once_while_it_is_open(office: Office) -> None:
    """It changes the site's clocks permanently."""
    with mail_server(office, f"{MAIL}missed_calls = true\n") as postfix:

        def mailed() -> list[str]:
            return sorted(str(mail["subject"]).split()[-1] for mail in postfix.mails(C, "Missed call from"))

        def has_mails_after(last: str, in_total: str, *before: str) -> None:
            """Mails go in the order of their calls, so that of the last caller proves that no other one follows."""
            gives_up(office, f"outside:0{last}", C)
            office.owes(f"+49{last}", C)
            six_minutes_pass(office, in_total)
            until("the last caller is mailed", lambda: f"+49{last}" in mailed())
            assert mailed() == sorted([*before, f"+49{last}"]), mailed()

        postfix.start()
        for caller in ("outside:0308200", "outside:0308200", "outside:0308210", A):
            gives_up(office, caller, C)
        office.presses_done(C, "+49308210")
        gives_up(office, "outside:0308220", f"*1{B}", B, C)
        office.ask(f"outside:0308230 dial {C}")
        office.page_shows(C, "calls", state="incoming")
        office.ask(f"{B} dial **{C}")
        office.phone_is("outside:0308230", "up")
        office.hang_up("outside:0308230")
        assert mailed() == []
        has_mails_after("308240", "6m", "+49308200")
        assert "Call from this device: tel:+49308200" in postfix.gets(C, "+49308200").get_content()

        gives_up(office, "outside:0308200", C)
        office.presses_done(C, "+49308240")
        has_mails_after("308250", "12m", "+49308200", "+49308240")


CASES = [missed_call_is_mailed_once_while_it_is_open]
