// The outside contacts that administrators add, edit, import and export.

import * as actions from "./actions.js";
import { fetch_blob, fetch_json, send } from "./api.js";
import { comparison, note } from "./controls.js";
import { by, el, fill, on_submit, save, set_text } from "./dom.js";
import { Refused } from "./http.js";
import { error_text, list } from "./labels.js";
import { is_same } from "./setting_values.js";
import * as importing from "./user_import.js";

const PATH = "/api/v1/contacts";
const FIELDS = /** @type {const} */ (["name", "company", "numbers", "title", "mail"]);
const LABELS = { name: "Name", company: "Company", numbers: "Numbers", title: "Job title", mail: "Mail address" };

/** @typedef {typeof FIELDS[number]} Field */

let changed = () => {};
/** The contact as the dialog has shown it. Null: a new one. */
let edited = /** @type {Api.ContactView | null} */ (null);
/** @type {Api.ContactView[]} */
let listed = [];

/** @param {Api.ContactView[]} contacts */
export function rows(contacts) {
  listed = contacts;
  return contacts.map(({ id, contact: { name = "", company = "", mail, numbers = [] } }) =>
    el(
      "tr",
      {},
      el("th", { scope: "row" }, name, mail ? el("span.address", {}, mail) : null),
      el("td", {}, company),
      el("td", {}, ...numbers.map((number) => el("span.number", {}, number))),
      el("td", {}, el("button", { type: "button", value: id, "aria-label": `Edit ${name}` }, "Edit")),
    ),
  );
}

/**
 * The texts in the dialog's fields.
 * @param {Api.ContactFields} contact
 * @returns {Record<Field, string>}
 */
const texts_of = ({ name = "", company = "", title = "", mail = "", numbers = [] }) => ({
  name,
  company,
  numbers: numbers.join("\n"),
  title,
  mail,
});

/** @param {Api.ContactView} [stored] */
function open(stored) {
  edited = stored ?? null;
  for (const field of FIELDS) by(`contact-${field}`).value = texts_of(stored?.contact ?? {})[field];
  set_text(by("contact-heading"), stored ? "Edit a contact" : "Add a contact");
  set_text(by("contact-outcome"), "");
  fill(by("contact-conflict"), []);
  by("contact-remove").hidden = !stored;
  by("contact-dialog").showModal();
}

/** @param {Api.ContactView} stored */
const path_of = ({ id, version }) => `${PATH}/${id}?${new URLSearchParams({ version })}`;

/**
 * Shows another administrator's changes. Fields that were not edited here get the new values.
 * @param {Api.ContactView} before
 * @param {Api.ContactView} current
 */
function show_conflict(before, current) {
  const [old, now] = [texts_of(before.contact), texts_of(current.contact)];
  const theirs = FIELDS.filter((field) => old[field] !== now[field]);
  const replaced = [];
  for (const field of theirs) {
    const input = by(`contact-${field}`);
    if (input.value === old[field]) input.value = now[field];
    else if (input.value !== now[field]) replaced.push(`"${LABELS[field]}"`);
  }
  edited = current;
  const cell = (/** @type {string} */ text) => text.replaceAll("\n", ", ") || "none";
  const rows = theirs.map((field) => [LABELS[field], cell(old[field]), cell(now[field])]);
  const next = replaced.length
    ? `Saving again replaces their change of ${list(replaced)} with yours.`
    : "The fields now have their changes and yours. Save again to keep both.";
  const heading = el("b", {}, "Not saved: this contact was changed meanwhile.");
  fill(by("contact-conflict"), [note("warn", heading, comparison(["Field", "Before", "Now"], rows), next)]);
}

/** @param {string} id */
async function read(id) {
  const found = await fetch_json(PATH, `?search=${id}`).catch(() => null);
  return found?.contacts.find((one) => one.id === id);
}

async function store() {
  const [stored, [name, company, lines, title, mail]] = [edited, FIELDS.map((field) => by(`contact-${field}`).value)];
  const contact = { name, company, title, mail, numbers: lines.split("\n").filter((line) => line.trim()) };
  set_text(by("contact-outcome"), "");
  try {
    if (!stored) await send("POST", PATH, JSON.stringify(contact));
    else if (!is_same(texts_of(contact), texts_of(stored.contact)))
      await send("PUT", path_of(stored), JSON.stringify(contact));
    by("contact-dialog").close();
  } catch (error) {
    const current = stored && error instanceof Refused && error.status === 409 ? await read(stored.id) : undefined;
    if (stored && current && current.version !== stored.version) show_conflict(stored, current);
    else set_text(by("contact-outcome"), error_text(error, "Not saved"));
  }
  changed();
}

function remove() {
  if (!edited) return;
  const { name, numbers = [] } = edited.contact;
  const says = [{ text: `The phone book and calls no longer show this name for ${list(numbers)}.` }];
  const request = { method: "DELETE", path: path_of(edited) };
  by("contact-dialog").close();
  actions.open({ id: "add-contact", button: "Remove", title: `Remove ${name}?`, says, ...request }, changed);
}

async function export_contacts() {
  try {
    save(await fetch_blob("/api/v1/contacts.xlsx"), "contacts.xlsx");
  } catch (error) {
    set_text(by("phone-book-status"), error_text(error, "Not exported"));
  }
}

/** @param {() => void} after a change */
export function begin(after) {
  changed = after;
  by("add-contact").addEventListener("click", () => open());
  by("import-contacts").addEventListener("click", () => importing.open(null, "contact").then(changed));
  by("export-contacts").addEventListener("click", export_contacts);
  by("contacts").addEventListener("click", ({ target }) => {
    if (target instanceof HTMLButtonElement) open(listed.find(({ id }) => id === target.value));
  });
  by("contact-no").addEventListener("click", () => by("contact-dialog").close());
  by("contact-remove").addEventListener("click", remove);
  on_submit(by("contact-form"), store);
}
