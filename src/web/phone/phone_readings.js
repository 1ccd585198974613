// The dialog in which the person chooses among the readings of an ambiguous number.
//
// No reading has the focus when it opens, so that a second press of Enter does not dial.

import { by, el, fill } from "./dom.js";
import { execute, on_ambiguous_number, on_command } from "./phone_actions.js";
import { on_button } from "./phone_lists.js";
import { read, typed_person } from "./phone_number.js";
import { portrait } from "./phone_people.js";

/** @import { CommandWithNumber } from "./phone_actions.js" */

/** The command that gets the chosen number. @type {CommandWithNumber} */
let waiting;
/** The last command with a number. @type {Api.PhoneCommand | undefined} */
let latest;

/** @param {Api.TargetView} target */
function row(target) {
  const person = typed_person(target, true);
  return el("li", {}, el("button.person", { type: "button", "data-number": person.number }, ...portrait(person)));
}

/**
 * @param {CommandWithNumber} what
 * @param {Api.TargetView[]} choices
 */
export function choose_reading(what, choices) {
  waiting = what;
  fill(by("readings"), choices.map(row));
  // The dialog closes when this call ends.
  by("readings-dialog").dataset.call = "call" in what ? what.call : "";
  by("readings-dialog").showModal();
}

on_command((what) => {
  if ("number" in what) latest = what;
});

on_ambiguous_number(async (what) => {
  const { choices } = await read(what.number ?? "");
  // A late answer must not interrupt a person who has dialled another number since.
  if (choices.length && what === latest) choose_reading(what, choices);
  return choices.length > 0;
});

on_button(by("readings"), ({ number = "" }) => {
  by("readings-dialog").close();
  void execute({ ...waiting, number });
});
