// Follows the phone at one node, and leaves a node that is frozen, cut off or gone.

import { sleep, split_stream } from "./http.js";
import { SignedOut, nodes, request } from "./phone_api.js";
import * as tabs from "./phone_tabs.js";

/** A node that serves sends its time every second. */
const SILENCE_MS = 2500;
/** The longest wait for a slow network. */
const SILENCE_MAX_MS = 12000;
const RETRY_MS = [50, 300, 600, 1000];
const TIME = ": time ";
const DATA = "data: ";
const PEOPLE = `event: people\n${DATA}`;
const LAST_RESORT = ": last resort";
/** A node that serves alone may only be cut off. A node with a quorum gets this long to answer first. */
const LAST_RESORT_AFTER_MS = 1000;

/**
 * The stream of a node that serves. `time`: the last one received. `lost` is aborted at its end.
 * @typedef {{ node: string, time: string, lost: AbortSignal }} Connection
 */

/**
 * @typedef {object} Follower
 * @property {(phone: Api.PhoneView) => void} on_phone
 * @property {(people: Api.PeopleView) => void} on_people
 * @property {(is_live: boolean) => void} on_connection
 */

/** @type {Connection | null} */
let present = null;

/** Null: the page is looking for a node. */
export const connection = () => present;

/** The node's clock minus this computer's. */
let ahead_ms = 0;

/** The node's time in milliseconds since 1970, to about a second. */
export const now_ms = () => Date.now() + ahead_ms;

/**
 * Reads one node until it is lost. Ends at once if another node has served first.
 * @param {string} node
 * @param {number} timeout_ms until it must serve
 * @param {AbortController} round aborted when the chosen node is lost
 * @param {Follower} follower
 * @param {() => void} on_live
 */
async function read(node, timeout_ms, round, follower, on_live) {
  const controller = new AbortController();
  /** @type {Connection} */
  const own = { node, time: "", lost: AbortSignal.any([controller.signal, round.signal]) };
  let watchdog = setTimeout(() => controller.abort(), timeout_ms);
  let unshown = { phone: "", people: "" };
  const tries_others = nodes.others.length > 0;
  try {
    const response = await request(`${node}/api/v1/phone/events?people=true`, { signal: own.lost });
    for await (const block of split_stream(response, "\n\n")) {
      // The addresses of the others have only just arrived, with this answer.
      if (block === LAST_RESORT && !tries_others && nodes.others.length > 0) return;
      if (block === LAST_RESORT && tries_others) await sleep(LAST_RESORT_AFTER_MS);
      if ((present && present !== own) || tabs.may_rest()) return;
      if (block.startsWith(DATA)) unshown.phone = block.slice(DATA.length);
      if (block.startsWith(PEOPLE)) unshown.people = block.slice(PEOPLE.length);
      if (block.startsWith(TIME)) {
        own.time = block.slice(TIME.length);
        const seen_ms = Number(own.time.split(".")[1]) - Date.now();
        // Smaller differences are delays. The timers of calls would jump with them.
        if (Math.abs(seen_ms - ahead_ms) > SILENCE_MS) ahead_ms = seen_ms;
        clearTimeout(watchdog);
        watchdog = setTimeout(() => controller.abort(), SILENCE_MS);
        [present, nodes.present] = [own, node];
        on_live();
      }
      if (present !== own) continue;
      if (unshown.phone) follower.on_phone(JSON.parse(unshown.phone));
      if (unshown.people) follower.on_people(JSON.parse(unshown.people));
      unshown = { phone: "", people: "" };
    }
  } finally {
    clearTimeout(watchdog);
    controller.abort();
    if (present === own) {
      present = null;
      round.abort();
    }
  }
}

/**
 * Follows the phone until the person is signed out, and returns that refusal. It tries all addresses at once, because
 * it is not known which node is behind the page's own.
 * @param {Follower} follower
 */
export async function follow(follower) {
  for (let tries = 0; ; tries += 1) {
    while (tabs.may_rest()) await new Promise((resolve) => tabs.on_change(() => resolve(null), { once: true }));
    const round = new AbortController();
    // The browser may keep the page, and with it one of its six connections to the node.
    addEventListener("pagehide", () => round.abort(), { signal: round.signal });
    tabs.on_change(() => tabs.may_rest() && round.abort(), { signal: round.signal });
    const timeout_ms = Math.min(SILENCE_MS * Math.max(1, tries - 2), SILENCE_MAX_MS);
    let was_live = false;
    const on_live = () => {
      [tries, was_live] = [0, true];
      follower.on_connection(true);
    };
    const all = ["", ...nodes.others.filter((node) => node !== location.origin)];
    const ends = await Promise.allSettled(all.map((node) => read(node, timeout_ms, round, follower, on_live)));
    round.abort();
    // A node that is cut off may not know the sign-in, while another one has served.
    for (const end of ends)
      if (!was_live && end.status === "rejected" && end.reason instanceof SignedOut) return end.reason;
    if (!tabs.may_rest()) follower.on_connection(false);
    await sleep(RETRY_MS[Math.min(tries, RETRY_MS.length - 1)]);
  }
}
