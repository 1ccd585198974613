// The callers who wait for a call-back. A settled row stays in its place for a while, so Reopen is at hand.

import { by, el, set_text } from "./dom.js";
import { can, report, shown } from "./phone_actions.js";
import { send } from "./phone_api.js";
import { day_text, explain, t, time_text } from "./phone_language.js";
import { changed_rows, on_button, update } from "./phone_lists.js";
import { name_button } from "./phone_names.js";
import {
  act_on_row,
  callable,
  caller_line,
  crm_link,
  dotted,
  name_or_number,
  number_to_redial,
  route_text,
  star_of,
  who,
} from "./phone_people.js";

/** A caller's last missed call, and the count of all. @typedef {Api.RecentCallView & { count: number }} CallBack */

/** A settled row stays this long after its last use. The recent calls offer Reopen after that. */
const SETTLED_SHOWN_MS = 15000;

/** The rows, newest first. @type {CallBack[]} */
let listed = [];
/** When each settled row was last in use, by number. @type {Map<string, number>} */
const used_ms = new Map();
/** The time of the newest call that the open question would settle. A later caller is not affected. */
let offered_until_ms = 0;

const recent = () => shown.phone?.recent ?? [];

export const listed_numbers = () => listed.map(({ number }) => number);

/** One for each caller who waits. */
export function pending() {
  /** @type {Map<string, CallBack>} */
  const callers = new Map();
  for (const call of recent().filter(({ is_pending }) => is_pending)) {
    const last = callers.get(call.number);
    const is_for_front_desk = call.is_for_front_desk && (last?.is_for_front_desk ?? true);
    callers.set(call.number, { ...(last ?? call), is_for_front_desk, count: (last?.count ?? 0) + 1 });
  }
  return [...callers.values()];
}

/**
 * Done for a pending call-back, and Reopen for a settled one.
 * @param {Api.RecentCallView} call
 */
export function result_button(call) {
  if (!call.is_pending && !call.can_reopen) return null;
  const what = call.is_pending ? "done" : "reopen";
  const data = { "data-key": what, "data-do": what, "data-id": call.number, "data-at": String(call.at_ms) };
  const word = t(`call_back_${what}`);
  return el("button.soft-button", { type: "button", ...data, "aria-label": `${word}, ${who(call)}` }, word);
}

/** @param {CallBack} call */
function about({ at_ms, count, route, result, is_pending, answered_by }) {
  if (!is_pending) return dotted(t("call_back_done"), name_or_number(answered_by));
  const day = day_text(at_ms) !== day_text(Date.now()) && day_text(at_ms);
  const doubt = result === "unknown" && t("possibly_missed");
  return dotted(day, time_text(at_ms), doubt, count > 1 && t("call_back_count", { count }), route_text(route));
}

/** @param {CallBack} call */
function row(call) {
  const { id, name, number, can_redial, is_pending } = call;
  const is_colleague = star_of({ name, number }).id.includes("@");
  return el(
    "li",
    { "data-key": id, "data-pending": is_pending },
    callable(number_to_redial(call), [
      el(is_pending ? "span.call-button" : "span.soft-button", {}, t("do_call")),
      el("span.lines", {}, caller_line(call), el("span.quiet", { title: about(call) }, about(call))),
    ]),
    crm_link(call),
    is_pending && can_redial && !is_colleague ? name_button(call) : null,
    result_button(call),
  );
}

/**
 * @param {HTMLElement} list
 * @param {CallBack[]} calls
 */
function show_rows(list, calls) {
  // A caller keeps the row, and with it the focus, after a further call.
  const callers = calls.map((call) => ({ ...call, id: call.number }));
  const today = new Date().getDate();
  const rows = changed_rows(list, callers, row, (call) => [can("call"), star_of(call), today]);
  update(list, rows);
}

export function show() {
  const waiting = pending();
  const numbers = new Set(waiting.map(({ number }) => number));
  const settled = [];
  for (const number of numbers) used_ms.delete(number);
  for (const { id, number, count, is_for_front_desk } of listed) {
    if (numbers.has(number)) continue;
    const call = recent().find((one) => one.id === id);
    if (!call) continue;
    settled.push({ ...call, count, is_for_front_desk });
    if (!used_ms.has(number)) used_ms.set(number, performance.now());
  }
  listed = [...waiting, ...settled].sort((one, other) => other.at_ms - one.at_ms || one.id.localeCompare(other.id));

  const for_desk = listed.filter((call) => call.is_for_front_desk);
  const own = listed.filter((call) => !call.is_for_front_desk);
  show_rows(by("own-call-backs"), own);
  show_rows(by("desk-call-backs"), for_desk);
  by("call-backs").hidden = listed.length === 0;
  by("desk-title").hidden = for_desk.length === 0;
  by("all-done").disabled = !for_desk.some((call) => call.is_pending);
  for (const badge of document.querySelectorAll(".badge")) set_text(badge, String(waiting.length || ""));
}

/** Returns whether a row has expired. It is in use under the pointer or the focus, and in a call with its caller. */
export function remove_expired() {
  const count = listed.length;
  for (const [number, last_ms] of used_ms) {
    const element = by("call-backs").querySelector(`li[data-key="${CSS.escape(number)}"]`);
    const is_in_call = shown.phone?.calls.some((call) => call.number === number);
    if (is_in_call || element?.matches(":hover, :has(:focus-visible)")) {
      used_ms.set(number, performance.now());
    } else if (performance.now() - last_ms > SETTLED_SHOWN_MS) {
      used_ms.delete(number);
      listed = listed.filter((call) => call.number !== number);
    }
  }
  return listed.length < count;
}

/** @type {(path: string, body: object) => void} */
const post = (path, body) => void send("POST", path, body).catch((error) => report(explain(error)));

on_button(by("call-backs"), act_on_row);
on_button(by("recent-part"), ({ do: what, id: number, at }) => {
  if (what === "done") post("/api/v1/phone/done", { number, at_ms: Number(at) });
  if (what === "reopen") post("/api/v1/phone/not-reached", { number, at_ms: Number(at) });
});
by("all-done").addEventListener("click", () => {
  const offered = pending().filter((call) => call.is_for_front_desk);
  offered_until_ms = Math.max(...offered.map((call) => call.at_ms));
  set_text(by("all-done-title"), t("call_backs_done_title", { count: offered.length }));
  by("all-done-dialog").showModal();
});
by("all-done-yes").addEventListener("click", () => {
  by("all-done-dialog").close();
  by("recent-part").focus({ preventScroll: true });
  post("/api/v1/phone/done-all", { at_ms: offered_until_ms });
});
