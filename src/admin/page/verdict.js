// Summarizes the state of the pair in one sentence and lists its problems. Does not draw anything.

import { count, list, sentence } from "./labels.js";

/** @typedef {"ok" | "warn" | "bad"} Level */
/** @typedef {{ level: Level, what: string, remedy: string }} Problem */
/** @typedef {Api.ClusterView & { is_alone?: boolean }} Cluster */

/** @param {Api.SeenNode} node */
const is_data = (node) => node.role === "data";
/** @param {Api.SeenNode} node */
const service = (node) => node.says?.service ?? null;
/** @param {Api.SeenNode} node */
const serves_alone = (node) => service(node)?.serves_alone === true;
/** @param {Cluster} cluster */
const may_serve_alone = (cluster) => cluster.nodes.some((node) => service(node)?.may_serve_alone);
/** @param {Cluster} cluster */
const next_loss = (cluster) => (may_serve_alone(cluster) ? "would leave a node to serve alone" : "would stop the pair");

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

/** @param {Cluster} cluster */
export function sessions_of(cluster) {
  return cluster.nodes.reduce((sum, node) => sum + (service(node)?.sessions ?? 0), 0);
}

/**
 * Links that are down where others are up, each with the nodes that report it.
 * @param {Cluster} cluster
 */
function links_down(cluster) {
  /** @type {Map<string, string[]>} */
  const found = new Map();
  for (const node of cluster.nodes) {
    const state = service(node);
    if (!state || state.links_up === 0) continue;
    for (const link of state.links_down ?? []) found.set(link, [...(found.get(link) ?? []), node.name]);
  }
  return found;
}

/**
 * Every problem: how grave it is, what it is, and what to do.
 * @param {Cluster} cluster
 * @param {string} own
 * @param {Api.LinkView[]} links
 */
function problems(cluster, own, links) {
  /** @type {Problem[]} */
  const found = [];
  /** @type {(level: Level, what: string, remedy: string) => void} */
  const add = (level, what, remedy) => found.push({ level, what, remedy });
  const serving = cluster.nodes.filter((node) => service(node)?.is_ready || serves_alone(node));
  if (cluster.nodes.some(is_data) && serving.length === 0) {
    add("bad", "No node accepts users", "Sign-ins and requests are refused until one does.");
  }
  for (const node of cluster.nodes) {
    if (!node.says) {
      const taken_over = serving.length ? `${list(serving.map(({ name }) => name))} has taken over. ` : "";
      const remedy = is_data(node)
        ? `${taken_over}Check that ${node.name} is running: systemctl status lyncpin`
        : `Users are not affected, but the next loss ${next_loss(cluster)}. Check that ${node.name} is running: systemctl status lyncpin-witness`;
      add("warn", `${node.name} does not answer`, remedy);
    } else if (service(node)?.is_starting) {
      add("warn", `${node.name} is starting`, "Until it serves, the pair cannot lose another machine.");
      continue;
    } else if (node.says.voter && !node.says.voter.may_act && !serves_alone(node)) {
      add(
        "warn",
        `${node.name} does not reach a quorum`,
        "It accepts no requests until it does. Check the network between the nodes.",
      );
    }
    const state = service(node);
    if (cluster.drained?.can_be_stopped === node.name) {
      const { can_be_stopped, served_by } = cluster.drained;
      add(
        "warn",
        `${can_be_stopped} can be stopped now; ${served_by} serves its users`,
        `Do not stop ${served_by}. If you do not stop ${can_be_stopped}, undrain it.`,
      );
    } else if (state && !state.is_ready && !state.serves_alone && node.says?.voter?.may_act !== false) {
      const remedy = state.is_draining ? "Undrain it, or wait until it is empty." : "";
      add("warn", `${node.name} accepts no users: ${list(state.not_ready)}`, remedy);
    }
    for (const { says, remedy } of node.says?.troubles ?? []) add("warn", `${node.name}: ${says}`, sentence(remedy));
  }
  for (const { says, remedy } of cluster.troubles ?? []) add("warn", says, sentence(remedy));
  const has_no_link = (/** @type {Api.ServiceView | null} */ state) =>
    state !== null && state.links > 0 && state.links_up === 0;
  const cut_off = cluster.nodes.filter((node) => has_no_link(service(node))).map((node) => node.name);
  if (cut_off.length) {
    const has_successor = cluster.nodes.some((node) => service(node)?.is_ready && !has_no_link(service(node)));
    const [reach, whose] = cut_off.length > 1 ? ["reach", "Their"] : ["reaches", "Its"];
    const effect = has_successor ? "move to the other node" : "see their phones out of service";
    add(
      "bad",
      `${list(cut_off)} ${reach} no phone system`,
      `${whose} users ${effect}. Check the phone system and the network to it.`,
    );
  }
  for (const [link, nodes] of links_down(cluster)) {
    const error = links.find(
      ({ name, state, last_error }) => name === link && state !== "up" && last_error,
    )?.last_error;
    const remedy =
      "Its users keep their sessions and see their phones out of service. Check the phone system and the network to it.";
    add("warn", `${link} is down at ${list(nodes)}`, `${error ? `At ${own}: ${error}. ` : ""}${remedy}`);
  }
  const leader = cluster.nodes.find((node) => node.id === cluster.leader);
  if (!cluster.is_alone && !leader) {
    add("bad", "No leader", "No change can be stored. Two of the three machines must run and reach each other.");
  }
  // Two machines never have a spare voter.
  const needs_spare = !cluster.is_alone && !(cluster.nodes.length === 2 && may_serve_alone(cluster));
  if (needs_spare && cluster.spare_failures === 0 && found.length === 0) {
    add(
      "warn",
      `Another failure ${next_loss(cluster)}`,
      "One machine is far behind the others. Wait until it has caught up.",
    );
  }
  return found;
}

/**
 * `title` and `says` are for a person who has two seconds.
 * @param {Cluster} cluster
 * @param {string} own
 * @param {Api.LinkView[]} links
 * @returns {{ level: Level, title: string, says: string, problems: Problem[] }}
 */
export function verdict(cluster, own, links) {
  const starting = cluster.nodes.filter((node) => node.name === own).map(service)[0];
  if (starting?.is_starting) {
    const waits = list(starting.not_ready).replace(/^starting(: )?/, "");
    const remedy = "Start the missing machines, or check the network between them. Until then, no user is served here.";
    return {
      level: "warn",
      title: `${own} is starting`,
      says: waits ? `${sentence(waits)} ${remedy}` : "It will serve users in a moment.",
      problems: [],
    };
  }
  const last = cluster.nodes.find(serves_alone);
  if (last && !cluster.nodes.some((node) => service(node)?.is_ready)) return verdict_alone(cluster, last, own, links);
  const found = problems(cluster, own, links);
  const level = found.some((one) => one.level === "bad") ? "bad" : found.length ? "warn" : "ok";
  const users = count(sessions_of(cluster), "session");
  const leader = cluster.nodes.find((node) => node.id === cluster.leader);
  const ready = cluster.nodes.filter((node) => service(node)?.is_ready);
  const busy = ready.filter((node) => service(node)?.sessions);
  const serving = (busy.length ? busy : ready).map((node) => node.name);
  const serve = serving.length
    ? `${list(serving)} ${serving.length > 1 ? "serve" : "serves"} ${users}.`
    : `No node serves the ${users}.`;
  if (cluster.is_alone) {
    const says = `${serve} There is no other node: if this one fails, its users must sign in again.`;
    return { level, title: title(level, found), says, problems: found };
  }
  const leads = leader ? `${leader.name} is the leader.` : "";
  const spare =
    cluster.spare_failures > 0
      ? `The pair survives the loss of ${cluster.spare_failures === 1 ? "any one machine" : `${cluster.spare_failures} machines`}.`
      : `Another loss ${next_loss(cluster)}.`;
  return { level, title: title(level, found), says: [serve, leads, spare].filter(Boolean).join(" "), problems: found };
}

/**
 * No node with a quorum answers, and this one serves without it.
 * @param {Cluster} cluster
 * @param {Api.SeenNode} last
 * @param {string} own
 * @param {Api.LinkView[]} links
 * @returns {{ level: Level, title: string, says: string, problems: Problem[] }}
 */
function verdict_alone(cluster, last, own, links) {
  const missing = cluster.nodes.filter((node) => !node.says).map((node) => node.name);
  const silent = missing.length ? ` ${list(missing)} ${missing.length > 1 ? "do" : "does"} not answer.` : "";
  const says = `${last.name} serves ${count(sessions_of(cluster), "session")} without a quorum.${silent} If it fails, its users must sign in again.`;
  const own_problems = problems({ ...cluster, nodes: [last], is_alone: true }, own, links);
  return { level: "bad", title: `${last.name} serves alone`, says, problems: own_problems };
}

/**
 * @param {Level} level
 * @param {Problem[]} found
 */
function title(level, found) {
  const gravest = found.find((one) => one.level === level);
  return gravest ? sentence(gravest.what).replace(/\.$/, "") : "All is well";
}
