// Ends a sign-in at the nodes, also if they cannot be reached at first. The page forgets its token at once, and this tab
// keeps a copy that serves only to end it.

import { fetch_without_credentials, sleep } from "./http.js";

const ENDING = "lyncpin-ending";
const TIMEOUT_MS = 4000;
const RETRY_MS = 2000;

/** @param {string | null} token */
export function begin(token) {
  if (token !== null) sessionStorage.setItem(ENDING, token);
}

/**
 * Resolves when a node has confirmed the end. Call it after `begin`, and when the page loads.
 * @param {string[]} urls of the sign-in, which are tried in turn
 * @param {() => void} on_failure
 * @returns {Promise<boolean>} whether there was a sign-in to end
 */
export async function finish(urls, on_failure) {
  const token = sessionStorage.getItem(ENDING);
  if (token === null) return false;
  for (let tries = 0; !(await has_ended(urls[tries % urls.length], token)); tries += 1) {
    on_failure();
    await sleep(RETRY_MS);
  }
  if (sessionStorage.getItem(ENDING) === token) sessionStorage.removeItem(ENDING);
  return true;
}

/**
 * @param {string} url
 * @param {string} token
 */
function has_ended(url, token) {
  const headers = { authorization: `Bearer ${token}` };
  return fetch_without_credentials(url, { method: "DELETE", headers, signal: AbortSignal.timeout(TIMEOUT_MS) }).then(
    (response) => response.ok || response.status === 401,
    () => false,
  );
}
