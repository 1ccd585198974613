// Requests of the phone page to its node. The token is stored in this tab, or in the browser if the person wants to stay
// signed in.

import { Refused, fetch_without_credentials, refusal_of } from "./http.js";

const TOKEN = "lyncpin-phone";
/** Time-out of a request that is no command. */
const TIMEOUT_MS = 8000;

/** The person is not signed in, or not any more. */
export class SignedOut extends Refused {}

/**
 * Where requests go. `present`: the node that sends the events; empty for the address of this page. `others`: the address of
 * each node, if they are configured.
 * @type {{ present: string, others: string[] }}
 */
export const nodes = { present: "", others: [] };

export const token = () => sessionStorage.getItem(TOKEN) ?? localStorage.getItem(TOKEN);

/**
 * @param {string} token
 * @param {boolean} stays after the browser was closed
 */
export const remember = (token, stays) => (stays ? localStorage : sessionStorage).setItem(TOKEN, token);

export function forget() {
  sessionStorage.removeItem(TOKEN);
  localStorage.removeItem(TOKEN);
}

/**
 * Sends the token. Throws unless the response is OK.
 * @param {string} url
 * @param {Omit<RequestInit, "headers"> & { headers?: Record<string, string> }} options
 */
export async function request(url, options) {
  /** @type {Record<string, string>} */
  const headers = { "content-type": "application/json", ...options.headers };
  const known = token();
  if (known !== null) headers.authorization = `Bearer ${known}`;
  const response = await fetch_without_credentials(url, { ...options, headers });
  nodes.others = response.headers.get("lyncpin-nodes")?.split(" ") ?? nodes.others;
  if (response.ok) return response;
  const refusal = await refusal_of(response);
  throw response.status === 401 ? new SignedOut(refusal.status, refusal.body) : refusal;
}

/**
 * @template {keyof Api.Answers} Path
 * @param {Path} path
 * @param {string} query
 * @returns {Promise<Api.Answers[Path]>}
 */
export async function fetch_json(path, query = "") {
  const response = await request(`${nodes.present}${path}${query}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  return response.json();
}

/**
 * Sends a change that is no command of the phone, and returns the answer.
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 */
export async function send(method, path, body) {
  const options = { method, body: JSON.stringify(body), signal: AbortSignal.timeout(TIMEOUT_MS) };
  return (await request(`${nodes.present}${path}`, options)).json();
}

/**
 * @param {string} name
 * @param {string} password
 * @param {boolean} stays after the browser was closed
 */
export async function sign_in(name, password, stays) {
  forget();
  const [headers, body] = [{ "lyncpin-operator": "phone page" }, JSON.stringify({ name, password })];
  const response = await request("/api/v1/phone/sign-in", { method: "POST", headers, body });
  remember((await response.json()).token, stays);
}
