// A live trace of one user: the messages between client, node and phone system as they pass.

import { stream_lines } from "./api.js";
import { by, el, save, set_text } from "./dom.js";
import { count, error_text, sentence } from "./labels.js";

/**
 * One line of the API's trace.
 * @typedef {{ at_us: number, kind: string, way?: "in" | "out", peer?: string, link?: string, summary?: string, text?: string, count?: number, why?: string,
 *   node?: string, served_by?: string[], shows_numbers?: boolean }} Line
 */

const FOR_S = 3600;
/** Messages that are shown, and kept for the download. */
const SHOWN_MAX = 300;
const KEPT_MAX = 20000;

let who = "";
/** @type {AbortController | null} */
let running = null;
/** @type {string[]} */
let kept = [];
let messages = 0;

/** @param {number} at_us */
const clock = (at_us) => new Date(at_us / 1000).toISOString().slice(11, 23);

/**
 * The sender and the receiver of the message.
 * @param {Line} line
 */
function direction({ kind, way, link, peer }) {
  const other = kind === "cti" ? `phone system, ${link}` : `client, ${peer}`;
  return way === "in" ? `from the ${other}` : `to the ${other}`;
}

/** @param {Line} line */
function text_of(line) {
  if (line.kind === "sip" || line.kind === "cti")
    return `${clock(line.at_us)} ${line.summary} ${direction(line)}\n${line.text}\n`;
  return `${clock(line.at_us)} ${JSON.stringify(line)}\n`;
}

/** @param {Line} line */
function message(line) {
  const arrow = line.way === "in" ? "→" : "←";
  const head = el(
    "summary",
    {},
    el("time", {}, clock(line.at_us)),
    el("b", {}, ` ${arrow} ${line.summary} `),
    el("span.quiet", {}, direction(line)),
  );
  return el("li", { "data-with": line.kind }, el("details", {}, head, el("pre", {}, line.text ?? "")));
}

/** @param {Line} line */
function on_line(line) {
  kept.push(text_of(line));
  if (kept.length > KEPT_MAX) kept.shift();
  if (line.kind === "begun") {
    const others = (line.served_by ?? []).filter((node) => node !== line.node);
    const elsewhere = others.length
      ? ` ${others.join(" and ")} serves the user: the phone system's messages are shown on the page of that node.`
      : "";
    return set_text(by("trace-says"), `Waiting for messages at ${line.node}, numbers masked.${elsewhere}`);
  }
  if (line.kind === "ended") return set_text(by("trace-says"), `The trace has ended: ${sentence(line.why ?? "")}`);
  if (line.kind === "lost")
    return set_text(by("trace-says"), `${count(line.count ?? 0, "message")} lost: they arrived too fast.`);
  messages += 1;
  set_text(by("trace-says"), count(messages, "message"));
  by("trace-lines").prepend(message(line));
  if (by("trace-lines").children.length > SHOWN_MAX) by("trace-lines").lastElementChild?.remove();
}

function show() {
  by("trace-start").hidden = running !== null;
  by("trace-stop").hidden = running === null;
  by("trace-save").hidden = kept.length === 0;
}

async function start() {
  const own = new AbortController();
  [running, kept, messages] = [own, [], 0];
  by("trace-lines").replaceChildren();
  set_text(by("trace-says"), "Starting the trace …");
  show();
  by("trace-stop").focus();
  try {
    for await (const line of stream_lines("/api/v1/trace", { who, for_s: FOR_S }, own.signal)) {
      on_line(line);
      by("trace-save").hidden = false;
    }
  } catch (error) {
    if (!own.signal.aborted) set_text(by("trace-says"), error_text(error, "The trace was interrupted"));
  }
  if (running === own) running = null;
  show();
}

function stop() {
  running?.abort();
  running = null;
  show();
}

/**
 * The card shows this user now. A trace of another one ends.
 * @param {string} user
 */
export function of(user) {
  if (user === who) return;
  stop();
  [who, kept, messages] = [user, [], 0];
  by("trace").hidden = !user;
  by("trace-lines").replaceChildren();
  set_text(by("trace-says"), "");
  show();
}

export function begin() {
  by("trace-start").addEventListener("click", start);
  by("trace-stop").addEventListener("click", () => {
    stop();
    set_text(by("trace-says"), `Stopped after ${count(messages, "message")}.`);
    by("trace-start").focus();
  });
  by("trace-save").addEventListener("click", () => {
    const name = who.replace(/^sips?:/, "").replace(/[^\w.@-]/g, "_");
    save(
      new Blob(kept, { type: "text/plain" }),
      `lyncpin-${name}-${new Date().toISOString().slice(0, 16).replace(/[-:]/g, "")}.txt`,
    );
  });
}
