// Shows the node's verdict: the state of the pair in one sentence, and its problems.

import { by, el, fill, set_text, with_code } from "./dom.js";
import { sentence } from "./labels.js";
import { with_directory_labels } from "./setting_labels.js";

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

const ABOUT_DIRECTORY = /^(active_directory|domain_controllers|domain_sign_ins)\b/;

/** @type {(id: string | undefined, text: string) => string} */
const problem_sentence = (id, text) => sentence(id && ABOUT_DIRECTORY.test(id) ? with_directory_labels(text) : text);

/** @param {Api.Verdict} verdict */
export const headline = (verdict) => problem_sentence(verdict.problems[0]?.id, verdict.headline).replace(/\.$/, "");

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
    problems.map(({ id, level, node, says, remedy, runbook }) => {
      // A single problem is already in the title.
      const what =
        problems.length > 1 ? el("b", {}, problem_sentence(id, node ? `${node}: ${says}` : says), " ") : null;
      const more = runbook ? ` More steps: ${runbook}` : "";
      return el("li", { "data-level": level }, what, ...with_code(problem_sentence(id, remedy) + more));
    }),
  );
}
