// The list of recent calls, with the open call-backs first.

import { by, el, set_text } from "./dom.js";
import { icon } from "./icons.js";
import { can, execute, report, shown } from "./phone_actions.js";
import { fetch_json, send } from "./phone_api.js";
import { day_text, duration_text, explain, t, time_text } from "./phone_language.js";
import { changed_rows, on_button, update_calls, with_headings } from "./phone_lists.js";
import { name_button } from "./phone_names.js";
import {
  act_on_row,
  callable,
  crm_link,
  dotted,
  plain_number,
  route_text,
  star,
  star_of,
  who,
} from "./phone_people.js";

/** @typedef {Api.RecentCallView & { count?: number }} Row */

/** A node sends this many calls with each change, and the pending ones before them. */
const RECENT_MAX = 50;

/** The calls of the last week, and the recent ones at the time of that request. Null: they are not wanted. */
let week = /** @type {{ calls: Api.RecentCallView[], basis: string } | null} */ (null);

const recent = () => shown.phone?.recent ?? [];

/** One row for each caller who waits for a call-back, with the last call. */
export function call_backs() {
  /** @type {Map<string, Row>} */
  const callers = new Map();
  for (const call of recent().filter(({ is_pending }) => is_pending)) {
    const last = callers.get(call.number);
    callers.set(call.number, { ...(last ?? call), count: (last?.count ?? 0) + 1 });
  }
  return [...callers.values()];
}

function past_calls() {
  const oldest_ms = recent().at(RECENT_MAX - 1)?.at_ms ?? 0;
  const earlier = week?.calls.filter(({ at_ms }) => at_ms < oldest_ms) ?? [];
  return [...recent(), ...earlier].filter(({ is_pending }) => !is_pending);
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
  show();
}

/** The missed calls that the person has not looked at, newest first. */
export const unseen_calls = () => recent().filter(({ is_new }) => is_new);
const unseen = () => unseen_calls().length;

/** @param {Api.RecentCallView} call */
function outcome_text({ result, duration_s, answered_by, failure, is_estimated }) {
  const duration = duration_text(duration_s ?? 0);
  if (result === "answered") return is_estimated ? t("duration_estimated", { duration }) : duration;
  if (answered_by)
    return t(result === "answered_elsewhere" ? "answered_by" : "settled_by", {
      who: answered_by.startsWith("tel:") ? plain_number(answered_by) : answered_by,
    });
  return t(failure ? `failure_${failure}` : `result_${result}`);
}

/** @param {Api.RecentCallView} call */
function is_wanted({ name, number, result, route, is_pending }) {
  const text = by("recent-filter").value.normalize("NFKC").trim().toLocaleLowerCase();
  const digits = /^[\d\s+()./-]+$/.test(text) && text.replace(/\D/g, "").replace(/^0+/, "");
  const has_text = digits ? number.includes(digits) : `${name} ${route_text(route)}`.toLocaleLowerCase().includes(text);
  return has_text && (result === "missed" || is_pending || !by("recent-missed").checked);
}

/** @param {Row} call */
function done_button(call) {
  const data = { "data-key": "done", "data-do": "done", "data-id": call.number, "data-at": String(call.at_ms) };
  const label = `${t("call_back_done")}, ${who(call)}`;
  return el("button.soft-button", { type: "button", ...data, "aria-label": label }, t("call_back_done"));
}

/** @param {Row} call */
function about(call) {
  const { name, number, at_ms, is_pending, count = 1 } = call;
  const day = is_pending && day_text(at_ms) !== day_text(Date.now()) && day_text(at_ms);
  const outcome = count > 1 ? t("call_back_count", { count }) : outcome_text(call);
  return dotted(day, time_text(at_ms), outcome, name && plain_number(number));
}

/** @param {Row} call */
function row(call) {
  const { name, number, result, can_redial, is_pending } = call;
  const direction = call.is_outgoing ? "outgoing" : "incoming";
  const lines = [route_text(call.route), about(call)].filter(Boolean).map((text) => el("span.quiet", {}, text));
  return el(
    "li",
    { "data-key": call.id, "data-result": result, "data-pending": is_pending },
    callable(can_redial ? number : "", [
      el("span.face", { role: "img", "aria-label": t(direction) }, icon(result === "missed" ? result : direction)),
      el("span.lines", {}, el("b", {}, who(call)), ...lines),
    ]),
    crm_link(call),
    can_redial && !star_of({ name, number }).id.includes("@") ? name_button(call) : null,
    is_pending ? done_button(call) : null,
    can_redial && !is_pending ? star({ name, number }) : null,
  );
}

export function show() {
  if (week) void read_week();
  const calls = [...call_backs(), ...past_calls()].filter(is_wanted);
  const headings = calls.map(({ is_pending, at_ms }) => (is_pending ? t("call_backs") : day_text(at_ms)));
  const today = new Date().getDate();
  const rows = changed_rows(by("recent-calls"), calls, row, ({ name, number }) => [
    can("call"),
    star_of({ name, number }),
    today,
  ]);
  update_calls(by("recent-calls"), with_headings(rows, headings));
  by("recent-earlier").hidden = week !== null || recent().length < RECENT_MAX;
  by("recent-none").hidden = calls.length > 0;
  set_text(by("recent-none"), t(recent().length ? "recent_no_match" : "recent_none"));
  by("recent-clear").hidden = by("recent-filters").hidden = recent().length === 0;
  const kept = shown.phone?.recent_list;
  set_text(by("recent-privacy"), kept === "off" || kept === "masked" ? t(`recent_${kept}`) : "");
  for (const badge of document.querySelectorAll(".badge")) set_text(badge, String(call_backs().length || ""));
}

on_button(by("recent-calls"), (button) => {
  if (button.do !== "done") return act_on_row(button);
  const call = { number: button.id, at_ms: Number(button.at) };
  send("POST", "/api/v1/phone/done", call).catch((error) => report(explain(error)));
});
by("recent-earlier").addEventListener("click", () => {
  by("recent-part").focus({ preventScroll: true });
  void read_week();
});
by("recent-filters").addEventListener("input", () => {
  void read_week();
  show();
});
// Missed calls count as seen when the pointer or the keyboard reaches them.
for (const kind of ["pointermove", "pointerdown", "keyup"])
  by("recent-part").addEventListener(kind, () => unseen() && execute({ do: "see_missed" }));

by("recent-clear").addEventListener("click", () => by("clear-dialog").showModal());
by("clear-yes").addEventListener("click", () => {
  by("clear-dialog").close();
  by("recent-part").focus();
  void execute({ do: "clear_recent" });
});
