// Keys that were meant for a dialog or field which has closed by itself. They reach no other control, because the rest of a
// name or number would call a wrong party. The page cannot know where such a text ends, so it ignores all text until the
// person presses Esc, Tab or a shortcut, clicks, or pauses.

import { by } from "./dom.js";
import { report } from "./phone_actions.js";
import { t } from "./phone_language.js";

/** A person who reads a number from a paper pauses for less. */
const PAUSE_MS = 10000;

let until_ms = 0;

/** Ignores the text that is typed from now on. */
export function ignore_keys() {
  until_ms = performance.now() + PAUSE_MS;
  // A field would still get pasted text, and that of an input method.
  if (document.activeElement === by("dial-text")) by("calls-part").focus({ preventScroll: true });
}

/**
 * Closes a dialog that the person has not finished.
 * @param {HTMLDialogElement} dialog
 */
export function close_unasked(dialog) {
  if (!dialog.open) return;
  dialog.close();
  ignore_keys();
}

function accept_keys() {
  until_ms = 0;
  for (const line of by("phone-outcome").children) if (line.textContent === t("keys_ignored")) line.remove();
}

/** @param {KeyboardEvent} event */
function filter(event) {
  if (event.ctrlKey || event.metaKey || by("phone-main").hidden) return;
  const is_character = [...event.key].length === 1;
  const is_deliberate = event.key === "Escape" || event.key === "Tab" || (event.altKey && is_character);
  if (is_deliberate || document.querySelector("dialog[open]")) return accept_keys();
  // Without the field, the beginning of a number is lost. Its end must not be dialled when the field returns.
  const is_lost = by("dial").hidden && is_character && event.key !== " ";
  const is_stray = performance.now() < until_ms && (is_character || event.key === "Enter");
  if (!is_lost && !is_stray) return;
  event.preventDefault();
  event.stopPropagation();
  ignore_keys();
  report(t("keys_ignored"));
}

addEventListener("keydown", filter, { capture: true });
// The notice is removed only after the click, because that moves the controls below it.
addEventListener("click", ({ isTrusted }) => isTrusted && accept_keys(), { capture: true });
