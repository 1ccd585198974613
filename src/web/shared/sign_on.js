// Single sign-on, for both pages: the way to the provider, and back.

import { fetch_without_credentials, refusal_of } from "./http.js";

const PENDING = "lyncpin-sign-on";
/**
 * Set after a sign-out or a refusal. The provider would otherwise sign the same account in without a question.
 * It is a cookie, because both pages share those although their ports differ.
 */
const ASKS_AGAIN = "lyncpin-sign-on-asks-again";
/** The phone page's address at the last sign-in. The provider may not return to another one. */
const REGISTERED = "lyncpin-sign-on-page";
const own_page = location.origin + location.pathname;

/** @typedef {"/api/v1/sign-on" | "/api/v1/phone/sign-on"} Route */

/**
 * @param {string} method
 * @param {Route} route
 * @param {object} [body]
 */
async function send(method, route, body) {
  const headers = { "lyncpin-operator": "page" };
  const response = await fetch_without_credentials(route, { method, headers, body: JSON.stringify(body) });
  if (!response.ok) throw await refusal_of(response);
  return response.json();
}

/**
 * A node that does not answer offers only passwords.
 * @param {Route} route
 * @returns {Promise<Api.WaysView>}
 */
export const ways = (route) => send("GET", route).catch(() => ({ has_provider: false, accepts_passwords: true }));

/**
 * Returns the provider's address. Only this tab can finish the sign-in.
 * @param {Route} route
 * @param {{ page: string, stays?: boolean, is_renewal?: boolean }} pending
 */
async function begin(route, pending) {
  /** @type {Api.SignOnView} */
  const { url, secret } = await send("POST", route, { page: pending.page });
  sessionStorage.setItem(PENDING, JSON.stringify({ ...pending, secret, hash: location.hash }));
  return url;
}

/** @param {string} url */
export const visit = (url) => location.assign(document.cookie.includes(ASKS_AGAIN) ? `${url}&prompt=login` : url);

/**
 * Leaves for the provider.
 * @param {Route} route
 * @param {boolean} stays is returned by `complete`
 */
export const leave = async (route, stays) => visit(await begin(route, { page: own_page, stays }));

/** Whether the provider is known to return to the phone page. */
export const is_registered = () => localStorage.getItem(REGISTERED) !== null;

/** Returns the provider's address for a renewal of the phone page's sign-in. */
export const begin_renewal = () =>
  begin("/api/v1/phone/sign-on", { page: localStorage.getItem(REGISTERED) ?? own_page, is_renewal: true });

/** Lets the next person at this browser choose an account. */
export function ask_again(for_s = 365 * 86_400) {
  // biome-ignore lint/suspicious/noDocumentCookie: The Cookie Store API needs TLS and a recent browser.
  document.cookie = `${ASKS_AGAIN}=yes; path=/; samesite=strict; max-age=${for_s}`;
}

/**
 * Finishes the sign-in if the browser has just returned from the provider.
 * @param {Route} route
 * @param {(returned: object) => Promise<unknown>} [renew] finishes a renewal, which gives no new token
 * @returns {Promise<{ token: string, stays: boolean } | null>}
 */
export async function complete(route, renew) {
  const query = new URLSearchParams(location.search);
  if (!query.has("state")) return null;
  const { secret = "", stays = false, hash = "", is_renewal } = JSON.parse(sessionStorage.getItem(PENDING) ?? "{}");
  // A reload must not send the code again, because the provider would revoke it.
  sessionStorage.removeItem(PENDING);
  history.replaceState(null, "", location.pathname);
  if (hash) location.replace(hash);
  // The query of a link that this tab has not asked for is not shown.
  if (!secret) return null;
  const returned = { page: own_page, secret, code: query.get("code"), state: query.get("state") };
  if (route === "/api/v1/phone/sign-on") localStorage.setItem(REGISTERED, own_page);
  if (is_renewal) {
    // After a failure the sign-in continues, and the page warns before its end.
    if (returned.code)
      await renew?.(returned).then(
        () => ask_again(0),
        () => ask_again(),
      );
    return null;
  }
  ask_again();
  if (query.has("error")) throw new Error(query.get("error_description") ?? query.get("error") ?? "");
  const { token } = await send("PUT", route, returned);
  ask_again(0);
  return { token, stays };
}
