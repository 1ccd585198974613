// A person who is away: forwarding, do not disturb and one line of text, for the own phone or, at the front desk, a colleague's.

import { by, el, set_text } from "./dom.js";
import { Refused } from "./http.js";
import { icon } from "./icons.js";
import { can, execute, report, shown } from "./phone_actions.js";
import { command_for } from "./phone_commands.js";
import { explain, t } from "./phone_language.js";
import { name_or_number, who } from "./phone_people.js";
import { prompt_number } from "./phone_prompt.js";

/** @import { Person } from "./phone_people.js" */
/** @import { Way } from "./phone_prompt.js" */
/** Resolves to whether the command was carried out. @typedef {(what: Api.PhoneCommand) => Promise<boolean>} Send */

/** @param {Api.PhoneView | null} phone */
const is_away = (phone) => Boolean(phone?.is_do_not_disturb || phone?.forwarded_to);

/**
 * The first way forwards the calls. If the person is away already, it may also change only the text.
 * @param {string} title
 * @param {{ is_away: boolean, text: string }} before
 * @param {Send} send
 * @param {(with_text: (what: Api.PhoneCommand) => unknown) => Way[]} further_ways
 */
function prompt_absence(title, before, send, further_ways = () => []) {
  /** @param {Api.PhoneCommand | null} what */
  async function with_text(what) {
    const text = by("away-text").value.trim();
    if (what && !(await send(what))) return;
    if (text !== before.text) await send({ do: "away_text", text });
  }
  /** @type {Way} */
  const first = {
    label: before.is_away ? "save" : "forward_start",
    is_number_optional: before.is_away,
    run: (number) => with_text(number ? { do: "forward", number } : null),
  };
  prompt_number(title, [first, ...further_ways(with_text)]);
  by("away-field").hidden = false;
  by("away-text").value = before.text;
}

export function prompt_own() {
  const before = { is_away: is_away(shown.phone), text: shown.phone?.away_text ?? "" };
  prompt_absence(t("do_forward"), before, async (what) => (await execute(what)) === null);
}

/** @param {Person} person */
export function prompt_cover(person) {
  /** @type {Send} */
  async function send(what) {
    try {
      await command_for(person.id, what);
      return true;
    } catch (error) {
      const is_missing = error instanceof Refused && "code" in error.body && error.body.code === "not_supported";
      // A phone without do not disturb has it turned off.
      if (is_missing && what.do === "do_not_disturb" && !what.is_on) return true;
      report(`${who(person)}: ${explain(error)}`);
      return false;
    }
  }
  const text = person.away_text ?? "";
  const end_forwarding = () => send({ do: "forward", number: null });
  const end_quiet = () => send({ do: "do_not_disturb", is_on: false });
  /** Each choice ends the other one, because the row shows only one. @type {Send} */
  async function replace(what) {
    if (!(await send(what))) return false;
    if (what.do === "do_not_disturb" && person.state !== "idle") return end_forwarding();
    return what.do !== "forward" || ["idle", "forwarded"].includes(person.state) || end_quiet();
  }
  async function end() {
    if ((await end_forwarding()) && (await end_quiet()) && text) await send({ do: "away_text", text: "" });
  }
  const before = { is_away: Boolean(text) || ["forwarded", "do_not_disturb"].includes(person.state), text };
  set_text(by("phone-outcome"), "");
  prompt_absence(t("cover_title", { who: who(person) }), before, replace, (with_text) => {
    /** @type {Way[]} */
    const ways = [];
    if (person.state !== "do_not_disturb")
      ways.push({ label: "do_do_not_disturb", run: () => with_text({ do: "do_not_disturb", is_on: true }) });
    if (person.state !== "idle") ways.push({ label: "cover_end", run: end });
    return ways.map((way) => ({ ...way, is_number_optional: true }));
  });
}

/** @param {Person} person */
export function cover_button(person) {
  if (!can("cover") || !person.id.includes("@") || person.id === shown.phone?.user) return null;
  const label = t("cover_title", { who: who(person) });
  const attributes = {
    type: "button",
    "data-key": "cover",
    "data-cover": person.id,
    title: label,
    "aria-label": label,
  };
  return el("button.icon-button", attributes, icon("onward"));
}

/** @param {Api.PhoneView} phone */
export function show(phone) {
  by("away-part").hidden = !is_away(phone);
  set_text(by("away-shown"), phone.away_text || t("away_no_text"));
  set_text(by("away-set-by"), phone.away_set_by ? t("away_set_by", { who: name_or_number(phone.away_set_by) }) : "");
}

by("away-change").addEventListener("click", () => {
  prompt_own();
  by("away-text").focus();
});
