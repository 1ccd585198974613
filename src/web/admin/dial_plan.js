// The parts of the dial plan's form that the schema cannot describe: the countries by name, and the examples.

import { fetch_json } from "./api.js";
import { comparison, note } from "./controls.js";
import { el, fill } from "./dom.js";
import { error_text } from "./labels.js";
import { labelled, setting_field, text_control } from "./setting_fields.js";
import { label_of } from "./setting_labels.js";
import { problem_text } from "./setting_problems.js";
import { post, problems_of, with_retries } from "./site_settings.js";

/** @import { Setting } from "./setting_fields.js" */
/** @import { TestedForm } from "./setting_tests.js" */
/** @import { Problem } from "./site_settings.js" */
/** @import { Table } from "./setting_values.js" */

/** The pause in typing after which the examples are translated again. */
const TYPING_PAUSE_MS = 250;
const PREFIX_NEEDED =
  'Enter the "International prefix" of your carrier, under Advanced. Without it, calls abroad are refused.';
/** The other codes have so few countries that all are named. */
const NORTH_AMERICA = "United States, Canada or the Caribbean";

/** @type {Array<Api.CountryView & { name: string }>} */
let countries = [];
/** Only the code is stored, and several countries share some codes. */
let chosen_region = "";

async function read_countries() {
  if (countries.length) return;
  const names = new Intl.DisplayNames("en", { type: "region" });
  countries = (await with_retries(() => fetch_json("/api/v1/settings/countries")))
    .map((country) => ({ ...country, name: names.of(country.region) ?? country.region }))
    .sort((one, other) => one.name.localeCompare(other.name, "en"));
}

/**
 * The country to show for a code. If several share it and none was just chosen, they are shown together.
 * @param {unknown} code
 * @returns {{ region: string, name: string } | undefined}
 */
function country_of(code) {
  const with_code = countries.filter(({ country_code }) => country_code === code);
  const chosen = with_code.find(({ region }) => region === chosen_region);
  if (chosen || with_code.length < 2) return chosen ?? with_code[0];
  const names = with_code.toSorted((one, other) => Number(other.is_main) - Number(one.is_main)).map(({ name }) => name);
  return {
    region: "shared",
    name: code === "1" ? NORTH_AMERICA : new Intl.ListFormat("en", { type: "disjunction" }).format(names),
  };
}

/**
 * A list of countries, and the field with the code. Each follows the other.
 * @param {Setting} setting
 */
export function country_fields(setting) {
  const { form, key, field, table } = setting;
  const [id, code_field] = [form.id_of("dial_plan.country"), setting_field(setting)];
  const list = text_control("select", { id }, "", (region) => {
    chosen_region = region;
    table[field.name] = countries.find((country) => country.region === region)?.country_code;
    const code = /** @type {HTMLInputElement} */ (document.getElementById(form.id_of(key)));
    code.value = `${table[field.name] ?? ""}`;
  });
  const shared = el("option", { value: "shared", hidden: true });
  const show_country = () => {
    const country = country_of(table[field.name]);
    shared.textContent = country?.region === "shared" ? country.name : "";
    list.value = country?.region ?? "";
  };
  const show_list = () => {
    const options = countries.map(({ region, name }) => el("option", { value: region }, name));
    list.replaceChildren(el("option", { value: "" }, "Choose …"), ...options, shared);
    show_country();
  };
  // Without the list, the code can still be typed.
  read_countries().then(show_list, () => list.toggleAttribute("disabled", true));
  code_field.addEventListener("input", show_country);
  return [labelled({ id, label: "Country", hint: "Where the phone system's lines are." }, list), code_field];
}

/** @param {string} uri */
export const plain_number = (uri) => uri.replace(/^tel:|;phone-context=.*/g, "");

/** @param {string} uri */
export const is_uncertain = (uri) => uri.includes(";phone-context=uncertain.invalid");

/** @param {Api.NumberReadingView[]} readings */
const choices_text = (readings) =>
  readings.map(({ shown, digits }) => `${plain_number(shown)} (dials ${digits})`).join(" or ");

/** @param {Api.CalledNumberView} called */
function called_text({ digits, readings, missing_setting }) {
  if (digits !== null) return `The phone system gets ${digits}.`;
  if (missing_setting) return `It is refused until you set "${label_of(`dial_plan.${missing_setting}`)}".`;
  return readings.length ? `The page offers ${choices_text(readings)}.` : "It cannot be called.";
}

/** @param {Api.ReportedNumberView} reported */
function reported_text({ shown, called_back, readings }) {
  if (called_back === null && readings.length) return `It is uncertain. A click offers ${choices_text(readings)}.`;
  return `It is shown as ${plain_number(shown)}. A click on it dials ${called_back ?? "nothing"}.`;
}

/** @param {Api.ReportedNumberView} dialled */
const dialled_text = ({ shown }) => `It is shown as ${plain_number(shown)}.`;

/** @param {Pick<TestedForm, "change">} form */
function lacks_international_prefix(form) {
  const plan = /** @type {Table | null | undefined} */ (form.change().sections.dial_plan);
  const country = countries.find(({ country_code }) => country_code === plan?.country_code);
  return Boolean(country?.needs_international_prefix) && !plan?.international_prefix;
}

/**
 * The form demands the prefix. The node only warns, because a site without it must still start, and change other settings.
 * @param {Pick<TestedForm, "change">} form
 * @returns {Problem[]}
 */
export function missing_settings(form) {
  if (!lacks_international_prefix(form)) return [];
  const reason = {
    allowed: "each carrier of this country has its own",
    remedy: "enter the one that your phones dial before a country code, such as 001",
  };
  return [{ severity: "fault", rule: "dial_prefix", key: "dial_plan.international_prefix", ...reason }];
}

/** @type {(form: TestedForm, number: string) => Promise<HTMLElement>} */
async function try_number(form, number) {
  try {
    /** @type {Api.NumberTrialView} */
    const { called, by_program, caller, at_phone } = await post("/try-number", { change: form.change(), number });
    if (!called) return note("info", "Choose the country. Without it, numbers reach the phone system unchanged.");
    const rows = [[`A person calls ${called.number} on the page`, called_text(called)]];
    if (by_program) rows.push([`A program calls ${by_program.number}`, called_text(by_program)]);
    if (caller) rows.push([`A call comes from ${caller.number}`, reported_text(caller)]);
    if (at_phone) rows.push([`A person dials ${at_phone.number} at the phone`, dialled_text(at_phone)]);
    const table = comparison(["Example", "Result"], rows);
    return lacks_international_prefix(form) ? el("div.stack", {}, note("warn", PREFIX_NEEDED), table) : table;
  } catch (error) {
    // The fields are not marked, because that would move the focus while the administrator types.
    const faults = problems_of(error).filter(({ severity }) => severity === "fault");
    return note("warn", ...(faults.length ? faults.map(problem_text) : [error_text(error, "No example")]));
  }
}

/**
 * Shows how the node translates an example, or a typed number, with the values that the form has at the moment.
 * @param {TestedForm} form
 * @param {string} id
 */
export function examples(form, id) {
  const result = el("div.test-result", { id: `${id}-result`, role: "status" });
  let [number, timer, requests] = ["", 0, 0];
  async function show() {
    const request = ++requests;
    const shown = await try_number(form, number);
    if (request === requests) fill(result, [shown]);
  }
  const input = text_control("input", { id, type: "tel", maxlength: "128" }, "", (typed) => (number = typed.trim()));
  // Enter would save the form.
  input.addEventListener("keydown", (event) => event.key === "Enter" && event.preventDefault());
  // The property replaces the handler of the form's previous drawing.
  form.element.oninput = () => {
    clearTimeout(timer);
    timer = setTimeout(show, TYPING_PAUSE_MS);
  };
  void show();
  return el("div.test", {}, result, labelled({ id, label: "Try another number", hint: "No call is made." }, input));
}
