// The history of all nodes: graphs, and a list that can be searched and exported.

import { fetch_blob, fetch_json } from "./api.js";
import * as customers from "./customers.js";
import { by, el, fill, save, set_text } from "./dom.js";
import { Refused } from "./http.js";
import { graph } from "./graph.js";
import * as happened from "./history_row.js";
import * as views from "./views.js";
import { count, error_text, sentence } from "./labels.js";

const ROWS = 50;
const MORE = 200;
const ROWS_MAX = 1050;
const TYPING_MS = 250;
const READ_MS = 15000;
const DAY_MS = 86400000;

/** @typedef {"hour" | "day" | "week" | "month"} Span */

const clock = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", hour12: false });
const weekday = new Intl.DateTimeFormat("en-GB", { weekday: "short", day: "numeric" });
const day = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });

let rows_max = ROWS;
/** Responses to earlier requests are dropped. */
let requests = 0;

const graphs = {
  sessions: graph("Sessions", "area", (number) => count(number, "session")),
  calls: graph("Calls", "bars", (number) => count(number, "call")),
  refusals: graph("Refused sign-ins", "bars", (number) => count(number, "refused sign-in")),
  takeovers: graph("Failovers", "bars", (number) => count(number, "failover")),
};

/** @returns {Span} */
const span = () => /** @type {Span} */ (by("span").querySelector("input:checked")?.getAttribute("value") ?? "day");

/**
 * Labels stand at full hours, midnights and every fifth day, in the time of this browser.
 * @param {Span} span
 * @param {number} at_ms
 */
function tick(span, at_ms) {
  const at = new Date(at_ms);
  const [minutes, hours] = [at.getMinutes(), at.getHours()];
  if (span === "hour") return minutes % 10 === 0 ? clock.format(at) : "";
  if (span === "day") return minutes === 0 && hours % 3 === 0 ? clock.format(at) : "";
  if (span === "week") return hours === 0 ? weekday.format(at) : "";
  return hours < 6 && at.getDate() % 5 === 1 ? day.format(at) : "";
}

/** @param {Api.HistoryFiguresView} figures */
function show_figures({ span, nodes, missing }) {
  const at_ms = nodes[0]?.points.map((point) => point.at_ms) ?? [];
  if (at_ms.length === 0) return;
  const shared = {
    at_ms,
    when: (/** @type {number} */ at) =>
      span === "hour" || span === "day" ? clock.format(at) : `${weekday.format(at)}, ${clock.format(at)}`,
    tick: (/** @type {number} */ at) => tick(span, at),
  };
  /** @param {"sessions" | "refusals"} figure */
  const of_nodes = (figure) =>
    nodes.map(({ node, points }, at) => ({
      name: node,
      tone: `${at % 4}`,
      values: points.map((point) => point[figure]),
    }));
  /** @param {"calls" | "takeovers" | "switchovers"} figure */
  const together = (figure) =>
    at_ms.map((_, at) => nodes.reduce((sum, { points }) => sum + (points[at]?.[figure] ?? 0), 0));
  graphs.sessions.update({ ...shared, series: of_nodes("sessions") });
  graphs.calls.update({ ...shared, series: [{ name: "all nodes", tone: "0", values: together("calls") }] });
  graphs.refusals.update({ ...shared, series: of_nodes("refusals") });
  graphs.takeovers.update({
    ...shared,
    series: [
      { name: "after a failure", tone: "failure", values: together("takeovers") },
      { name: "as planned", tone: "0", values: together("switchovers") },
    ],
  });
  show_missing(missing);
}

/** @param {Api.MissingNodeView[]} missing */
function show_missing(missing) {
  by("history-missing").hidden = missing.length === 0;
  set_text(by("history-missing"), happened.missing_words(missing));
}

/** The filter, as the API reads it. */
function filter() {
  const query = new URLSearchParams({ like: by("history-search").value.trim(), kind: by("history-kind").value });
  // A date without a time would mean midnight in Greenwich.
  const since = Date.parse(`${by("history-since").value}T00:00`);
  const until = Date.parse(`${by("history-until").value}T00:00`);
  if (since) query.set("since_ms", `${since}`);
  if (until) query.set("until_ms", `${until + DAY_MS - 1}`);
  return query;
}

/** @param {Api.HistoryEntryView} entry */
function row(entry) {
  return el(
    "tr",
    { "data-kind": entry.kind },
    el("th", { scope: "row" }, happened.time(entry.at_ms)),
    el("td", { "data-label": "What" }, happened.words(entry)),
    el("td", { "data-label": "Who" }, ...happened.who(entry)),
    el("td", { "data-label": "Node" }, entry.node),
  );
}

async function read() {
  const request = ++requests;
  try {
    const query = filter();
    query.set("max", `${rows_max}`);
    const [figures, found] = await Promise.all([
      fetch_json("/api/v1/history/figures", `?span=${span()}`),
      fetch_json("/api/v1/history", `?${query}`),
    ]);
    if (request !== requests) return;
    show_figures(figures);
    show_missing(found.missing);
    fill(by("entries"), found.entries.map(row));
    by("entries")
      .closest("table")
      ?.toggleAttribute("hidden", found.entries.length === 0);
    by("history-more").hidden = !found.has_more || rows_max >= ROWS_MAX;
    const number = count(found.entries.length, "entry", "entries");
    set_text(
      by("history-says"),
      found.entries.length === 0 ? "No entry matches." : found.has_more ? `The newest ${number}` : number,
    );
  } catch (error) {
    // Another failure is a lost connection, which the head of the page shows.
    if (error instanceof Refused) set_text(by("history-says"), sentence(error.message));
  }
}

async function save_table() {
  by("history-export").disabled = true;
  try {
    save(
      await fetch_blob("/api/v1/history.csv", `?${filter()}`),
      `lyncpin-history-${new Date().toISOString().slice(0, 10)}.csv`,
    );
  } catch (error) {
    set_text(by("history-says"), error_text(error, "The export failed"));
  }
  by("history-export").disabled = false;
}

/** @param {Api.Event} event */
export function on_event(event) {
  if (views.current() === "history" && ["node", "link", "refusal", "takeover"].includes(event.kind))
    setTimeout(read, 500);
}

function read_all() {
  read();
  customers.read(span());
}

export function begin() {
  customers.begin();
  by("graphs").append(...Object.values(graphs).map(({ made }) => made));
  views.on_open("history", (like) => {
    if (like) by("history-search").value = like;
    read_all();
  });
  setInterval(() => {
    if (views.current() === "history" && !document.hidden && !by("main").hidden) read_all();
  }, READ_MS);
  /** @type {number | undefined} */
  let typing;
  by("history-form").addEventListener("input", () => {
    clearTimeout(typing);
    rows_max = ROWS;
    typing = setTimeout(read, TYPING_MS);
  });
  by("history-form").addEventListener("submit", (event) => event.preventDefault());
  by("span").addEventListener("change", read_all);
  by("history-more").addEventListener("click", () => {
    rows_max = Math.min(rows_max + MORE, ROWS_MAX);
    read();
  });
  by("history-export").addEventListener("click", save_table);
}
