// The calls, each with what can be done with it.

import { by, el, set_text } from "./dom.js";
import { icon } from "./icons.js";
import { can, execute, in_progress, shown } from "./phone_actions.js";
import { clock } from "./phone_clock.js";
import { now_ms } from "./phone_events.js";
import { follow_calls, shortcut_of } from "./phone_keyboard.js";
import { open_keypad } from "./phone_keypad.js";
import { t } from "./phone_language.js";
import { redraw, reveal } from "./phone_layout.js";
import { on_button, update } from "./phone_lists.js";
import { read } from "./phone_number.js";
import { act_on_row, crm_link, dotted, face, number_label, route_text, who } from "./phone_people.js";
import { prompt_number } from "./phone_prompt.js";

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
/** Commands for a consultation and its held call together. */
const FOR_PAIR = /** @type {const} */ (["connect", "conference", "swap", "reconnect"]);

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
 * When each call was first shown: a node that has taken over has seen it later. The cards keep this order.
 * @type {Map<string, number>}
 */
const began = new Map();
/** When each call was answered. Null: it was last seen before that. @type {Map<string, number | null>} */
const answered = new Map();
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
      const { phone } = shown;
      if (!target?.company || !phone) return;
      companies.set(number, target.company);
      redraw(() => show(phone));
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
 * @param {string} what
 * @param {Api.PhoneCallView} call
 */
function has_shortcut(what, call) {
  if (what === "answer") return true;
  // In a consultation, the same keys complete it.
  if (what === "transfer" && pair_of(call)) return false;
  return current === undefined || call.id === current;
}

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

/** A phone without consultation holds the present call when it dials. @type {(call: string) => Way["command"]} */
const second_call = (call) => (number) => (can("consult") ? { do: "consult", call, number } : { do: "call", number });

/** @param {Api.PhoneCallView} call */
function ways_to_transfer(call) {
  const { id, state, others } = call;
  /** @type {Way[]} */
  const ways = [];
  if (state !== "incoming" && (others > 1 || !is_at_hand(call))) return ways;
  if (state !== "incoming" && can("connect") && !pair_of(call))
    ways.push({ label: "do_consult", command: second_call(id) });
  if (can(state === "incoming" ? "deflect" : "transfer"))
    ways.push({ label: "transfer_now", command: (number) => ({ do: "transfer", call: id, number }) });
  if (ways.length && can("to_mailbox"))
    ways.push({ label: "do_to_mailbox", command: (number) => ({ do: "to_mailbox", call: id, number }) });
  return ways;
}

/**
 * @param {keyof typeof ICONS | (typeof FOR_PAIR)[number]} what
 * @param {Api.PhoneCallView} call
 */
function is_possible(what, call) {
  if (what === "end" && call.state === "incoming") return can("decline");
  if (what === "transfer") return ways_to_transfer(call).length > 0;
  if (what === "invite") return can("conference") && !pair_of(call);
  if (what === "join") return !pair_of(call) && Boolean(talking()) && (can("connect") || can("conference"));
  if (what === "park")
    return can("transfer") && call.others < 2 && is_at_hand(call) && Boolean(shown.people.front_desk.park_number);
  if (what === "resume") return can(what) && !(pair_of(call) && can("swap") && !talking());
  if (what === "connect") return can(what) && ["talking", "ringing"].includes(call.state);
  if (what === "conference" || what === "swap") return can(what) && call.state === "talking";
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
  const names = { "aria-label": `${word}, ${who(call)}`, ...(has_shortcut(what, call) && shortcut_of(what)) };
  return el("button.act", { type: "button", ...data, ...names }, el("span.round", {}, icon(ICONS[what])), word);
}

/** @param {Api.PhoneCallView} call */
function card(call) {
  const { id, name, number, state, failure, others } = call;
  const is_conference = others > 1 && ["talking", "held"].includes(state);
  const company = companies.get(number) === name ? "" : (companies.get(number) ?? "");
  const has_number_as_title = !name && !is_conference;
  const about = el("p", {}, t(failure ? `failure_${failure}` : `call_${state}`));
  if (number && !has_number_as_title) about.append(" · ", number_label(number));
  const detail = is_conference ? name : company;
  const since = answered.get(id) ?? began.get(id) ?? call.since_ms;
  const buttons = BUTTONS[state].filter((what) => is_possible(what, call)).map((what) => round_button(what, call));
  const pair = pair_of(call);
  const subject = shown.phone?.calls.find((one) => one.id === call.consults_for);
  const route = subject ? t("call_about", { who: who(subject) }) : route_text(call.route);
  const for_pair = FOR_PAIR.filter((what) => pair?.active === id && is_possible(what, call)).map((what) => {
    const data = { "data-key": what, "data-do": what, "data-call": id };
    return el(
      "button.soft-button",
      { type: "button", ...data, ...(id === current && shortcut_of(what)) },
      t(`do_${what}`),
    );
  });
  const heading = el(
    "div",
    { title: dotted(title_of(call), route) },
    el(has_number_as_title ? "h2.number" : "h2", {}, title_of(call)),
    el("span.route", {}, route),
    crm_link(call),
    clock(since),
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
    el("div.call-actions", {}, ...buttons),
    el("div.pair-actions", {}, ...for_pair),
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
function note_answers(calls) {
  for (const id of answered.keys()) if (!calls.some((call) => call.id === id)) answered.delete(id);
  for (const { id, state } of calls) {
    if (state !== "talking" && state !== "held") answered.set(id, null);
    else if (answered.get(id) === null) answered.set(id, now_ms());
  }
}

/** @param {Api.PhoneView} phone */
export function show({ calls, failed }) {
  note_answers(calls);
  learn_companies(calls);
  has_new_call ||= calls.some(({ id }) => !began.has(id));
  for (const id of began.keys()) if (!calls.some((call) => call.id === id)) began.delete(id);
  for (const { id, since_ms } of calls.toSorted((one, other) => one.since_ms - other.since_ms))
    began.set(id, Math.min(began.get(id) ?? since_ms, since_ms));
  for (const dialog of document.querySelectorAll("dialog"))
    if ([dialog.dataset.call, dialog.dataset.active].some((id) => id && !began.has(id))) dialog.close();
  const sorted = [...began.keys()].flatMap((id) => calls.filter((call) => call.id === id));
  current = (talking() ?? in_progress())?.id;
  update(by("calls"), sorted.map(card));
  follow_calls();
  update(by("call-failed"), failed && calls.every(({ state }) => state === "held") ? failure_note(failed) : []);
  set_text(by("calls-spoken"), sorted.map((call) => `${who(call)} ${t(`call_${call.state}`)}`).join(", "));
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
  if (pair && for_pair) void execute({ do: for_pair, ...pair });
  const active = talking();
  if (what === "join" && active) offer_join(call, active);
  if (what === "resume" && active && can("swap")) return void execute({ do: "swap", held: call.id, active: active.id });
  const park_number = shown.people.front_desk.park_number;
  if (what === "park" && park_number) void execute({ do: "transfer", call: call.id, number: park_number });
  const named = { who: title_of(call) };
  if (what === "transfer") prompt_number(t("transfer_title", named), ways_to_transfer(call), id);
  if (what === "invite")
    prompt_number(t("invite_title", named), [{ label: "do_call", command: second_call(call.id) }], id);
  if (what === "digits") open_keypad(t("keys_title", named), call.id);
  if (what === "answer" || what === "end" || what === "hold" || what === "resume")
    void execute({ do: what, call: call.id });
});
