// Lists that change while a person uses them. Rows are updated in place, so the focus stays and no click is lost.

import { el } from "./dom.js";

/** These are set after a row was drawn, here and in phone_layout.js. */
const KEPT_ATTRIBUTES = ["tabindex", "style", "data-moving"];

/** @param {Node} node */
const key_of = (node) => `${node.nodeName} ${node instanceof Element ? node.getAttribute("data-key") : ""}`;

/** @param {Element} row */
const controls_of = (row) => /** @type {HTMLElement[]} */ ([...row.querySelectorAll("button, a")]);

/** @param {Element} list */
const rows_of = (list) => [...list.children].filter((row) => controls_of(row).length > 0);

/**
 * @param {Element} old
 * @param {Element} wanted
 */
function patch_element(old, wanted) {
  if (old === wanted || old.isEqualNode(wanted)) return;
  for (const name of old.getAttributeNames())
    if (!KEPT_ATTRIBUTES.includes(name) && !wanted.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of wanted.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  patch(old, [...wanted.childNodes]);
}

/**
 * Makes the children equal to `wanted`, and keeps each one whose tag and `data-key` are still wanted.
 * @param {Element} parent
 * @param {Node[]} wanted
 */
function patch(parent, wanted) {
  const unused = [...parent.childNodes];
  const children = wanted.map((node) => {
    const at = unused.findIndex((old) => key_of(old) === key_of(node));
    if (at < 0) return node;
    const [old] = unused.splice(at, 1);
    if (old instanceof Element && node instanceof Element) patch_element(old, node);
    else if (old.nodeValue !== node.nodeValue) old.nodeValue = node.nodeValue;
    return old;
  });
  for (const old of unused) old.remove();
  for (const [at, child] of children.entries())
    if (parent.childNodes[at] !== child) parent.insertBefore(child, parent.childNodes[at] ?? null);
}

/**
 * Only one row of a long list takes part in the Tab order. The arrow keys reach the others.
 * @param {Element} list
 */
function set_tab_stop(list) {
  const rows = rows_of(list);
  const current = rows.find((row) => row.contains(document.activeElement)) ?? rows[0];
  for (const row of rows) for (const control of controls_of(row)) control.tabIndex = row === current ? 0 : -1;
}

/**
 * If the focused control is gone, the list's section gets the focus. Another button would turn a late Enter into a
 * command that the person did not mean.
 * @param {HTMLElement} list
 * @param {Element[]} rows
 */
export function update(list, rows) {
  const focused = list.contains(document.activeElement) ? document.activeElement : null;
  patch(list, rows);
  const next = focused && (focused.isConnected ? focused : list.closest("[tabindex]"));
  if (next instanceof HTMLElement) next.focus({ preventScroll: true });
  if (list.matches(".rows")) set_tab_stop(list);
}

/** From what the rows of each list were drawn, by their keys. @type {Map<Element, Map<string, string>>} */
const drawn = new Map();

/**
 * The rows for these items. Only those that have changed are drawn: a ringing call would otherwise wait for the whole list.
 * @template {{ id: string }} Item
 * @param {Element} list
 * @param {Item[]} items
 * @param {(item: Item) => Element} draw
 * @param {(item: Item) => unknown} context_of all else that `draw` reads
 */
export function changed_rows(list, items, draw, context_of) {
  const present = new Map([...list.children].map((row) => [row.getAttribute("data-key"), row]));
  const [before, now] = [drawn.get(list), new Map()];
  drawn.set(list, now);
  return items.map((item) => {
    const source = JSON.stringify([item, context_of(item)]);
    const is_unchanged = before?.get(item.id) === source && !now.has(item.id);
    now.set(item.id, source);
    return (is_unchanged && present.get(item.id)) || draw(item);
  });
}

/**
 * Puts a heading before each run of rows that have the same one.
 * @param {Element[]} rows
 * @param {string[]} headings one for each row
 */
export const with_headings = (rows, headings) =>
  rows.flatMap((row, at) => {
    const is_first = headings[at] !== (headings[at - 1] ?? "");
    return is_first ? [el("li.subhead", { "data-key": headings[at] }, el("h3", {}, headings[at])), row] : [row];
  });

/**
 * Handles the clicks on all present and future buttons in an element.
 * @param {HTMLElement} parent
 * @param {(data: DOMStringMap) => unknown} pressed gets the button's `data-` attributes
 */
export function on_button(parent, pressed) {
  parent.addEventListener("click", (event) => {
    const button = event.target instanceof Element && event.target.closest("button");
    // The second half of a double click may hit a button that has only just appeared.
    if (button && event.detail < 2) pressed({ ...button.dataset });
  });
}

/**
 * @param {HTMLElement} list
 * @param {KeyboardEvent} event
 */
function move_focus(list, event) {
  const rows = rows_of(list);
  const at = rows.findIndex((row) => row.contains(document.activeElement));
  const to = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: rows.length - 1 }[event.key];
  if (to === undefined) return;
  event.preventDefault();
  if (rows[to]) controls_of(rows[to])[0].focus();
  else if (to < 0) list.closest("form")?.querySelector("input")?.focus();
}

for (const list of document.querySelectorAll("ul")) {
  if (!list.matches(".rows")) continue;
  list.addEventListener("focusin", () => set_tab_stop(list));
  list.addEventListener("keydown", (event) => move_focus(list, event));
}
