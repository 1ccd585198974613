// Notifications for ringing calls, missed calls and voicemail. Only those of a service worker can have buttons.

import { by, set_text } from "./dom.js";
import { sleep } from "./http.js";
import { can, execute, shown } from "./phone_actions.js";
import { t } from "./phone_language.js";
import { dotted, message_origin, plain_number, route_text, who } from "./phone_people.js";
import { is_leading } from "./phone_tabs.js";

/** @typedef {{ user?: string, page: string, call?: string, crm_url?: string | null }} NotificationData */

const WORKER = "/page/phone_worker.js";
/** The page is drawn after this time, also if the browser has not accepted a notification yet. */
const ACCEPT_TIMEOUT_MS = 100;

/** Null: the browser has no workers or notifications, or does not trust the certificate. */
const worker = start_worker().catch(() => null);
/** The same, once it is active. @type {ServiceWorkerRegistration | null} */
let active = null;
/** Resolves when the browser has accepted all notifications so far. */
let showing = Promise.resolve();
/** @type {Api.PhoneCallView[]} */
let ringing = [];
/** What was shown for each ringing call. So a notification that the person has closed stays closed. @type {Map<string, string>} */
const announced = new Map();
/** @type {Notification[]} */
let open = [];
let is_outdated = false;
let is_updating = false;
/** The missed calls at the last look. Those from before the page was opened are not announced. @type {number | undefined} */
let missed_count;
/** The same for voicemail. @type {boolean | undefined} */
let had_voicemail;

async function start_worker() {
  if (!("Notification" in window)) return null;
  // The page's only Trusted Types policy. It can return no other address.
  const policy = Reflect.get(window, "trustedTypes")?.createPolicy("phone-worker", { createScriptURL: () => WORKER });
  const registration = await navigator.serviceWorker.register(policy?.createScriptURL("") ?? WORKER);
  const starting = registration.installing ?? registration.waiting;
  while (!registration.active)
    await new Promise((resolve) => starting?.addEventListener("statechange", resolve, { once: true }));
  active = registration;
  return registration;
}

/** @param {Api.PhoneCallView} call */
function options_of({ id, name, number, crm_url, route }) {
  const buttons = [
    { action: "answer", title: t("do_answer") },
    { action: "end", title: t("do_decline") },
  ];
  // In a browser without buttons, a click must lead to those of the page.
  const link = "maxActions" in Notification ? crm_url : null;
  return {
    tag: `${shown.phone?.user} ${id}`,
    body: dotted(name && plain_number(number), route_text(route), link && t("notification_crm")),
    lang: document.documentElement.lang,
    requireInteraction: true,
    actions: buttons.filter(({ action }) => can(action === "end" ? "decline" : action)),
    /** @type {NotificationData} */
    data: { user: shown.phone?.user, page: location.pathname, call: id, crm_url: link },
  };
}

/**
 * @param {string} title
 * @param {NotificationOptions} options
 */
function display(title, options) {
  const shown_now = active?.showNotification(title, options).catch(reportError);
  showing = showing.then(() => shown_now);
}

/** Await this before drawing. Otherwise the browser draws the page first, and the notification is late. */
export const accepted = () => Promise.race([showing, sleep(ACCEPT_TIMEOUT_MS)]);

/**
 * Chromium forgets a notification that it is still about to show when it lists them, and it can then not be closed.
 * @param {ServiceWorkerRegistration} registration
 * @param {GetNotificationOptions} [filter]
 */
async function listed(registration, filter) {
  let awaited;
  while (awaited !== showing) {
    awaited = showing;
    await awaited;
  }
  return registration.getNotifications(filter);
}

/** Does not wait, so a ringing call is also announced while older notifications close. */
function announce() {
  if (!active || Notification.permission !== "granted") return;
  for (const call of ringing) {
    const [title, options] = [t("is_calling", { who: who(call) }), options_of(call)];
    const content = JSON.stringify([title, options]);
    if (announced.get(call.id) === content) continue;
    announced.set(call.id, content);
    display(title, options);
  }
}

async function update() {
  const registration = await worker;
  if (!registration || Notification.permission !== "granted") return;
  announce();
  open = (await listed(registration)).filter(({ data }) => data.call && data.user === shown.phone?.user);
  for (const id of announced.keys()) if (!ringing.some((call) => call.id === id)) announced.delete(id);
  for (const one of open) if (!announced.has(one.data.call)) one.close();
}

/**
 * Shows these calls and no others. An update waits for the browser, so that closing cannot overtake showing.
 * @param {Api.PhoneCallView[]} calls
 */
export async function show(calls) {
  [ringing, is_outdated] = [calls, true];
  if (!is_leading()) return;
  announce();
  if (is_updating) return;
  is_updating = true;
  while (is_outdated) {
    is_outdated = false;
    await update().catch(reportError);
  }
  is_updating = false;
}

/**
 * Announces a further missed call. The notification closes when the person has looked at the list.
 * @param {Api.RecentCallView[]} missed newest first
 */
export async function show_missed(missed) {
  const before = missed_count ?? missed.length;
  missed_count = missed.length;
  const registration = await worker;
  if (!registration || Notification.permission !== "granted" || !is_leading() || missed.length === before) return;
  const tag = `${shown.phone?.user} missed`;
  if (missed.length > before) {
    const { message, route, result } = missed[0];
    const body = message ? dotted(message_origin(message), message.text) : route_text(route);
    const title = result === "unknown" ? "possibly_missed_call" : "missed_call";
    display(t(message ? "message_notification" : title, { who: who(missed[0]) }), {
      tag,
      body,
      data: { page: location.pathname },
    });
  }
  if (missed_count === 0) for (const one of await listed(registration, { tag })) one.close();
}

/** @param {boolean} has_voicemail */
export async function show_voicemail(has_voicemail) {
  const before = had_voicemail ?? has_voicemail;
  had_voicemail = has_voicemail;
  const registration = await worker;
  if (!registration || Notification.permission !== "granted" || !is_leading() || has_voicemail === before) return;
  const tag = `${shown.phone?.user} voicemail`;
  if (has_voicemail) display(t("voicemail"), { tag, data: { page: location.pathname } });
  else for (const one of await listed(registration, { tag })) one.close();
}

async function show_permission() {
  const permission = (await worker) ? Notification.permission : "unavailable";
  by("notify-part").hidden = permission !== "default";
  set_text(by("notify-says"), t(`notifications_${permission}`));
}

by("notify").addEventListener("click", async () => {
  await Notification.requestPermission();
  by("calls-part").focus();
  await Promise.all([show_permission(), show(ringing)]);
});

navigator.serviceWorker?.addEventListener("message", async ({ data: { action, call, user } }) => {
  if (!is_leading() || user !== shown.phone?.user) return;
  // A late click on Decline must not end a call that was answered at the phone.
  if (!ringing.some(({ id }) => id === call)) return;
  const failure = await execute({ do: action, call });
  // The person is looking at another window.
  if (failure) display(failure, { tag: "failure", data: { page: location.pathname } });
});

addEventListener("pagehide", () => {
  for (const one of open.values()) one.close();
});
addEventListener("focus", show_permission);
void show_permission();
