// Sends commands: again at the next node if one fails, and never after their deadline.

import { Refused, sleep } from "./http.js";
import { SignedOut, request } from "./phone_api.js";
import { connection, connection_changed } from "./phone_events.js";
import { t } from "./phone_language.js";

/** A node sends a command to the phone system within this time after the click, or never. */
const SENT_WITHIN_MS = 9000;
/** Then the person is told. */
const REPORTED_AFTER_MS = 10000;
const RETRY_MS = 200;
/** Statuses after which a copy may be sent. */
const NOT_NOW = [412, 502];
/** Begins the time of a pair without a node of 0.9.0. That release sends digits again for a copy of their command. */
const OWN_CLOCK = "00000000.";

/** Measures the time from now on. One of the two clocks may stand still while the computer sleeps. */
function stopwatch() {
  const [steady, wall] = [performance.now(), Date.now()];
  return () => Math.max(performance.now() - steady, Date.now() - wall);
}

/**
 * The deadline is a time of the node. That time was received earlier, so the deadline is never too late.
 * @param {string} time
 * @param {number} left_ms
 */
function deadline(time, left_ms) {
  const [clock, ms] = time.split(".");
  return `${clock}.${Number(ms) + Math.floor(left_ms)}`;
}

/**
 * Throws if it was refused, or has no result in time.
 * @param {string} method
 * @param {string} path
 * @param {object} body
 * @param {string} name for the person
 * @param {boolean} has_digits
 */
export async function send_with_retries(method, path, body, name, has_digits = false) {
  const id = [...crypto.getRandomValues(new Uint32Array(3))].map((bits) => bits.toString(16)).join("-");
  const [passed_ms, over] = [stopwatch(), AbortSignal.timeout(REPORTED_AFTER_MS)];
  /** The node's time at the first copy. */
  let first = "";
  while (passed_ms() < REPORTED_AFTER_MS && !over.aborted) {
    const [to, left_ms] = [connection(), SENT_WITHIN_MS - passed_ms()];
    const may_send = !has_digits || !first || [first, to?.time].every((time) => time?.startsWith(OWN_CLOCK));
    if (!to || !may_send || left_ms <= 0) {
      await Promise.race([connection_changed(), sleep(RETRY_MS)]);
      continue;
    }
    first ||= to.time;
    const headers = { "lyncpin-command-id": id, "lyncpin-deadline": deadline(to.time, left_ms) };
    try {
      await request(`${to.node}${path}`, {
        method,
        headers,
        body: JSON.stringify(body),
        signal: AbortSignal.any([over, to.lost]),
      });
      return;
    } catch (error) {
      if (error instanceof Refused && !NOT_NOW.includes(error.status)) throw error;
    }
    if (!to.lost.aborted)
      await Promise.race([new Promise((lost) => to.lost.addEventListener("abort", lost)), sleep(RETRY_MS)]);
  }
  throw new Error(t("error_timeout", { name }));
}

/**
 * Whether the phone is in the state that this command asks for.
 * @param {Api.PhoneCommand} what
 * @param {Api.PhoneView | null} phone
 */
function is_fulfilled(what, phone) {
  if (phone?.status !== "ready") return false;
  const state = "call" in what ? phone.calls.find(({ id }) => id === what.call)?.state : undefined;
  if (what.do === "swap" || what.do === "reconnect")
    return phone.calls.some((call) => call.id === what.held && call.state === "talking");
  if (what.do === "hold") return state === "held";
  if (what.do === "answer" || what.do === "resume") return state === "talking";
  return what.do === "end" && state === undefined;
}

/**
 * @param {Api.PhoneCommand} what
 * @param {() => Api.PhoneView | null} phone returns its present state
 * @param {string} [call] the only ringing or parked call that the command may fetch
 */
export async function command(what, phone, call) {
  const query = new URLSearchParams({ source: "person" });
  if (call) query.set(what.do === "pick_up" ? "ringing_call" : "parked_call", call);
  try {
    await send_with_retries("POST", `/api/v1/phone/command?${query}`, what, t(`do_${what.do}`), what.do === "digits");
  } catch (error) {
    // The phone system's answer may be lost with a node, although it has carried out the command.
    if (error instanceof SignedOut || !is_fulfilled(what, phone())) throw error;
  }
}

/**
 * Sends the front desk's command to a colleague's phone.
 * @param {string} colleague
 * @param {Api.PhoneCommand} what
 */
export function command_for(colleague, what) {
  const query = new URLSearchParams({ source: "person", colleague });
  return send_with_retries("POST", `/api/v1/phone/command?${query}`, what, t(`do_${what.do}`));
}
