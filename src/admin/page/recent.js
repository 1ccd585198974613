// The last takeover, the refused sign-ins, and the latest changes in one line each.

import { by, el, fill } from "./dom.js";
import { address, ago, count, gap, line_words, moment, reason_words, sentence, source_word } from "./labels.js";

/** @import { Cluster, Level } from "./verdict.js" */

const REFUSALS_MAX = 20;
const LINES_MAX = 40;

/** @param {number} at_ms */
const time = (at_ms) => el("time", { datetime: new Date(at_ms).toISOString() }, moment(at_ms));

/**
 * The newest one that any node remembers.
 * @param {Cluster} cluster
 */
export function last_takeover(cluster) {
  const reported = cluster.nodes.flatMap((node) => node.says?.service?.last_takeover ?? []);
  return reported.sort((one, other) => other.at_ms - one.at_ms)[0] ?? null;
}

/** @param {Api.TakeoverView} takeover */
function takeover_words({ is_planned, from, to, moved }) {
  const who = from ?? "a node";
  return is_planned
    ? `${who} gave ${count(moved, "session")} to ${to}`
    : `${who} was lost, ${to} took over ${count(moved, "session")}`;
}

/** @param {Api.TakeoverView | null} last */
export function takeover(last) {
  if (!last) return [el("p.quiet", {}, "None since the nodes were started.")];
  const stayed = last.stayed > 0 ? el("p.problem", {}, `${count(last.stayed, "session")} did not move.`) : null;
  return [
    el("p.gap", {}, el("b", {}, gap(last.gap_ms)), el("span", {}, "Users waited at most this long.")),
    el("p", {}, sentence(takeover_words(last))),
    stayed,
    el("p.quiet", {}, time(last.at_ms), `, ${ago(last.at_ms)}`),
  ];
}

/**
 * The entry that was probably meant.
 * @param {Api.NearestView} nearest
 */
export function nearest_words({ user, name, line, device, source }) {
  return `Closest match: ${name || address(user)} has the line ${line} on phone ${device} (${source_word(source)}).`;
}

/** @param {Api.RefusalView[]} reported */
export function refusals(reported) {
  if (reported.length === 0) return [el("li.quiet", {}, "No sign-in was refused.")];
  return reported
    .slice(0, REFUSALS_MAX)
    .map((refusal) =>
      el(
        "li",
        {},
        el("p.who", {}, el("b", {}, refusal.user.replace(/^sips?:/, "") || "no user named"), time(refusal.at_ms)),
        el(
          "p.why",
          {},
          reason_words(refusal.reason),
          refusal.line
            ? el("span.asked-for", {}, ` Asked for: ${line_words(refusal.line).replace(/^tel:/, "")}`)
            : null,
        ),
        refusal.nearest ? el("p.quiet", {}, nearest_words(refusal.nearest)) : null,
        el("p.remedy", {}, sentence(refusal.remedy)),
        el("p.quiet", {}, [refusal.node, refusal.client].filter(Boolean).join(", ")),
      ),
    );
}

/**
 * One line of what happened: how grave it is, and the words; null: not worth a line.
 * @param {Api.Event} event
 * @returns {[Level, string] | null}
 */
function line(event) {
  switch (event.kind) {
    case "node":
      if (!event.is_answering) return ["bad", `${event.node} does not answer`];
      if (event.may_act === false) return ["bad", `${event.node} does not reach a quorum`];
      if (event.is_draining) return ["warn", `${event.node} is draining`];
      if (event.is_ready === false) return ["warn", `${event.node} accepts no users: ${event.not_ready.join(", ")}`];
      return ["ok", event.role === "data" ? `${event.node} serves users` : `${event.node} votes`];
    case "leader":
      return event.leader ? ["ok", `${event.leader} is the leader, term ${event.term}`] : ["bad", "No leader"];
    case "link": {
      const { name, state, last_error } = event.link;
      if (state === "up") return ["ok", `${name} is up at ${event.node}`];
      return state === "down"
        ? ["bad", `${name} is down at ${event.node}${last_error ? `: ${last_error}` : ""}`]
        : null;
    }
    case "refusal":
      return [
        "warn",
        `${event.refusal.user.replace(/^sips?:/, "")} was refused: ${reason_words(event.refusal.reason)}`,
      ];
    case "takeover":
      return [
        event.takeover.is_planned ? "ok" : "warn",
        `${takeover_words(event.takeover)}, ${gap(event.takeover.gap_ms)}`,
      ];
    case "sessions":
      return ["ok", `${count(event.changed, "session")} changed`];
    case "gap":
      return ["warn", "Some events were missed; everything was read again"];
    default:
      return null;
  }
}

/** @type {Array<{ level: Level, words: string, at_ms: number }>} */
const lines = [];

/** @param {Api.Event} event */
export function happened(event) {
  const reported = line(event);
  if (!reported || lines[0]?.words === reported[1]) return;
  lines.unshift({ level: reported[0], words: reported[1], at_ms: Date.now() });
  lines.length = Math.min(lines.length, LINES_MAX);
  show();
}

export function show() {
  const none = el("li.quiet", {}, "Nothing since this page was opened.");
  const made = lines.map(({ level, words, at_ms }) =>
    el(
      "li",
      { "data-level": level },
      time(at_ms),
      el("span.dot", { "aria-hidden": "true" }),
      el("span", {}, sentence(words)),
    ),
  );
  fill(by("happened"), made.length ? made : [none]);
}
