// One user on a card: the entry, the running sessions, the last refused sign-in, the latest calls and events, and a live trace.

import * as accounts from "./accounts.js";
import * as actions from "./actions.js";
import { fetch_json } from "./api.js";
import { by, el, fill, set_text, with_code } from "./dom.js";
import { Refused } from "./http.js";
import * as happened from "./history_row.js";
import { nearest_words } from "./refusals.js";
import { session_row } from "./sessions.js";
import * as trace from "./trace.js";
import * as access from "./user_access.js";
import * as edit from "./user_edit.js";
import {
  address,
  ago,
  is_generated,
  line_words,
  moment,
  person_name,
  refusal_words,
  sentence,
  source_word,
} from "./labels.js";

const GATHER_MS = 300;
const SESSIONS_MAX = 20;
const EVENTS_MAX = 8;
/** The latest calls among which the card finds failed ones. */
const CALLS_READ_MAX = 200;
const OTHER_KINDS = "refusal,session,change";
const PAST_MS = 20000;

let opened = "";
/** @type {Api.ListedUserView | null} */
let shown = null;
/** @type {number | undefined} */
let reading;

/**
 * @param {string} name
 * @param {Array<Node | string | null>} value
 */
const fact = (name, ...value) => el("div", {}, el("dt", {}, name), el("dd", {}, ...value));

/** @param {string} one @param {string} other */
const is_same = (one, other) => address(one).toLowerCase() === address(other).toLowerCase();

/** @typedef {Pick<Api.RefusalView, "at_ms" | "node" | "line" | "reason" | "remedy"> & { nearest?: Api.NearestView | null }} RefusedSignIn */

/** @param {RefusedSignIn} refusal */
function refused(refusal) {
  const asked = refusal.line ? ` The client asked for ${line_words(refusal.line)}.` : "";
  const nearest = refusal.nearest ? el("p.quiet", {}, nearest_words(refusal.nearest)) : null;
  return el(
    "div",
    {},
    el("p", {}, `${refusal_words(refusal)}${asked}`),
    nearest,
    el("p.remedy", {}, ...with_code(sentence(refusal.remedy))),
    el("p.quiet", {}, [ago(refusal.at_ms), refusal.node].filter(Boolean).join(", ")),
  );
}

/**
 * The actions for the entry, or where it is changed.
 * @param {Api.ListedUserView} user
 */
function buttons(user) {
  const password = el("button", { type: "button", id: "set-password", "data-least": "administrator" }, "Password …");
  if (user.source === "entered") {
    return el(
      "div.actions",
      { "data-least": "operator" },
      el("button", { type: "button", id: "change-entry" }, "Edit …"),
      password,
      el("button", { type: "button", id: "remove-entry" }, "Remove …"),
    );
  }
  const where = user.source === "file" ? "the users file" : "Active Directory";
  return el(
    "div",
    {},
    el(
      "p.says",
      {},
      `This entry comes from ${where} and is changed there. An exception that you add here overrides it.`,
    ),
    el(
      "div.actions",
      { "data-least": "operator" },
      el("button", { type: "button", id: "except-entry" }, "Add an exception …"),
      user.source === "file" ? password : null,
    ),
  );
}

/**
 * @param {Api.ListedUserView} user
 * @param {Api.SessionView[]} sessions
 * @param {RefusedSignIn | undefined} latest
 * @param {Past} past
 * @param {Array<HTMLElement | null>} of_access
 */
function body(user, sessions, latest, { calls, entries, missing, session, refusal: before }, of_access) {
  // The nodes forget refused sign-ins when they are restarted; the history does not.
  const refusal = latest ?? (before && { ...before, line: before.number });
  const trouble =
    user.problem === null
      ? null
      : el(
          "div.trouble",
          {},
          el("p", {}, sentence(user.problem)),
          user.remedy ? el("p.remedy", {}, ...with_code(sentence(user.remedy))) : null,
        );
  const clients = sessions.filter(({ client }) => client !== "watch");
  const person = [user.title, user.department].filter(Boolean).join(", ");
  return [
    el(
      "p.quiet",
      {},
      is_generated(user.user) ? "No address in Lync or in the domain" : address(user.user),
      person ? el("span.person", {}, person) : null,
      user.mail && !is_same(user.mail, user.user) ? el("span.person", {}, user.mail) : null,
      user.mobile ? el("span.person", {}, `Mobile ${user.mobile}`) : null,
    ),
    trouble,
    el(
      "dl.facts",
      {},
      fact("Line", line_words(user.line)),
      fact("Phone", user.device),
      user.partition ? fact("Partition", user.partition) : null,
      fact("Phone system", user.system ?? "the default one"),
      fact("May sign in", user.is_licensed ? "yes" : "no"),
      fact("Source", source_word(user.source)),
    ),
    buttons(user),
    el("h3", {}, "Signed in"),
    clients.length
      ? el("ul", {}, ...clients.map(session_row))
      : el("p.quiet", {}, session ? `Not now. Last time, ${moment(session.at_ms)}: ${session.says}.` : "Not now."),
    clients.length < sessions.length ? el("p.quiet", {}, "The phone is watched, so its calls are recorded.") : null,
    ...of_access,
    el("h3", {}, "Last refused sign-in"),
    refusal ? refused(refusal) : el("p.quiet", {}, "None."),
    el("h3", {}, "Latest calls"),
    missing.length ? el("p.missing-part", {}, happened.missing_words(missing)) : null,
    list_of("card-calls", calls.slice(0, EVENTS_MAX)),
    ...earlier_failures(calls),
    el("h3", {}, "Latest events"),
    list_of("card-events", entries),
    calls.length || entries.length
      ? el("p", {}, el("a", { href: `#history/${encodeURIComponent(address(user.user))}` }, "Show the whole history"))
      : null,
  ];
}

/**
 * The failures that newer calls have pushed out of the list.
 * @param {Api.HistoryEntryView[]} calls
 */
function earlier_failures(calls) {
  const failed = calls.slice(EVENTS_MAX).filter((call) => call.is_problem);
  return failed.length ? [el("h3", {}, "Earlier failures"), list_of("card-failures", failed.slice(0, EVENTS_MAX))] : [];
}

/**
 * @param {string} id
 * @param {Api.HistoryEntryView[]} entries
 */
const list_of = (id, entries) =>
  entries.length ? el("ol.events", { id }, ...entries.map(event_of)) : el("p.quiet", { id }, "None in the history.");

/** @param {Api.HistoryEntryView} entry */
function event_of(entry) {
  return el(
    "li",
    {},
    happened.time(entry.at_ms),
    happened.words(entry),
    entry.by ? el("span.quiet", {}, ` by ${entry.by}`) : null,
  );
}

/**
 * @typedef {object} Past
 * @property {string} id
 * @property {number} read_at
 * @property {Api.HistoryEntryView[]} calls with the failed commands
 * @property {Api.HistoryEntryView[]} entries of the other kinds
 * @property {Api.MissingNodeView[]} missing
 * @property {Api.HistoryEntryView} [session]
 * @property {Api.HistoryEntryView} [refusal]
 * @property {boolean} [has_foreign_refusal] the last refusal at this address was that of a former holder
 */

/** @type {Past} */
let known = { id: "", read_at: 0, calls: [], entries: [], missing: [] };

/**
 * The user's history. It is searched when the card is opened, and again after a while.
 * @param {Api.ListedUserView} user
 */
async function past_of({ id, user }) {
  if (known.id === id && Date.now() - known.read_at < PAST_MS) return known;
  const like = encodeURIComponent(address(user));
  const queries = [
    `kind=call&max=${CALLS_READ_MAX}`,
    `kind=${OTHER_KINDS}&max=${EVENTS_MAX}`,
    "kind=session&max=1",
    "kind=refusal&max=1",
  ];
  const found = await Promise.all(queries.map((query) => fetch_json("/api/v1/history", `?like=${like}&${query}`)));
  const [calls, entries, [session], [refusal]] = found.map((part) =>
    part.entries.filter((entry) => is_same(entry.present_user, user)),
  );
  const has_foreign_refusal = !refusal && found[3].entries.some((entry) => is_same(entry.user, user));
  known = { id, read_at: Date.now(), calls, entries, missing: found[0].missing, session, refusal, has_foreign_refusal };
  return known;
}

/** Reads the card again; nothing if none is open. */
export async function read() {
  const id = opened;
  if (!id) return;
  try {
    const user = await fetch_json("/api/v1/users/{id}", "", { id });
    const like = encodeURIComponent(address(user.user));
    const [{ sessions }, refusals, past, of_access] = await Promise.all([
      fetch_json("/api/v1/sessions", `?like=${like}&max=${SESSIONS_MAX}`),
      fetch_json("/api/v1/refusals"),
      past_of(user),
      access.section(user),
    ]);
    if (id !== opened) return;
    shown = user;
    trace.of(user.user);
    set_text(by("card-title"), person_name(user));
    const own = sessions.filter((session) => is_same(session.user, user.user));
    /** @param {{ user: string }} one */
    const is_own = (one) => is_same(one.user, user.user);
    const refusal = past.has_foreign_refusal ? undefined : refusals.find(is_own);
    fill(by("card-body"), body(user, own, refusal, past, of_access));
  } catch (error) {
    if (!(error instanceof Refused) || id !== opened) return;
    shown = null;
    set_text(by("card-title"), error.status === 404 ? "Not in the user list" : "Cannot be shown");
    fill(by("card-body"), [el("p", {}, sentence(error.message))]);
  }
}

/** Several events in a row lead to one request. */
export function read_soon() {
  clearTimeout(reading);
  reading = setTimeout(read, GATHER_MS);
}

/** @param {string} id of the entry; empty: none */
export async function open(id) {
  opened = id;
  known.read_at = 0;
  if (!id) trace.of("");
  await read();
  by("card").hidden = id === "";
}

/** @param {() => void} changed */
export function begin(changed) {
  trace.begin();
  access.begin();
  by("card-body").addEventListener("click", (event) => {
    const button = event.target instanceof HTMLButtonElement ? event.target.id : "";
    if (!shown) return;
    const { id, version, line, device } = shown;
    const name = person_name(shown);
    access.act(button, shown, read);
    if (button === "change-entry") edit.open(shown, shown);
    if (button === "except-entry") edit.open(null, shown);
    if (button === "set-password") accounts.open_for(shown);
    if (button === "remove-entry") {
      const says = [
        {
          text: `${name} can no longer control ${device} (${line_words(line)}), unless another source has the user too.`,
        },
        {
          text: "If this is the person's last line, their accounts of any role, tokens, favourites and recent calls end too.",
        },
        { text: "A person without a line loses call control in Lync within seconds. A call continues." },
      ];
      const path = `/api/v1/users/${encodeURIComponent(id)}?version=${version}`;
      actions.open(
        {
          id: "remove-entry",
          method: "DELETE",
          path,
          button: "Remove",
          title: `Remove ${name}?`,
          done: `The entry of ${name} was removed.`,
          says,
        },
        changed,
      );
    }
  });
}
