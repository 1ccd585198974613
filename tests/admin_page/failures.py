"""The overview while links, files and nodes fail."""

from company import USERS_FILE, Company, Page, cut_link
from gateway import ADMIN, pbx
from operations import has_asked_only_its_node
from rig import until
from views import has_no_users


def starting_node_shows_the_missing_voters(site: Company, page: Page) -> None:
    site.start(1)
    site.admin("GET", "node")
    page.open(ADMIN[1])
    page.has_verdict("node1 is starting")
    page.shows("#verdict-problems", "voters 2 and 3 do not answer")
    has_no_users(page)
    site.prepare()
    page.has_verdict()
    page.shows("#verdict-says", "3 sessions")
    page.has_clean_console(404)


def lost_pbx_is_one_problem(site: Company, page: Page) -> None:
    site.gather_at(1)
    page.open(ADMIN[1])
    page.has_verdict()
    cut_link("pbx2")
    page.has_verdict("cm2 is down")
    page.go("systems")
    page.shows("#systems", "down")
    page.has("/next attempt in/i.test(document.getElementById('systems').innerText)")
    page.go("overview")
    cut_link("pbx1")
    page.has_verdict("node1 and node2 reach no phone system")
    # If cm2 was down alone for a second, its session has moved to the other node.
    page.shows("#verdict-says", " 3 sessions.")
    page.activate("#node-menu")
    page.shows(".node-menu", "Switch over to node2 anyway")
    pbx("heal")
    page.has_verdict()
    page.has("document.getElementById('nodes').textContent.includes('anyway')", False)
    has_asked_only_its_node(page)


def rejected_users_file_is_shown_first(site: Company, page: Page) -> None:
    # The page must also show a reason against an upgrade. This file alone would be none.
    not_ready = {"is_so": False, "reasons": ["node2: the users file is rejected"]}
    site.interceptor.edits["cluster"] = lambda pair: pair.update(ready_for_upgrade=not_ready)
    site.replace_file("users2.csv", USERS_FILE + "cut,off")
    site.open()
    page.has_verdict("node2: the users file is rejected")
    page.shows("#verdict-problems", "Give each line as many")
    page.shows("#verdict-problems a", "docs/operate/runbook.md#a-file-or-another-source-cannot-be-used")
    page.shows("#pair-says", "not for an upgrade: node2: the users file")

    # The nodes would report different lists only after a delay.
    site.interceptor.edits["health"] = lambda health: health.update(headline="the nodes have different users")
    site.replace_file("users2.csv", USERS_FILE)
    page.has_verdict("The nodes have different users")
    page.has_clean_console()


def silent_node_is_shown_as_lost(site: Company, page: Page) -> None:
    site.open()
    page.has_verdict()
    site.interceptor.is_passing.clear()
    page.has_verdict("No connection to node1")
    page.shows("#connection", "trying again")
    site.interceptor.is_passing.set()
    page.has_verdict()
    page.shows("#connection", "live")


def failover_is_shown(site: Company, page: Page) -> None:
    site.gather_at(2)
    page.open(f"{ADMIN[1]}/#settings")
    page.shows("#own", "node1")
    site.kill("voter2")
    site.front_end.node = 1
    page.shows("#views", "!")
    page.go("overview")
    page.has_verdict("node2 does not answer")
    page.shows("#verdict-problems a[href^='#help/operate/runbook#']", "docs/operate/runbook.md")
    page.shows("#takeover", "node2 was lost, node1 took over")
    page.has_count("[data-node=node2][data-level=bad]", 1)
    assert page.text("#takeover .gap b").endswith((" ms", " s"))
    cut_link("pbx2")
    page.shows("#verdict", "cm2 is down")
    page.has_contrast(texts_min=60)
    # The history names a silent node only after some seconds, so it must stay away until then.
    until("the history names node2", lambda: "node2 does not answer" in str(site.admin("GET", "history")))
    pbx("heal")
    site.start(2)
    page.has_verdict()
    page.go("history")
    page.shows_all("#entries", "node2 does not answer", "node1 took over 3 sessions")
    page.has_clean_console()

    # node2 keeps the last switchover of node1 once it has requested the pair's status.
    page.go("overview")
    site.until_well()
    site.gather_at(2)
    site.admin("GET", "cluster", node=2)
    site.kill("voter1")
    last = site.service(2)["last_takeover"]
    assert (last["is_planned"], last["from"]) == (True, "node1"), last

    page.has_verdict("No connection to node1")
    page.shows("#connection", "trying again")
    page.shows("#verdict-says", "may be outdated")
    page.shows(f"#verdict-says a[href='{ADMIN[2]}/']", "Open the page of node2")
    page.has("document.title[0]", "?")
    site.start(1)
    page.shows("#connection", "live")
    page.has_verdict()
    until(
        "the page shows the new leader",
        lambda: "leader" in page.text(f"[data-node=node{site.admin('GET', 'cluster')['leader']}]"),
    )
    page.reload()
    page.has_verdict()
    page.shows("#takeover", "node1 gave")


def other_node_is_reloaded_and_drained(site: Company, page: Page) -> None:
    def has_logged(command: str) -> bool:
        lines = (site.folder / "voter2.log").read_text().splitlines()
        return any("on call" in line and f'"{command}"' in line for line in lines)

    site.open("settings")
    page.activate("#reloads [data-node=node2]")
    page.confirm("Reload the files of node2?", "users")
    until("node2 has reloaded for this operator", lambda: has_logged("reload"))

    page.go("overview")
    drained = "node2 can be stopped now; node1 serves its users"
    page.activate("#node-menu-there", "#drain-there")
    page.confirm("Drain node2?", drained)
    until("node2 has drained for this operator", lambda: has_logged("drain"))
    page.has_verdict(drained)
    page.shows("#verdict-problems", "Do not stop node1")
    page.shows("[data-node=node1]", "Must keep running")
    page.shows("[data-node=node2]", "Can be stopped now")

    ended = {"at_ms": 1, "why": "node1 is being stopped"}
    site.interceptor.edits["cluster"] = lambda pair: pair["nodes"][1]["says"]["service"].update(drain_ended=ended)
    page.activate("#node-menu-there", "#undrain-there")
    page.confirm("accept users again?", "Takes users again")
    page.shows("[data-node=node2]", "Its drain ended by itself")
    page.has_verdict()
    page.has_clean_console()


def node_that_serves_alone_is_named(site: Company, page: Page) -> None:
    site.front_end.node = 1
    for voter in ("voter3", "voter2"):
        site.kill(voter)
    until("node1 serves alone", lambda: site.service(1)["serves_alone"])
    site.sign_in("alice")
    page.open(ADMIN[1])
    page.has_verdict("node1 serves alone")
    page.shows("#verdict-says", "node1 serves 1 session without a quorum.")
    page.has("/No node takes users|accepts no requests/.test(document.body.innerText)", False)
    page.has_clean_console()


CASES = [
    lost_pbx_is_one_problem,
    rejected_users_file_is_shown_first,
    silent_node_is_shown_as_lost,
    failover_is_shown,
    other_node_is_reloaded_and_drained,
    node_that_serves_alone_is_named,
]
