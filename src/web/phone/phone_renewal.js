// Renews the sign-in of an open page after half of its time.
//
// For single sign-on the whole page visits the provider, because browsers keep its cookies from a frame. So that waits
// until the phone is idle. If the provider needs the person, the page warns in the last quarter of the time.

import { by, set_text } from "./dom.js";
import { shown } from "./phone_actions.js";
import { fetch_json, send } from "./phone_api.js";
import { connection, now_ms } from "./phone_events.js";
import { day_text, explain, t, time_text } from "./phone_language.js";
import { redraw } from "./phone_layout.js";
import * as sign_on from "./sign_on.js";

const RENEWAL = "/api/v1/phone/renewal";
/** The end of the sign-in for which this tab has already visited the provider. */
const TRIED = "lyncpin-phone-renewal";
const CHECK_MS_MAX = 60_000;

/** New settings may end a sign-in sooner, and they also end each connection. @type {ReturnType<typeof connection>} */
let checked_connection = null;
let next_check_ms = 0;
/** A visit to the provider waits until the phone is idle. */
let has_visit_due = false;

const is_idle = () =>
  connection() !== null &&
  shown.phone?.calls.length === 0 &&
  shown.phone.status !== "connecting" &&
  !by("dial-text").value &&
  !document.querySelector("dialog[open]");

async function check() {
  const { due_ms, ends_ms, needs_provider, login_hint } = await fetch_json(RENEWAL);
  const half_ms = ends_ms - due_ms;
  next_check_ms = Math.max(due_ms, now_ms() + Math.min(half_ms / 10, CHECK_MS_MAX));
  // It outlasts its end while the provider is down.
  const is_hidden = !needs_provider || now_ms() < ends_ms - half_ms / 2 || now_ms() > ends_ms;
  if (by("renewal").hidden !== is_hidden) redraw(() => (by("renewal").hidden = is_hidden));
  set_text(by("renewal-says"), t("renewal_due", { day: day_text(ends_ms), time: time_text(ends_ms) }));
  if (now_ms() < due_ms) return;
  if (!needs_provider) return void (await send("PUT", RENEWAL, {}));
  has_visit_due = sign_on.is_registered() && sessionStorage.getItem(TRIED) !== String(ends_ms);
  if (!has_visit_due || !is_idle()) return;
  has_visit_due = false;
  const url = await sign_on.begin_renewal();
  if (!is_idle()) {
    has_visit_due = true;
    return;
  }
  sessionStorage.setItem(TRIED, String(ends_ms));
  // The provider returns at once, with a code or an error (OpenID Connect Core §3.1.2.1).
  location.replace(`${url}&prompt=none${login_hint ? `&login_hint=${encodeURIComponent(login_hint)}` : ""}`);
}

/** Call it whenever the node sends its time. Browsers delay the timers of a hidden page. */
export function renew_if_due() {
  if (connection() === checked_connection && now_ms() < next_check_ms && !(has_visit_due && is_idle())) return;
  has_visit_due = false;
  checked_connection = connection();
  next_check_ms = now_ms() + CHECK_MS_MAX;
  // Err: the node or the provider does not answer.
  check().catch(() => {});
}

by("renew").addEventListener("click", () =>
  sign_on.begin_renewal().then(sign_on.visit, (error) => set_text(by("renewal-says"), explain(error))),
);
