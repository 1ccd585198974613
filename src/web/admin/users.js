// The list of users: search, sources, and the entry that is open. It never has more than ROWS_MAX rows.

import { fetch_blob, fetch_json } from "./api.js";
import { by, el, fill, save, set_text, with_code } from "./dom.js";
import * as extensions from "./extensions.js";
import { Refused } from "./http.js";
import { addPerson } from "./person.js";
import * as questions from "./questions.js";
import * as refusals from "./refusals.js";
import { with_directory_labels } from "./setting_labels.js";
import { sortable } from "./sort.js";
import * as card from "./user_card.js";
import * as edit from "./user_edit.js";
import * as importing from "./user_import.js";
import * as views from "./views.js";
import {
  address,
  ago,
  count,
  error_text,
  is_generated,
  line_words,
  person_name,
  sentence,
  source_word,
} from "./labels.js";

const ROWS = 50;
const MORE = 100;
const ROWS_MAX = 450;
const TYPING_MS = 200;
/** Changes by others appear after this time. */
const READ_MS = 15000;
/** Active Directory is read all the time. Users that stay the same are confirmed every ten minutes. */
const CONFIRMED_MS = 11 * 60000;
/** Accounts that are named for each reason. */
const NAMED = 5;

let rows_max = ROWS;
let order = () => "";
/** The id of the entry whose card is open. */
let opened = "";
/** Responses to earlier requests are dropped. */
let requests = 0;

/** @param {{ source: string, problem: string | null, remedy: string | null }} of */
export function problem({ source, problem, remedy }) {
  /** @param {string} text */
  const worded = (text) => sentence(source === "active_directory" ? with_directory_labels(text) : text);
  return problem === null
    ? null
    : el(
        "p.why",
        {},
        el("span.mark", { "data-level": "warn" }, worded(problem)),
        remedy ? el("span.remedy", {}, ...with_code(worded(remedy))) : null,
      );
}

/** @param {Api.ListedUserView} user */
function row(user) {
  const name = person_name(user);
  return el(
    "tr",
    { "data-user": user.id, "aria-selected": user.id === opened ? "true" : null },
    el(
      "th",
      { scope: "row" },
      el("a", { href: `#users/${encodeURIComponent(user.id)}` }, name),
      el("span.address", {}, user.name && !is_generated(user.user) ? address(user.user) : ""),
      problem(user),
    ),
    el("td", { "data-label": "Line" }, line_words(user.line)),
    el("td", { "data-label": "Phone" }, user.device),
    el("td", { "data-label": "Source" }, source_word(user.source)),
  );
}

/**
 * A site without a users file still has that source.
 * @param {Api.UserSourceView} source
 */
const is_in_use = ({ source, users, problem }) => source !== "file" || users > 0 || problem !== null;

/** @param {Api.UserSourceView} source */
function source(source) {
  const name = { entered: "Added or imported", file: "Users file", active_directory: "Active Directory" }[
    source.source
  ];
  return el(
    "li",
    { "data-level": source.problem === null ? "ok" : "warn" },
    el("b", {}, name),
    ` ${count(source.users, "user")}${age(source)}`,
    problem(source),
  );
}

/** @param {Api.UserSourceView} source */
function age({ source, read_at_ms, problem }) {
  if (source === "entered") return "";
  if (read_at_ms === null) return ", never read";
  const is_present = source === "active_directory" && problem === null && Date.now() - read_at_ms < CONFIRMED_MS;
  return is_present ? ", up to date" : `, read ${ago(read_at_ms)}`;
}

/** @param {Api.LeftOutAccounts} reason */
function reason({ why: cause, remedy, accounts, named }) {
  const more = accounts > NAMED ? ` and ${count(accounts - NAMED, "other")}` : "";
  const who = `${named.slice(0, NAMED).map(address).join(", ")}${more}`;
  return el(
    "li",
    {},
    el("b", {}, `${count(accounts, "account")}: ${cause}`),
    el("span.remedy", {}, ...with_code(sentence(remedy))),
    el("span.address", {}, who),
  );
}

/**
 * Why an account that is searched for is not in the list.
 * @param {string} like
 * @param {Api.LeftOutAccounts[]} left_out
 */
function missing(like, left_out) {
  for (const { why: cause, remedy, named } of left_out) {
    const found = named.find((user) => user.toLowerCase().includes(like.toLowerCase()));
    if (found) return `${address(found)} has remote call control, but is left out: ${cause}. ${sentence(remedy)}`;
  }
  return "No user matches.";
}

async function read() {
  const request = ++requests;
  const like = by("users-search").value.trim();
  const query = new URLSearchParams({ like, max: `${rows_max}` });
  if (by("users-source").value) query.set("source", by("users-source").value);
  query.set("sort", order() || "user");
  try {
    const [found, sources] = await Promise.all([
      fetch_json("/api/v1/users", `?${query}`),
      fetch_json("/api/v1/users/sources"),
    ]);
    if (request !== requests) return;
    fill(by("sources"), sources.filter(is_in_use).map(source));
    const left_out = sources.flatMap((source) => source.left_out);
    const accounts = left_out.reduce((sum, reason) => sum + reason.accounts, 0);
    by("left-out").hidden = accounts === 0;
    set_text(by("left-out-says"), `${count(accounts, "account")} left out`);
    fill(by("left-out-reasons"), left_out.map(reason));
    fill(by("users"), found.users.map(row));
    by("users")
      .closest("table")
      ?.toggleAttribute("hidden", found.total === 0);
    by("users-more").hidden = found.users.length >= found.total || rows_max >= ROWS_MAX;
    const empty = sources.length
      ? "The user list is empty. Add a person, take the extensions of the phone system, or import a file."
      : "This node has no user list.";
    const none = like ? missing(like, left_out) : by("users-source").value ? "No user matches." : empty;
    const some =
      found.users.length < found.total
        ? `First ${found.users.length} of ${count(found.total, "user")}`
        : count(found.total, "user");
    set_text(by("users-says"), found.total === 0 ? none : some);
  } catch (error) {
    // Another failure is a lost connection, which the head of the page shows.
    if (error instanceof Refused) set_text(by("users-says"), sentence(error.message));
  }
}

/**
 * Shows an entry's card, or the list alone.
 * @param {string} id
 */
async function open(id) {
  const is_other = id !== opened;
  opened = id;
  for (const row of by("users").querySelectorAll("tr")) {
    if (row.dataset.user === id) row.setAttribute("aria-selected", "true");
    else row.removeAttribute("aria-selected");
  }
  await card.open(id);
  if (id && is_other) by("card-title").focus();
}

async function export_users() {
  try {
    save(await fetch_blob("/api/v1/users.csv"), "users.csv");
  } catch (error) {
    set_text(by("users-says"), error_text(error, "Not exported"));
  }
}

/** The list and the card after a change. */
function changed() {
  read();
  card.read();
  questions.read();
}

/** @param {Api.Event} event */
export function on_event(event) {
  if (
    views.current() === "users" &&
    ["session", "calls", "session_ended", "sessions", "refusal", "gap"].includes(event.kind)
  )
    card.read_soon();
}

export function begin() {
  views.on_open("users", (id) => {
    read();
    questions.read();
    open(id);
  });
  setInterval(() => {
    if (views.current() !== "users" || document.hidden || by("main").hidden) return;
    read();
    questions.read();
  }, READ_MS);
  /** @type {number | undefined} */
  let typing;
  by("users-search").addEventListener("input", () => {
    clearTimeout(typing);
    rows_max = ROWS;
    typing = setTimeout(read, TYPING_MS);
  });
  by("users-source").addEventListener("change", read);
  order = sortable(by("users"), read);
  by("users-form").addEventListener("submit", (event) => event.preventDefault());
  by("users-more").addEventListener("click", () => {
    rows_max = Math.min(rows_max + MORE, ROWS_MAX);
    read();
  });
  by("add-user").addEventListener("click", () => addPerson());
  by("import-users").addEventListener("click", () => importing.open());
  by("take-extensions").addEventListener("click", extensions.takeExtensions);
  by("export-users").addEventListener("click", export_users);
  extensions.begin();
  refusals.begin();
  questions.begin(changed);
  edit.begin(changed);
  importing.begin(changed);
  card.begin(changed);
}
