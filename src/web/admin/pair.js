// The nodes side by side: the leader, the sessions of each node, and the state of its lease.

import { menu } from "./actions.js";
import { by, el, fill, set_text } from "./dom.js";
import { ago, build_version, count, duration, list, machine_name, machine_place, sentence } from "./labels.js";

/** @import { Cluster, Level } from "./verdict.js" */

/** Entries on their way while users are busy. */
const LAG_USUAL = 100;

/**
 * The cards stay while their content changes, and with them an open menu and the focus.
 * @type {Map<string, HTMLElement>}
 */
const cards = new Map();

/**
 * Its state in one or two words, and the severity.
 * @param {Api.SeenNode} node
 * @returns {[Level, string]}
 */
function state(node) {
  const service = node.says?.service;
  if (!node.says) return ["bad", "does not answer"];
  if (service?.serves_alone) return ["bad", "serves alone"];
  if (node.says.voter && !node.says.voter.may_act) return ["bad", "no quorum"];
  if (!service) return ["ok", "votes"];
  if (service.is_starting) return ["warn", "starting"];
  if (service.is_stopping) return ["warn", "stopping"];
  if (service.is_draining) return ["warn", service.sessions === 0 ? "drained" : "draining"];
  return service.is_ready ? ["ok", "serves users"] : ["warn", "accepts no users"];
}

/**
 * @param {string} name
 * @param {string} value
 */
const fact = (name, value) => el("div", {}, el("dt", {}, name), el("dd", {}, value));

/**
 * @param {Api.NodeView} says
 * @param {number} lag
 * @param {string | undefined} latest
 */
function facts(says, lag, latest) {
  const { voter, service } = says;
  const made = [];
  if (service && !service.is_starting) made.push(fact("CTI links", `${service.links_up} of ${service.links} up`));
  if (service && !service.is_starting) made.push(fact("SIP connections", service.flows.toLocaleString("en")));
  const unmonitored = service?.refused_phones?.unmonitored;
  if (unmonitored) made.push(fact("Not monitored", count(unmonitored, "phone")));
  if (service?.way_in?.address && service.way_in.held_for_ms !== null)
    made.push(fact("Address", service.way_in.address));
  if (service?.presence?.works_here)
    made.push(fact("Presence", `of ${count(service.presence.people, "person", "people")}`));
  if (service?.without_teams_account) made.push(fact("No account for Teams", list(service.without_teams_account)));
  if (service?.trunk) {
    const { calls, peers } = service.trunk;
    made.push(
      fact(
        "Trunk",
        `${count(calls, "call", "calls")}, ${peers.filter((peer) => peer.is_up).length} of ${peers.length} peers up`,
      ),
    );
  }
  if (voter) made.push(fact("Data", lag > LAG_USUAL ? `${count(lag, "entry", "entries")} behind` : "up to date"));
  made.push(
    fact("Version", says.version === latest ? build_version(says) : `${build_version(says)}, older than another node`),
  );
  made.push(fact("Uptime", duration(says.uptime_s)));
  return el("dl.facts", {}, ...made);
}

/**
 * After a drain: this machine, or not this one.
 * @param {Api.SeenNode} node
 * @param {Cluster} cluster
 */
function may_be_stopped(node, { drained }) {
  if (drained?.can_be_stopped === node.name) return el("p", {}, el("b", {}, "Can be stopped now."));
  return drained?.served_by === node.name
    ? el("p", {}, el("b", {}, "Must keep running:"), ` it serves the users of ${drained.can_be_stopped}.`)
    : null;
}

/**
 * @param {Api.SeenNode} node
 * @param {Cluster} cluster
 * @param {string} own
 * @param {string | undefined} latest
 */
function column(node, cluster, own, latest) {
  const [level, word] = state(node);
  const service = node.says?.service;
  const leads = node.says !== null && cluster.leader === node.id && !cluster.is_alone;
  const tags = [leads ? "leader" : "", node.name === own ? "this page" : ""].filter(Boolean);
  const heading = el(
    "h3",
    {},
    el("span.node-name", {}, machine_name(node)),
    ...tags.map((tag) => el("span.tag", {}, tag)),
  );
  const figures =
    service && !service.is_starting
      ? el(
          "p.figures",
          {},
          el(
            "span.figure",
            {},
            el("b", {}, service.sessions.toLocaleString("en")),
            service.sessions === 1 ? "session" : "sessions",
          ),
          el(
            "span.figure",
            {},
            el("b", {}, service.calls.toLocaleString("en")),
            service.calls === 1 ? "call" : "calls",
          ),
        )
      : null;
  const role = node.role === "data" ? null : el("p.quiet", {}, "Witness: gives the third vote and serves no users.");
  const ended = service?.drain_ended
    ? el(
        "p.quiet",
        {},
        `Its drain ended by itself ${ago(service.drain_ended.at_ms)}: ${sentence(service.drain_ended.why)}`,
      )
    : null;
  const card = cards.get(node.name) ?? el("article.node", { "data-node": node.name }, el("div.node-body"));
  cards.set(node.name, card);
  card.dataset.level = level;
  menu(card, cluster, node.name, own);
  fill(card.children[0], [
    heading,
    el("p.quiet.host", {}, machine_place(node)),
    el("p.state", {}, el("span.dot", { "aria-hidden": "true" }), word),
    figures,
    may_be_stopped(node, cluster),
    ended,
    role,
    node.says ? facts(node.says, node.lag ?? 0, latest) : null,
  ]);
  return card;
}

/**
 * @param {Cluster} cluster
 * @param {string} own
 * @param {Api.Verdict} health
 */
export function show(cluster, own, { calls, node_to_upgrade }) {
  const versions = cluster.nodes.flatMap((node) => node.says?.version ?? []);
  const latest = versions.sort((one, other) => one.localeCompare(other, "en", { numeric: true })).at(-1);
  fill(
    by("nodes"),
    cluster.nodes.map((node) => column(node, cluster, own, latest)),
  );
  const users = Math.max(0, ...cluster.nodes.map((node) => node.says?.service?.users?.count ?? 0));
  set_text(by("pair-figures"), `${count(users, "user")}, ${count(calls, "call")}`);
  set_text(
    by("pair-says"),
    node_to_upgrade ? `${node_to_upgrade} is drained: upgrade or restart it now.` : readiness(cluster),
  );
}

/**
 * Whether a switchover or an upgrade may begin, and why not.
 * @param {Cluster} cluster
 */
function readiness(cluster) {
  if (cluster.nodes.length === 1) return "";
  const { ready_for_switchover: switchover, ready_for_upgrade: upgrade } = cluster;
  if (switchover.is_so && upgrade.is_so) return "Ready for a switchover and for an upgrade.";
  const against = switchover.is_so ? upgrade.reasons : switchover.reasons;
  const what = switchover.is_so ? "Ready for a switchover, not for an upgrade" : "Not ready for a switchover";
  return sentence(`${what}: ${list(against)}`);
}
