// Reads and stores the site's settings, and follows a version until the nodes use it.

import { fetch_json, send } from "./api.js";
import { NoConnection, Refused, sleep } from "./http.js";
import { count, list, sentence } from "./labels.js";

/** @typedef {Api.SettingsView} Settings */
/** @typedef {Api.Field} Field */
/** @typedef {Api.SettingsVersionView} Version */
/** @typedef {Api.SettingProblemView} Problem */
/** @typedef {{ level: "ok" | "warn" | "bad", text: string }} Outcome */

const RETRY_MS = 500;
/** Longer than a takeover, and than a node needs to apply a version. */
const OUTAGE_MAX_MS = 20000;
const ROLLOUT_MAX_MS = 120000;

/**
 * Repeats a request while its node applies settings, or until the balancer has left a failed node.
 * @template Answer
 * @param {() => Promise<Answer>} request must be harmless if it arrives twice
 */
export async function with_retries(request) {
  const deadline_ms = Date.now() + OUTAGE_MAX_MS;
  for (;;) {
    try {
      return await request();
    } catch (error) {
      const may_pass = error instanceof NoConnection || (error instanceof Refused && error.status === 503);
      if (!may_pass || Date.now() > deadline_ms) throw error;
    }
    await sleep(RETRY_MS);
  }
}

export const read_settings = () => with_retries(() => fetch_json("/api/v1/settings"));

/** With the pair's name if the pair has an address, else with this page's host. Null: it is off. */
export async function phone_page_address() {
  const settings = await read_settings().catch(() => null);
  /** @type {{ phone_page?: { listen?: string[] }, pair_address?: { ip?: string }, sip?: { fqdn?: string } } | undefined} */
  const sections = settings?.sections;
  const [listener] = sections?.phone_page?.listen ?? [];
  if (!listener) return null;
  const scheme = listener.startsWith("tcp:") ? "http" : "https";
  const name = sections?.pair_address?.ip && sections.sip?.fqdn;
  const host = name && !name.includes(":") ? name : location.hostname;
  return new URL(`${scheme}://${host}:${listener.split(":").at(-1)}/`).href;
}

export const read_versions = () => with_retries(() => fetch_json("/api/v1/settings/versions"));

/** @type {Field[] | undefined} */
let schema;
export const read_schema = async () => (schema ??= await with_retries(() => fetch_json("/api/v1/settings/schema")));

/**
 * @template [Answer=Api.SettingsChangedView]
 * @param {string} path below `/api/v1/settings`
 * @param {object} body
 * @returns {Promise<Answer>}
 */
export const post = (path, body) => with_retries(() => send("POST", `/api/v1/settings${path}`, JSON.stringify(body)));

/**
 * The reasons why a change was refused; none if the error is of another kind.
 * @param {unknown} error
 */
export const problems_of = (error) =>
  error instanceof Refused && "problems" in error.body ? /** @type {Problem[]} */ (error.body.problems) : [];

/**
 * Whether the node accepts the same change with `force`.
 * @param {Problem[]} problems
 */
export function can_be_forced(problems) {
  const faults = problems.filter(({ severity }) => severity === "fault");
  return faults.length > 0 && faults.every(({ rule }) => rule === "stops_service");
}

/**
 * Waits until every node uses a version. The level `bad` means that it was rolled back.
 * @param {number} version
 * @param {(text: string) => void} progress
 * @returns {Promise<Outcome>}
 */
export async function rollout(version, progress) {
  const saved = `Saved as version ${version}.`;
  let left_before = 0;
  for (let moved_ms = Date.now(); ; await sleep(RETRY_MS)) {
    const settings = await read_settings().catch(() => null);
    const later = settings && settings.version > version ? await read_versions().catch(() => null) : [];
    if (!settings || !later) return { level: "warn", text: `${saved} No node answers, so it may not be in use yet.` };
    const rollback = later.find((one) => one.version > version && one.is_rollback);
    if (rollback) return { level: "bad", text: sentence(`${rollback.author} ${rollback.comment}`) };
    const late = settings.nodes.filter((node) => (node.version ?? -1) < version);
    if (!late.length)
      return { level: "ok", text: `${saved} In use on ${list(settings.nodes.map(({ name }) => name))}.` };
    const left = late.reduce((sum, node) => sum + (node.sessions_to_move ?? 0), 0);
    if (left < left_before) moved_ms = Date.now();
    left_before = left;
    const limit_ms = late.every((node) => node.version === null || node.error) ? OUTAGE_MAX_MS : ROLLOUT_MAX_MS;
    if (Date.now() - moved_ms > limit_ms) return { level: "warn", text: [saved, ...late.map(node_state)].join(" ") };
    const moving = left > 0 ? `, ${count(left, "session")} left to move` : "";
    progress(`${saved} Applying it on ${list(late.map(({ name }) => name))}${moving} …`);
  }
}

/** @param {Api.NodeSettingsView} node */
export function node_state({ name, version, error }) {
  if (error) return sentence(`${name} cannot use the settings: ${error}`);
  return version === null
    ? `${name} does not answer. It gets the settings when it returns.`
    : `${name} uses version ${version}.`;
}
