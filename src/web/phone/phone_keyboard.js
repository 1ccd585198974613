// The keyboard shortcuts. Each presses its button at the topmost call that has one, so it does only what the page offers.

import { by } from "./dom.js";

/** The buttons for each letter, which is pressed with Alt. */
export const SHORTCUTS = /** @type {const} */ ([
  ["A", ["answer"]],
  ["X", ["end"]],
  ["H", ["hold", "resume"]],
  ["T", ["transfer"]],
  ["C", ["invite"]],
  ["P", ["park"]],
  ["K", ["digits"]],
]);

/** @param {string | undefined} what a button's `data-do` */
export function shortcut_of(what) {
  const found = SHORTCUTS.find(([, buttons]) => buttons.some((one) => one === what));
  return found && `Alt+${found[0]}`;
}

/** @param {KeyboardEvent} event */
function press_button(event) {
  // On a Mac, Alt changes the character. Then the key's position counts.
  const letter = /^[a-z]$/i.test(event.key) ? event.key.toUpperCase() : event.code.replace("Key", "");
  const buttons = by("calls").querySelectorAll("button");
  const button = [...buttons].find(({ dataset }) => shortcut_of(dataset.do) === `Alt+${letter}`);
  if (!button) return;
  event.preventDefault();
  if (!event.repeat) button.click();
}

addEventListener("keydown", (event) => {
  // A held Enter would press each button that gets the focus.
  if (event.repeat && event.key === "Enter") event.preventDefault();
  if (event.ctrlKey || event.metaKey || by("phone-main").hidden) return;
  if (event.altKey) return press_button(event);
  const is_dialling = document.activeElement === by("dial-text") && by("dial-text").value !== "";
  const is_typing = is_dialling || document.activeElement === by("recent-filter");
  if (is_typing || document.querySelector("dialog[open]")) return;
  if (/^[\p{L}\d+*#/]$/u.test(event.key)) by("dial-text").focus();
  if (event.key === "/") event.preventDefault();
});
