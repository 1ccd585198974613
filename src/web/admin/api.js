// Requests to the node, and its event stream. The token is stored in this browser tab only.

import { fetch_without_credentials, refusal_of, sleep, split_stream } from "./http.js";

const TOKEN = "lyncpin-token";
/** The node sends an event or a keep-alive every three seconds. */
const SILENCE_MS = 10000;
const TIMEOUT_MS = 8000;
const RETRY_MAX_MS = 5000;

/** 401, or 429 without a time to come back at: the token is missing, wrong, or was guessed too often. */
export class Unauthorized extends Error {}

/** @param {string} token */
export function set_token(token) {
  sessionStorage.setItem(TOKEN, token);
}

const OPERATOR = "lyncpin-operator";

/** Forgets the token and the name that belongs to it. */
export function forget() {
  sessionStorage.removeItem(TOKEN);
  sessionStorage.removeItem(OPERATOR);
}

/** The name for the audit line. Empty: not known yet. */
export const operator = () => sessionStorage.getItem(OPERATOR) ?? "";

/** @param {string} name */
export function set_operator(name) {
  sessionStorage.setItem(OPERATOR, name);
}

export const token = () => sessionStorage.getItem(TOKEN);

export const has_token = () => token() !== null;

/** @param {Record<string, string>} more */
function headers(more) {
  return has_token() ? { ...more, authorization: `Bearer ${token()}` } : more;
}

/**
 * Throws unless the response is OK.
 * @param {string} path
 * @param {RequestInit} options
 */
async function request(path, options) {
  const response = await fetch_without_credentials(path, options);
  if (response.ok) return response;
  const refusal = await refusal_of(response);
  const is_locked_out = response.status === 429 && !response.headers.has("retry-after");
  throw response.status === 401 || is_locked_out ? new Unauthorized(refusal.message) : refusal;
}

/**
 * @template {keyof Api.Answers} Path
 * @param {Path} path
 * @param {string} query
 * @param {Record<string, string>} parts for the names in the path
 * @returns {Promise<Api.Answers[Path]>}
 */
export async function fetch_json(path, query = "", parts = {}) {
  const real = path.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(parts[name]));
  const response = await request(`${real}${query}`, { headers: headers({}), signal: AbortSignal.timeout(TIMEOUT_MS) });
  return response.json();
}

/**
 * An answer that is no JSON: the metrics, or a file. A file may take long.
 * @param {"/metrics" | "/api/v1/authority" | "/api/v1/backup" | "/api/v1/contacts.xlsx" | "/api/v1/history.csv" | "/api/v1/history/customers.csv" | "/api/v1/users.csv"} path
 */
export async function fetch_blob(path, query = "") {
  const response = await request(`${path}${query}`, { headers: headers({}) });
  return response.blob();
}

/**
 * Signs in at every node of the pair. This tab keeps the token, not the password.
 * @param {string} name
 * @param {string} password
 */
export async function sign_in(name, password) {
  const body = JSON.stringify({ name, password });
  const response = await request("/api/v1/sign-in", {
    method: "POST",
    headers: { "lyncpin-operator": "admin page" },
    body,
  });
  set_token((await response.json()).token);
}

/**
 * A request that changes something. It has no time-out, because it may take as long as users take to move.
 * @template [Answer=Api.Done]
 * @param {string} method
 * @param {string} path
 * @param {Blob | string} [body]
 * @returns {Promise<Answer>}
 */
export async function send(method, path, body) {
  const response = await request(path, { method, body, headers: headers(author()) });
  return response.json();
}

/** The operator's name, for the audit line. */
const author = () => ({ "lyncpin-operator": (operator() || "unnamed").replace(/[^\x20-\x7e]/g, "?") });

/**
 * An answer with one JSON object a line, as long as the node sends some.
 * @param {string} path
 * @param {object} body
 * @param {AbortSignal} signal
 */
export async function* stream_lines(path, body, signal) {
  const response = await request(path, {
    method: "POST",
    body: JSON.stringify(body),
    signal,
    headers: headers(author()),
  });
  // An empty line is a keep-alive.
  for await (const line of split_stream(response, "\n")) if (line.trim()) yield JSON.parse(line);
}

/** A hidden tab ends its stream after this time. */
const HIDDEN_MS = 10000;

/**
 * Ends a stream whose tab is left or hidden. A browser opens at most six connections to a node for all of its tabs, so the
 * seventh would wait until another one is closed.
 * @param {AbortController} stream
 */
function end_when_left(stream) {
  const options = { signal: stream.signal };
  addEventListener("pagehide", () => stream.abort(), options);
  /** @type {number | undefined} */
  let hidden;
  const on_visibility = () => {
    clearTimeout(hidden);
    if (document.hidden) hidden = setTimeout(() => stream.abort(), HIDDEN_MS);
  };
  document.addEventListener("visibilitychange", on_visibility, options);
}

/** Resolves when the tab is visible. */
const until_visible = () =>
  new Promise((done) => {
    if (!document.hidden) return done(null);
    document.addEventListener("visibilitychange", done, { once: true });
  });

/**
 * The fields of one event of the stream (WHATWG HTML, server-sent events).
 * @param {string} block
 */
function fields(block) {
  /** @type {{ data: string, [name: string]: string | undefined }} */
  const found = { data: "" };
  for (const line of block.split("\n")) {
    const at = line.indexOf(":");
    if (at > 0) found[line.slice(0, at)] = line.slice(at + 1).replace(/^ /, "");
  }
  return found;
}

/**
 * Follows the node until the page is left. `on_event` gets each event, `state` is called when the connection comes or goes; a
 * Unauthorized ends it and is thrown.
 * @param {(event: Api.Event) => void} on_event
 * @param {(state: "live" | "lost") => void} state
 */
export async function follow(on_event, state) {
  /** @type {string | null} */
  let last = null;
  let retry_ms = 1000;
  for (let tries = 0; ; tries += 1) {
    await until_visible();
    const controller = new AbortController();
    end_when_left(controller);
    let watchdog = setTimeout(() => controller.abort(), SILENCE_MS);
    try {
      /** @type {Record<string, string>} */
      const known = last === null ? {} : { "last-event-id": last };
      const response = await request("/api/v1/events", { headers: headers(known), signal: controller.signal });
      for await (const block of split_stream(response, "\n\n")) {
        clearTimeout(watchdog);
        watchdog = setTimeout(() => controller.abort(), SILENCE_MS);
        tries = 0;
        state("live");
        const { id, data, retry } = fields(block);
        if (retry) retry_ms = Math.min(Number(retry) || retry_ms, RETRY_MAX_MS);
        if (data) on_event(JSON.parse(data));
        if (id) last = id;
      }
    } catch (error) {
      if (error instanceof Unauthorized) throw error;
    } finally {
      clearTimeout(watchdog);
      controller.abort();
    }
    if (document.hidden) continue;
    state("lost");
    await sleep(Math.min(retry_ms * (1 + tries / 2), RETRY_MAX_MS));
  }
}
