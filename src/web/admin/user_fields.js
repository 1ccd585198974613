// The fields of the dialog that adds or changes a person. Name and extension are enough; the others are folded away.

import { fetch_json } from "./api.js";
import { by, el, fill, set_text } from "./dom.js";
import { address, is_generated, sentence, system_words } from "./labels.js";

/** @typedef {"user" | "line" | "device" | "name" | "department" | "title" | "mail" | "mobile" | "system" | "partition"} Field */

/** @type {Array<[field: Field, label: string, hint: string]>} */
const MAIN = [
  ["name", "Name", ""],
  ["device", "Extension", "Or the phone's name in the phone system."],
  ["system", "Phone system", ""],
];
/** @type {Array<[field: string, label: string, hint: string]>} */
const ACCOUNT = [
  ["password", "Password for the phone page (optional)", "At least 12 characters. Domain accounts need none."],
  ["account", "Sign-in name (optional)", "Without one, the person signs in with the extension."],
];
/** @type {typeof MAIN} */
const MORE = [
  ["user", "Address in Lync or in the domain", "Such as alice@contoso.com. Leave it empty if there is none."],
  ["line", "Line URI or number", "For Lync, exactly as there: tel:+14255550101;ext=5101."],
  ["department", "Department", ""],
  ["title", "Title", ""],
  ["mail", "E-mail", ""],
  ["mobile", "Mobile", "Colleagues find it in the phone book."],
  ["partition", "Partition", "Only for Cisco CUCM."],
];
/** The fields of an entry of the user list. */
export const OF_ENTRY = [...MAIN, ...MORE];

/** @type {Map<string, HTMLInputElement | HTMLSelectElement>} */
const inputs = new Map();
const systems = /** @type {HTMLSelectElement} */ (el("select"));
export const may_sign_in = /** @type {HTMLInputElement} */ (el("input", { id: "edit-may-sign-in", type: "checkbox" }));
const may_sign_in_part = el("p.field", {}, el("label", {}, may_sign_in, " May sign in"));
const account_part = el("div.fields", { "data-least": "administrator" });
const more_part = el("details", {}, el("summary", {}, "Lync, domain account and phone book"));

/**
 * A generated address is not shown.
 * @param {Partial<Api.ListedUserView>} user
 * @param {Field} field
 */
export function text_of(user, field) {
  const text = user[field] ?? "";
  if (field !== "user") return text;
  return is_generated(text) ? "" : address(text);
}

/** @param {string} field */
export const value = (field) => inputs.get(field)?.value.trim() ?? "";

export const entry = () => Object.fromEntries(OF_ENTRY.map(([field]) => [field, value(field)]));

/** Blanks around a password count. */
export const person = () => ({ ...entry(), account: value("account"), password: inputs.get("password")?.value });

/** @param {string} field */
export function focus(field) {
  inputs.get(field)?.closest("details")?.setAttribute("open", "");
  inputs.get(field)?.focus();
}

/**
 * An entry keeps a phone system that is not listed.
 * @param {string} system
 */
function select_system(system) {
  if (![...systems.options].some((option) => option.value === system))
    systems.add(new Option(system || "The default one", system));
  systems.value = system;
}

async function list_systems() {
  const listed = await fetch_json("/api/v1/systems").catch(() => []);
  const selected = systems.value;
  systems.replaceChildren(...listed.map((one) => new Option(system_words(one), one.system ?? "")));
  select_system(selected);
}

/** @param {Partial<Api.ListedUserView>} user */
export function write(user) {
  for (const [field, input] of inputs) input.value = text_of(user, /** @type {Field} */ (field));
  select_system(user.system ?? "");
  may_sign_in.checked = user.is_licensed ?? true;
}

/**
 * @param {Partial<Api.ListedUserView>} user
 * @param {boolean} is_new_person
 */
export function reset(user, is_new_person) {
  write(user);
  mark([]);
  account_part.hidden = !is_new_person;
  may_sign_in_part.hidden = is_new_person;
  more_part.toggleAttribute("open", user.user !== undefined);
  list_systems();
}

/** @param {Api.FieldProblemView[]} problems */
export function mark(problems) {
  for (const [field, input] of inputs) {
    const found = problems.find((problem) => problem.field === field);
    input.setAttribute("aria-invalid", `${found !== undefined}`);
    const place = document.getElementById(`edit-${field}-problem`);
    if (place) set_text(place, found ? `${sentence(found.says)} ${sentence(found.remedy)}` : "");
  }
  if (problems.length) focus(problems[0].field);
}

/** @param {[field: string, label: string, hint: string]} description */
function labelled([field, label, hint]) {
  const id = `edit-${field}`;
  const kind = field === "password" ? { type: "password", autocomplete: "new-password" } : { autocomplete: "off" };
  const input =
    field === "system" ? systems : /** @type {HTMLInputElement} */ (el("input", { ...kind, spellcheck: "false" }));
  input.id = id;
  input.setAttribute("aria-describedby", `${id}-problem ${id}-hint`);
  inputs.set(field, input);
  const notes = [el("span.problem", { id: `${id}-problem` }), el("span.quiet", { id: `${id}-hint` }, hint)];
  return el("p.field", {}, el("label", { for: id }, label), input, ...notes);
}

export function begin() {
  account_part.append(...ACCOUNT.map(labelled));
  more_part.append(el("div.fields", {}, ...MORE.map(labelled)));
  fill(by("edit-fields"), [el("div.fields", {}, ...MAIN.map(labelled)), account_part, more_part, may_sign_in_part]);
}
