// The settings of the node that served the page: its versions, log level and certificates, and a backup.

import * as actions from "./actions.js";
import { fetch_blob, fetch_json } from "./api.js";
import { by, el, fill, save, set_text } from "./dom.js";
import { Refused } from "./http.js";
import { ago, build_version, count, duration, error_text } from "./labels.js";
import * as restore from "./restore.js";
import * as views from "./views.js";

const DAY_S = 86400;
/** A certificate that expires earlier than this is marked. */
const SOON_S = 30 * DAY_S;
/** A nightly backup that is older than this is marked. */
const BACKUP_LATE_MS = (DAY_S + 3600) * 1000;

/** @type {Record<string, string>} */
const USES = {
  sip: "Clients (SIP)",
  cluster: "Between the nodes",
  admin: "This page and the API",
  phone_page: "Phone page",
  teams: "Microsoft Teams",
};

const date = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "long", year: "numeric" });

/**
 * @param {string} name
 * @param {Array<Node | string | null>} value
 */
const fact = (name, ...value) => el("div", {}, el("dt", {}, name), el("dd", {}, ...value));

/** @param {Api.NodeView} node */
function own(node) {
  const { voter, service } = node;
  return [
    fact("Name", node.name),
    fact("Version", build_version(node)),
    voter
      ? fact(
          "Feature level",
          voter.feature_level < node.feature_level_max
            ? `${voter.feature_level}, this version supports ${node.feature_level_max}`
            : `${voter.feature_level}`,
        )
      : null,
    voter ? fact("Data", `${(voter.disk_bytes / 1e6).toFixed(1)} MB on disk`) : null,
    service?.users ? fact("Users", count(service.users.count, "user")) : null,
    fact("Uptime", duration(node.uptime_s)),
  ];
}

/**
 * The name of a filter in the list. One that was set by a command is shown as it is.
 * @param {string} filter
 */
const level_name = (filter) => [...by("log-filter").options].find(({ value }) => value === filter)?.text ?? filter;

/** @param {Api.LogLevelView | null} log */
function level(log) {
  if (!log) return [fact("Level", "This process writes no log of its own.")];
  const back =
    log.returns_in_s === null
      ? "until it is changed or the node is restarted"
      : `for another ${duration(log.returns_in_s)}`;
  const is_changed = log.filter !== log.configured;
  return [
    fact("Level", level_name(log.filter), is_changed ? `, ${back}` : null),
    is_changed ? fact("Configured", level_name(log.configured)) : null,
  ];
}

/** @param {Api.LogLevelView | null} log */
function show_log(log) {
  fill(by("log"), level(log));
  by("log-form").hidden = log === null;
  by("log-restore").hidden = log === null || log.filter === log.configured;
}

/**
 * Explains another log level, and sets it if that is confirmed.
 * @param {string | null} filter null: the configured one
 * @param {() => Api.NodeView | null} node
 */
function change_level(filter, node) {
  const { value, selectedOptions } = by("log-for");
  const name = node()?.name ?? "this node";
  const length = value
    ? `For ${selectedOptions[0].text}, then as configured.`
    : "Until it is changed again or the node is restarted.";
  const change = { filter, for_s: filter !== null && value ? Number(value) : null };
  const choice = {
    id: "log-change",
    method: "PUT",
    path: "/api/v1/log-level",
    button: "Change",
    title: filter === null ? `Let ${name} log as configured?` : `Set the log of ${name} to "${level_name(filter)}"?`,
    says: filter === null ? [] : [{ text: length }, { text: "Levels with details write many lines." }],
    body: JSON.stringify(change),
    done: `The log level of ${name} was changed.`,
  };
  actions.open(choice, () => void read(node));
}

/**
 * The certificates in use, out of the metrics.
 * @param {string} metrics
 */
function certificates(metrics) {
  const found = [...metrics.matchAll(/^lyncpin_certificate_expiry_seconds\{use="([^"]*)"\} (-?\d+)/gm)];
  const made = found.map(([, use, seconds]) => {
    const left = Number(seconds);
    const expires = date.format(Date.now() + left * 1000);
    const [state, words] =
      left < 0
        ? ["bad", `expired on ${expires}`]
        : [left < SOON_S ? "warn" : "ok", `valid until ${expires}, ${count(Math.floor(left / DAY_S), "day")}`];
    const remedy =
      state === "ok" ? null : el("p.why", {}, "Replace the certificate's file. The node loads it within seconds.");
    return fact(USES[use] ?? use, el("span.mark", { "data-level": state }, words), remedy);
  });
  return made.length ? made : [fact("In use", "none: no listener of this node uses TLS")];
}

/** @param {() => Api.NodeView | null} node */
async function read(node) {
  const known = node();
  if (known) fill(by("own"), own(known));
  try {
    fill(by("certificates"), certificates(await (await fetch_blob("/metrics")).text()));
    show_log(await fetch_json("/api/v1/log-level"));
  } catch (error) {
    // Another failure is a lost connection, which the head of the page shows.
    if (error instanceof Refused && error.status === 409) show_log(null);
  }
}

async function back_up() {
  by("backup").disabled = true;
  by("backup-outcome").dataset.level = "busy";
  set_text(by("backup-outcome"), "Creating the backup …");
  try {
    const name = `lyncpin-${new Date().toISOString().slice(0, 16).replace(/[-:]/g, "")}.backup`;
    save(await fetch_blob("/api/v1/backup"), name);
    by("backup-outcome").dataset.level = "ok";
    set_text(by("backup-outcome"), `The browser saves it as ${name}. Keep it where only administrators can read it.`);
  } catch (error) {
    by("backup-outcome").dataset.level = "bad";
    set_text(by("backup-outcome"), error_text(error, "The backup failed"));
  }
  by("backup").disabled = false;
}

/** @type {import("./verdict.js").Cluster | null} */
let pair = null;

/**
 * The age of a node's newest nightly backup.
 * @param {string} name
 * @param {Api.BackupView | null | undefined} backup
 */
function newest_backup(name, backup) {
  if (!backup) return fact(name, "writes no nightly backups");
  const { newest_at_ms, files, folder } = backup;
  if (newest_at_ms === null) return fact(name, "none yet; the first is written tonight to ", el("code", {}, folder));
  const state = Date.now() - newest_at_ms < BACKUP_LATE_MS ? "ok" : "warn";
  return fact(
    name,
    el("span.mark", { "data-level": state }, `newest written ${ago(newest_at_ms)}`),
    `, ${count(files, "file")} in `,
    el("code", {}, folder),
  );
}

/**
 * The backups of each node that has files of its own, and a button to read those files.
 * @param {import("./verdict.js").Cluster} cluster
 */
export function show(cluster) {
  pair = cluster;
  const nodes = cluster.nodes.filter((node) => node.says?.service);
  fill(
    by("backups"),
    nodes.map(({ name, says }) => newest_backup(name, says?.service?.backup)),
  );
  fill(
    by("reloads"),
    nodes.map(({ name }) => el("button", { type: "button", "data-node": name }, `Reload ${name} …`)),
  );
}

/** @param {string} name */
function reload(name) {
  const path = pair?.is_alone ? "/api/v1/reload" : `/api/v1/nodes/${encodeURIComponent(name)}/reload`;
  const says = [
    {
      text: `${name} reads its users file and its certificates. If one of them is faulty, the last good one stays in use and the fault is shown.`,
    },
    { text: "Sessions and calls continue." },
  ];
  actions.open(
    { id: "reload", method: "POST", path, button: "Reload", title: `Reload the files of ${name}?`, says },
    () => {},
  );
}

/** @param {() => Api.NodeView | null} node as it was read last */
export function begin(node) {
  views.on_open("settings", () => void read(node));
  by("backup").addEventListener("click", back_up);
  restore.begin();
  by("log-form").addEventListener("submit", (event) => {
    event.preventDefault();
    change_level(by("log-filter").value.trim(), node);
  });
  by("log-restore").addEventListener("click", () => change_level(null, node));
  by("reloads").addEventListener("click", (event) => {
    const name = event.target instanceof HTMLElement ? event.target.dataset.node : undefined;
    if (name) reload(name);
  });
}
