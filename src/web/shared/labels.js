// Plain words for the names in the API.

import { NoConnection } from "./http.js";

/** @type {Record<string, string>} */
const CALLS = {
  connected: "talking",
  alerting: "ringing",
  hold: "on hold",
  initiated: "dialling",
  queued: "queued",
  fail: "failed",
  null: "cleared",
};

/** @type {Record<string, string>} */
const REASONS = {
  no_client_license: "This user may not sign in.",
  station_in_use_by_another_user: "Another user is signed in at this phone.",
  phone_has_new_person: "This phone has a new person, so this user may have left.",
  line_unknown: "No user has this line.",
  line_not_allowed: "This line is not one of the user's.",
  user_unknown: "This user is not in the user list.",
  user_ambiguous: "More than one entry fits this user.",
  system_unknown: "No link leads to this user's phone system.",
  bad_request: "The request was not a sign-in for remote call control.",
};

/** @type {Record<string, string>} */
const CLIENTS = {
  lcs2005: "LCS 2005",
  ocs2007: "OCS 2007",
  ocs2007r2: "OCS 2007 R2",
  lync2010: "Lync 2010",
  lync2013: "Lync 2013",
  sfb2015: "Skype for Business",
  phone_page: "phone page",
  generic: "other client",
};

/** @type {Record<Api.UserSource, string>} */
const SOURCES = { entered: "added or imported", file: "users file", active_directory: "Active Directory" };

/** @param {Api.UserSource} source */
export const source_word = (source) => SOURCES[source];

/**
 * `sip:alice@contoso.com` without its scheme.
 * @param {string} user
 */
export const address = (user) => user.replace(/^sips?:/, "");

/** @param {Api.SeenNode} node */
export const machine_name = (node) => (node.role === "witness" ? "witness" : node.name);

/**
 * Its host name and address, as far as they are known.
 * @param {Api.SeenNode} node
 */
export const machine_place = (node) => [node.says?.host, node.address].filter(Boolean).join(", ");

/**
 * Whether the node has generated this address, for a person without one.
 * @param {string} user
 */
export const is_generated = (user) => user.endsWith("@lyncpin.invalid");

/**
 * The name, or else the address. A generated address means nothing to people.
 * @param {{ user: string, name?: string, device?: string }} person
 */
export function person_name({ user, name, device }) {
  if (name || !is_generated(user)) return name || address(user);
  return device ? `Phone ${device}` : "No name";
}

/** @param {Api.PhoneSystemView} of */
export const system_words = ({ system, links }) => system ?? links.join(", ");

/** @param {{ reason: string, cause?: string }} refusal */
export const refusal_words = ({ reason, cause }) => (cause ? sentence(cause) : reason_words(reason));

/**
 * "+14255550101, ext. 5101"; any other line as it is written.
 * @param {string} line
 */
export const line_words = (line) =>
  line.replace(/^tel:([+\d]+)(?:;ext=(\d+))?$/, (_, number, ext) => (ext ? `${number}, ext. ${ext}` : number));

/** @type {Record<Api.Availability, string>} */
const PRESENCES = {
  available: "Available",
  busy: "Busy",
  do_not_disturb: "Do not disturb",
  be_right_back: "Be right back",
  away: "Away",
  offline: "Offline",
};

/**
 * A person's presence in Lync; empty if it is not known.
 * @param {Api.ShownPresenceView | null} presence
 */
export const presence_words = (presence) => (presence ? presence.text || PRESENCES[presence.availability] : "");

/** @param {string} state */
export const call_word = (state) => CALLS[state] ?? state;
/** @param {string} name */
export const client_word = (name) => CLIENTS[name] ?? name;
/** @param {string} reason */
export const reason_words = (reason) => REASONS[reason] ?? `${reason.replaceAll("_", " ")}.`;

/**
 * "1 session", "2 sessions".
 * @param {number} number
 * @param {string} one
 */
export function count(number, one, many = `${one}s`) {
  return `${number.toLocaleString("en")} ${number === 1 ? one : many}`;
}

/**
 * Begins as a sentence does, unless with the name of a thing ("node2", "users.csv"), and ends as one.
 * @param {string} text
 */
export function sentence(text) {
  const begun = /^\S*([\d@:]|\.\w)/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);
  return /[.!?]$/.test(begun) ? begun : `${begun}.`;
}

/**
 * The text of a caught error. The consequence is left out if the connection was lost, because it is not known then.
 * @param {unknown} error
 * @param {string} [consequence] such as "Not saved"
 */
export function error_text(error, consequence) {
  const text = sentence(error instanceof Error ? error.message : `${error}`);
  return consequence && !(error instanceof NoConnection) ? `${consequence}: ${text}` : text;
}

/**
 * "0.9.0+3028f06", as `--version` prints it.
 * @param {Api.NodeView} node
 */
export const build_version = ({ version, commit }) => `${version}+${commit}`;

/**
 * "a", "a and b", "a, b and c".
 * @param {string[]} words
 */
export function list(words) {
  return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`;
}

/** @type {Array<[size: number, name: string]>} */
const STEPS = [
  [86400, "day"],
  [3600, "hour"],
  [60, "minute"],
  [1, "second"],
];

/**
 * "3 hours".
 * @param {number} seconds
 */
export function duration(seconds) {
  const [size, name] = STEPS.find(([size]) => seconds >= size) ?? [1, "second"];
  return count(Math.floor(seconds / size), name);
}

/**
 * "41 ms", "1.3 s".
 * @param {number} ms
 */
export function gap(ms) {
  return ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(ms < 10000 ? 1 : 0)} s`;
}

const clock = new Intl.DateTimeFormat("en-GB", {
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  hour12: false,
});
const day = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });

/**
 * "03:12:40", and the day if it was not today.
 * @param {number} at_ms
 */
export function moment(at_ms) {
  const at = new Date(at_ms);
  const is_today = at.toDateString() === new Date().toDateString();
  return is_today ? clock.format(at) : `${day.format(at)}, ${clock.format(at)}`;
}

/**
 * The same without its seconds.
 * @param {number} at_ms
 */
export const minute = (at_ms) => moment(at_ms).slice(0, -3);

/**
 * "just now", "5 minutes ago".
 * @param {number} at_ms
 */
export function ago(at_ms) {
  const seconds = (Date.now() - at_ms) / 1000;
  return seconds < 5 ? "just now" : `${duration(seconds)} ago`;
}
