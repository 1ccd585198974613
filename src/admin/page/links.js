// The CTI links, with their state at each node.

import { el } from "./dom.js";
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

/**
 * The other nodes report only the names of links that are down.
 * @param {Api.SeenNode} node
 * @param {string} name
 */
function there(node, name) {
  const service = node.says?.service;
  if (!service) return el("td", { "data-label": node.name }, el("span.quiet", {}, "no answer"));
  return el("td", { "data-label": node.name }, mark((service.links_down ?? []).includes(name) ? "down" : "up"));
}

/**
 * @param {Api.LinkView} link
 * @param {string} own
 */
function here(link, own) {
  const beat = link.heartbeat_rtt_ms === null ? null : el("span.quiet", {}, ` heartbeat ${gap(link.heartbeat_rtt_ms)}`);
  const made = [mark(link.state), link.state === "up" ? beat : null];
  if (link.state !== "up") {
    const next = link.next_try_in_ms === null ? "" : ` Next attempt in ${gap(Math.max(link.next_try_in_ms, 100))}.`;
    if (link.last_error || next)
      made.push(el("p.why", {}, `${link.last_error ? sentence(link.last_error) : ""}${next}`));
  }
  if (link.unreadable) made.push(el("p.why", {}, `It sent something that cannot be read: ${link.unreadable}.`));
  return el("td", { "data-label": own }, ...made);
}

/**
 * @param {Cluster} cluster
 * @param {string} own
 */
export function head(cluster, own) {
  const others = cluster.nodes.filter((node) => node.role === "data" && node.name !== own);
  const names = ["Link", own, ...others.map((node) => node.name), "Sessions here"];
  return [el("tr", {}, ...names.map((name) => el("th", { scope: "col" }, name)))];
}

/**
 * @param {Api.LinkView[]} links
 * @param {Cluster} cluster
 * @param {string} own
 */
export function rows(links, cluster, own) {
  const others = cluster.nodes.filter((node) => node.role === "data" && node.name !== own);
  return links.map((link) => {
    const busy = link.recovering > 0 ? `, ${link.recovering} recovering` : "";
    return el(
      "tr",
      { "data-link": link.name },
      el("th", { scope: "row" }, link.name, el("span.address", {}, link.address)),
      here(link, own),
      ...others.map((node) => there(node, link.name)),
      el("td.number", { "data-label": "Sessions here" }, `${link.sessions.toLocaleString("en")}${busy}`),
    );
  });
}

/** @param {Api.LinkView[]} links */
export function says(links) {
  const up = links.filter((link) => link.state === "up").length;
  return `${up} of ${links.length} up at this node`;
}
