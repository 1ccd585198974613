// The calls, each with what can be done with it.

import { by, el, set_text } from "./dom.js";
import { icon } from "./icons.js";
import { can, execute, in_progress, shown } from "./phone_actions.js";
import { with_message } from "./phone_call_backs.js";
import { clock } from "./phone_clock.js";
import { now_ms } from "./phone_events.js";
import { is_back_from_parking } from "./phone_front_desk.js";
import { follow_calls, shortcut_of } from "./phone_keyboard.js";
import { open_keypad } from "./phone_keypad.js";
import { t } from "./phone_language.js";
import { redraw, reveal } from "./phone_layout.js";
import { on_button, update } from "./phone_lists.js";
import { take_message } from "./phone_message.js";
import { read } from "./phone_number.js";
import { act_on_row, crm_link, dotted, face, number_label, route_text, who } from "./phone_people.js";
import { prompt_number } from "./phone_prompt.js";
import { close_unasked } from "./phone_stray_keys.js";

/** @import { Person } from "./phone_people.js" */
/** @import { Way } from "./phone_prompt.js" */

const ICONS = /** @type {const} */ ({
  answer: "handset",
  end: "handset",
  hold: "pause",
  resume: "play",
  transfer: "onward",
  invite: "users",
  join: "users",
  park: "flag",
  digits: "keypad",
});
/** The only buttons of a consultation and its held call. */
const FOR_PAIR = /** @type {const} */ (["connect", "swap", "conference", "reconnect"]);

/** The buttons in each state. @type {Record<Api.PhoneCallState, Array<keyof typeof ICONS>>} */
const BUTTONS = {
  incoming: ["answer", "transfer", "end"],
  talking: ["hold", "transfer", "invite", "park", "digits", "end"],
  ringing: ["end"],
  dialling: ["end"],
  failed: ["end"],
  held: ["resume", "transfer", "join", "park", "end"],
};

/**
 * What the page has seen of each call, in the order of the cards. `since_ms`: its start, and then its answer.
 * @type {Map<string, { since_ms: number, is_answered: boolean, held_ms?: number, note?: string }>}
 */
const seen = new Map();
/** The call in progress, which takes the shortcuts. @type {string | undefined} */
let current;
/** A call has been drawn since the last `reveal_new`. */
let has_new_call = false;

/** The company of each party who is in a call now, by number. @type {Map<string, string>} */
const companies = new Map();

/**
 * Asks once for the company of each named party.
 * @param {Api.PhoneCallView[]} calls
 */
function learn_companies(calls) {
  for (const number of companies.keys()) if (!calls.some((call) => call.number === number)) companies.delete(number);
  for (const { name, number } of calls) {
    if (!name || companies.has(number) || shown.people.colleagues.some((one) => one.number === number)) continue;
    companies.set(number, "");
    void read(number).then(({ target }) => {
      if (!target?.company) return;
      companies.set(number, target.company);
      redraw(show);
    });
  }
}

const talking = () => shown.phone?.calls.find(({ state }) => state === "talking");

/** @param {Api.PhoneCallView} call */
const title_of = (call) =>
  call.others > 1 && ["talking", "held"].includes(call.state)
    ? t("conference_of", { count: call.others + 1 })
    : who(call);

/**
 * The consultation that a call belongs to. After a swap, the consultation is the held one.
 * @param {Api.PhoneCallView} call
 */
function pair_of(call) {
  const other = shown.phone?.calls.find((one) => one.id === call.consults_for || one.consults_for === call.id);
  if (!other || (call.state === "held") === (other.state === "held")) return null;
  return call.state === "held" ? { held: call.id, active: other.id } : { held: other.id, active: call.id };
}

/** A held call is resumed for its transfer, which must not interrupt another call. @param {Api.PhoneCallView} call */
const is_at_hand = ({ state }) => state !== "held" || (can("resume") && !in_progress());

/** A phone without consultation holds the present call when it dials. @type {(call: string) => Way["run"]} */
const second_call = (call) => (number) =>
  execute(can("consult") ? { do: "consult", call, number } : { do: "call", number });

/** @type {(call: Api.PhoneCallView) => Way["run"]} */
const ask_call_back = (call) => (number) =>
  take_message(call, number, (note) => {
    const known = seen.get(call.id);
    if (known) known.note = note;
    redraw(show);
  });

/** @param {Api.PhoneCallView} call */
function ways_to_transfer(call) {
  const { id, state, others } = call;
  /** @type {Way[]} */
  const ways = [];
  if (state !== "incoming" && (others > 1 || !is_at_hand(call))) return ways;
  const can_ask = state !== "incoming" && !pair_of(call);
  if (can_ask && can("connect")) ways.push({ label: "do_consult", run: second_call(id) });
  if (can(state === "incoming" ? "deflect" : "transfer"))
    ways.push({ label: "transfer_now", run: (number) => execute({ do: "transfer", call: id, number }) });
  if (ways.length && can("to_mailbox"))
    ways.push({ label: "do_to_mailbox", run: (number) => execute({ do: "to_mailbox", call: id, number }) });
  if (ways.length && can_ask && can("ask_call_back")) ways.push({ label: "ask_call_back", run: ask_call_back(call) });
  return ways;
}

/**
 * @param {keyof typeof ICONS} what
 * @param {Api.PhoneCallView} call
 */
function is_possible(what, call) {
  if (what === "end" && call.state === "incoming") return can("decline");
  if (what === "transfer") return ways_to_transfer(call).length > 0;
  if (what === "invite") return can("conference");
  if (what === "join") return Boolean(talking()) && (can("connect") || can("conference"));
  if (what === "park")
    return can("transfer") && call.others < 2 && is_at_hand(call) && Boolean(shown.people.front_desk.park_number);
  return can(what);
}

/**
 * @param {keyof typeof ICONS} what
 * @param {Api.PhoneCallView} call
 */
function round_button(what, call) {
  const word = t(what === "end" && call.state === "incoming" ? "do_decline" : `do_${what}`);
  // Hold and Resume are one button, which keeps the focus.
  const data = { "data-key": what === "resume" ? "hold" : what, "data-do": what, "data-call": call.id };
  const has_shortcut = what === "answer" || current === undefined || call.id === current;
  const names = { "aria-label": `${word}, ${who(call)}`, ...(has_shortcut && shortcut_of(what)) };
  return el("button.act", { type: "button", ...data, ...names }, el("span.round", {}, icon(ICONS[what])), word);
}

/** @param {Api.PhoneCallView} call */
function buttons_of(call) {
  const { id, state } = call;
  const pair = pair_of(call);
  if (!pair) {
    const possible = BUTTONS[state].filter((what) => is_possible(what, call));
    return el("div.call-actions", {}, ...possible.map((what) => round_button(what, call)));
  }
  if (pair.held === id) return null;
  const buttons = FOR_PAIR.filter((what) => what === "reconnect" || can(what)).map((what) => {
    const is_ready = state === "talking" || what === "reconnect" || (what === "connect" && state === "ringing");
    const data = { type: "button", "data-key": what, "data-do": what, "data-call": id, disabled: !is_ready };
    return el("button.soft-button", { ...data, ...(id === current && shortcut_of(what)) }, t(`do_${what}`));
  });
  return el("div.pair-actions", {}, ...buttons);
}

/** @param {Api.PhoneCallView} call */
function state_text(call) {
  if (call.failure) return t(`failure_${call.failure}`);
  return t(is_back_from_parking(call) ? "call_returned" : `call_${call.state}`);
}

/** @param {Api.PhoneCallView} call */
function card(call) {
  const { id, name, number, state, others } = call;
  const is_conference = others > 1 && ["talking", "held"].includes(state);
  const company = companies.get(number) === name ? "" : (companies.get(number) ?? "");
  const has_number_as_title = !name && !is_conference;
  const about = el("p", {}, state_text(call));
  if (number && !has_number_as_title) about.append(" · ", number_label(call));
  const detail = is_conference ? name : company;
  const { since_ms = call.since_ms, held_ms, note } = seen.get(id) ?? {};
  const subject = shown.phone?.calls.find((one) => one.id === call.consults_for);
  const route = subject ? t("call_about", { who: who(subject) }) : route_text(call.route);
  const heading = el(
    "div",
    { title: dotted(title_of(call), route) },
    el(has_number_as_title ? "h2.number" : "h2", {}, title_of(call)),
    el("span.route", {}, route),
    crm_link(call),
    clock(held_ms ?? since_ms),
  );
  return el(
    "li.call-card",
    {
      "data-key": id,
      "data-state": state,
      "data-party": number,
      "data-outgoing": call.is_outgoing,
      "aria-current": id === current && "true",
    },
    is_conference ? el("span.face", {}, icon("users")) : face(name),
    el("div.who", {}, heading, el("div", {}, about, detail && el("span.company", { title: detail }, `· ${detail}`))),
    buttons_of(call),
    el("p.call-note", { role: "status" }, note ?? ""),
  );
}

/** @param {Api.FailedCallView} call */
function failure_note(call) {
  const listed = shown.phone?.recent.find(({ number, result }) => number === call.number && result === "failed");
  const number = listed?.redial_number ?? call.number;
  return [
    el("span.lines", {}, el("b", {}, t(`failure_${call.reason}`)), who(call)),
    el("button.soft-button", { type: "button", "data-number": number, hidden: !number }, t("call_again")),
  ];
}

/** @param {Api.PhoneCallView[]} calls */
function note_times(calls) {
  for (const id of seen.keys()) if (!calls.some((call) => call.id === id)) seen.delete(id);
  for (const { id, state, since_ms, held_since_ms } of calls.toSorted((one, other) => one.since_ms - other.since_ms)) {
    const is_answered = state === "talking" || state === "held";
    // The first time counts, because a node that has taken over has seen the call later.
    const known = seen.get(id) ?? { since_ms, is_answered };
    if (is_answered && !known.is_answered) known.since_ms = now_ms();
    const held_ms = state === "held" ? (known.held_ms ?? held_since_ms ?? now_ms()) : undefined;
    seen.set(id, { ...known, is_answered, held_ms });
  }
}

export function show() {
  const { calls = [], failed } = shown.phone ?? {};
  has_new_call ||= calls.some(({ id }) => !seen.has(id));
  note_times(calls);
  learn_companies(calls);
  for (const dialog of document.querySelectorAll("dialog"))
    if ([dialog.dataset.call, dialog.dataset.active].some((id) => id && !seen.has(id))) close_unasked(dialog);
  const sorted = [...seen.keys()].flatMap((id) => calls.filter((call) => call.id === id));
  current = (talking() ?? in_progress())?.id;
  update(by("calls"), sorted.map(with_message).map(card));
  follow_calls();
  update(by("call-failed"), failed && calls.every(({ state }) => state === "held") ? failure_note(failed) : []);
  set_text(by("calls-spoken"), sorted.map((call) => `${who(call)} ${state_text(call)}`).join(", "));
}

/** Scrolls to a new call if it is out of sight, because a ringing call cannot wait. */
export function reveal_new() {
  const newest = by("calls").lastElementChild;
  if (has_new_call && newest && !by("calls").matches(":hover")) reveal(newest);
  has_new_call = false;
}

/**
 * Offers to transfer the call in progress to a colleague.
 * @param {Person | undefined} person
 * @returns {boolean} false: there is no such call
 */
export function offer_transfer(person) {
  const call = talking();
  const ways = call ? ways_to_transfer(call) : [];
  if (call && person && ways.length) prompt_number(t("transfer_title", { who: who(call) }), ways, call.id, person);
  return Boolean(person && ways.length);
}

/**
 * Two calls that are no consultation may be those of two customers. So the person sees both names first.
 * @param {Api.PhoneCallView} held
 * @param {Api.PhoneCallView} active
 */
function offer_join(held, active) {
  set_text(by("join-title"), t("join_title", { one: who(active), other: who(held) }));
  by("join-connect").hidden = !can("connect");
  by("join-conference").hidden = !can("conference");
  Object.assign(by("join-dialog").dataset, { call: held.id, active: active.id });
  by("join-dialog").showModal();
}

on_button(by("join-dialog"), ({ do: what }) => {
  const { call: held = "", active = "" } = by("join-dialog").dataset;
  by("join-dialog").close();
  if (what === "connect" || what === "conference") void execute({ do: what, held, active });
});
on_button(by("call-failed"), act_on_row);
on_button(by("calls"), ({ do: what, call: id }) => {
  const call = shown.phone?.calls.find((one) => one.id === id);
  if (!call) return;
  const pair = pair_of(call);
  const for_pair = FOR_PAIR.find((one) => one === what);
  // Cancel ends the call with the colleague, which is the held one after a swap.
  if (pair && what === "reconnect" && !(call.consults_for && can(what)))
    return void execute({ do: "end", call: call.consults_for ? call.id : pair.held });
  if (pair && for_pair) void execute({ do: for_pair, ...pair });
  const active = talking();
  if (what === "join" && active) offer_join(call, active);
  if (what === "resume" && active && can("swap")) return void execute({ do: "swap", held: call.id, active: active.id });
  const park_number = shown.people.front_desk.park_number;
  if (what === "park" && park_number) void execute({ do: "transfer", call: call.id, number: park_number });
  const named = { who: title_of(call) };
  if (what === "transfer") prompt_number(t("transfer_title", named), ways_to_transfer(call), id);
  if (what === "invite") prompt_number(t("invite_title", named), [{ label: "do_call", run: second_call(call.id) }], id);
  if (what === "digits") open_keypad(t("keys_title", named), call.id);
  if (what === "answer" || what === "end" || what === "hold" || what === "resume")
    void execute({ do: what, call: call.id });
});
