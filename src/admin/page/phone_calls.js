// The calls, each with what can be done with it.

import { el, fill, set_text, shape } from "./dom.js";
import { now_ms } from "./phone_events.js";
import { initials, plain_number } from "./phone_people.js";

/** @type {Record<Api.PhoneCallState, string>} */
const STATES = {
  incoming: "is calling",
  dialling: "dialling …",
  ringing: "ringing …",
  talking: "talking",
  held: "on hold",
  failed: "not reached",
};

/** Shapes of the buttons: what, word, path. @type {Record<string, [string, string]>} */
const BUTTONS = {
  answer: [
    "Answer",
    "M6.6 10.8a15 15 0 0 0 6.6 6.6l2.2-2.2a1 1 0 0 1 1-.25 11.4 11.4 0 0 0 3.6.57 1 1 0 0 1 1 1V20a1 1 0 0 1-1 1A17 17 0 0 1 3 4a1 1 0 0 1 1-1h3.5a1 1 0 0 1 1 1c0 1.25.2 2.45.57 3.57a1 1 0 0 1-.25 1z",
  ],
  end: [
    "Hang up",
    "M12 9c-1.6 0-3.1.25-4.5.7v3.1a1 1 0 0 1-.6.9c-1 .5-1.9 1.1-2.6 1.8a1 1 0 0 1-1.4 0L.4 13a1 1 0 0 1 0-1.4A16.9 16.9 0 0 1 12 7c4.5 0 8.6 1.8 11.6 4.6a1 1 0 0 1 0 1.4l-2.5 2.5a1 1 0 0 1-1.4 0 11 11 0 0 0-2.6-1.8 1 1 0 0 1-.6-.9V9.7A15 15 0 0 0 12 9z",
  ],
  hold: ["Hold", "M7 5h3v14H7zM14 5h3v14h-3z"],
  resume: ["Resume", "M8 5v14l11-7z"],
  transfer: ["Transfer", "M4 11h11.2l-3.6-3.6L13 6l6 6-6 6-1.4-1.4 3.6-3.6H4z"],
  connect: [
    "Complete transfer",
    "M7 7a5 5 0 0 0 0 10h3v-2H7a3 3 0 0 1 0-6h3V7zm7 0v2h3a3 3 0 0 1 0 6h-3v2h3a5 5 0 0 0 0-10zM8 11v2h8v-2z",
  ],
  keys: [
    "Keypad",
    "M6 4h3v3H6zM10.5 4h3v3h-3zM15 4h3v3h-3zM6 9h3v3H6zM10.5 9h3v3h-3zM15 9h3v3h-3zM6 14h3v3H6zM10.5 14h3v3h-3zM15 14h3v3h-3zM10.5 18.5h3v3h-3z",
  ],
};

/** When each call was first shown: a node that has taken over has seen it later. @type {Map<string, number>} */
const began = new Map();

/** @param {number} since_ms */
function clock(since_ms) {
  const seconds = Math.max(0, Math.floor((now_ms() - since_ms) / 1000));
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  const two = (/** @type {number} */ n) => String(n).padStart(2, "0");
  return hours ? `${hours}:${two(minutes)}:${two(seconds % 60)}` : `${minutes}:${two(seconds % 60)}`;
}

/**
 * The actions for a call, the most likely first.
 * @param {Api.PhoneCallView} call
 * @param {Api.PhoneView} phone
 */
function possible(call, phone) {
  const is_pair = phone.calls.length === 2 && phone.calls.some(({ state }) => state === "held");
  /** @type {Record<Api.PhoneCallState, string[]>} */
  const by_state = {
    incoming: ["answer", "transfer", "end"],
    dialling: ["end"],
    ringing: [...(is_pair ? ["connect"] : []), "end"],
    talking: ["hold", is_pair ? "connect" : "transfer", "keys", "end"],
    held: ["resume", "end"],
    failed: ["end"],
  };
  const needed = (/** @type {string} */ what) => (what === "keys" ? "digits" : what);
  return by_state[call.state].filter((what) => phone.can.includes(needed(what)));
}

/**
 * @param {Api.PhoneCallView} call
 * @param {Api.PhoneView} phone
 */
function card(call, phone) {
  const number = plain_number(call.number);
  const who = call.name || number || "Unknown number";
  const others = call.others > 1 ? ` and ${call.others - 1} more` : "";
  const since = began.get(call.id) ?? call.since_ms;
  return el(
    "li.call-card",
    { "data-call": call.id, "data-state": call.state },
    el("span.face", { "aria-hidden": "true" }, initials(call.name)),
    el(
      "div.who",
      {},
      el("h2", {}, who + others),
      el("p", {}, STATES[call.state], call.name && number ? ` · ${number}` : ""),
    ),
    el("time.clock", { "data-since": String(since), "aria-hidden": "true" }, clock(since)),
    el(
      "div.call-actions",
      {},
      ...possible(call, phone).map((what) => {
        const [name, path] = BUTTONS[what];
        const word = what === "end" && call.state === "incoming" ? "Decline" : name;
        const round = el("span.round", { "data-what": what });
        round.append(shape(path));
        return el(
          "button.act",
          { type: "button", "data-do": what, "aria-label": `${word}, ${who}` },
          round,
          el("span", { "aria-hidden": "true" }, word),
        );
      }),
    ),
  );
}

/**
 * Keeps the focus on the same button, or on another one of the same call.
 * @param {HTMLElement} list
 * @param {Api.PhoneView} phone
 */
export function show(list, phone) {
  for (const id of began.keys()) if (!phone.calls.some((call) => call.id === id)) began.delete(id);
  for (const { id, since_ms } of phone.calls) began.set(id, Math.min(began.get(id) ?? since_ms, since_ms));
  const focused =
    document.activeElement instanceof HTMLElement && list.contains(document.activeElement)
      ? document.activeElement
      : null;
  const [what, id] = [focused?.dataset.do, focused?.closest("li")?.dataset.call];
  const place = (/** @type {Api.PhoneCallView} */ { state }) =>
    ["incoming", "talking", "ringing", "dialling", "failed", "held"].indexOf(state);
  const sorted = [...phone.calls].sort((one, other) => place(one) - place(other));
  fill(
    list,
    sorted.map((call) => card(call, phone)),
  );
  if (!focused || focused.isConnected) return;
  const same = [...list.querySelectorAll("li")].find((one) => one.dataset.call === id);
  const buttons = same ? [...same.querySelectorAll("button")] : [];
  (buttons.find((button) => button.dataset.do === what) ?? buttons[0])?.focus();
}

/** @param {HTMLElement} list */
export function tick(list) {
  for (const time of list.querySelectorAll("time")) set_text(time, clock(Number(time.dataset.since)));
}
