// Carries out what a person asks of the phone, and shows that it is under way or has failed.

import { by, el, set_text } from "./dom.js";
import { Refused } from "./http.js";
import { command } from "./phone_commands.js";
import { explain } from "./phone_language.js";
import { redraw, reveal } from "./phone_layout.js";

/** @type {Api.FrontDeskView} */
const NO_DESK = { park_number: null, own_mailbox_number: null, parked: [], queues: [] };

/** What the page shows at present. @type {{ phone: Api.PhoneView | null, people: Api.PeopleView }} */
export const shown = { phone: null, people: { favourites: [], colleagues: [], has_more: false, front_desk: NO_DESK } };

/** The commands that have no result yet. @type {Set<Api.PhoneCommand>} */
const under_way = new Set();

/** @type {Array<(what: Api.PhoneCommand) => void>} */
const listeners = [];

/** @param {(what: Api.PhoneCommand) => void} listener gets each command before it is sent */
export const on_command = (listener) => void listeners.push(listener);

/** @typedef {Extract<Api.PhoneCommand, { number?: string | null }>} CommandWithNumber */

/** Offers the readings of a command's number. False: it could not. @type {(what: CommandWithNumber) => Promise<boolean>} */
let offer_readings;

/** @param {typeof offer_readings} handler gets each command that is refused because its number is ambiguous */
export function on_ambiguous_number(handler) {
  offer_readings = handler;
}

/** @param {string} name of a command */
export const can = (name) => shown.phone?.status === "ready" && shown.phone.can.includes(name);

/** The call that is neither held nor ringing here. */
export const in_progress = () => shown.phone?.calls.find(({ state }) => state !== "held" && state !== "incoming");

/**
 * Phone systems pass on only a call that is not held.
 * @param {Api.PhoneCommand} what
 */
async function resume_for(what) {
  if (what.do !== "transfer" && what.do !== "to_mailbox" && what.do !== "consult") return;
  const is_held = shown.phone?.calls.some(({ id, state }) => id === what.call && state === "held");
  if (is_held && !in_progress()) await command({ do: "resume", call: what.call }, () => shown.phone);
}

/** Marks the controls whose command has no result yet. */
export function show_busy() {
  const all = [...under_way];
  /** @type {(control: Element, is_its: (what: Api.PhoneCommand) => boolean) => void} */
  const mark = (control, is_its) => {
    control.ariaBusy = all.some(is_its) ? "true" : null;
  };
  for (const button of by("calls").querySelectorAll("button"))
    mark(button, (what) => what.do === button.dataset.do && Object.values(what).includes(button.dataset.call ?? ""));
  mark(by("dial-call"), (what) => what.do === "call" || what.do === "consult");
  mark(by("forward"), (what) => what.do === "forward");
  mark(by("quiet"), (what) => what.do === "do_not_disturb");
  if (!by("quiet").ariaBusy) by("quiet").checked = shown.phone?.is_do_not_disturb ?? false;
}

/**
 * Adds a failure to those that are shown: several commands may fail together.
 * @param {string} text
 */
export function report(text) {
  const is_shown = [...by("phone-outcome").children].some((line) => line.textContent === text);
  if (!is_shown) redraw(() => by("phone-outcome").append(el("span", {}, text)));
  reveal(by("phone-outcome"));
}

/**
 * @param {Api.PhoneCommand} what
 * @param {string} [call] the only ringing or parked call that the command may fetch
 * @returns {Promise<string | null>} the failure, which the page shows already
 */
export async function execute(what, call) {
  // A person who sees no effect presses again. That must not dial twice.
  const is_repeated = [...under_way].some((other) => JSON.stringify(other) === JSON.stringify(what));
  if (is_repeated && what.do !== "digits") return null;
  const is_silent = what.do === "see_missed" || what.do === "refresh";
  if (!is_silent) set_text(by("phone-outcome"), "");
  under_way.add(what);
  for (const listener of listeners) listener(what);
  show_busy();
  try {
    await resume_for(what);
    await command(what, () => shown.phone, call);
    // The event with the new state may arrive a moment after the answer.
    if (what.do === "do_not_disturb" && shown.phone) shown.phone.is_do_not_disturb = what.is_on;
    return null;
  } catch (error) {
    const is_ambiguous = error instanceof Refused && "code" in error.body && error.body.code === "ambiguous_number";
    if (is_ambiguous && "number" in what && (await offer_readings(what))) return null;
    const failure = explain(error, shown.phone?.device);
    if (!is_silent) report(failure);
    return failure;
  } finally {
    under_way.delete(what);
    show_busy();
  }
}
