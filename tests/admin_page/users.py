"""The view of users: search, card, changes and imports."""

from typing import Any

from browser import DOWN, ENTER, ESCAPE, TAB
from company import BOB, Company, Page


def user_is_found_and_the_card_has_all_details(site: Company, page: Page) -> None:
    site.gather_at(1)
    site.refuse_sign_in("Alice")
    site.begin_calls()
    site.interceptor.edits[f"users/{site.user('alice')['id']}"] = lambda user: user.update(source="active_directory")
    site.interceptor.edits["refusals"] = lambda refusals: refusals[0].update(user="sip:Alice@contoso.com")
    site.open("users")
    page.shows("#users-says", "4 users")
    page.shows("#sources", "users.csv, line 7")
    page.shows("#users", "Give him another")
    page.is_legible("users")
    for search, rows, summary in [
        ("5101", 1, "1 user"),
        ("AGER", 4, "4 users"),
        ("nobody", 0, "No user matches"),
        ("alice@", 1, "1 user"),
    ]:
        page.enter("#users-search", search)
        page.has_count("#users tr", rows)
        page.shows("#users-says", summary)

    page.activate("#users a")
    page.shows_all("#card", "Lync 2010 at node1", "Alice Ager", "+14255555101, ext. 5101", "talking")
    page.shows_all("#card", "No user has this line", "comes from Active Directory")
    page.has(r"/since \d/.test(document.getElementById('card').innerText)")
    page.has_count("#change-entry", 0)
    page.has_focus("#card-title")
    page.is_legible("card")
    page.run("history.back()")
    page.lacks("#card")
    page.has_clean_console()


def left_out_account_is_found_with_the_reason(site: Company, page: Page) -> None:
    site.open("users")
    page.activate("#left-out summary")
    page.shows("#left-out", "7 accounts left out")
    page.shows_all("#left-out-reasons", "there is no Line URI", "left5@contoso.com and 2 others")
    assert "left6@" not in page.text("#left-out-reasons")
    page.is_legible("left-out")
    page.enter("#users-search", "LEFT6@")
    page.shows_all("#users-says", "left6@contoso.com", "there is no Line URI. Enter it.")
    page.has_clean_console()


def lists_are_sorted_with_the_keyboard(site: Company, page: Page) -> None:
    def begins_with(view: str, body: str, name: str, order: str | None) -> None:
        page.has(f"document.querySelector('#view-{view} [aria-sort]')?.ariaSort ?? null", order)
        page.shows(f"{body} tr:first-child th", name)

    ascending, descending, unsorted = ("Alice", "ascending"), ("Dave", "descending"), ("Alice", None)
    for view, body, column in [("users", "#users", "device"), ("directory", "#phone-book", "number")]:
        site.open(view)
        begins_with(view, body, *unsorted)
        page.focus(f"#view-{view} [data-sort={column}]")
        for name, order in (ascending, descending, unsorted, ascending, descending):
            page.press(ENTER)
            begins_with(view, body, name, order)
        page.is_legible(f"sorted-{view}")
        page.go("history")
        page.shows("#view-history")
        page.go(view)
        begins_with(view, body, *descending)
    page.has_clean_console()


def long_list_has_a_bounded_number_of_rows(site: Company, page: Page) -> None:
    def multiply(found: Any) -> None:
        rows = int(site.interceptor.queries["/api/v1/users"]["max"])
        found.update(total=2000, users=[found["users"][0] | {"id": str(row)} for row in range(rows)])

    site.interceptor.edits["users"] = multiply
    site.open("users")
    page.shows("#users-says", "First 50 of 2,000 users")
    for rows in (150, 250, 350, 450):
        page.activate("#users-more")
        page.has_count("#users tr", rows)
    page.lacks("#users-more")
    page.has_clean_console()


def user_is_added_with_the_keyboard(site: Company, page: Page) -> None:
    site.open("users")
    page.run("sessionStorage.removeItem('lyncpin-operator')")
    page.focus("#add-user")
    page.press(ENTER)
    page.has_focus("#edit-name")
    # The fields are name, extension, phone system and password.
    page.press(*"=1+1<img src=x onerror=window.hit=1>", TAB, *"5105", TAB, *"The", TAB, *"short", ENTER)
    page.has_focus("#edit-operator")
    page.press(*"on call", ENTER)
    page.shows("#edit-password-problem", "at least 12 characters")
    page.has_focus("[aria-invalid=true]")
    page.is_legible("wrong-field")
    page.press(*" no longer", ENTER)
    page.shows("#edit-outcome", "signs in to the phone page as 5105")
    page.press(ESCAPE)
    page.shows("#users", "=1+1<img src=x")
    assert ".invalid" not in page.text("#users")
    page.has_run_no_markup()
    page.has_clean_console(422)


def change_by_another_administrator_is_not_overwritten(site: Company, page: Page) -> None:
    frank = BOB | {"user": "sip:frank@contoso.com", "line": "tel:5106", "device": "5106", "name": "Frank Ager"}
    site.admin("POST", "users", frank)
    site.open(f"users/{site.user('frank')['id']}")
    page.activate("#change-entry")
    page.enter("#edit-device", "SEP5106")
    site.admin("PUT", site.route_of(site.user("frank")), frank | {"department": "Marketing"})
    page.activate("#edit-yes")
    page.shows_all("#edit-conflict", "Another administrator", "Marketing", "SEP5106")
    assert "Name" not in page.text("#edit-conflict")
    page.is_legible("conflict")

    # The administrator decides on each field.
    page.enter("#edit-department", "Marketing")
    page.activate("#edit-yes")
    page.shows_all("#card", "SEP5106", "Marketing")
    page.activate("#remove-entry")
    page.confirm("Remove Frank Ager?", "removed")
    page.shows("#card-title", "Not in the user list")
    page.has("document.getElementById('users').textContent.includes('frank@')", False)
    page.has_clean_console(404, 409)


def import_shows_faulty_rows_before_any_change(site: Company, page: Page) -> None:
    site.open("users")
    page.activate("#import-users")
    table = "sip,line,device,name\nerin@contoso.com,tel:5107,5107,<b>Erin</b>\nbob,tel:5102,5102,Bob"
    page.upload("#import-file", "users.csv", table)
    page.shows_all("#import-preview", "1 row cannot be used", "Row 3, sip", "erin@contoso.com")
    page.is_legible("import")
    assert "erin@" not in page.text("#users") and not site.admin("GET", "users?like=erin@")["users"]
    page.activate("#import-yes")
    page.shows("#import-outcome", "The users were imported")
    page.press(ESCAPE)
    page.shows("#users", "<b>Erin</b>")
    page.has_clean_console(422)


def columns_of_an_import_are_chosen(site: Company, page: Page) -> None:
    site.open("users")
    page.activate("#import-users")
    page.upload("#import-file", "users.csv", "Who;Family;Desk\nHeidi;Ager;5108\nOtto;Ager;\n")
    page.shows("#import-preview", "The column with the extensions was not found")
    for field, column in {"first_name": "Who", "last_name": "Family", "device": "Desk"}.items():
        page.focus(f"#import-column-{field}")
        page.press(*column)
    page.shows("#import-preview", "Heidi Ager: tel:5108 at 5108")
    page.shows("#import-preview", "Row 3: Rows without a phone at work are left out; this is the first one (1 row).")
    page.activate("#import-yes")
    page.shows("#users", "Heidi Ager")
    page.has_clean_console(422)


def encoding_of_an_import_is_chosen(site: Company, page: Page) -> None:
    for view, noun, name, table in [
        ("users", "users", "Łukasz Wąsik", "Name;Extension\n{};5110"),
        ("directory", "contacts", "Łucja Żak", "Name;Phone\n{};+48 22 5550100"),
    ]:
        site.open(view)
        page.activate(f"#import-{noun}")
        page.has("document.getElementById('import-encoding-part').hidden", True)
        page.upload("#import-file", f"{noun}.csv", table.format(name), "cp1250")
        page.shows_all("#import-preview", "Line 2 is not valid UTF-8", '"CSV UTF-8", or choose its encoding above')
        page.has("document.getElementById('import-yes').disabled", True)
        page.is_legible(f"encoding-of-{noun}")
        page.focus("#import-encoding")
        page.press(*"West")
        page.shows("#import-preview", "choose another encoding: £u")
        page.press(DOWN)
        page.shows("#import-preview", f"choose another encoding: {name}")
        page.is_legible(f"decoded-{noun}")
        page.activate("#import-yes")
        page.shows("#import-outcome", f"The {noun} were imported")
        page.press(ESCAPE)
        page.shows(f"#view-{view}", name)
    page.has_clean_console()


def refused_user_has_one_row_and_is_added_from_it(site: Company, page: Page) -> None:
    def repeat_the_newest(refusals: Any) -> None:
        newest = refusals[0]
        refusals[1:] = [newest | {"user": "sip:gone@contoso.com", "reason": "left_out"}, newest]

    site.refuse_sign_in("ivan", "tel:+1425;ext=5109")
    site.interceptor.edits["refusals"] = repeat_the_newest
    site.open("users")
    page.shows("#refused", "Refused sign-ins of 2 users")
    page.has_count("#refused button", 1)
    page.activate("#refused button", "#edit-yes")
    page.shows_all("#users", "ivan@contoso.com", "+1425, ext. 5109")
    page.has_clean_console()


CASES = [
    user_is_found_and_the_card_has_all_details,
    left_out_account_is_found_with_the_reason,
    lists_are_sorted_with_the_keyboard,
    long_list_has_a_bounded_number_of_rows,
    user_is_added_with_the_keyboard,
    change_by_another_administrator_is_not_overwritten,
    import_shows_faulty_rows_before_any_change,
    columns_of_an_import_are_chosen,
    encoding_of_an_import_is_chosen,
    refused_user_has_one_row_and_is_added_from_it,
]
