// The sheet, the encoding and the columns of an import: the node's guess, and the administrator's corrections.

import { by, el, set_text } from "./dom.js";
import { ENCODINGS } from "./encodings.js";

const USER_FIELDS = {
  name: "Name",
  first_name: "First name",
  last_name: "Last name",
  device: "Extension or phone",
  mail: "E-mail",
  department: "Department",
  title: "Title",
  mobile: "Mobile",
  sip: "Lync or domain address",
  line: "Line URI or number",
  system: "Phone system",
  partition: "Partition",
  licensed: "May sign in",
  id: "Employee ID",
  enabled: "Account is enabled",
  left_on: "Date of leaving",
};

const CONTACT_FIELDS = {
  name: "Name",
  first_name: "First name",
  last_name: "Last name",
  company: "Company",
  department: "Department",
  title: "Title",
  mail: "E-mail",
  phone: "Phone",
  phone_2: "Second phone",
  mobile: "Mobile",
  mobile_2: "Second mobile",
  home: "Home phone",
  home_2: "Second home phone",
  other: "Other phone",
};

/**
 * For each corrected field, the number of its column. Empty: none.
 * @type {Map<string, string>}
 */
const corrections = new Map();
let sheet = "";

/** The parameters of the import. */
export const query = () => ({
  columns: [...corrections].map(([field, column]) => `${field}=${column}`).join(","),
  ...(sheet ? { sheet } : {}),
  ...(by("import-encoding").value ? { encoding: by("import-encoding").value } : {}),
});

function reset_columns() {
  corrections.clear();
  by("import-columns-part").hidden = true;
}

/** For another file. */
export function reset() {
  reset_columns();
  sheet = "";
  by("import-sheet-part").hidden = true;
  by("import-encoding").value = "";
  by("import-encoding-part").hidden = true;
}

/**
 * Builds the lists once for each table, so that a correction keeps the focus.
 * @param {Api.ImportView} view
 * @param {"user" | "contact"} noun
 */
export function show({ columns, sheets, users, problems }, noun) {
  if (problems.some(({ field }) => field === "encoding")) by("import-encoding-part").hidden = false;
  if (by("import-sheet-part").hidden)
    by("import-sheet").replaceChildren(...sheets.map((name) => new Option(name, name)));
  by("import-sheet-part").hidden = by("import-sheet").length < 2;
  const used = columns.filter((column) => column.fields.length).map((column) => column.name);
  set_text(by("import-columns-says"), `Choose the columns (in use: ${used.join(", ") || "none"})`);
  // One correction can change the guess for another field.
  for (const list of by("import-columns").querySelectorAll("select")) {
    const field = list.dataset.field ?? "";
    if (!corrections.has(field)) list.selectedIndex = columns.findIndex(({ fields }) => fields.includes(field)) + 1;
  }
  if (!by("import-columns-part").hidden || columns.length === 0) return;
  const lists = Object.entries(noun === "user" ? USER_FIELDS : CONTACT_FIELDS).map(([field, label]) => {
    const id = `import-column-${field}`;
    const options = columns.map(
      ({ name, fields }, at) => new Option(name || `Column ${at + 1}`, `${at + 1}`, false, fields.includes(field)),
    );
    return el(
      "p.field",
      {},
      el("label", { for: id }, label),
      el("select", { id, "data-field": field }, new Option("–", ""), ...options),
    );
  });
  by("import-columns").replaceChildren(...lists);
  by("import-columns-part").hidden = false;
  by("import-columns-part").toggleAttribute("open", users === 0);
}

/** @param {() => void} changed */
export function begin(changed) {
  by("import-columns").addEventListener("change", ({ target }) => {
    if (target instanceof HTMLSelectElement) corrections.set(target.dataset.field ?? "", target.value);
    changed();
  });
  by("import-encoding").append(...Object.entries(ENCODINGS).map(([label, name]) => new Option(name, label)));
  by("import-encoding").addEventListener("change", () => {
    reset_columns();
    changed();
  });
  by("import-sheet").addEventListener("change", () => {
    sheet = by("import-sheet").value;
    reset_columns();
    changed();
  });
}
