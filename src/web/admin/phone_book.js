// The phone book, with search as one types. It follows what the phones do.

import { fetch_json } from "./api.js";
import * as contacts from "./contacts.js";
import { by, el, fill, set_text } from "./dom.js";
import { Refused } from "./http.js";
import { sortable } from "./sort.js";
import * as views from "./views.js";
import { address, count, is_generated, line_words, presence_words, sentence } from "./labels.js";

const ROWS = 50;
const ROWS_MAX = 500;
const TYPING_MS = 120;
/** Several calls begin and end within this time: the list is read once. */
const GATHER_MS = 500;
/** Changes of people appear after this time. */
const READ_MS = 15000;

let rows_max = ROWS;
let order = () => "";
/** Responses to earlier requests are dropped. */
let requests = 0;
/** @type {number | undefined} */
let reading;

/** The words, and the call whose colour they have. @type {Record<Api.PhoneState, [words: string, call: string]>} */
const STATES = {
  unknown: ["", ""],
  not_connected: ["not connected", ""],
  forwarded: ["forwarded", ""],
  idle: ["free", "connected"],
  do_not_disturb: ["do not disturb", "fail"],
  ringing: ["ringing", "alerting"],
  in_call: ["in a call", "fail"],
};

/** @param {string} number */
const number_words = (number) => line_words(number).replace(/^tel:/, "");

/** @param {Api.DirectoryEntryView} entry */
function row(entry) {
  const user = entry.name && is_generated(entry.user) ? "" : address(entry.user);
  const [name = "", ...more] = [
    entry.name,
    user,
    entry.mail.toLowerCase() === user.toLowerCase() ? "" : entry.mail,
  ].filter(Boolean);
  const [words, call] = STATES[entry.state];
  const presence = presence_words(entry.presence);
  return el(
    "tr",
    {},
    el("th", { scope: "row" }, name || "no name", ...more.map((text) => el("span.address", {}, text))),
    el(
      "td",
      { "data-label": "Department" },
      entry.department,
      entry.title ? el("span.address", {}, entry.title) : null,
    ),
    el("td", { "data-label": "Number" }, ...entry.numbers.map((number) => el("span.number", {}, number_words(number)))),
    el(
      "td",
      { "data-label": "Phone" },
      words ? el("span.call", { "data-call": call }, words) : null,
      presence ? el("span.address", {}, `Lync: ${presence}`) : null,
    ),
  );
}

/** @param {string} query */
async function find(query) {
  if (by("only-contacts").checked) {
    const found = await fetch_json("/api/v1/contacts", query);
    return { body: by("contacts"), entries: contacts.rows(found.contacts), total: found.total };
  }
  const { entries, total } = await fetch_json("/api/v1/directory", query);
  return { body: by("phone-book"), entries: entries.map(row), total };
}

async function read() {
  clearTimeout(reading);
  reading = undefined;
  const request = ++requests;
  const search = by("phone-book-search").value.trim();
  const query = new URLSearchParams({ search, limit: `${rows_max}` });
  if (order()) query.set("sort", order());
  try {
    const { body, entries, total } = await find(`?${query}`);
    if (request !== requests) return;
    fill(body, entries);
    for (const one of [by("phone-book"), by("contacts")])
      one.closest("table")?.toggleAttribute("hidden", total === 0 || one !== body);
    by("phone-book-more").hidden = entries.length >= total || rows_max >= ROWS_MAX;
    const empty =
      body === by("contacts") ? "No contact was added yet." : "The phone book is empty. Add users or contacts.";
    const none = search ? "No entry matches." : empty;
    const all = count(total, "person", "people");
    set_text(
      by("phone-book-status"),
      total === 0 ? none : entries.length < total ? `First ${entries.length} of ${all}` : all,
    );
  } catch (error) {
    // Another failure is a lost connection, which the head of the page shows.
    if (error instanceof Refused) set_text(by("phone-book-status"), sentence(error.message));
  }
}

const is_shown = () => views.current() === "directory" && !document.hidden && !by("main").hidden;

/** @param {Api.Event} event */
export function on_event(event) {
  if (
    is_shown() &&
    !by("only-contacts").checked &&
    reading === undefined &&
    ["session", "calls", "session_ended", "sessions", "gap"].includes(event.kind)
  ) {
    reading = setTimeout(read, GATHER_MS);
  }
}

export function begin() {
  views.on_open("directory", read);
  contacts.begin(() => {
    by("only-contacts").checked = true;
    read();
  });
  by("only-contacts").addEventListener("change", read);
  setInterval(() => is_shown() && read(), READ_MS);
  /** @type {number | undefined} */
  let typing;
  by("phone-book-search").addEventListener("input", () => {
    clearTimeout(typing);
    rows_max = ROWS;
    typing = setTimeout(read, TYPING_MS);
  });
  order = sortable(by("phone-book"), read);
  by("phone-book-form").addEventListener("submit", (event) => event.preventDefault());
  by("phone-book-more").addEventListener("click", () => {
    rows_max = Math.min(rows_max * 2, ROWS_MAX);
    read();
  });
}
