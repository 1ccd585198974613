"""The search of Help on the admin page."""

from browser import Browser
from installation import Site
from questions import open_users
from rig import until

# WebDriver's codes for keys.
SELECT_ALL, TAB, ENTER = "\ue009a\ue000", "\ue004", "\ue007"
FIRST_RESULT = "#help-results li:first-child"


def search(browser: Browser, query: str) -> None:
    browser.type("#help-search", SELECT_ALL + query)


def until_focused(browser: Browser, selector: str) -> None:
    until(
        f"{selector} has the focus",
        lambda: browser.run("return document.activeElement.matches(arguments[0])", selector),
    )


def help_search(site: Site) -> None:
    browser = open_users(site)
    browser.click("#views a[href='#help']")
    until_focused(browser, "#view-help h1")

    # Earlier pages have these words in their text, but this one has them in a heading.
    search(browser, "virtual ip")
    browser.sees(f"{FIRST_RESULT} a[href='#help/install/address'] + p b", "virtual")

    # Only the glossary gives this word to the section. The second time, that section is already open.
    for _ in range(2):
        search(browser, "BLF")
        link = f"{FIRST_RESULT} a[href='#help/reference/phone-page#what-the-page-shows']"
        browser.sees(link, "What the page shows")
        browser.type("#help-search", TAB)
        until_focused(browser, link)
        browser.type(link, ENTER)
        until_focused(browser, "#help-text [data-anchor=what-the-page-shows]")

    for question, page in [
        ("How do I restore a backup?", "operate/backup"),
        ("restoring backups", "operate/backup"),
        ("upgrading", "operate/upgrade"),
        ("Can I speedily restore a backup?", "operate/backup"),
    ]:
        search(browser, "zzz")
        browser.sees("#help-search-status", "No section matches")
        search(browser, question)
        browser.sees(f"{FIRST_RESULT} a[href^='#help/{page}']", "")

    search(browser, "<b>zzz(.*")
    browser.sees("#help-search-status[role=status]", "No section matches “<b>zzz(.*”.")
