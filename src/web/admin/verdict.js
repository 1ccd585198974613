// Shows the node's verdict: the state of the pair in one sentence, and its problems.

import { by, el, fill, set_text, with_code } from "./dom.js";
import { sentence } from "./labels.js";

/** @typedef {Api.HealthLevel} Level */
/** @typedef {Api.ClusterView & { is_alone?: boolean }} Cluster */

/**
 * A node alone is a pair of one.
 * @param {Api.NodeView} node
 * @param {Api.ClusterView | null} cluster
 * @returns {Cluster}
 */
export function as_cluster(node, cluster) {
  if (cluster) return cluster;
  /** @type {Api.SeenNode} */
  const own = { id: 0, name: node.name, role: "data", address: "", lag: 0, says: node };
  const alone = { is_so: false, reasons: ["this node is alone"] };
  const judged = {
    spare_failures: 0,
    ready_for_switchover: alone,
    ready_for_upgrade: alone,
    drained: null,
    troubles: [],
  };
  return { name: "", epoch: 0, feature_level: 0, leader: 0, nodes: [own], is_alone: true, ...judged };
}

/** @param {Api.Verdict} verdict */
export const headline = (verdict) => sentence(verdict.headline).replace(/\.$/, "");

/**
 * @param {Level | "lost"} level
 * @param {string} title
 * @param {string} says
 * @param {Api.HealthProblem[]} problems
 */
export function show(level, title, says, problems) {
  by("verdict").dataset.level = level;
  set_text(by("verdict-title"), title);
  fill(by("verdict-says"), [el("span", {}, ...with_code(says))]);
  fill(
    by("verdict-problems"),
    problems.map(({ level, node, says, remedy, runbook }) => {
      // A single problem is already in the title.
      const what = problems.length > 1 ? el("b", {}, sentence(node ? `${node}: ${says}` : says), " ") : null;
      const more = runbook ? ` More steps: ${runbook}` : "";
      return el("li", { "data-level": level }, what, ...with_code(sentence(remedy) + more));
    }),
  );
}
