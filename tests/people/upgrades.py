"""Questions stay open through an upgrade from release 0.6.0, a rollback, and a pair with both versions."""

import os
import signal
from pathlib import Path
from typing import Any

from installation import ADMIN, Person, Site
from phones import misses_call_unseen
from questions import with_account
from rig import PROGRAM, NotYet, accepted, until

IMPORT = "Name,Extension,E-Mail\n"
ACCOUNTS = {
    "anna": "5101",
    "bert": "5102",
    "dora": "5103",
    "emil": "5104",
    "mia": "5105",
    "gus": "5107",
    "hans": "5109",
}
# The earlier name in each question, and its true answer.
ANSWERS = {
    "Ana Berg": "same",
    "Bert Ulm": "successor",
    "Dora Lang": "same",
    "Emil Roth": "successor",
    "Müller": "colleague",
    "Gus Holm": "same",
}
DURING_DOUBT = "+15035550100"
NODES = {"node1": ADMIN, "node2": ADMIN.replace("127.0.0.1", "127.0.0.2")}


def newer() -> Path:
    return Path(os.environ["LYNCPIN_NEXT"]).resolve()


def users_file(dora: str, emil: str, hans: str, more: str = "") -> str:
    rows = [("d", "5103", dora), ("e", "5104", emil), ("g", "5107", "Gus Holm"), ("h", "5109", hans)]
    rows += [(f"room{n}", f"511{n}", f"Room {n}") for n in range(4)]
    return (
        "sip,line,device,name\n"
        + "".join(f"{user}@contoso.com,tel:{phone},{phone},{name}\n" for user, phone, name in rows)
        + more
    )


def enrol(site: Site) -> dict[str, Person]:
    """Each person has an account, a token and a call. The question about Hans is answered already."""
    site.use_table("file", users_file("Dora Lang", "Emil Roth", "Hans Alt"))
    site.import_users(f"{IMPORT}Ana Berg,5101,anna@contoso.com\nBert Ulm,5102,bert@contoso.com\nMüller,5105,\n")
    people = {name: with_account(site, name, phone) for name, phone in ACCOUNTS.items()}
    for name, phone in ACCOUNTS.items():
        people[name].misses_call(site, phone, f"+1503555{phone}")
    site.save_users_file(users_file("Dora Lang", "Emil Roth", "Hans Neu"))
    people["hans"].loses_access()
    misses_call_unseen(site, "5109", "+15035550109")
    site.answer(same="Hans")
    return people


def raise_questions(site: Site) -> None:
    site.import_users(
        f"{IMPORT}Ana Berg,5101,anna@contoso.com\nCarl Kern,5102,carl@contoso.com\nMüller,5105,\n", "replace=true"
    )
    site.import_users(f"{IMPORT}Anna Berg,5101,anna@contoso.com\nMüller,5106,\n")
    site.save_users_file(users_file("Dora Kurz", "Finn Wolf", "Hans Neu", "g@contoso.com,tel:5108,5108,G. Holm\n"))
    all_are_asked(site)
    misses_call_unseen(site, "5103", DURING_DOUBT)


def request_questions(site: Site, node: str, method: str, body: object = None) -> Any:
    token = (site.folder / node / "admin-token").read_text().strip()
    return accepted(method, f"{NODES[node]}/api/v1/questions", body, token)


def open_questions(site: Site, node: str) -> dict[str, Any]:
    """By the person's earlier name."""
    questions = request_questions(site, node, "GET")["questions"]
    by_name = {next((name for name in ANSWERS if name in one["before"]), one["before"]): one for one in questions}
    assert len(by_name) == len(questions), questions
    return by_name


def all_are_asked(site: Site, node: str = "node1") -> None:
    def is_so() -> bool:
        asked = open_questions(site, node)
        if set(asked) != set(ANSWERS):
            raise NotYet(f"{node} has {asked}")
        return True

    until("all questions are open", is_so)
    assert {one["name"] for one in site.admin("GET", "accounts")} == set(ACCOUNTS)


def leavers_are_closed(people: dict[str, Person]) -> None:
    people["hans"].is_at("5109")
    people["bert"].has_no_access()
    people["emil"].has_no_access()


def answer(site: Site, names: list[str], node: str = "node1") -> None:
    for name in names:
        request_questions(site, node, "POST", {ANSWERS[name]: open_questions(site, node)[name]["id"]})


def is_settled(site: Site, people: dict[str, Person], has_older_node: bool = False) -> None:
    until("no question is open", lambda: not open_questions(site, "node1"))
    listed = sorted(
        (one["device"], one["name"]) for one in site.admin("GET", "users")["users"] if one["device"] < "5110"
    )
    names = ["Anna Berg", "Carl Kern", "Dora Kurz", "Finn Wolf", "Müller", "Müller", "Gus Holm", "G. Holm", "Hans Neu"]
    assert listed == [(f"510{n}", name) for n, name in enumerate(names, 1)], listed
    leavers_are_closed(people)
    staying = {"anna": [], "dora": [DURING_DOUBT], "mia": [], "hans": ["+15035550109"]}
    until(
        "only the leavers' accounts end",
        lambda: {one["name"] for one in site.admin("GET", "accounts")} == {*staying, "gus"},
    )
    until("Gus has both phones", lambda: len(people["gus"].page("GET", "/appearances")) == 2)
    for name, later_calls in staying.items():
        people[name].dials_from(site, ACCOUNTS[name])
        callers = people[name].callers()
        # If a call was missed without a page, release 0.6.0 lists its converted call-back beside it.
        if has_older_node:
            callers = list(dict.fromkeys(callers))
        assert callers == [*later_calls, f"+1503555{ACCOUNTS[name]}"], people[name].page()["recent"]


def upgrade_with_open_questions(site: Site) -> None:
    people = enrol(site)
    raise_questions(site)
    site.restart_with("", newer())
    all_are_asked(site)
    leavers_are_closed(people)
    answer(site, list(ANSWERS))
    is_settled(site, people)
    site.restart_with("", PROGRAM)
    is_settled(site, people, has_older_node=True)


def rollback_with_older_questions(site: Site) -> None:
    people = enrol(site)
    raise_questions(site)
    for program in (newer(), PROGRAM, newer()):
        site.restart_with("", program)
        all_are_asked(site)
        leavers_are_closed(people)
    answer(site, list(ANSWERS))
    is_settled(site, people)


def rollback_with_waiting_rows(site: Site) -> None:
    """Release 0.6.0 cannot read the rows of an import that wait. It keeps them, and asks about the users file itself."""
    people = enrol(site)
    site.restart_with("", newer())
    raise_questions(site)
    site.restart_with("", PROGRAM)
    people["hans"].is_at("5109")
    people["emil"].loses_access()
    site.restart_with("", newer())
    all_are_asked(site)
    leavers_are_closed(people)
    answer(site, list(ANSWERS))
    is_settled(site, people)


def restart_in_pair(site: Site, node: str, program: Path) -> None:
    site.kill(node, signal.SIGTERM)
    site.spawn(node, program, "serve", "--config", site.folder / node / "lyncpin.toml")
    until("the node answers", lambda: request_questions(site, node, "GET"))
    until("the pair is whole", lambda: site.admin("GET", "cluster")["ready_for_upgrade"]["is_so"])


def questions_in_a_mixed_pair(site: Site) -> None:
    """The first node has the newer version. Each node accepts some of the answers."""
    site.grow()
    people = enrol(site)
    with (site.folder / "node2/lyncpin.toml").open("a") as config:
        config.write(f'[users]\nfile = "{site.folder}/file.csv"\n')
    restart_in_pair(site, "node2", PROGRAM)
    raise_questions(site)
    restart_in_pair(site, "node1", newer())
    for node in NODES:
        all_are_asked(site, node)
    leavers_are_closed(people)
    answer(site, ["Ana Berg", "Emil Roth"], "node2")
    answer(site, ["Bert Ulm", "Dora Lang", "Müller", "Gus Holm"])
    is_settled(site, people, has_older_node=True)
    assert not open_questions(site, "node2")


CASES = [
    upgrade_with_open_questions,
    rollback_with_older_questions,
    rollback_with_waiting_rows,
    questions_in_a_mixed_pair,
]
