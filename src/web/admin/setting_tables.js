// Lays out tables of settings: the usual fields first, the others under "Advanced", and lists of tables as cards.

import { button } from "./controls.js";
import { country_fields } from "./dial_plan.js";
import { el, with_code } from "./dom.js";
import { icon } from "./icons.js";
import { address_fields, address_of, link_uses } from "./link_address.js";
import { setting_field } from "./setting_fields.js";
import { entry_word, hint_of, is_of_front_desk, label_of, rank_of } from "./setting_labels.js";
import { normalized } from "./setting_values.js";

/** @import { Setting } from "./setting_fields.js" */
/** @import { Table } from "./setting_values.js" */

/** @param {Setting} setting */
export function is_shown({ form, key, field, table }) {
  if (table[field.name] !== undefined) return true;
  if (field.name === "password_env") return false;
  if (key === "active_directory.line") return table.lync === false;
  if (key === "calls.watch_contact_centre") return form.links().some((link) => address_of(link)?.kind === "icws");
  if (!key.startsWith("cti[")) return true;
  return link_uses(table, field.name) && !(field.name === "user" && address_of(table)?.user);
}

/**
 * Most values have one field. Some are entered in parts, or in two ways.
 * @param {Setting} setting
 */
function fields_of_value(setting) {
  if (setting.key === "dial_plan.country_code") return country_fields(setting);
  const address = /^cti\[\d+\]\.address$/.test(setting.key) && address_of(setting.table);
  return address ? address_fields(setting, address) : [setting_field(setting)];
}

/**
 * @param {Setting} setting
 * @returns {HTMLElement[]}
 */
function draw(setting) {
  const { key, field } = setting;
  if (field.kind === "table") {
    const hint = el("p.hint", {}, ...with_code(hint_of(key, field.doc)));
    return [el("fieldset.group.whole", {}, el("legend", {}, label_of(key)), hint, draw_table(setting))];
  }
  const made = fields_of_value(setting);
  if (setting.form.is_in_file(key))
    for (const control of made.flatMap((part) => [...part.querySelectorAll("input, select, textarea")]))
      control.toggleAttribute("disabled", true);
  return made;
}

/** @param {Setting[]} settings */
export const grid = (settings) => el("div.setting-grid", {}, ...settings.flatMap(draw));

/**
 * The fields of one table.
 * @param {Setting} parent
 * @param {string} key
 * @param {Table} table
 */
function fields({ form, field: parent }, key, table) {
  const all = parent.fields
    .map((field) => ({ form, key: `${key}.${field.name}`, field, table }))
    .filter((setting) => is_shown(setting) && !is_of_front_desk(setting.key));
  const ranked = all.filter(({ key }) => rank_of(key) >= 0).sort((one, other) => rank_of(one.key) - rank_of(other.key));
  const usual = ranked.length ? ranked : all;
  const advanced = all.filter((setting) => !usual.includes(setting));
  const title = key.includes(".") && !parent.is_list ? `Advanced: ${label_of(key).toLowerCase()}` : "Advanced";
  const set = advanced.filter(({ field }) => normalized(table[field.name]) !== undefined).length;
  const summary = el("summary", {}, title, set ? el("span.tag", {}, `${set} set`) : null);
  const folded = el("details.advanced", { id: form.id_of(`${key}.advanced`) }, summary, grid(advanced));
  return [grid(usual), advanced.length ? folded : null, form.test_of(key, table)];
}

/**
 * A new link has a name already, so that one field less must be filled in.
 * @param {Table[]} links
 */
export function new_link(links) {
  let number = 1;
  while (links.some(({ name }) => name === `pbx${number}`)) number += 1;
  return { name: `pbx${number}` };
}

/** @param {Setting} setting */
function cards(setting) {
  const { form, key, field, table } = setting;
  const entries = /** @type {Table[]} */ (table[field.name] ?? []);
  const [word, add_id, is_fixed] = [entry_word(key), form.id_of(`${key}.add`), form.is_in_file(key)];
  /** @type {(changed: Table[], focus_at?: number) => void} */
  const change = (changed, focus_at) => {
    table[field.name] = changed.length ? changed : undefined;
    form.redraw(focus_at === undefined ? add_id : form.id_of(`${key}[${focus_at}]`));
  };
  const made = entries.map((entry, at) => {
    const id = form.id_of(`${key}[${at}]`);
    const title = `${word} ${at + 1}`;
    /** @type {(name: "up" | "down" | "remove", label: string, action: () => void) => HTMLElement} */
    const tool = (name, label, action) =>
      Object.assign(button(`${id}-${name}`, action, icon(name)), { title: label, ariaLabel: label });
    /** @param {number} to */
    const move = (to) => change(entries.with(at, entries[to]).with(to, entry), to);
    const tools = [
      at > 0 ? tool("up", `Move ${title} up`, () => move(at - 1)) : null,
      at < entries.length - 1 ? tool("down", `Move ${title} down`, () => move(at + 1)) : null,
      tool("remove", `Remove ${title}`, () => change(entries.toSpliced(at, 1))),
    ];
    const head = el("div.entry-head", {}, el("b", {}, title), ...(is_fixed ? [] : tools));
    return el(
      "div.entry",
      { id, role: "group", "aria-label": title, tabindex: "-1" },
      head,
      ...fields(setting, `${key}[${at}]`, entry),
    );
  });
  const add = () => change([...entries, key === "cti" ? new_link(entries) : {}], entries.length);
  if (is_fixed) return made.length ? made : [el("p.quiet", {}, "None.")];
  return [...made, el("p", {}, button(add_id, add, icon("add"), `Add a ${word}`))];
}

/**
 * A table, or a list of tables.
 * @param {Setting} setting
 * @returns {HTMLElement}
 */
export function draw_table(setting) {
  const { key, field, table } = setting;
  if (field.is_list) return el("div.stack", {}, ...cards(setting));
  table[field.name] ??= {};
  return el("div.stack", {}, ...fields(setting, key, /** @type {Table} */ (table[field.name])));
}
