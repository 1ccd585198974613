// Parked calls, queues and the own mailbox. Each button dials the number that the node names for it.

import { by, el } from "./dom.js";
import { can, execute, shown } from "./phone_actions.js";
import { clock } from "./phone_clock.js";
import { t } from "./phone_language.js";
import { on_button, update, update_calls } from "./phone_lists.js";
import { act_on_row, callable, dotted, face, who } from "./phone_people.js";

/**
 * @param {Api.WaitingCallerView} caller
 * @param {string} place
 */
function portrait(caller, place) {
  const title = caller.number ? who(caller) : t("caller");
  return [
    face(caller.name),
    el("span.lines", {}, el("b", {}, title), el("span.quiet", {}, place)),
    clock(caller.since_ms),
  ];
}

/** @param {Api.ParkedCallView} parked */
const parked_row = ({ space, caller }) =>
  el("li", { "data-key": space }, callable(space, portrait(caller, t("parked_at", { space }))));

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

/** @param {Api.QueueView} queue */
function queue_rows({ name, is_logged_in, is_paused, log_in_number, pause_number, callers }) {
  const state = is_logged_in ? t("queue_waiting", { count: callers.length }) : t("queue_logged_out");
  const heading = el(
    "li.queue",
    { "data-key": name },
    el("span.lines", {}, el("b", {}, name), el("span.quiet", {}, dotted(state, is_paused && t("queue_paused")))),
    is_logged_in ? queue_button(pause_number, is_paused ? "queue_resume" : "queue_pause", name) : null,
    queue_button(log_in_number, is_logged_in ? "queue_log_out" : "queue_log_in", name),
  );
  const row = (/** @type {Api.WaitingCallerView} */ caller) => el("li", {}, callable("", portrait(caller, "")));
  return [heading, ...callers.map(row)];
}

export function show() {
  const { parked, queues, own_mailbox_number } = shown.people.front_desk;
  by("parked-title").hidden = parked.length === 0;
  update_calls(by("parked"), parked.map(parked_row));
  by("queues-title").hidden = queues.length === 0;
  update(by("queues"), queues.flatMap(queue_rows));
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
for (const button of [by("mailbox"), by("voicemail")])
  button.addEventListener("click", () => {
    const number = shown.people.front_desk.own_mailbox_number;
    if (number) void execute({ do: "call", number });
  });
