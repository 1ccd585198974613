// Requests of the phone page to its node. The token is stored in this tab, or in the browser if the person wants to stay
// signed in.

const TOKEN = "lyncpin-phone";
/** The node sends an event or a keep-alive every five seconds. */
const SILENCE_MS = 12000;
const RETRY_MS = [300, 600, 1000, 2000];

/** The person is not signed in, or not any more. */
export class SignedOut extends Error {}

const token = () => sessionStorage.getItem(TOKEN) ?? localStorage.getItem(TOKEN);

export const is_known = () => token() !== null;

export function forget() {
  sessionStorage.removeItem(TOKEN);
  localStorage.removeItem(TOKEN);
}

/**
 * Without credentials: nothing but the token counts.
 * @param {string} path
 * @param {RequestInit} options
 */
async function fetched(path, options) {
  /** @type {Record<string, string>} */
  const headers = { "lyncpin-operator": "phone page", "content-type": "application/json" };
  const known = token();
  if (known !== null) headers.authorization = `Bearer ${known}`;
  const response = await fetch(path, { ...options, headers, credentials: "omit", cache: "no-store", redirect: "error" });
  if (response.ok) return response;
  const text = await response.text();
  let why = text || `the gateway answered ${response.status}`;
  try {
    why = JSON.parse(text).error ?? why;
  } catch {
    // It is a text.
  }
  throw response.status === 401 ? new SignedOut(why) : new Error(why);
}

/**
 * @template {keyof Api.Answers} Path
 * @param {Path} path
 * @param {string} query
 * @returns {Promise<Api.Answers[Path]>}
 */
export async function ask(path, query = "") {
  const response = await fetched(`${path}${query}`, { signal: AbortSignal.timeout(8000) });
  return response.json();
}

/**
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 */
export async function order(method, path, body) {
  const response = await fetched(path, { method, body: body && JSON.stringify(body) });
  return response.json();
}

/** @param {Api.PhoneCommand} command */
export const command = (command) => order("POST", "/api/v1/phone/command", command);

/**
 * @param {string} name
 * @param {string} password
 * @param {boolean} stays after the browser was closed
 */
export async function enter(name, password, stays) {
  forget();
  const signed_in = await order("POST", "/api/v1/phone/sign-in", { name, password });
  (stays ? localStorage : sessionStorage).setItem(TOKEN, signed_in.token);
}

/**
 * Follows the phone until the person is signed out, which is thrown. After a failure of the node, the next request goes to
 * the other one if both have this page's name.
 * @param {(phone: Api.PhoneView) => void} on_phone
 * @param {(is_live: boolean) => void} state
 * @returns {Promise<never>}
 */
export async function follow(on_phone, state) {
  for (let tries = 0; ; tries += 1) {
    const giving_up = new AbortController();
    // The browser may keep the page, and with it one of its six connections to the node.
    addEventListener("pagehide", () => giving_up.abort(), { signal: giving_up.signal });
    let watchdog = setTimeout(() => giving_up.abort(), SILENCE_MS);
    try {
      const response = await fetched("/api/v1/phone/events", { signal: giving_up.signal });
      if (!response.body) throw new TypeError("an answer without a stream");
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let rest = "";
      for (;;) {
        const { value, done } = await reader.read();
        if (done) break;
        clearTimeout(watchdog);
        watchdog = setTimeout(() => giving_up.abort(), SILENCE_MS);
        tries = 0;
        state(true);
        const blocks = (rest + value).split("\n\n");
        rest = blocks.pop() ?? "";
        for (const block of blocks) if (block.startsWith("data: ")) on_phone(JSON.parse(block.slice("data: ".length)));
      }
    } catch (why) {
      if (why instanceof SignedOut) throw why;
    } finally {
      clearTimeout(watchdog);
      giving_up.abort();
    }
    state(false);
    const pause_ms = RETRY_MS[Math.min(tries, RETRY_MS.length - 1)];
    await new Promise((done) => setTimeout(done, pause_ms));
  }
}
