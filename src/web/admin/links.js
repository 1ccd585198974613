// The CTI links, with their state at each node.

import { by, el, fill, set_text } from "./dom.js";
import { gap, sentence } from "./labels.js";

/** @import { Cluster } from "./verdict.js" */

/** @type {Record<string, string>} */
const WORDS = {
  up: "up",
  down: "down",
  connecting: "connecting",
  authenticating: "logging in",
  syncing: "coming up",
  draining: "draining",
  silent: "does not answer",
};

/** @param {string} state */
const level = (state) => (state === "up" ? "ok" : state === "down" || state === "no answer" ? "bad" : "warn");

/** @param {string} state */
function mark(state) {
  return el(
    "span.mark",
    { "data-level": level(state) },
    el("span.dot", { "aria-hidden": "true" }),
    WORDS[state] ?? state,
  );
}

/** @typedef {{ name: string, service?: Api.ServiceView | null, links?: Api.LinkView[] }} Column `links`: missing while the node starts */

/** @param {Api.LinkView} link */
const state_of = (link) => (link.is_silent ? "silent" : link.state);

/** @param {Api.LinkView} link */
function details(link) {
  const beat = link.heartbeat_rtt_ms === null ? null : el("span.quiet", {}, ` heartbeat ${gap(link.heartbeat_rtt_ms)}`);
  const made = [mark(state_of(link)), state_of(link) === "up" ? beat : null];
  if (link.state !== "up") {
    const next = link.next_try_in_ms === null ? "" : ` Next attempt in ${gap(Math.max(link.next_try_in_ms, 100))}.`;
    if (link.last_error || next)
      made.push(el("p.why", {}, `${link.last_error ? sentence(link.last_error) : ""}${next}`));
  }
  if (link.unreadable) made.push(el("p.why", {}, `It sent something that cannot be read: ${link.unreadable}.`));
  return made;
}

/**
 * One link at one node.
 * @param {Column} column
 * @param {string} name
 */
function cell({ service, links }, name) {
  if (!service || service.is_starting || !links) return [el("span.quiet", {}, service ? "starting" : "no answer")];
  const link = links.find((link) => link.name === name);
  return link ? details(link) : [mark("not configured")];
}

/**
 * @param {Api.LinkView[]} reports of one link, from each node that has it
 * @param {Column[]} columns
 */
function row(reports, columns) {
  const [{ name, address }] = reports;
  /** @param {"sessions" | "recovering"} figure */
  const sum = (figure) => reports.reduce((all, link) => all + link[figure], 0);
  const busy = sum("recovering") > 0 ? `, ${sum("recovering")} recovering` : "";
  return el(
    "tr",
    { "data-link": name },
    el("th", { scope: "row" }, name, el("span.address", {}, address)),
    ...columns.map((column) => el("td", { "data-label": column.name }, ...cell(column, name))),
    el("td.number", { "data-label": "Sessions" }, `${sum("sessions").toLocaleString("en")}${busy}`),
  );
}

/**
 * Every link that any node has.
 * @param {Api.LinkView[]} own_links
 * @param {Cluster} cluster
 * @param {string} own
 */
export function show(own_links, cluster, own) {
  const columns = cluster.nodes
    .filter((node) => node.role === "data")
    .map(({ name, says }) => ({
      name,
      service: says?.service,
      links: name === own ? own_links : says?.service?.link_states,
    }));
  const all = columns.flatMap((column) => column.links ?? []);
  const rows = [...new Set(all.map((link) => link.name))].map((name) => all.filter((link) => link.name === name));
  const heads = ["Link", ...columns.map((column) => column.name), "Sessions"];
  fill(by("systems-head"), [el("tr", {}, ...heads.map((name) => el("th", { scope: "col" }, name)))]);
  fill(
    by("systems"),
    rows.map((reports) => row(reports, columns)),
  );
  const up = rows.filter((reports) => reports.some((link) => state_of(link) === "up"));
  set_text(by("systems-says"), rows.length ? `${up.length} of ${rows.length} up` : "None is configured");
}
