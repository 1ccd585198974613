// The form of the front desk. Its people, its numbers and the codes of each link are stored in three sections.

import { el } from "./dom.js";
import { standard_codes } from "./freepbx.js";
import { people_fields } from "./front_desk_people.js";
import { SectionForm } from "./section_form.js";
import { FRONT_DESK } from "./setting_labels.js";
import { grid, is_shown } from "./setting_tables.js";

/** @import { Field } from "./site_settings.js" */
/** @import { Table } from "./setting_values.js" */

export const form = new SectionForm("front_desk", {
  prefix: "desk",
  sections: ["phone_page", "calls", "cti"],
  shows_users: true,
  draw,
});

/**
 * The step of the set-up guide. It lacks the rights of other people, and the codes, which the link's step offers.
 * @param {() => void} next
 */
export function guide_form(next) {
  /** @type {SectionForm} */
  const step = new SectionForm("front_desk", {
    prefix: "guide",
    sections: ["phone_page", "calls"],
    shows_users: true,
    draw: (schema, draft) => draw_people(step, schema, draft).desk,
    next,
  });
  return step;
}

/**
 * The named settings of one table, in that order.
 * @param {SectionForm} form
 * @param {Field[]} schema
 * @param {string} key
 * @param {unknown} table
 * @param {string[]} names
 */
function settings_of(form, schema, key, table, names) {
  const section = schema.find(({ name }) => name === key.split("[")[0]);
  return names
    .flatMap((name) => section?.fields.find((field) => field.name === name) ?? [])
    .map((field) => ({ form, key: `${key}.${field.name}`, field, table: /** @type {Table} */ (table) }))
    .filter(is_shown);
}

/** @type {(schema: Field[], key: string, link: Table) => HTMLElement} */
function codes_of(schema, key, link) {
  const codes = grid(settings_of(form, schema, key, link, FRONT_DESK.cti));
  return el(
    "fieldset.group",
    {},
    el("legend", {}, `Codes of ${link.name ?? "the phone system"}`),
    el("p.hint", {}, "The phone page has a button for each code that is set."),
    el("div.stack", {}, standard_codes(form, key, link), codes),
  );
}

/** @type {(form: SectionForm, schema: Field[], draft: Table) => { desk: HTMLElement, others: HTMLElement }} */
function draw_people(form, schema, draft) {
  draft.phone_page ??= {};
  draft.calls ??= {};
  /** @param {string} name */
  const of_page = (name) => settings_of(form, schema, "phone_page", draft.phone_page, [name]);
  const { people, everybody } = people_fields(of_page("callers_shown_to")[0]);
  // The topic Calls has these too, because webhooks and Teams also need them.
  const watching = settings_of(form, schema, "calls", draft.calls, ["watch", "watch_contact_centre"]);
  const desk = grid([...of_page("front_desk_numbers"), ...watching]);
  const others = grid(of_page("callers_shown_in_department"));
  desk.prepend(people);
  others.append(everybody);
  return { desk, others };
}

/** @type {(schema: Field[], draft: Table) => HTMLElement} */
function draw(schema, draft) {
  const { desk, others } = draw_people(form, schema, draft);
  const codes = form.links().map((link, index) => codes_of(schema, `cti[${index}]`, link));
  return el("div.stack", {}, desk, others, ...codes);
}
