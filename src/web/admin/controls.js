// Small parts that the settings and the set-up guide share.

import { el, with_code } from "./dom.js";
import { icon } from "./icons.js";

const COPIED_MS = 2000;

/**
 * @param {string} id
 * @param {() => unknown} action
 * @param {Array<Node | string>} label
 */
export function button(id, action, ...label) {
  const made = el("button", { type: "button", id }, ...label);
  made.addEventListener("click", action);
  return made;
}

/**
 * A coloured box. Each string becomes a paragraph.
 * @param {"info" | "busy" | "ok" | "warn" | "bad"} level
 * @param {Array<Node | string | null>} parts
 */
export const note = (level, ...parts) =>
  el(
    "div.note",
    { "data-level": level },
    ...parts.map((part) => (typeof part === "string" ? el("p", {}, ...with_code(part)) : part)),
  );

/**
 * A command or a file, with a button that copies it.
 * @param {string} id
 * @param {string} text
 */
export function copyable(id, text) {
  const shown = el("pre", { id, tabindex: "0" }, text);
  const label = el("span", { "aria-live": "polite" }, "Copy");
  async function copy() {
    try {
      await navigator.clipboard.writeText(text);
      label.textContent = "Copied";
    } catch {
      // The browser denies access to the clipboard.
      getSelection()?.selectAllChildren(shown);
      label.textContent = "Press Ctrl+C";
    }
    setTimeout(() => (label.textContent = "Copy"), COPIED_MS);
  }
  return el("div.copyable", {}, shown, button(`${id}-copy`, copy, icon("copy"), label));
}

/**
 * A table whose first column names its rows.
 * @param {string[]} columns
 * @param {string[][]} rows
 */
export function comparison(columns, rows) {
  /** @param {string[]} cells */
  const row = ([name, ...values]) =>
    el(
      "tr",
      {},
      el("th", { scope: "row" }, name),
      ...values.map((value, at) => el("td", { "data-label": columns[at + 1] }, value)),
    );
  const head = el("tr", {}, ...columns.map((name) => el("th", { scope: "col" }, name)));
  return el("table.comparison", {}, el("thead", {}, head), el("tbody", {}, ...rows.map(row)));
}
