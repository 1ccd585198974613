// The service worker. It only handles clicks on notifications: it has no token and no cache, and sees no request.

/**
 * The compiler has the types of a page, which lack those of a worker.
 * @typedef {{ url: string, focus(): Promise<unknown>, postMessage(message: object): void }} OpenPage
 * @typedef {{ matchAll(options: object): Promise<OpenPage[]>, openWindow(url: string): Promise<unknown> }} OpenPages
 * @typedef {Event & { action: string, notification: Notification, waitUntil(work: Promise<unknown>): void }} Click
 */

/**
 * @param {string} action the button; empty for the notification itself
 * @param {import("./phone_notifications.js").NotificationData} data
 */
async function handle_click(action, { user, page, call, crm_url }) {
  /** @type {OpenPages} */
  const clients = Reflect.get(self, "clients");
  if (!action && crm_url) return clients.openWindow(crm_url);
  const all = await clients.matchAll({ type: "window", includeUncontrolled: true });
  const tabs = all.filter(({ url }) => new URL(url).pathname === page);
  if (tabs.length === 0) return clients.openWindow(page);
  if (!action) return tabs[0].focus();
  for (const tab of tabs) tab.postMessage({ action, call, user });
  return undefined;
}

addEventListener("notificationclick", (event) => {
  const click = /** @type {Click} */ (event);
  // After a look at the CRM, the person still needs the buttons.
  if (click.action || !click.notification.data.crm_url) click.notification.close();
  click.waitUntil(handle_click(click.action, click.notification.data));
});
