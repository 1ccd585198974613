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
  message_line,
  message_origin,
  name_or_number,
  number_to_redial,
  route_text,
  star_of,
  who,
} from "./phone_people.js";

/** A caller's last missed call, and the count of all, or one message. @typedef {Api.RecentCallView & { count: number }} CallBack */

/** A settled row stays this long after its last use. The recent calls offer Reopen after that. */
const SETTLED_SHOWN_MS = 15000;

/** The rows, newest first. @type {CallBack[]} */
let listed = [];
/** When each settled row was last in use, by its key. @type {Map<string, number>} */
const used_ms = new Map();
/** The time of the newest call that the open question would settle. A later caller is not affected. */
let offered_until_ms = 0;

const recent = () => shown.phone?.recent ?? [];

/** The missed calls of one caller share a row. Each message has its own. @param {Api.RecentCallView} call */
export const key_of = ({ id, number, message }) => (message ? id : number);

/** Whether the person has taken this message for a colleague. @param {Api.RecentCallView} call */
const is_sent = ({ message }) => typeof message?.recipient === "string";

export const listed_keys = () => listed.map(key_of);

/** The rows of the callers whom this person owes a call. */
export const pending = () => open_rows().filter((call) => !is_sent(call));

/**
 * An outgoing call with the name and the extension of the message that it answers. The phone system shows neither.
 * @param {Api.PhoneCallView} call
 */
export function with_message(call) {
  const is_answered = (/** @type {Api.RecentCallView} */ one) =>
    one.message && !is_sent(one) && [one.number, one.number.split(";ext=")[0]].includes(call.number);
  const [first, ...others] = call.is_outgoing && call.number ? listed.filter(is_answered) : [];
  if (!first || others.some(({ name, number }) => name !== first.name || number !== first.number)) return call;
  return { ...call, name: first.name || call.name, number: first.number, message: first.message };
}

function open_rows() {
  /** @type {Map<string, CallBack>} */
  const callers = new Map();
  for (const call of recent().filter(({ is_pending }) => is_pending)) {
    const last = callers.get(key_of(call));
    const is_for_front_desk = call.is_for_front_desk && (last?.is_for_front_desk ?? true);
    callers.set(key_of(call), { ...(last ?? call), is_for_front_desk, count: (last?.count ?? 0) + 1 });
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
function about({ at_ms, count, route, result, is_pending, is_for_front_desk, answered_by, message }) {
  if (!is_pending) return dotted(t("call_back_done"), name_or_number(answered_by));
  const day = day_text(at_ms) !== day_text(Date.now()) && day_text(at_ms);
  if (message) {
    const is_waiting = message.recipient !== null && message.is_mail_waiting;
    const mail = is_waiting && t(message.is_mail_refused ? "message_mail_refused" : "message_mail_waiting");
    return dotted(day, time_text(at_ms), message_origin(message), message.is_returned && t("message_returned"), mail);
  }
  const doubt = result === "unknown" && t("possibly_missed");
  const calls = count > 1 && t("call_back_count", { count });
  return dotted(day, time_text(at_ms), doubt, calls, route_text(route, is_for_front_desk));
}

/** @param {CallBack} call */
function row(call) {
  const { id, name, number, can_redial, is_pending } = call;
  const is_colleague = star_of({ name, number }).id.includes("@");
  return el(
    "li",
    { "data-key": id, "data-pending": is_pending },
    callable(number_to_redial(call), [
      el(is_pending && !is_sent(call) ? "span.call-button" : "span.soft-button", {}, t("do_call")),
      el(
        "span.lines",
        {},
        caller_line(call),
        el("span.quiet", { title: about(call) }, about(call)),
        message_line(call),
      ),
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
  const callers = calls.map((call) => ({ ...call, id: key_of(call) }));
  const today = new Date().getDate();
  const rows = changed_rows(list, callers, row, (call) => [can("call"), star_of(call), today]);
  update(list, rows);
}

export function show() {
  const waiting = open_rows();
  const keys = new Set(waiting.map(key_of));
  const settled = [];
  for (const key of keys) used_ms.delete(key);
  for (const { id, count, is_for_front_desk } of listed) {
    const call = recent().find((one) => one.id === id);
    if (!call || keys.has(key_of(call))) continue;
    settled.push({ ...call, count, is_for_front_desk });
    if (!used_ms.has(key_of(call))) used_ms.set(key_of(call), performance.now());
  }
  listed = [...waiting, ...settled].sort((one, other) => other.at_ms - one.at_ms || one.id.localeCompare(other.id));

  const for_desk = listed.filter((call) => call.is_for_front_desk);
  const own = listed.filter((call) => !call.is_for_front_desk && !is_sent(call));
  const sent = listed.filter(is_sent);
  show_rows(by("own-call-backs"), own);
  show_rows(by("desk-call-backs"), for_desk);
  show_rows(by("sent-call-backs"), sent);
  by("sent-title").hidden = sent.length === 0;
  by("call-backs").hidden = listed.length === 0;
  by("desk-title").hidden = for_desk.length === 0;
  by("all-done").disabled = !for_desk.some((call) => call.is_pending);
  for (const badge of document.querySelectorAll(".badge")) set_text(badge, String(pending().length || ""));
}

/** Returns whether a row has expired. It is in use under the pointer or the focus, and in a call with its caller. */
export function remove_expired() {
  const count = listed.length;
  for (const [key, last_ms] of used_ms) {
    const element = by("call-backs").querySelector(`li[data-key="${CSS.escape(key)}"]`);
    const number = listed.find((call) => key_of(call) === key)?.number;
    const is_in_call = shown.phone?.calls.some((call) => with_message(call).number === number);
    if (is_in_call || element?.matches(":hover, :has(:focus-visible)")) {
      used_ms.set(key, performance.now());
    } else if (performance.now() - last_ms > SETTLED_SHOWN_MS) {
      used_ms.delete(key);
      listed = listed.filter((call) => key_of(call) !== key);
    }
  }
  return listed.length < count;
}

/** @type {(path: string, body: object) => void} */
const post = (path, body) => void send("POST", path, body).catch((error) => report(explain(error)));

on_button(by("call-backs"), act_on_row);
on_button(by("recent-part"), ({ do: what, id: number = "", at }) => {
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
