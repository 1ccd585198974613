// The list of recent calls.

import { by, el, set_text } from "./dom.js";
import { icon } from "./icons.js";
import { can, execute, report, shown } from "./phone_actions.js";
import { fetch_json } from "./phone_api.js";
import { key_of, listed_keys, result_button } from "./phone_call_backs.js";
import { day_text, duration_text, explain, t, time_text } from "./phone_language.js";
import { redraw } from "./phone_layout.js";
import { changed_rows, on_button, update, with_headings } from "./phone_lists.js";
import { take_message } from "./phone_message.js";
import { name_button } from "./phone_names.js";
import {
  callable,
  caller_line,
  crm_link,
  dotted,
  message_line,
  message_origin,
  name_or_number,
  number_to_redial,
  route_text,
  star,
  star_of,
  who,
} from "./phone_people.js";
import { prompt_number } from "./phone_prompt.js";

/** A node sends this many calls with each change, and the pending ones before them. */
const RECENT_MAX = 50;

/** The calls of the last week, and the recent ones at the time of that request. Null: they are not wanted. */
let week = /** @type {{ calls: Api.RecentCallView[], basis: string } | null} */ (null);

/** The contacts that the search field has found, and its text at that time. */
let found = { text: "", people: /** @type {import("./phone_people.js").Person[]} */ ([]) };

const recent = () => shown.phone?.recent ?? [];
const is_searching = () => by("dial-text").value.trim() !== "" || by("recent-missed").checked;

function all_calls() {
  const oldest_ms = recent().at(RECENT_MAX - 1)?.at_ms ?? 0;
  const earlier = week?.calls.filter(({ at_ms }) => at_ms < oldest_ms) ?? [];
  return [...recent(), ...earlier];
}

async function read_week() {
  const basis = JSON.stringify(recent());
  if (week?.basis === basis || recent().length < RECENT_MAX) return;
  const request = { calls: week?.calls ?? [], basis };
  week = request;
  try {
    request.calls = await fetch_json("/api/v1/phone/recent");
  } catch (error) {
    week = null;
    report(explain(error));
  }
  redraw(show);
}

/** The missed calls that the person has not looked at, newest first. */
export const unseen_calls = () => recent().filter(({ is_new }) => is_new);
const unseen = () => unseen_calls().length;

/** @param {Api.RecentCallView} call */
function outcome_text({ result, duration_s, answered_by, failure, is_estimated, is_outgoing, message }) {
  if (message)
    return dotted(
      message_origin(message),
      answered_by && t("message_settled_by", { who: name_or_number(answered_by) }),
    );
  const duration = duration_text(duration_s ?? 0);
  if (result === "answered") return is_estimated ? t("duration_estimated", { duration }) : duration;
  if (answered_by)
    return t(result === "answered_elsewhere" ? "answered_by" : "settled_by", {
      who: name_or_number(answered_by),
    });
  if (result === "unknown" && !is_outgoing) return t("possibly_missed");
  return t(failure ? `failure_${failure}` : `result_${result}`);
}

/** A text in lower case, and without accents. @param {string} text */
const folded = (text) =>
  text
    .normalize("NFKD")
    .replace(/[\u0300-\u036f]/g, "")
    .toLowerCase();

/**
 * Only a colleague's call has an extension.
 * @param {import("./phone_people.js").Person} person
 * @param {string} number
 */
const has_number = (person, number) =>
  person.id.includes("@") ? person.number === number : person.number.split(";")[0] === number.split(";")[0];

/**
 * Whether the search field means this call: by a contact that it has found, or by the words and digits of the row.
 * @param {Api.RecentCallView} call
 */
function is_found({ name, number, route, message }) {
  const typed = by("dial-text").value.trim();
  if (found.text === typed && found.people.some((person) => has_number(person, number))) return true;
  const text = folded(typed);
  const digits = /^[\d\s+()./-]+$/.test(text) && text.replace(/\D/g, "").replace(/^0+/, "");
  if (digits) return number.includes(digits);
  const words = folded(dotted(name, route_text(route), message && message_origin(message), message?.text));
  return text.split(/\s+/).every((word) => words.includes(word));
}

/** @param {Api.RecentCallView} call */
function is_wanted(call) {
  const { result, is_pending, is_outgoing } = call;
  const may_be_missed = result === "missed" || (result === "unknown" && !is_outgoing);
  return is_found(call) && (may_be_missed || is_pending || !by("recent-missed").checked);
}

/** @param {Api.RecentCallView} call */
function message_button(call) {
  if (call.message || !can("ask_call_back")) return null;
  const data = { "data-key": "message", "data-do": "message", "data-id": call.id };
  const names = { title: t("ask_call_back"), "aria-label": `${t("ask_call_back")}, ${who(call)}` };
  return el("button.icon-button", { type: "button", ...data, ...names }, icon("message"));
}

/** @param {Api.RecentCallView} call */
function row(call) {
  const { name, number, result, can_redial } = call;
  const direction = call.is_outgoing ? "outgoing" : "incoming";
  const first = call.talked_first && t("talked_first", { who: name_or_number(call.talked_first) });
  const about = dotted(time_text(call.at_ms), outcome_text(call), first, route_text(call.route, false));
  return el(
    "li",
    { "data-key": call.id, "data-result": result },
    callable(number_to_redial(call), [
      el("span.face", { role: "img", "aria-label": t(direction) }, icon(result === "missed" ? result : direction)),
      el("span.lines", {}, caller_line(call), el("span.quiet", {}, about), message_line(call)),
    ]),
    // A narrow row has no room for both.
    call.can_reopen ? result_button(call) : message_button(call),
    crm_link(call),
    can_redial && !star_of({ name, number }).id.includes("@") ? name_button(call) : null,
    can_redial ? star({ name, number }) : null,
  );
}

export function show() {
  if (week) void read_week();
  // A pending call is among the call-backs, so only a search lists it here too.
  const calls = all_calls().filter((call) => (is_searching() ? is_wanted(call) : !call.is_pending));
  const headings = calls.map(({ at_ms }) => day_text(at_ms));
  const today = new Date().getDate();
  // Each caller has one Reopen: among the call-backs, or else at the newest settled call.
  const offered = new Set(listed_keys());
  const items = [];
  for (const call of calls) {
    items.push({ ...call, can_reopen: call.can_reopen && !offered.has(key_of(call)) });
    if (call.can_reopen) offered.add(key_of(call));
  }
  const rows = changed_rows(by("recent-calls"), items, row, ({ name, number }) => [
    can("call"),
    can("ask_call_back"),
    star_of({ name, number }),
    today,
  ]);
  update(by("recent-calls"), with_headings(rows, headings));
  by("recent-earlier").hidden = week !== null || recent().length < RECENT_MAX;
  by("recent-none").hidden = (is_searching() ? calls : recent()).length > 0;
  set_text(by("recent-none"), t(recent().length ? "recent_no_match" : "recent_none"));
  by("recent-clear").hidden = recent().length === 0;
  const kept = shown.phone?.recent_list;
  set_text(by("recent-privacy"), kept === "off" || kept === "masked" ? t(`recent_${kept}`) : "");
}

/** @param {typeof found} contacts */
export function show_calls_of(contacts) {
  found = contacts;
  redraw(show);
}

export function follow_search() {
  if (is_searching()) void read_week();
  else week = null;
  redraw(show);
}

on_button(by("recent-calls"), ({ do: what, id }) => {
  const call = all_calls().find((one) => one.id === id);
  if (what !== "message" || !call) return;
  // A masked number is of no use to the colleague.
  const caller = { id: call.id, number: number_to_redial(call) ? call.number : "" };
  const run = (/** @type {string} */ colleague) => take_message(caller, colleague);
  prompt_number(t("message_whom", { who: who(call) }), [{ label: "ask_call_back", run }]);
});
by("recent-earlier").addEventListener("click", () => {
  by("recent-part").focus({ preventScroll: true });
  void read_week();
});
for (const field of [by("dial-text"), by("recent-missed")]) field.addEventListener("input", follow_search);
// Missed calls count as seen when the pointer or the keyboard reaches them.
for (const kind of ["pointermove", "pointerdown", "keyup"])
  by("recent-part").addEventListener(kind, () => unseen() && execute({ do: "see_missed" }));

by("recent-clear").addEventListener("click", () => by("clear-dialog").showModal());
by("clear-yes").addEventListener("click", () => {
  by("clear-dialog").close();
  by("recent-part").focus();
  void execute({ do: "clear_recent" });
});
