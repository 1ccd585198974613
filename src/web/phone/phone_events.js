// Follows the phone at one node, and leaves a node that is frozen, cut off or gone.
//
// After a power cut the stream only falls silent, as it does on a slow network. So the page keeps a silent stream, opens
// a further one, and uses the one that serves first. chaos/src/live/page_script.rs has the same logic.

import { sleep, split_stream } from "./http.js";
import { SignedOut, nodes, request } from "./phone_api.js";
import * as tabs from "./phone_tabs.js";

/**
 * A stream is overdue after this silence: the 500 ms between two heartbeats, and the time in which the virtual IP moves.
 * An earlier request would go to the dead machine, and TCP would repeat it only after a second.
 */
const PATIENCE_MS_MIN = 1150;
const PATIENCE_MS_MAX = 4000;
/** If an overdue stream was alive, the patience becomes this multiple of its silence. */
const PATIENCE_GROWTH = 1.5;
/** With each heartbeat. The patience halves in about six minutes. */
const PATIENCE_DECAY = 0.999;
/** A node may report for this long that it does not serve. */
const NOT_SERVING_MS = 2500;
/** An overdue stream is closed after this further silence. A longer one was a sleep of the tab. */
const OVERDUE_MS_MAX = 10000;
/** The pauses after requests that have failed. */
const RETRY_MS = [50, 100, 200, 400, 1000];
/** The waits for requests without an answer. Each request stays open for two of them. */
const WAIT_MS = [1400, 2500, 6000];
/** Smaller differences between the clocks are delays. The timers of calls would jump with them. */
const CLOCK_STEP_MS_MIN = 2500;
const TIME = ": time ";
const DATA = "data: ";
const PEOPLE = `event: people\n${DATA}`;
const NOT_SERVING = ": not serving";
const LAST_RESORT = ": last resort";
/** A node that serves alone may only be cut off. A node with a quorum gets this long to answer first. */
const LAST_RESORT_AFTER_MS = 1000;

/**
 * @typedef {object} Follower
 * @property {(phone: Api.PhoneView) => void} on_phone
 * @property {(people: Api.PeopleView) => void} on_people
 * @property {(is_live: boolean) => void} on_connection
 */

/** The stream that has served last, until it ends. @type {Stream | null} */
let present = null;
let patience_ms = PATIENCE_MS_MIN;
/** The node's clock minus this computer's. */
let ahead_ms = 0;
/** The callers of `connection_changed` that still wait. @type {((value: null) => void)[]} */
const waiting = [];

/** Null: the page is looking for a node. */
export const connection = () => (present?.is_overdue ? null : present);

/** Resolves when `connection` may have another result. */
export const connection_changed = () => new Promise((resolve) => waiting.push(resolve));

/** The node's time in milliseconds since 1970, to about a second. */
export const now_ms = () => Date.now() + ahead_ms;

function announce() {
  for (const resolve of waiting.splice(0)) resolve(null);
}

/**
 * The last pause is repeated.
 * @param {number[]} pauses
 * @param {number} nth
 */
const pause_ms = (pauses, nth) => pauses[Math.min(nth, pauses.length - 1)];

/**
 * One request for the events of a node.
 *
 *     opened ── a time ──▶ present ◀── a time ── overdue ── another stream serves ──▶ replaced
 *                             └───── silence ──────▶┘
 *
 * A replaced stream stays open until it sends again, because only that shows that the patience was too short.
 */
class Stream {
  /** The last one received. Empty: it has not served yet. */
  time = "";
  is_overdue = false;
  #closed = new AbortController();
  #lost = new AbortController();
  /** Aborted when it has ended or is replaced. */
  lost = this.#lost.signal;
  #heard_ms = performance.now();
  #served_ms = performance.now();
  #timer;

  /**
   * @param {string} node
   * @param {number} timeout_ms until it must serve
   */
  constructor(node, timeout_ms) {
    this.node = node;
    this.#timer = setTimeout(() => this.#closed.abort(), timeout_ms);
  }

  /**
   * Reads the stream to its end.
   * @param {AbortController} search aborted when any stream serves
   * @param {AbortSignal} resting
   * @param {Follower} follower
   */
  async read(search, resting, follower) {
    const { signal } = this.#closed;
    search.signal.addEventListener("abort", () => this.time || this.#closed.abort(), { signal });
    resting.addEventListener("abort", () => this.#closed.abort(), { signal });
    let unshown = { phone: "", people: "" };
    const tries_others = nodes.others.length > 0;
    try {
      const response = await request(`${this.node}/api/v1/phone/events?people=true`, { signal });
      for await (const block of split_stream(response, "\n\n", () => this.#hear())) {
        // The addresses of the others have only just arrived, with this answer.
        if (block === LAST_RESORT && !tries_others && nodes.others.length > 0) return;
        if (block === LAST_RESORT && tries_others) await sleep(LAST_RESORT_AFTER_MS);
        if (signal.aborted || this.lost.aborted || (present !== this && connection())) return;
        if (block === NOT_SERVING && performance.now() - this.#served_ms > NOT_SERVING_MS) return;
        if (block.startsWith(DATA)) unshown.phone = block.slice(DATA.length);
        if (block.startsWith(PEOPLE)) unshown.people = block.slice(PEOPLE.length);
        if (block.startsWith(TIME)) {
          this.#serve(block.slice(TIME.length));
          follower.on_connection(true);
        }
        if (present !== this) continue;
        if (unshown.phone) follower.on_phone(JSON.parse(unshown.phone));
        if (unshown.people) follower.on_people(JSON.parse(unshown.people));
        unshown = { phone: "", people: "" };
      }
    } finally {
      clearTimeout(this.#timer);
      this.#closed.abort();
      this.#lost.abort();
      if (present === this) present = null;
      announce();
    }
  }

  /** Any bytes count, because a long event holds the heartbeats up on a slow network. */
  #hear() {
    const silent_ms = performance.now() - this.#heard_ms;
    this.#heard_ms += silent_ms;
    if (!this.time) return;
    if (silent_ms > patience_ms && silent_ms < OVERDUE_MS_MAX)
      patience_ms = Math.min(silent_ms * PATIENCE_GROWTH, PATIENCE_MS_MAX);
    this.#watch();
  }

  /** When a tab wakes, its timers may run before it reads its streams. So the second timer starts after the first. */
  #watch() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#timer = setTimeout(() => this.#closed.abort(), OVERDUE_MS_MAX);
      this.is_overdue = true;
      announce();
    }, patience_ms);
  }

  /** @param {string} time */
  #serve(time) {
    const seen_ms = Number(time.split(".")[1]) - Date.now();
    if (Math.abs(seen_ms - ahead_ms) > CLOCK_STEP_MS_MIN) ahead_ms = seen_ms;
    patience_ms = Math.max(patience_ms * PATIENCE_DECAY, PATIENCE_MS_MIN);
    [this.time, this.is_overdue, this.#served_ms] = [time, false, performance.now()];
    if (present && present !== this) present.#lost.abort();
    [present, nodes.present] = [this, this.node];
    this.#watch();
    announce();
  }
}

/**
 * Opens streams until one serves, which may be the overdue one. It tries all addresses at once, because it is not known
 * which node is behind the page's own. Returns the refusal if the person is signed out.
 * @param {AbortSignal} resting
 * @param {Follower} follower
 */
async function find_node(resting, follower) {
  const search = new AbortController();
  const is_over = () => connection() !== null || resting.aborted || search.signal.aborted;
  const over = (async () => {
    while (!is_over()) await connection_changed();
    search.abort();
  })();
  for (let [failures, waits] = [0, 0]; !is_over();) {
    const wait_ms = pause_ms(WAIT_MS, waits);
    const all = ["", ...nodes.others.filter((node) => node !== location.origin)];
    const streams = all.map((node) => new Stream(node, wait_ms + pause_ms(WAIT_MS, waits + 1)));
    const failed = Promise.allSettled(streams.map((stream) => stream.read(search, resting, follower))).then((ends) => {
      // A node that is cut off may not know the sign-in. So a refusal counts only if no other node has served.
      for (const end of ends)
        if (end.status === "rejected" && end.reason instanceof SignedOut) search.abort(end.reason);
      announce();
      return true;
    });
    const has_failed = await Promise.race([over, failed, sleep(wait_ms)]);
    if (is_over()) break;
    follower.on_connection(false);
    if (has_failed) await Promise.race([over, sleep(pause_ms(RETRY_MS, ++failures))]);
    else waits += 1;
  }
  search.abort();
  return search.signal.reason instanceof SignedOut ? search.signal.reason : null;
}

/**
 * Follows the phone until the person is signed out, and returns that refusal.
 * @param {Follower} follower
 */
export async function follow(follower) {
  for (;;) {
    while (tabs.may_rest()) await new Promise((resolve) => tabs.on_change(() => resolve(null), { once: true }));
    const rest = new AbortController();
    const { signal } = rest;
    // The browser may keep the page, and with it one of its six connections to the node.
    addEventListener("pagehide", () => rest.abort(), { signal });
    tabs.on_change(() => tabs.may_rest() && rest.abort(), { signal });
    while (!signal.aborted) {
      const refusal = await find_node(signal, follower);
      if (refusal) {
        rest.abort();
        return refusal;
      }
      while (connection()) await connection_changed();
      if (present && !signal.aborted) continue;
      if (!tabs.may_rest()) follower.on_connection(false);
      await sleep(RETRY_MS[0]);
    }
  }
}
