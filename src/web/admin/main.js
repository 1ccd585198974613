// Builds the page: reads the current state, follows changes, and shows when the connection to the node is lost.

import * as accounts from "./accounts.js";
import * as crm_tokens from "./crm_tokens.js";
import * as actions from "./actions.js";
import { Unauthorized, fetch_json, follow } from "./api.js";
import * as phone_book from "./phone_book.js";
import { by, ignore_double_clicks, set_text } from "./dom.js";
import * as guide from "./guide.js";
import * as help from "./help.js";
import * as icons from "./icons.js";
import { Refused } from "./http.js";
import * as history from "./history.js";
import * as machines from "./machines.js";
import { offer_showing_passwords } from "./new_password.js";
import * as own_password from "./own_password.js";
import * as pair from "./pair.js";
import * as setting_topics from "./setting_topics.js";
import * as settings from "./settings.js";
import * as signed_in from "./signed_in.js";
import * as sign_in from "./sign_in.js";
import * as systems from "./systems.js";
import * as recent from "./recent.js";
import * as refused from "./refusals.js";
import * as rehearsal from "./rehearsal.js";
import * as users from "./users.js";
import * as verdict from "./verdict.js";
import * as views from "./views.js";
import * as webhooks from "./webhooks.js";
import { duration, moment } from "./labels.js";

/** @import { Cluster } from "./verdict.js" */

/** Figures that are no event are read this often, and changes are gathered for the same time. */
const READ_MS = 3000;
const GATHER_MS = 150;
const NOT_AT_WITNESS = /** @type {const} */ ([
  "users-link",
  "phone-book-link",
  "systems-link",
  "webhooks-link",
  "guide-link",
  "settings-topics",
  "history-settings",
  "customers-section",
]);

/** @typedef {{ node: Api.NodeView, cluster: Cluster, health: Api.Verdict, links: Api.LinkView[], refusals: Api.RefusalView[], at_ms: number }} Seen */

/** @type {Seen | null} */
let seen = null;
/** @type {number | null} */
let lost_at_ms = null;
/** @type {number | undefined} */
let reading;

/**
 * Null where the node has none: a single node has no pair.
 * @param {unknown} error
 */
const or_none = (error) => {
  if (error instanceof Refused && error.status === 404) return null;
  throw error;
};

async function read() {
  const [me, node, cluster, health, link_list, refusals] = await Promise.all([
    fetch_json("/api/v1/me"),
    fetch_json("/api/v1/node"),
    fetch_json("/api/v1/cluster").catch(or_none),
    fetch_json("/api/v1/health"),
    fetch_json("/api/v1/links"),
    fetch_json("/api/v1/refusals"),
  ]);
  // The sign-in has ended while these requests were on their way.
  if (seen && !by("sign-in").hidden) return;
  seen = { node, cluster: verdict.as_cluster(node, cluster), health, links: link_list, refusals, at_ms: Date.now() };
  sign_in.show(me);
  show(seen);
}

/** Schedules one read for all changes that arrive meanwhile. */
function read_soon(after_ms = GATHER_MS) {
  clearTimeout(reading);
  reading = setTimeout(async () => {
    try {
      await read();
    } catch (error) {
      if (error instanceof Unauthorized) return prompt_sign_in(error.message);
    }
    read_soon(READ_MS);
  }, after_ms);
}

/** @param {Seen} seen */
function show_verdict(seen) {
  const { cluster, node, health } = seen;
  const is_lost = lost_at_ms !== null;
  const level = is_lost ? "lost" : health.level;
  document.body.dataset.level = level;
  const title = is_lost ? `No connection to ${node.name}` : verdict.headline(health);
  const since = moment(lost_at_ms ?? 0);
  const lost = `Since ${since}. The data below is from ${moment(seen.at_ms)} and may be outdated. This page reconnects by itself.`;
  if (is_lost) verdict.show(level, title, lost, [], verdict.other_pages(cluster, node.name));
  else verdict.show(level, title, health.says, health.problems);
  const sign = { ok: "✓", warn: "!", bad: "✗", lost: "?" }[level];
  by("overview-sign").dataset.level = level;
  set_text(by("overview-sign"), level === "ok" ? "" : sign);
  const view = views.current() === "overview" ? title : views.title();
  document.title = `${sign} ${view}${cluster.name ? ` – ${cluster.name}` : ""} – Lyncpin`;
}

/** @param {Seen} seen */
function show(seen) {
  const { cluster, node } = seen;
  const is_witness = node.service === null;
  for (const id of NOT_AT_WITNESS) by(id).hidden = is_witness;
  guide.show(node, cluster, seen.links);
  if (by("main").hidden) {
    by("main").hidden = false;
    by("views").hidden = false;
    by("sign-in").hidden = true;
    views.open();
  }
  set_text(by("place"), cluster.is_alone ? node.name : `${cluster.name}, seen from ${node.name}`);
  show_verdict(seen);
  pair.show(cluster, node.name, seen.health);
  by("witness-says").hidden = !is_witness;
  if (is_witness && ["users", "directory", "systems", "webhooks"].includes(views.current())) location.hash = "overview";
  by("takeover-part").hidden = node.service?.is_starting ?? false;
  refused.show(seen.refusals);
  systems.show(seen.links, cluster, node.name);
  settings.show(cluster);
  recent.show(cluster);
  rehearsal.show(node, cluster);
  setting_topics.show(cluster);
  machines.show(cluster);
  webhooks.refresh();
}

/** @param {"live" | "lost"} state */
function connected(state) {
  const is_new = (state === "live") !== (lost_at_ms === null && by("connection").dataset.state === "live");
  lost_at_ms = state === "live" ? null : (lost_at_ms ?? Date.now());
  by("connection").dataset.state = state;
  show_connection();
  if (is_new && seen) show_verdict(seen);
  if (is_new && state === "live") read_soon(0);
}

function show_connection() {
  const { state } = by("connection").dataset;
  if (state === "live") return set_text(by("connection"), "live");
  if (state === "lost") {
    const seconds = Math.floor((Date.now() - (lost_at_ms ?? Date.now())) / 1000);
    set_text(
      by("connection"),
      seconds < 1 ? "no connection, trying again" : `no connection for ${duration(seconds)}, trying again`,
    );
  }
}

/** @param {Api.Event} event */
function on_event(event) {
  users.on_event(event);
  phone_book.on_event(event);
  history.on_event(event);
  if (!["calls", "session", "session_ended", "hello"].includes(event.kind)) read_soon();
}

async function begin() {
  try {
    await follow(on_event, connected);
  } catch (error) {
    if (!(error instanceof Unauthorized)) throw error;
    prompt_sign_in(error.message);
  }
}

/** @param {string} reason */
function prompt_sign_in(reason) {
  clearTimeout(reading);
  by("main").hidden = true;
  by("views").hidden = true;
  by("connection").dataset.state = "asked";
  set_text(by("connection"), "not signed in");
  sign_in.show_form(reason);
}

ignore_double_clicks(document);
icons.begin();
help.begin();
guide.begin();
machines.begin();
setting_topics.begin();
accounts.begin();
crm_tokens.begin();
signed_in.begin();
own_password.begin();
sign_in.begin(begin, () => prompt_sign_in(""));
actions.begin(() => read_soon(0));
rehearsal.begin(() => read_soon(0));
users.begin();
phone_book.begin();
systems.begin();
history.begin();
settings.begin(() => seen?.node ?? null);
views.begin(() => seen && show_verdict(seen));
offer_showing_passwords("Show password");
setInterval(show_connection, 1000);
void sign_in.complete_sign_on().then(begin);
