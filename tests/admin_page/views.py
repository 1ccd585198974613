"""The navigation between the views, the phone book and the help."""

from browser import ENTER, TAB
from company import Company, Page
from gateway import ADMIN
from rig import WITNESS

# Returns Markdown that stays visible, missing pictures, and links to headings that do not exist.
FAULTS_OF_HELP = r"""
    const [{ draw }, { help_address }, { SECTIONS }, { KINDS }] = await Promise.all(
      ["help", "dom", "setting_labels", "link_address"].map((name) => import(`/page/${name}.js`)));
    const [faults, places] = [[], []];
    const links = [...Object.values(SECTIONS), ...Object.values(KINDS)].map(({ guide }) => help_address(guide));
    for (const { hash } of document.querySelectorAll("#help-guides a")) {
      const page = document.createElement("div");
      page.append(...(await draw(hash.replace("#help/", hash.endsWith("CHANGELOG") ? "" : "docs/") + ".md")));
      for (const { dataset } of page.querySelectorAll("[data-anchor]")) places.push(hash, `${hash}#${dataset.anchor}`);
      for (const link of page.querySelectorAll("a")) if (link.origin === location.origin) links.push(link.hash);
      for (const picture of page.querySelectorAll("img")) await picture.decode().catch(() => faults.push(picture.src));
      for (const code of page.querySelectorAll("pre, code")) code.replaceWith("code");
      const unread = /`|\*\*|\]\(|\|--|^[-#>] |<\/?[a-z]+>/;
      for (const { textContent } of page.querySelectorAll("p, td, th")) if (unread.test(textContent)) faults.push(textContent);
    }
    return [...faults, ...links.filter((link) => !places.includes(link)), ...(places.length > 500 ? [] : ["few pages"])];
"""


def is_at(page: Page, view: str) -> None:
    visible = "[...document.querySelectorAll('.view')].filter((one) => one.checkVisibility()).map(({ id }) => id)"
    page.has(visible, [f"view-{view}"])
    page.has("document.querySelector('[aria-current=page]').textContent.trim()", view.title())


def has_no_users(page: Page) -> None:
    for part in ("#node-menu", "#node-menu-there", "#rehearsal"):
        page.lacks(part)


def address_selects_the_view(site: Company, page: Page) -> None:
    site.open()
    page.has_verdict()
    is_at(page, "overview")
    page.focus("#views a")
    while page.run("return document.activeElement.hash") != "#settings":
        page.has_focus("#views > a")
        page.press(TAB)
    page.press(ENTER)
    page.has("location.hash", "#settings")
    page.shows("#settings-title:focus", "Settings")
    is_at(page, "settings")
    page.has("document.title.includes('Settings')")

    page.reload()
    page.shows("#own", "node1")
    is_at(page, "settings")
    page.run("history.back()")
    page.shows("#verdict-title:focus")
    for faulty_bookmark in ("nothing", "overview/%E4%", "__proto__"):
        page.go(faulty_bookmark)
        is_at(page, "overview")
    page.has_clean_console()


def view_has_its_own_settings(site: Company, page: Page) -> None:
    for section, view, state in [
        ("cti", "systems", "#systems"),
        ("webhooks", "webhooks", "#receivers"),
        ("history", "history", "#graphs"),
    ]:
        page.open("about:blank")
        # This address is released.
        site.open(f"settings/{section}")
        page.has("location.hash", f"#{view}")
        page.shows(state)
        page.shows(f"#set-{section}-form button")
        page.has_count(f"#topic-{section}", 0)
        page.is_legible(f"{view}-settings")
    page.has_clean_console()


def lync_and_pureconnect_appear_when_used_or_wanted(site: Company, page: Page) -> None:
    site.interceptor.edits["settings"] = lambda settings: settings["sections"].pop("sip", None)
    site.open("settings/calls")
    page.shows("#set-calls-watch")
    for part in ("#topic-sip", "#topic-trunk", "#set-calls-watch_contact_centre"):
        page.lacks(part)
    page.has("document.getElementById('topic-lync').getBoundingClientRect().bottom < 720")
    page.activate("#topic-lync")
    page.shows("#set-sip-trusted_peers")
    page.activate("#topic-trunk", "#topic-calls")

    used = {"sip": {"trusted_peers": ["127.0.0.9"]}, "cti": [{"name": "ic", "address": "icws://127.0.0.1"}]}
    site.interceptor.edits["settings"] = lambda settings: settings["sections"].update(used)
    page.reload()
    page.shows("#set-calls-watch_contact_centre")
    page.shows("#topic-presence")
    page.lacks("#topic-lync")
    page.has(
        "(({ scrollHeight, clientHeight }) => scrollHeight - clientHeight)(document.getElementById('settings-topics'))",
        0,
    )


def narrow_screen_has_a_menu(site: Company, page: Page) -> None:
    page.resize(375)
    site.open()
    page.has_verdict()
    page.has("document.getElementById('verdict').offsetTop < innerHeight / 10")
    page.activate("#menu", "#users-link")
    page.has_focus("#users-title")
    page.lacks("#views")


def witness_shows_the_pair_and_no_users(site: Company, page: Page) -> None:
    page.open(ADMIN[WITNESS])
    page.has_verdict()
    page.shows("#place", "seen from node3")
    page.shows("#main", "This is the witness")
    has_no_users(page)
    assert page.text("#views").split() == ["Overview", "History", "Settings", "Help", "API"]
    page.go("settings/history")
    is_at(page, "history")
    page.lacks("#history-settings")
    page.lacks("#customers-section")
    page.has_clean_console()


def phone_book_is_searched_as_one_types(site: Company, page: Page) -> None:
    site.begin_calls()
    site.open("directory")
    page.shows("#phone-book-status", "4 people")
    page.shows_all("#phone-book", "Alice Ager", "alice@contoso.com", "+14255555101, ext. 5101", "Sales")
    page.shows_all("#phone-book", "in a call", "Lync: At Lunch", "ringing", "free")
    page.is_legible("phone-book")
    page.focus("#phone-book-search")
    page.press(*"ager 555-5102")
    page.shows("#phone-book-status", "1 person")
    page.shows("#phone-book", "Bob Ager")
    page.press("9")
    page.shows("#phone-book-status", "No entry matches")
    page.has_clean_console()


def help_shows_every_guide_and_route(site: Company, page: Page) -> None:
    site.open("api")
    page.shows("#api-routes", "/api/v1/drain")
    for address, title, is_scrolled in [
        ("operate/runbook#a-machine-does-not-reach-a-quorum", "Runbook", True),
        ("install/by-files", "Install by files", False),
        ("no/such-page", "Contents", False),
    ]:
        page.go(f"help/{address}")
        page.shows("#help-guides [aria-current]", title)
        page.has("scrollY > 200", is_scrolled)
    faults = page.run(FAULTS_OF_HELP)
    assert faults == [], faults


CASES = [
    address_selects_the_view,
    view_has_its_own_settings,
    lync_and_pureconnect_appear_when_used_or_wanted,
    narrow_screen_has_a_menu,
    witness_shows_the_pair_and_no_users,
    phone_book_is_searched_as_one_types,
    help_shows_every_guide_and_route,
]
