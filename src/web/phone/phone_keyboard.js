// The keyboard shortcuts. Each presses a button that names it, so it does only what the page offers. If it is not certain
// which call the person means, the page asks.

import { by, el } from "./dom.js";
import { on_command } from "./phone_actions.js";
import { REACTION_MS } from "./phone_layout.js";
import { close_unasked } from "./phone_stray_keys.js";

/** The buttons for each letter, which is pressed with Alt. */
export const SHORTCUTS = /** @type {const} */ ([
  ["A", ["answer"]],
  ["X", ["end"]],
  ["H", ["hold", "resume"]],
  ["T", ["transfer", "connect"]],
  ["R", ["reconnect"]],
  ["C", ["invite", "conference"]],
  ["P", ["park"]],
  ["K", ["digits"]],
  ["U", ["pick_up"]],
]);

/**
 * The attributes that give a button its shortcut.
 * @param {string} what the button's `data-do`
 */
export function shortcut_of(what) {
  const found = SHORTCUTS.find(([, buttons]) => buttons.some((one) => one === what));
  const keys = found && `Alt+${found[0]}`;
  return { "aria-keyshortcuts": keys, title: keys };
}

/** For this time, a person may not have noticed that a call has ended. */
const UNNOTICED_MS = 3000;
/** After these commands, the person expects a call to go. */
const ENDING = ["end", "transfer", "to_mailbox", "connect", "conference", "reconnect"];

/** The rows of the calls that each letter could act on at the last drawing. @type {Map<string, HTMLElement[]>} */
const targets = new Map();
/** The letters whose call has just ended. @type {Map<string, { party?: string, until_ms: number }>} */
const orphaned = new Map();
/** The values of the person's last command, if it ends calls. @type {unknown[]} */
let ending = [];
/** The buttons that the open question offers. @type {HTMLElement[]} */
let offered = [];

/** @param {string} letter */
const buttons_of = (letter) =>
  /** @type {HTMLElement[]} */ ([...document.querySelectorAll(`[aria-keyshortcuts="Alt+${letter}"]`)]);

/** Call it after calls were drawn. */
export function follow_calls() {
  for (const [letter] of SHORTCUTS) {
    const gone = targets.get(letter)?.filter((row) => !row.isConnected) ?? [];
    const ended = gone.find((row) => !ending.includes(row.dataset.key));
    if (ended) orphaned.set(letter, { party: ended.dataset.party, until_ms: performance.now() + UNNOTICED_MS });
    // A key that is pressed twice must not act on the next call.
    else if (gone.length && letter !== "A") orphaned.set(letter, { until_ms: performance.now() + REACTION_MS });
    targets.set(
      letter,
      buttons_of(letter).flatMap((button) => button.closest("li") ?? []),
    );
  }
  // The other choices keep their numbers.
  for (const [at, choice] of [...by("which-calls").querySelectorAll("button")].entries())
    choice.disabled ||= !offered[at].isConnected || offered[at].ariaLabel !== choice.lastChild?.textContent;
  if (!by("which-calls").querySelector(":enabled")) close_unasked(by("which-dialog"));
}

/**
 * Whether the person may mean a call that has just ended. A queue rings again with the same party.
 * @param {string} letter
 */
export function is_orphaned(letter) {
  const { party, until_ms = 0 } = orphaned.get(letter) ?? {};
  const is_back = Boolean(party) && targets.get(letter)?.some((row) => row.dataset.party === party);
  return performance.now() < until_ms && !is_back;
}

on_command((what) => {
  if (!("call" in what || "held" in what || what.do === "call" || what.do === "pick_up")) return;
  orphaned.clear();
  ending = ENDING.includes(what.do) ? Object.values(what) : [];
});

/** @param {HTMLElement[]} buttons */
function ask_which(buttons) {
  offered = buttons;
  const choices = buttons.map((button, at) => {
    const choice = el("button.soft-button", { type: "button" }, el("kbd", {}, String(at + 1)), button.ariaLabel);
    choice.addEventListener("click", () => {
      by("which-dialog").close();
      button.click();
    });
    return choice;
  });
  by("which-calls").replaceChildren(...choices);
  by("which-dialog").showModal();
}

by("which-dialog").addEventListener("keydown", (event) => {
  const choice = by("which-calls").querySelectorAll("button")[Number(event.key) - 1];
  if (!choice) return;
  // The digit must not reach the field that gets the focus next.
  event.preventDefault();
  event.stopPropagation();
  choice.click();
});

/** @param {KeyboardEvent} event */
function press_button(event) {
  // On a Mac, Alt changes the character. Then the key's position counts.
  const letter = /^[a-z]$/i.test(event.key) ? event.key.toUpperCase() : event.code.replace("Key", "");
  if (!SHORTCUTS.some(([one]) => one === letter)) return;
  event.preventDefault();
  const buttons = buttons_of(letter);
  if (!buttons.length || event.repeat || is_orphaned(letter) || by("which-dialog").open) return;
  // An open dialog belongs to one call, so no shortcut may open it for another one.
  if (letter !== "A" && (by("number-dialog").open || by("message-dialog").open)) return;
  const ends_waiting_call = letter === "X" && buttons[0].closest('[data-state="incoming"], [data-state="held"]');
  if (buttons.length > 1 || ends_waiting_call) ask_which(buttons);
  else buttons[0].click();
}

addEventListener("keydown", (event) => {
  // A held Enter would press each button that gets the focus.
  if (event.repeat && event.key === "Enter") event.preventDefault();
  if (event.ctrlKey || event.metaKey || by("phone-main").hidden) return;
  if (event.altKey) return press_button(event);
  const is_typing = document.activeElement === by("dial-text") && by("dial-text").value !== "";
  if (is_typing || document.querySelector("dialog[open]")) return;
  if (/^[\p{L}\d+*#/]$/u.test(event.key)) by("dial-text").focus();
  if (event.key === "/") event.preventDefault();
});
