// The lists of favourites and colleagues, and the calls that ring at their phones.

import { by, el } from "./dom.js";
import { cover_button } from "./phone_absence.js";
import { can, shown } from "./phone_actions.js";
import { follow_calls, shortcut_of } from "./phone_keyboard.js";
import { t } from "./phone_language.js";
import { changed_rows, update, with_headings } from "./phone_lists.js";
import { callable, caller_line, dotted, face, pick_up_button, row, star, star_of, who } from "./phone_people.js";

/** More colleagues get small rows in two columns. */
const ROOMY_MAX = 12;
/** Names in the row of a call that rings at several phones. */
const NAMES_MAX = 2;

/** The people at whose phones each call rings, oldest call first. @type {Map<string, Api.ColleagueView[]>} */
const ringing = new Map();

/** @param {Api.ColleagueView[]} people */
function names_of(people) {
  const more = people.length - NAMES_MAX;
  return `${people.slice(0, NAMES_MAX).map(who).join(", ")}${more > 0 ? ` +${more}` : ""}`;
}

/** For the title. Empty: no call rings. */
export const ringing_text = () => (ringing.size ? t("rings_at", { who: names_of([...ringing.values()].flat()) }) : "");

/** @param {[string, Api.ColleagueView[]]} call */
function ringing_row([id, people]) {
  const { caller } = people[0];
  const place = t("rings_at", { who: names_of(people) });
  const label = `${t("do_pick_up")}, ${dotted(caller && who(caller), place)}`;
  const title = caller_line(caller ?? { name: t("caller"), number: "" });
  return el(
    "li",
    { "data-key": id, "data-party": caller?.number },
    callable("", [face(caller?.name ?? "", "ringing"), el("span.lines", {}, title, el("span.quiet", {}, place))]),
    pick_up_button(people[0], { ...shortcut_of("pick_up"), "data-ringing": id, "aria-label": label }),
  );
}

/** @param {Api.ColleagueView[]} people */
function show_ringing(people) {
  for (const id of ringing.keys()) ringing.set(id, []);
  for (const person of people) {
    const id = person.ringing_call;
    if (id) ringing.set(id, [...(ringing.get(id) ?? []), person]);
  }
  for (const [id, at_phones] of ringing) if (!at_phones.length) ringing.delete(id);
  update(by("ringing"), [...ringing].map(ringing_row));
  follow_calls();
}

/** @type {(list: Element, people: Api.ColleagueView[]) => Element[]} */
const rows_of = (list, people) =>
  changed_rows(
    list,
    people,
    (person) => row({ ...person, department: "" }, cover_button(person), star(person)),
    (person) => [can("call"), can("cover"), star_of(person)],
  );

export function show() {
  const { favourites, colleagues, has_more } = shown.people;
  const starred = document.activeElement?.closest("#people-part .icon-button")?.getAttribute("data-id");
  const listed = colleagues.filter(({ is_passing }) => !is_passing);
  const needs_heading = favourites.length > 0 || listed.at(0)?.department;
  const departments = listed.map(({ department }) => department || (needs_heading ? t("colleagues") : ""));
  show_ringing([...favourites, ...colleagues]);
  update(by("favourites"), rows_of(by("favourites"), favourites));
  update(by("colleagues"), with_headings(rows_of(by("colleagues"), listed), departments));
  by("people-part").toggleAttribute("data-dense", favourites.length + listed.length > ROOMY_MAX);
  by("favourites-none").hidden = favourites.length > 0;
  by("favourites-title").hidden = favourites.length === 0;
  by("colleagues-more").hidden = !has_more && listed.length > 0;
  // The focus follows a person from one list to the other.
  if (!starred) return;
  for (const button of by("people-part").querySelectorAll("button"))
    if (button.dataset.id === starred && button.matches(".icon-button")) button.focus({ preventScroll: true });
}
