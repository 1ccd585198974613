// Parked calls, queues and the own mailbox. Each button dials the number that the node names for it.

import { by, el, set_text } from "./dom.js";
import { icon } from "./icons.js";
import { can, execute, shown } from "./phone_actions.js";
import { clock } from "./phone_clock.js";
import { now_ms } from "./phone_events.js";
import { t } from "./phone_language.js";
import { on_button, update } from "./phone_lists.js";
import { act_on_row, callable, caller_line, dotted, face } from "./phone_people.js";

/** The callers who are listed for a queue to which the person is not logged in. */
const QUEUED_OF_OTHERS_MAX = 2;
/** A call that begins within this time of its caller's leaving the parking lot is the same one. */
const RETURN_MS = 3000;

/** The parked callers at the last look. @type {Api.ParkedCallView[]} */
let were_parked = [];
/** The callers who have left the parking lot, and when. @type {Array<{ number: string, at_ms: number }>} */
let unparked = [];

/** Whether a ringing call is one whose parking time has run out. @param {Api.PhoneCallView} call */
export const is_back_from_parking = (call) =>
  call.state === "incoming" &&
  unparked.some(({ number, at_ms }) => number === call.number && Math.abs(at_ms - call.since_ms) < RETURN_MS);

/** @param {Api.ParkedCallView[]} parked */
function note_unparked(parked) {
  const gone = were_parked.filter((former) => !parked.some(({ id }) => id === former.id));
  if (!shown.phone?.calls.length) unparked = unparked.filter(({ at_ms }) => now_ms() - at_ms < RETURN_MS);
  for (const { caller } of gone) unparked.push({ number: caller.number, at_ms: now_ms() });
  were_parked = parked;
}

/**
 * @param {Api.WaitingCallerView} caller
 * @param {string} place
 */
function portrait(caller, place) {
  const title = caller_line(caller.number ? caller : { name: t("caller"), number: "" });
  return [face(caller.name), el("span.lines", {}, title, el("span.quiet", {}, place)), clock(caller.since_ms)];
}

/** @param {Api.ParkedCallView} parked */
const parked_row = ({ id, space, caller }) =>
  el("li", { "data-key": id }, callable(space, portrait(caller, t("parked_at", { space })), { "data-parked": id }));

/**
 * @param {string | null} number
 * @param {"queue_log_in" | "queue_log_out" | "queue_pause" | "queue_resume"} label
 * @param {string} queue
 */
function queue_button(number, label, queue) {
  const attributes = {
    type: "button",
    "data-key": number,
    "data-number": number,
    "aria-label": `${t(label)}, ${queue}`,
  };
  return number && can("call") ? el("button.soft-button", attributes, t(label)) : null;
}

/** @param {unknown[]} callers */
const length_text = (callers) => t("queue_waiting", { count: callers.length });

/** @param {Api.QueueView} queue */
function queue_row({ name, is_logged_in, is_paused, log_in_number, pause_number, callers, agents = [] }) {
  const state = dotted(
    (is_logged_in || !log_in_number || callers.length > 0) && length_text(callers),
    is_logged_in ? is_paused && t("queue_paused") : log_in_number && t("queue_logged_out"),
  );
  const names = agents.map((agent) => (agent.is_paused ? t("agent_paused", { who: agent.name }) : agent.name));
  const of_agents = can("cover") ? el("span.quiet.agents", {}, names.join(", ") || t("agents_none")) : null;
  return el(
    "li.queue",
    { "data-key": name },
    icon("users"),
    el("span.lines", {}, el("b", {}, name), el("span.quiet", {}, state), of_agents),
    is_logged_in ? queue_button(pause_number, is_paused ? "queue_resume" : "queue_pause", name) : null,
    queue_button(log_in_number, is_logged_in ? "queue_log_out" : "queue_log_in", name),
  );
}

/** @param {Api.QueueView} queue */
function queued_rows({ name, is_logged_in, callers }) {
  // A caller who rings at a colleague's phone has a row already.
  const ringing = [...shown.people.favourites, ...shown.people.colleagues].flatMap(
    (one) => (one.ringing_call && one.caller?.number) || [],
  );
  const others = callers.filter(({ number }) => !ringing.includes(number));
  const listed = is_logged_in ? others : others.slice(0, QUEUED_OF_OTHERS_MAX);
  const place = dotted(t("queued_in", { queue: name }), listed.length < others.length && length_text(callers));
  return listed.map((caller) => el("li", {}, callable("", portrait(caller, place))));
}

export function show() {
  const { parked, queues, own_mailbox_number } = shown.people.front_desk;
  note_unparked(parked);
  update(by("parked"), parked.map(parked_row));
  const own = queues.filter(({ is_logged_in }) => is_logged_in);
  update(by("queued"), queues.flatMap(queued_rows));
  update(by("queues"), queues.map(queue_row));
  const is_paused = own.some((queue) => queue.is_paused);
  const lengths = queues.map(({ name, callers }) => callers.length > 0 && `${name}: ${length_text(callers)}`);
  by("show-queues").hidden = queues.length === 0;
  by("show-queues").toggleAttribute("data-on", is_paused);
  const membership = own.length
    ? t("queues_logged_in", { count: own.length, total: queues.length })
    : t("queue_logged_out");
  set_text(by("queues-says"), dotted(is_paused ? t("queue_paused") : membership, ...lengths));
  by("mailbox-part").hidden = !own_mailbox_number || !can("call");
  by("voicemail").disabled = !own_mailbox_number || !can("call");
}

/** The parked and queued callers, in words. */
export function waiting_texts() {
  const { parked, queues } = shown.people.front_desk;
  const count = queues.flatMap(({ callers }) => callers).length;
  return [parked.length > 0 && t("parked_count", { count: parked.length }), count > 0 && t("queue_waiting", { count })];
}

on_button(by("parked"), act_on_row);
on_button(by("queues"), act_on_row);
by("show-queues").addEventListener("click", () => {
  by("show-queues").ariaExpanded = String(by("show-queues").ariaExpanded !== "true");
});
for (const button of [by("mailbox"), by("voicemail")])
  button.addEventListener("click", () => {
    const number = shown.people.front_desk.own_mailbox_number;
    if (number) void execute({ do: "call", number });
  });
