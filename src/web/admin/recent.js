// The most recent failover.

import { fetch_json } from "./api.js";
import { by, el, fill } from "./dom.js";
import { time } from "./history_row.js";
import { ago, count, gap, sentence } from "./labels.js";

/** @import { Cluster } from "./verdict.js" */

/** @param {number} at_ms */
const when = (at_ms) => el("p.quiet", {}, time(at_ms), `, ${ago(at_ms)}`);

/** @type {Api.HistoryEntryView | undefined} */
let recorded;
/** The nodes that answered when the whole history was last searched. */
let searched = "";

/**
 * The newest one that any node remembers.
 * @param {Cluster} cluster
 */
function last_takeover(cluster) {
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
function takeover(last) {
  // The nodes forget their last takeover when they restart.
  if (!last && recorded) return [el("p", {}, sentence(recorded.says)), when(recorded.at_ms)];
  if (!last) return [el("p.quiet", {}, "None in the history.")];
  const stayed = last.stayed > 0 ? el("p.problem", {}, `${count(last.stayed, "session")} did not move.`) : null;
  return [
    el("p.gap", {}, el("b", {}, gap(last.gap_ms)), el("span", {}, "Sessions paused at most this long.")),
    el("p", {}, sentence(takeover_words(last))),
    stayed,
    when(last.at_ms),
  ];
}

/**
 * The search reads all files of the history, so it is only repeated when other nodes answer.
 * @param {Cluster} cluster
 */
async function search_history(cluster) {
  const answering = cluster.nodes.map((node) => node.says?.service?.is_starting).join();
  if (answering === searched) return;
  searched = answering;
  try {
    [recorded] = (await fetch_json("/api/v1/history", "?kind=takeover&max=1")).entries;
  } catch {
    // The next status searches again.
    searched = "";
  }
}

/** @param {Cluster} cluster */
export async function show(cluster) {
  const last = last_takeover(cluster);
  if (last) searched = "";
  else await search_history(cluster);
  fill(by("takeover"), takeover(last));
}
