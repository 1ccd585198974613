// Several tabs of one person. The oldest one leads: it shows the notifications.
//
// The others follow the phone only while they are visible, because a browser opens at most six connections to a node.

const changes = new EventTarget();
/** Without HTTPS there are no locks, and no notifications. @type {"undecided" | "leading" | "waiting"} */
let role = "undecided";

export const is_leading = () => role === "leading";

/** Whether this tab needs no events now. */
export const may_rest = () => role === "waiting" && document.hidden;

/**
 * Reports each change of the role or the visibility.
 * @param {() => void} listener
 * @param {AddEventListenerOptions} [options]
 */
export const on_change = (listener, options) => changes.addEventListener("change", listener, options);

const announce = () => changes.dispatchEvent(new Event("change"));

/**
 * Queues this tab for the lead.
 * @param {string} user
 * @param {AbortSignal} ended passes the lead on
 */
export function seek_lead(user, ended) {
  if (role !== "undecided" || !navigator.locks) return;
  role = "waiting";
  void navigator.locks.request(`lyncpin-phone ${user}`, async () => {
    if (ended.aborted) return;
    role = "leading";
    announce();
    await new Promise((resolve) => ended.addEventListener("abort", resolve));
    role = "waiting";
  });
}

document.addEventListener("visibilitychange", announce);
