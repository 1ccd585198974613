// The views of the page. The URL's hash selects one, so that back, reload and bookmarks work: `#users`, `#users/ID`.
// A view is a link in the navigation and an element `view-NAME` of the same name.

import { by } from "./dom.js";

const FIRST = "overview";

/** @type {Map<string, Array<(rest: string) => void>>} */
const readers = new Map();
let shown = "";

/** The name of the view that is shown. */
export const current = () => shown;

/** @param {string} name */
const view_of = (name) => document.getElementById(`view-${name}`);

/** The heading of the view that is shown. */
export const title = () => view_of(shown)?.querySelector("h1")?.textContent ?? "";

/**
 * Calls `read` each time the view is opened, with what follows its name in the hash.
 * @param {string} name
 * @param {(rest: string) => void} read
 */
export function on_open(name, read) {
  readers.set(name, [...(readers.get(name) ?? []), read]);
}

/**
 * The name in the hash, and what follows it. An address that was cut may not be decodable.
 * @returns {[name: string, rest: string]}
 */
function wanted() {
  const [name, ...rest] = location.hash.slice(1).split("/");
  try {
    return [name, decodeURIComponent(rest.join("/"))];
  } catch {
    return [name, ""];
  }
}

/**
 * Marks one link of a navigation, and centres it if the navigation scrolls sideways.
 * @param {HTMLElement} navigation
 * @param {string} hash
 */
export function mark_current(navigation, hash) {
  for (const link of navigation.querySelectorAll("a")) {
    link.ariaCurrent = link.hash === hash ? "page" : null;
    if (link.hash === hash) navigation.scrollLeft = link.offsetLeft - (navigation.clientWidth - link.offsetWidth) / 2;
  }
}

/**
 * On a narrow screen, the open navigation covers the view.
 * @param {boolean} is_open
 */
function toggle_menu(is_open) {
  by("menu").ariaExpanded = `${is_open}`;
}

/** Shows the view that the hash names. An unknown name leads to the overview. */
export function open() {
  const [name, rest] = wanted();
  const next = view_of(name) ? name : FIRST;
  for (const view of document.querySelectorAll(".view")) view.toggleAttribute("hidden", view.id !== `view-${next}`);
  mark_current(by("views"), `#${next}`);
  const is_other = shown !== next;
  shown = next;
  for (const read of readers.get(next) ?? []) read(rest);
  return is_other;
}

/** @param {() => void} changed another view is shown */
export function begin(changed) {
  addEventListener("hashchange", () => {
    if (by("main").hidden || !open()) return;
    changed();
    // A screen reader reads the heading, and the next Tab leads into the view.
    view_of(shown)?.querySelector("h1")?.focus();
    scrollTo(0, 0);
  });
  by("menu").addEventListener("click", () => toggle_menu(by("menu").ariaExpanded === "false"));
  by("views").addEventListener("click", () => toggle_menu(false));
  by("main").addEventListener("focusin", () => toggle_menu(false));
  addEventListener("keydown", ({ key }) => key === "Escape" && toggle_menu(false));
  by("skip").addEventListener("click", (event) => {
    // The hash names the view.
    event.preventDefault();
    by("main").focus();
  });
}
