// Requests to the node, and its event stream. The token is stored in this browser tab only.

const TOKEN = "lyncpin-token";
/** The node sends an event or a keep-alive every three seconds. */
const SILENCE_MS = 10000;
const ANSWER_MS = 8000;
const RETRY_MAX_MS = 5000;

/** 401, or 429 without a time to come back at: the token is missing, wrong, or was guessed too often. */
export class NotLetIn extends Error {}

/** An answer that is not what was asked for, in the node's own words. */
export class Refused extends Error {
  /**
   * @param {number} status
   * @param {{ error: string }} body with more fields at some routes
   */
  constructor(status, body) {
    super(body.error);
    this.status = status;
    this.body = body;
  }
}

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

export const has_token = () => sessionStorage.getItem(TOKEN) !== null;

/** @param {Record<string, string>} more */
function headers(more) {
  const token = sessionStorage.getItem(TOKEN);
  return token === null ? more : { ...more, authorization: `Bearer ${token}` };
}

/**
 * @param {Response} response
 * @returns {Promise<{ error: string }>}
 */
async function problem_of(response) {
  const text = await response.text();
  try {
    const body = JSON.parse(text);
    if (body.error) return body;
  } catch {
    // It is a text.
  }
  return { error: text || `the node answered ${response.status}` };
}

/**
 * Without credentials: the browser's own box for a password stays away.
 * @param {string} path
 * @param {RequestInit} options
 */
async function fetched(path, options) {
  const response = await fetch(path, { ...options, credentials: "omit", cache: "no-store", redirect: "error" });
  if (response.ok) return response;
  const why = await problem_of(response);
  const is_locked_out = response.status === 429 && !response.headers.has("retry-after");
  throw response.status === 401 || is_locked_out ? new NotLetIn(why.error) : new Refused(response.status, why);
}

/**
 * @template {keyof Api.Answers} Path
 * @param {Path} path
 * @param {string} query
 * @param {Record<string, string>} parts for the names in the path
 * @returns {Promise<Api.Answers[Path]>}
 */
export async function ask(path, query = "", parts = {}) {
  const real = path.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(parts[name]));
  const response = await fetched(`${real}${query}`, { headers: headers({}), signal: AbortSignal.timeout(ANSWER_MS) });
  return response.json();
}

/**
 * An answer that is no JSON: the metrics, or a file. A file may take long.
 * @param {"/metrics" | "/api/v1/backup" | "/api/v1/history.csv"} path
 */
export async function ask_for_blob(path, query = "") {
  const response = await fetched(`${path}${query}`, { headers: headers({}) });
  return response.blob();
}

/**
 * Signs in at every node of the pair. This tab keeps the token, not the password.
 * @param {string} name
 * @param {string} password
 */
export async function enter(name, password) {
  const body = JSON.stringify({ name, password });
  const response = await fetched("/api/v1/sign-in", { method: "POST", headers: { "lyncpin-operator": "admin page" }, body });
  set_token((await response.json()).token);
}

/**
 * Something that changes the node. It may take as long as its users take to move.
 * @template [Answer=Api.Done]
 * @param {string} method
 * @param {string} path
 * @param {Blob | string} [body]
 * @returns {Promise<Answer>}
 */
export async function order(method, path, body) {
  const response = await fetched(path, { method, body, headers: headers(author()) });
  return response.json();
}

/** The operator's name, for the audit line. */
const author = () => ({ "lyncpin-operator": (operator() || "unnamed").replace(/[^\x20-\x7e]/g, "?") });

/**
 * An answer with one JSON object a line, as long as the node sends some.
 * @param {string} path
 * @param {object} wish
 * @param {AbortSignal} signal
 */
export async function* lines(path, wish, signal) {
  const response = await fetched(path, { method: "POST", body: JSON.stringify(wish), signal, headers: headers(author()) });
  if (!response.body) throw new TypeError("an answer without a stream");
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return;
    const whole = (rest + value).split("\n");
    rest = whole.pop() ?? "";
    // An empty line only shows that the node still answers.
    for (const line of whole) if (line.trim()) yield JSON.parse(line);
  }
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
  const look = () => {
    clearTimeout(hidden);
    if (document.hidden) hidden = setTimeout(() => stream.abort(), HIDDEN_MS);
  };
  document.addEventListener("visibilitychange", look, options);
}

/** Until the tab is looked at. */
const shown = () =>
  new Promise((done) => {
    if (!document.hidden) return done(null);
    document.addEventListener("visibilitychange", done, { once: true });
  });

/** @param {number} ms */
const pause = (ms) => new Promise((done) => setTimeout(done, ms));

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
 * NotLetIn ends it and is thrown.
 * @param {(event: Api.Event) => void} on_event
 * @param {(state: "live" | "lost") => void} state
 */
export async function follow(on_event, state) {
  /** @type {string | null} */
  let last = null;
  let retry_ms = 1000;
  for (let tries = 0; ; tries += 1) {
    await shown();
    const giving_up = new AbortController();
    end_when_left(giving_up);
    let watchdog = setTimeout(() => giving_up.abort(), SILENCE_MS);
    try {
      /** @type {Record<string, string>} */
      const known = last === null ? {} : { "last-event-id": last };
      const response = await fetched("/api/v1/events", { headers: headers(known), signal: giving_up.signal });
      if (!response.body) throw new TypeError("an answer without a stream");
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let rest = "";
      for (;;) {
        const { value, done } = await reader.read();
        if (done) break;
        clearTimeout(watchdog);
        watchdog = setTimeout(() => giving_up.abort(), SILENCE_MS);
        tries = 0;
        state("live");
        const blocks = (rest + value).split("\n\n");
        rest = blocks.pop() ?? "";
        for (const { id, data, retry } of blocks.map(fields)) {
          if (retry) retry_ms = Math.min(Number(retry) || retry_ms, RETRY_MAX_MS);
          if (data) on_event(JSON.parse(data));
          if (id) last = id;
        }
      }
    } catch (why) {
      if (why instanceof NotLetIn) throw why;
    } finally {
      clearTimeout(watchdog);
      giving_up.abort();
    }
    if (document.hidden) continue;
    state("lost");
    await pause(Math.min(retry_ms * (1 + tries / 2), RETRY_MAX_MS));
  }
}
