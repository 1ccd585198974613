// The dialog that asks where a call goes: for a transfer, a conference or forwarding.

import { by, el, fill, set_text } from "./dom.js";
import { shown } from "./phone_actions.js";
import { t } from "./phone_language.js";
import { on_button } from "./phone_lists.js";
import { portrait } from "./phone_people.js";
import { Search } from "./phone_search.js";

/** @import { TextKey } from "./phone_language.js" */
/** @typedef {{ label: TextKey, run: (number: string) => unknown, is_number_optional?: boolean }} Way */

/** @type {Way[]} */
let ways = [];
/** The number of the colleague who is marked in the list. */
let picked = "";

/** Only the person's own call can send keys after the answer. @param {Way} way */
const places_call = (way) => ["do_call", "do_consult"].includes(way.label);

/** @param {import("./phone_people.js").Person} person */
function row(person) {
  if (person.typed && person.is_further && !ways.some(places_call)) return null;
  const attributes = { type: "button", "data-number": person.number, "aria-pressed": String(person.number === picked) };
  return el("li", { "data-key": person.id }, el("button.person", attributes, ...portrait(person)));
}

/** The colleague with whom the dialog was opened. @type {import("./phone_people.js").Person | undefined} */
let preset;
const proposals = () => (preset ? [preset] : [...shown.people.favourites, ...shown.people.colleagues]);
export const search = new Search(by("number-text"), by("number-found"), row, proposals);

/**
 * @param {string} title
 * @param {Way[]} offered one button each; Enter takes the first
 * @param {string} call the dialog closes when this call ends
 * @param {import("./phone_people.js").Person} [person] is marked at once
 */
export function prompt_number(title, offered, call = "", person = undefined) {
  ways = offered;
  preset = person;
  picked = person?.number ?? "";
  set_text(by("number-title"), title);
  set_text(by("number-problem"), "");
  by("away-field").hidden = true;
  fill(
    by("number-ways"),
    ways.map(({ label }, at) => el(at ? "button.soft-button" : "button.call-button", { value: label }, t(label))),
  );
  search.clear();
  by("number-dialog").dataset.call = call;
  by("number-dialog").showModal();
  if (person) by("number-ways").querySelector("button")?.focus();
}

by("number-text").addEventListener("input", () => {
  picked = "";
  set_text(by("number-problem"), "");
});

on_button(by("number-found"), ({ number = "" }) => {
  picked = number;
  search.show();
  if (ways.length === 1) by("number-form").requestSubmit();
  else by("number-ways").querySelector("button")?.focus();
});

by("number-form").addEventListener("submit", async (event) => {
  event.preventDefault();
  const way = ways.find(({ label }) => label === event.submitter?.getAttribute("value")) ?? ways[0];
  if (way.is_number_optional && !picked && !by("number-text").value.trim()) {
    by("number-dialog").close();
    return void way.run("");
  }
  const number = picked || (await search.number());
  if (!by("number-dialog").open) return;
  if (!number) {
    set_text(by("number-problem"), t("number_not_chosen"));
    return by("number-text").focus();
  }
  if (number.includes(",") && !places_call(way)) return set_text(by("number-problem"), t("keys_need_own_call"));
  by("number-dialog").close();
  way.run(number);
});
