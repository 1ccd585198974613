// Chooses the language of the phone page, and writes texts, errors and times in it.

import { NoConnection, Refused } from "./http.js";
import { error_text } from "./labels.js";
import { de } from "./phone_texts_de.js";
import { en } from "./phone_texts_en.js";
import { ja } from "./phone_texts_ja.js";

/** @typedef {keyof typeof en} TextKey */

/** @type {Record<string, typeof en>} */
export const LANGUAGES = { en, de, ja };
const DAY_MS = 86_400_000;

/** The browser's first language that the page has. Its region decides how times are written. */
const locale = navigator.languages.find((tag) => /^[a-z\d-]+$/i.test(tag) && tag.split("-")[0] in LANGUAGES) ?? "en";
const [language] = locale.split("-");
const TIME = new Intl.DateTimeFormat(locale, { timeStyle: "short" });
const DATE = new Intl.DateTimeFormat(locale, { dateStyle: "medium" });
const [SECONDS, MINUTES] = ["second", "minute"].map((unit) => new Intl.NumberFormat(locale, { style: "unit", unit }));
const REGIONS = new Intl.DisplayNames(locale, { type: "region" });
const DAYS = new Intl.RelativeTimeFormat(locale, { numeric: "auto" });

/**
 * A text in the person's language.
 * @param {TextKey} key
 * @param {Record<string, string | number>} values for its `{placeholders}`
 */
export const t = (key, values = {}) =>
  LANGUAGES[language][key].replace(/\{(\w+)\}/g, (_, name) => String(values[name] ?? ""));

/**
 * Null: the code is missing or unknown, as from a node of another version.
 * @param {unknown} code
 * @param {string} device
 */
export function problem_text(code, device) {
  const key = /** @type {TextKey} */ (`problem_${code}`);
  return key in en ? t(key, { device }) : null;
}

/** @param {unknown} error */
export function explain(error, device = "") {
  if (error instanceof NoConnection || error instanceof DOMException) return t("error_connection");
  if (!(error instanceof Refused)) return error instanceof Error ? error.message : String(error);
  const known = "code" in error.body && problem_text(error.body.code, device);
  return known || t(error.status === 429 ? "error_too_many" : "error_other", { detail: error_text(error) });
}

/** @param {string} region the main one of a country code, such as `DE`. Many countries share that of `US`. */
export const country_text = (region) => (region === "US" ? t("country_code_1") : REGIONS.of(region));

/** @param {number} at_ms */
export const time_text = (at_ms) => TIME.format(at_ms);

/**
 * "today", "yesterday", or the date.
 * @param {number} at_ms
 */
export function day_text(at_ms) {
  const [then, today] = [new Date(at_ms), new Date()].map((date) => date.setHours(0, 0, 0, 0));
  const days = Math.round((then - today) / DAY_MS);
  return days === 0 || days === -1 ? DAYS.format(days, "day") : DATE.format(at_ms);
}

/** @param {number} seconds */
export const duration_text = (seconds) =>
  seconds < 60 ? SECONDS.format(seconds) : MINUTES.format(Math.round(seconds / 60));

/** Fills the elements of phone.html that name a text. */
export function translate_page() {
  document.documentElement.lang = language;
  for (const element of document.querySelectorAll("[data-text]"))
    element.append(t(/** @type {TextKey} */ (element.getAttribute("data-text"))));
  for (const element of document.querySelectorAll("[data-name]")) {
    element.ariaLabel = t(/** @type {TextKey} */ (element.getAttribute("data-name")));
    if (element instanceof HTMLButtonElement) element.title = element.ariaLabel;
    if (element instanceof HTMLInputElement) element.placeholder = element.ariaLabel;
  }
}
