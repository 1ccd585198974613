"""The page with any content, on any screen, in light and dark mode."""

from company import MARKUP, Company, Page, cut_link
from gateway import pbx

LONG = "-with-a-very-long-name-that-does-not-fit-on-one-narrow-screen"


def append_to_all_texts(site: Company, suffix: str) -> str:
    """Also fills the places that are empty at this site. Returns the address of Bob's card."""
    site.refuse_sign_in("dave")
    site.begin_calls()
    unknown_call = {"state": f"odd{suffix}", "with": ["xxx02"], "names": [], "since_ms": 1}
    card = f"users/{site.user('bob')['id']}"
    edits = site.interceptor.edits
    edits["sessions"] = lambda found: found["sessions"][0]["calls"].append(unknown_call)
    edits[card] = lambda bob: bob.update(title="Buyer", mail="ager@contoso.com", partition="Lab")
    site.interceptor.suffix = suffix
    return card


def foreign_texts_stay_text(site: Company, page: Page) -> None:
    card = append_to_all_texts(site, MARKUP)
    for view, parts in {
        "systems": ["#systems"],
        card: ["#users", "#sources", "#refused-rows", "#card-title", "#card-body"],
        "directory": ["#phone-book"],
        "history": ["#entries", "#graphs"],
    }.items():
        site.open(view)
        for part in parts:
            page.shows(part, "onerror=")
        page.has_run_no_markup()
    site.interceptor.edits["history"] = lambda found: found.update(missing=[{"node": "node2", "why": "silent"}])
    page.go("history/alice")
    page.shows("#history-missing", f"The history of node2{MARKUP} is missing: Silent{MARKUP}")
    page.has_clean_console()

    page.go("overview")
    for link in ("pbx1", "pbx2"):
        cut_link(link)
    page.shows("#nodes", "0 of 2 up")
    for part in ("verdict-title", "verdict-problems", "nodes", "takeover", "place", "pair-says"):
        page.shows(f"#{part}", "onerror=")
    site.interceptor.redirects["/api/v1/switchover"] = "/api/v1/nodes/node9/switchover"
    page.activate("#node-menu", "#switchover")
    page.confirm("onerror=", "Not done", "node9", "onerror=")
    page.has_run_no_markup()
    pbx("heal")

    # If the page did build markup from text, the browser would refuse it.
    attempt = "try { document.getElementById('place').innerHTML = '<b>x</b>' } catch (error) { return error.name }"
    assert page.run(attempt) == "TypeError"


def long_texts_fit_a_mobile_phone(site: Company, page: Page) -> None:
    card = append_to_all_texts(site, LONG)
    for suffix in ("", LONG):
        site.interceptor.suffix = suffix
        page.open("about:blank")
        site.open()
        page.shows("#nodes", f"node1{suffix}")
        page.shows("#nodes", "witness")
        page.fits(320, 360, 768)
        page.activate("#node-menu", "#drain")
        page.shows("#confirm")
        page.fits(320, 360, 768)
        page.activate("#confirm-no")
    page.go(card)
    page.shows("#card-body", LONG)
    page.is_legible("long-names")
    page.has_clean_console()


def overview_follows_the_preferences(site: Company, page: Page) -> None:
    site.open()
    page.has_verdict()
    background = "getComputedStyle(document.body).backgroundColor"
    light = page.run(f"return {background}")
    page.has_contrast(texts_min=60)
    page.is_legible("overview")
    page.prefer("color-scheme", "dark")
    assert page.run(f"return {background}") != light

    page.run("document.body.append((await import('/page/controls.js')).note('busy', 'Saving'))")
    for preference, has_motion in [("reduce", False), ("no-preference", True)]:
        page.prefer("reduced-motion", preference)
        page.has("document.getAnimations().length > 0", has_motion)
    page.has_clean_console()


CASES = [foreign_texts_stay_text, long_texts_fit_a_mobile_phone, overview_follows_the_preferences]
