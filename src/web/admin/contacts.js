// The outside contacts that administrators add, edit, import and export.

import { fetch_blob, send } from "./api.js";
import { by, el, save, set_text } from "./dom.js";
import { error_text } from "./labels.js";
import * as importing from "./user_import.js";

const TEXTS = /** @type {const} */ (["name", "company", "title", "mail"]);

let changed = () => {};
/** The id of the contact in the dialog. Empty: a new one. */
let edited = "";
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

/** @param {Api.ContactView} [stored] */
function open(stored) {
  edited = stored?.id ?? "";
  for (const field of TEXTS) by(`contact-${field}`).value = stored?.contact[field] ?? "";
  by("contact-numbers").value = stored?.contact.numbers?.join("\n") ?? "";
  set_text(by("contact-heading"), stored ? "Edit a contact" : "Add a contact");
  set_text(by("contact-outcome"), "");
  set_text(by("contact-remove"), "Remove …");
  by("contact-remove").hidden = !stored;
  by("contact-remove").value = "";
  by("contact-dialog").showModal();
}

/**
 * @param {string} method
 * @param {Api.ContactFields} [contact]
 */
async function store(method, contact) {
  try {
    await send(method, edited ? `/api/v1/contacts/${edited}` : "/api/v1/contacts", JSON.stringify(contact));
    by("contact-dialog").close();
    changed();
  } catch (error) {
    set_text(by("contact-outcome"), error_text(error, "Not saved"));
  }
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
  by("contact-remove").addEventListener("click", () => {
    if (by("contact-remove").value) return void store("DELETE");
    by("contact-remove").value = "asked";
    set_text(by("contact-remove"), "Yes, remove it");
  });
  by("contact-form").addEventListener("submit", (event) => {
    event.preventDefault();
    const [name, company, title, mail] = TEXTS.map((field) => by(`contact-${field}`).value);
    const numbers = by("contact-numbers")
      .value.split("\n")
      .filter((line) => line.trim());
    void store(edited ? "PUT" : "POST", { name, company, title, mail, numbers });
  });
}
