// Creates elements without parsing markup, so data from the network is always shown as text.

/**
 * An element: its tag with classes ("p.aside.quiet"), its attributes, and what stands in it.
 * @param {string} what
 * @param {Record<string, string | boolean | null | undefined>} attributes
 * @param {Array<Node | string | null>} children
 */
export function el(what, attributes = {}, ...children) {
  const [tag, ...classes] = what.split(".");
  const made = document.createElement(tag);
  if (classes.length) made.className = classes.join(" ");
  for (const [name, value] of Object.entries(attributes)) {
    if (value === true) made.setAttribute(name, "");
    else if (value !== false && value !== undefined && value !== null) made.setAttribute(name, value);
  }
  made.append(...children.flatMap((child) => child || []));
  return made;
}

/**
 * The element of index.html with this id.
 * @template {keyof Page.Elements} Id
 * @param {Id} id
 */
export const by = (id) => /** @type {Page.Elements[Id]} */ (document.getElementById(id));

/**
 * Shows a modal dialog. Resolves when it is closed.
 * @param {HTMLDialogElement} dialog
 * @returns {Promise<void>}
 */
export function show_dialog(dialog) {
  dialog.showModal();
  return new Promise((resolve) => dialog.addEventListener("close", () => resolve(), { once: true }));
}

/**
 * Lets a double click on a button count once. Its second half might hit a button that has only just appeared.
 * @param {Document | HTMLElement} inside
 */
export function ignore_double_clicks(inside) {
  /** @param {Event} event */
  function ignore(event) {
    const is_repeated = event instanceof MouseEvent && event.detail > 1;
    if (!is_repeated || !(event.target instanceof Element && event.target.closest("button"))) return;
    event.preventDefault();
    event.stopPropagation();
  }
  inside.addEventListener("click", ignore, { capture: true });
}

/**
 * A function that runs the action, unless it is still running.
 * @param {() => Promise<unknown>} action
 */
export function one_at_a_time(action) {
  let is_running = false;
  return async () => {
    if (is_running) return;
    is_running = true;
    await action().finally(() => (is_running = false));
  };
}

/**
 * Runs the action instead of the browser's own submission, one at a time.
 * @param {HTMLElement} form
 * @param {() => Promise<unknown>} action
 */
export function on_submit(form, action) {
  const run = one_at_a_time(action);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    void run();
  });
}

/**
 * Lets the browser save a file.
 * @param {Blob} blob
 * @param {string} name
 */
export function save(blob, name) {
  const file = URL.createObjectURL(blob);
  el("a", { href: file, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(file), 60000);
}

/**
 * Writes a text if it is another one: a screen reader then announces only changes.
 * @param {Element} element
 * @param {string} text
 */
export function set_text(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * Puts these elements in, if they are not the same as those that stand there: focus and selection stay.
 * @param {Element} parent
 * @param {Array<Element | null>} children
 */
export function fill(parent, children) {
  const made = children.filter((child) => child !== null);
  const is_same =
    made.length === parent.children.length && made.every((one, at) => one.isEqualNode(parent.children[at]));
  if (!is_same) parent.replaceChildren(...made);
}

/**
 * An icon of 24 by 24 units.
 * @param {string} path
 */
export function shape(path) {
  const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("aria-hidden", "true");
  const drawn = document.createElementNS("http://www.w3.org/2000/svg", "path");
  drawn.setAttribute("d", path);
  svg.append(drawn);
  return svg;
}

/**
 * The address of a place in the manual.
 * @param {string} place `docs/operate/backup.md#restore`
 */
export const help_address = (place) => `#help/${place.replace(/^docs\//, "").replace(".md", "")}`;

/**
 * A message of the node, with the parts between backticks as code, and places in the manual as links.
 * @param {string} text
 */
export const with_code = (text) =>
  text.split(/(`[^`]+`|\bdocs\/[a-z/-]+\.md(?:#[\w-]+)?)/).map((part, at) => {
    if (at % 2 === 0) return part;
    return part.startsWith("`") ? el("code", {}, part.slice(1, -1)) : el("a", { href: help_address(part) }, part);
  });
