// The receivers of webhooks: their state, their queues and their last failures.

import { fetch_json, send } from "./api.js";
import { button, note } from "./controls.js";
import { by, el, fill } from "./dom.js";
import { error_text, moment, sentence } from "./labels.js";

/** @type {Record<Api.ReceiverView["state"], [level: string, label: string]>} */
const STATES = {
  working: ["ok", "Working"],
  not_reached: ["warn", "Not reached yet"],
  behind: ["warn", "More than five minutes behind"],
  failing: ["bad", "Failing. Ended calls wait, and are retried"],
  gone: ["bad", "Turned off by its answer 410. A successful test turns it on"],
};

/**
 * By name. A card outlasts its figures, so that the focus and the result of a test stay.
 * @type {Map<string, { card: HTMLElement, details: HTMLElement, result: HTMLElement, state: string }>}
 */
const cards = new Map();

/** @param {string} name */
async function test_receiver(name) {
  const time = el("p.quiet", {}, `Tested ${moment(Date.now())}.`);
  try {
    const { done } = await send("POST", `/api/v1/webhooks/${encodeURIComponent(name)}/test`);
    return note("ok", sentence(done), time);
  } catch (error) {
    return note("bad", error_text(error, "The test failed"), time);
  }
}

/** @param {string} name */
function new_card(name) {
  const [details, result] = [el("div"), el("div.test-result", { role: "status" })];
  async function test() {
    if (result.querySelector("[data-level=busy]")) return;
    fill(result, [note("busy", "Testing …")]);
    const outcome = await test_receiver(name);
    await refresh();
    fill(result, [outcome]);
  }
  const tester = button(`receiver-${name}-test`, test, "Test", el("span.skip", {}, ` ${name}`));
  tester.dataset.least = "operator";
  const heading = el("div.heading", {}, el("h2", {}, name), tester);
  return {
    card: el("section.panel.receiver", { "aria-label": name }, heading, details, result),
    details,
    result,
    state: "",
  };
}

/** @param {Api.ReceiverView} receiver */
function draw({ name, address, state, queued, delivered, late, dropped, failures }) {
  const made = cards.get(name) ?? new_card(name);
  cards.set(name, made);
  const [level, label] = STATES[state];
  // The result of a test stays only until the receiver's state contradicts it.
  if (state !== made.state) made.result.querySelector(`[data-level=${state === "working" ? "bad" : "ok"}]`)?.remove();
  made.state = state;
  const figures = Object.entries({ waiting: queued, delivered, "skipped as late": late, "ended calls lost": dropped });
  const reasons = failures.map((one) =>
    el("div", {}, el("dt", {}, moment(one.at_ms)), el("dd", {}, sentence(one.says))),
  );
  fill(made.details, [
    el("p.mark", { "data-level": level }, el("span.dot", { "aria-hidden": "true" }), label),
    el("p.quiet", {}, address),
    el(
      "div.figures",
      {},
      ...figures.map(([what, count]) => el("p.figure", {}, el("b", {}, count.toLocaleString("en")), ` ${what}`)),
    ),
    ...(reasons.length ? [el("h3", {}, "Last failures"), el("dl.facts", {}, ...reasons)] : []),
  ]);
  return made.card;
}

export async function refresh() {
  // The header shows a lost connection.
  const receivers = await fetch_json("/api/v1/webhooks").catch(() => null);
  if (!receivers) return;
  fill(
    by("receivers"),
    receivers.length
      ? receivers.map(draw)
      : [el("p.quiet", {}, "There are no receivers. Add one to notify a CRM of calls.")],
  );
}
