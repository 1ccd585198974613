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
 * Links to the pages of the other nodes. Without TLS, a node serves only browsers on its own machine.
 * @param {Cluster} cluster
 * @param {string} own
 */
export function other_pages(cluster, own) {
  return cluster.nodes.flatMap(({ name, address, says }) => {
    const host = address.replace(/:\d+$/, "");
    const ports = says?.service?.admin_ports ?? {};
    const is_local = /^(127\.|\[::1\]$|localhost$)/.test(host);
    const scheme = is_local && ports.http && (location.protocol === "http:" || !ports.https) ? "http" : "https";
    const page = name !== own && ports[scheme] && URL.parse(`${scheme}://${host}:${ports[scheme]}/`);
    return page ? [" ", el("a", { href: page.href }, `Open the page of ${name}`), "."] : [];
  });
}

/**
 * @param {Level | "lost"} level
 * @param {string} title
 * @param {string} says
 * @param {Api.HealthProblem[]} problems
 * @param {Array<Node | string>} links follow the text
 */
export function show(level, title, says, problems, links = []) {
  by("verdict").dataset.level = level;
  set_text(by("verdict-title"), title);
  fill(by("verdict-says"), [el("span", {}, ...with_code(says), ...links)]);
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
