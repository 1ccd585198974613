// The control for one setting, by its kind in the schema. A control writes each input into its table at once.

import { button, copyable } from "./controls.js";
import { el, with_code } from "./dom.js";
import { ENCODINGS } from "./encodings.js";
import { choice_label, hint_of, label_of, unit_of } from "./setting_labels.js";

/** @import { Field } from "./site_settings.js" */
/** @import { Table } from "./setting_values.js" */

/**
 * What a control needs of its form.
 * @typedef {object} Form
 * @property {(key: string) => string} id_of
 * @property {(key: string) => boolean} is_in_file
 * @property {() => Table[]} links
 * @property {(focus_id?: string) => void} redraw after a change that adds or removes controls
 * @property {(key: string, table: Table) => HTMLElement | null} test_of the Test button of a table, if it has one
 */

/** @typedef {{ form: Form, key: string, field: Field, table: Table }} Setting its value is `table[field.name]` */

/** All settings together may be no larger. */
const FILE_BYTES_MAX = 240 * 1024;

/**
 * The names of files that were chosen and are not stored yet.
 * @type {WeakMap<object, string>}
 */
const file_names = new WeakMap();

/**
 * The secrets that this page has generated.
 * @type {Set<string>}
 */
const generated = new Set();

/**
 * The defaults in the schema are TOML, and of that only what is also JSON.
 * @param {Field} field
 * @returns {unknown}
 */
const default_of = (field) => (field.default ? JSON.parse(field.default) : undefined);

/**
 * @param {"input" | "select" | "textarea"} tag
 * @param {Record<string, string | boolean | null>} attributes
 * @param {string} value
 * @param {(value: string) => void} changed
 * @param {Array<[value: string, label: string]>} options
 */
export function text_control(tag, attributes, value, changed, options = []) {
  const plain = { autocomplete: "off", autocapitalize: "none", spellcheck: "false" };
  const choices = options.map(([value, label]) => el("option", { value }, label));
  const made = /** @type {HTMLInputElement} */ (el(tag, { ...plain, ...attributes }, ...choices));
  made.value = value;
  made.addEventListener(tag === "select" ? "change" : "input", () => changed(made.value));
  return made;
}

/**
 * @param {string} id
 * @param {boolean} is_checked
 * @param {(is_checked: boolean) => void} changed
 */
export function checkbox(id, is_checked, changed) {
  const made = /** @type {HTMLInputElement} */ (el("input", { type: "checkbox", id, checked: is_checked }));
  made.addEventListener("change", () => changed(made.checked));
  return made;
}

/**
 * A control with its label, its hint, and a place for the problems of `key`.
 * @param {{ id: string, label: string, hint?: string, key?: string }} about
 * @param {HTMLElement} control the element with the id, or one around it
 */
export function labelled({ id, label, hint = "", key }, control) {
  const input = control.querySelector(`#${id}`) ?? control;
  input.setAttribute("aria-describedby", `${id}-problems ${id}-hint`);
  const is_checkbox = control.matches("[type=checkbox]");
  return el(
    is_checkbox ? "div.setting.whole" : "div.setting",
    { "data-key": key },
    el(
      control.role === "group" ? "span.label" : "label",
      { for: control.role !== "group" && id },
      is_checkbox ? control : null,
      label,
    ),
    is_checkbox ? null : control,
    el("div.problems", { id: `${id}-problems` }),
    el("p.hint", { id: `${id}-hint` }, ...with_code(hint)),
  );
}

/** @typedef {(setting: Setting, id: string) => HTMLElement} Control */

/** @type {Control} */
function line({ field, table }, id) {
  const is_number = field.kind === "number";
  const attributes = {
    id,
    placeholder: `${default_of(field) ?? ""}`,
    inputmode: is_number && "numeric",
    "aria-required": `${field.is_required}`,
  };
  return text_control("input", attributes, `${table[field.name] ?? ""}`, (typed) => {
    const text = typed.trim();
    // Other text in a number's field is sent as it is, and the node explains what is allowed.
    table[field.name] = is_number && /^\d{1,15}$/.test(text) ? Number(text) : text || undefined;
  });
}

/**
 * The default is shown as a value, because an empty list differs from one that is not set.
 * @type {Control}
 */
function lines({ key, field, table }, id) {
  const entries = [table[field.name] ?? default_of(field) ?? []].flat();
  /** @param {string} entry */
  const completed = (entry) =>
    key === "active_directory.servers" && !entry.includes("://") ? `ldaps://${entry}` : entry;
  return text_control("textarea", { id, rows: `${Math.max(2, entries.length)}` }, entries.join("\n"), (typed) => {
    const list = typed
      .split("\n")
      .flatMap((entry) => entry.trim() || [])
      .map(completed);
    table[field.name] = list.length === 0 && field.default === "[]" ? undefined : list;
  });
}

/** @type {Control} */
function one_choice({ key, field, table }, id) {
  const preset = `${default_of(field) ?? ""}`;
  const choices = preset ? field.choices : ["", ...field.choices];
  /** @param {string} value */
  const choose = (value) => (table[field.name] = value === preset ? undefined : value);
  return text_control(
    "select",
    { id },
    `${table[field.name] ?? preset}`,
    choose,
    choices.map((value) => [value, choice_label(key, value) || "Default"]),
  );
}

/**
 * A file may name an encoding that the list lacks.
 * @type {Control}
 */
function encoding({ field, table }, id) {
  const stated = `${table[field.name] ?? ""}`;
  const choices = Object.entries({ ...ENCODINGS, [stated]: ENCODINGS[stated] ?? stated });
  return text_control("select", { id }, stated, (value) => (table[field.name] = value || undefined), choices);
}

/** @type {Control} */
function several_choices({ key, field, table }, id) {
  const chosen = new Set([table[field.name] ?? default_of(field) ?? []].flat());
  const boxes = field.choices.map((choice) => {
    const box = checkbox(`${id}-${choice}`, chosen.has(choice), (is_checked) => {
      if (is_checked) chosen.add(choice);
      else chosen.delete(choice);
      table[field.name] = [...chosen];
    });
    return el("label", {}, box, choice_label(key, choice));
  });
  return el("div.choices", { id, role: "group", "aria-label": label_of(key) }, ...boxes);
}

/** @type {Control} */
const flag = ({ form, key, field, table }, id) =>
  checkbox(id, (table[field.name] ?? default_of(field)) === true, (is_checked) => {
    table[field.name] = is_checked === default_of(field) ? undefined : is_checked;
    if (key !== "active_directory.lync") return;
    // Only a site without Lync names the attribute with the number.
    if (is_checked) delete table.line;
    form.redraw();
  });

/**
 * For a switch whose default depends on other settings.
 * @type {Control}
 */
function flag_or_default({ field, table }, id) {
  /** @param {string} value */
  const choose = (value) => (table[field.name] = value ? value === "true" : undefined);
  return text_control("select", { id }, `${table[field.name] ?? ""}`, choose, [
    ["", "Default"],
    ["true", "Yes"],
    ["false", "No"],
  ]);
}

/** @type {(setting: Setting, id: string) => HTMLElement | null} */
function remove_button({ form, key, field, table }, id) {
  if (table[field.name] === undefined) return null;
  const remove = () => {
    delete table[field.name];
    // The form withdraws a passed test after any input.
    document.getElementById(`${id}-remove`)?.dispatchEvent(new Event("input", { bubbles: true }));
    form.redraw(id);
  };
  return button(`${id}-remove`, remove, "Remove", el("span.skip", {}, ` ${label_of(key)}`));
}

/**
 * The node never returns a password, only a reference that keeps it.
 * @type {Control}
 */
function password(setting, id) {
  const { field, table } = setting;
  const value = /** @type {string | { text: string } | undefined} */ (table[field.name]);
  const stored = typeof value === "string" ? value : undefined;
  const attributes = {
    id,
    type: "password",
    autocomplete: "new-password",
    placeholder: stored ? "Stored. Type to replace it" : null,
  };
  const input = text_control("input", attributes, typeof value === "object" ? value.text : "", (text) => {
    table[field.name] = text ? { text } : stored;
  });
  return el("div.joined", {}, input, stored ? remove_button(setting, id) : null);
}

/**
 * A password that the page can generate. It is shown until it is saved, because the receiver needs it too.
 * @type {Control}
 */
function signing_secret(setting, id) {
  const { form, key, field, table } = setting;
  const generate = () => {
    const secret = { text: `whsec_${btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))))}` };
    generated.add(secret.text);
    table[field.name] = secret;
    form.redraw(`${id}-new-copy`);
  };
  const { text } = Object(table[field.name]);
  const [row, shown] = [password(setting, id), generated.has(text) ? copyable(`${id}-new`, text) : null];
  row.append(button(`${id}-generate`, generate, "Generate", el("span.skip", {}, ` ${label_of(key)}`)));
  row.addEventListener("input", () => shown?.remove());
  return el("div.stack", {}, row, shown);
}

/** @type {Control} */
function upload(setting, id) {
  const { form, field, table } = setting;
  const value = table[field.name];
  const input = /** @type {HTMLInputElement} */ (el("input", { id, type: "file" }));
  const chosen = value instanceof Object ? (file_names.get(value) ?? "New file") : "Stored. Replace …";
  const state = el("span", { role: "status" }, value ? chosen : "Choose a file …");
  input.addEventListener("change", async () => {
    const [file] = input.files ?? [];
    if (!file) return;
    if (file.size > FILE_BYTES_MAX)
      return state.replaceChildren(el("span.problem", {}, `${file.name} is larger than ${FILE_BYTES_MAX / 1024} KB.`));
    const bytes = new Uint8Array(await file.arrayBuffer());
    const content = { base64: btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join("")) };
    file_names.set(content, file.name);
    table[field.name] = content;
    form.redraw();
  });
  return el("div.joined", {}, el("div.upload", {}, input, state), remove_button(setting, id));
}

/**
 * @param {Setting} setting
 * @returns {Control}
 */
function control_of({ form, key, field }) {
  if (field.kind === "boolean") return field.default ? flag : flag_or_default;
  if (field.kind === "choice") return field.is_list ? several_choices : one_choice;
  if (field.is_list) return lines;
  if (field.name.endsWith("_encoding")) return encoding;
  // In a node's file, passwords and files are paths.
  if (form.is_in_file(key)) return line;
  if (field.kind === "password" && key.startsWith("webhooks.") && /^(second_)?password_file$/.test(field.name))
    return signing_secret;
  return field.kind === "password" ? password : field.kind === "file" ? upload : line;
}

/** @param {Setting} setting */
export function setting_field(setting) {
  const { form, key, field } = setting;
  const [id, unit, draw] = [form.id_of(key), unit_of(key), control_of(setting)];
  const hints = [
    draw === signing_secret ? "Copy it into the receiver before you save." : "",
    [password, signing_secret].includes(draw) ? "Stored encrypted, and never shown again." : hint_of(key, field.doc),
    draw === lines ? "One per line." : "",
    form.is_in_file(key) && !form.is_in_file(key.split(/[.[]/)[0]) ? "Set in this node's file." : "",
  ];
  const label = unit ? `${label_of(key)} (${unit})` : label_of(key);
  return labelled({ id, key, label, hint: hints.join(" ").trim() }, draw(setting, id));
}
