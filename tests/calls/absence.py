"""The front desk covers for a colleague who is away, at either node."""

from typing import Any
from urllib.parse import quote

from gateway import page_token
from office import PAGE, A, B, C, F, Office
from rig import accepted, exchange, until

TEXT = "=back on <b>Monday</b>"
# A text is kept for some seconds after each change.
TEXT_OUTLASTS_S = 7


def cover(office: Office, by: str, colleague: str, node: int = 1, **command: object) -> Any:
    """Returns the code of a refusal, or else None."""
    user = colleague if "@" in colleague else office.page(colleague)["user"]
    url = f"http://127.0.0.1:808{node}/api/v1/phone/command?colleague={quote(user)}"
    status, answer = exchange("POST", url, command, office.tokens[by])
    return None if status == 200 else str(answer)


def stores(office: Office, family: str, phone: str, words: str) -> None:
    until(f"{family} has {words}", lambda: words in str(office.ask(f"cli database get {family} {phone}")))


def front_desk_covers_for_a_colleague(office: Office) -> None:
    assert cover(office, F, B, do="forward", number=C) is None
    assert cover(office, F, B, node=2, do="away_text", text=f" {TEXT}\r\n") is None
    stores(office, "CF", B, f"Value: {C}")
    office.page_shows(B, away_text=TEXT, away_set_by=f"Person {F}")
    office.page_shows(A, "colleagues", name=f"Person {B}", away_text=TEXT, forwarded_to=None)
    assert [entry["away_text"] for entry in office.page(A, f"/directory?search={B}")["entries"]] == [TEXT]
    changes = office.pair.admin("GET", f"history?kind=change&like={B}")["entries"][:2]
    assert [(entry["by"], entry["says"]) for entry in changes] == [
        (f"Person {F}", "the front desk changed the text"),
        (f"Person {F}", f"the front desk forwarded the calls to Person {C}"),
    ]

    # The text ends with the forwarding, also at the phone, and a later absence does not show it again.
    office.ask(f"{B} dial *73")
    office.page_shows(A, "colleagues", name=f"Person {B}", away_text="", state="idle")
    office.page_shows(B, away_text="", away_set_by="", calls=[])

    def begins_without_text() -> bool:
        office.do(B, "do_not_disturb", is_on=True)
        if has_text := bool(office.page_shows(B, is_do_not_disturb=True)["away_text"]):
            office.do(B, "do_not_disturb", is_on=False)
        return not has_text

    until("the former text is deleted", begins_without_text, every_s=TEXT_OUTLASTS_S)
    office.do(B, "away_text", text="at lunch")
    office.page_shows(F, "colleagues", name=f"Person {B}", away_text="at lunch")
    assert cover(office, F, B, do="do_not_disturb", is_on=False) is None
    stores(office, "DND", B, "not found")
    office.page_shows(F, "colleagues", name=f"Person {B}", away_text="")


def cover_sends_no_call_outside_and_gives_no_other_right(office: Office) -> None:
    for number in ("0900123456", "+49900123456", "*97", "700", B):
        assert "target_no_colleague" in cover(office, F, B, do="forward", number=number), number
    assert "not_front_desk" in cover(office, A, B, do="forward", number=C)
    assert "not_your_phone" in cover(office, F, B, do="call", number=C)
    assert "text_too_long" in cover(office, F, B, do="away_text", text="ü" * 201)
    assert "unknown_user" in cover(office, F, "sip:nobody@contoso.com", do="do_not_disturb", is_on=True)
    stores(office, "CF", B, "not found")
    assert ["cover" in office.page(phone)["can"] for phone in (A, F)] == [False, True]


def colleague_need_not_be_signed_in(office: Office) -> None:
    user = office.page(C)["user"]
    accepted("DELETE", f"{PAGE}/api/v1/phone/sign-in", None, office.tokens[C])
    # The sign-out makes the session forget its commands, so one that crosses it has no known result.
    until("a command passes", lambda: cover(office, F, user, do="do_not_disturb", is_on=False) is None)
    for is_on, words in [(True, "Value: YES"), (False, "not found")]:
        refusal = cover(office, F, user, do="do_not_disturb", is_on=is_on)
        assert refusal is None, refusal
        stores(office, "DND", C, words)
    office.tokens[C] = page_token(PAGE, C)


CASES = [
    front_desk_covers_for_a_colleague,
    cover_sends_no_call_outside_and_gives_no_other_right,
    colleague_need_not_be_signed_in,
]
