// The open questions above the list of users, and the answers that can be undone.

import * as actions from "./actions.js";
import { fetch_json } from "./api.js";
import { button } from "./controls.js";
import { by, el, fill } from "./dom.js";
import { minute } from "./labels.js";
import { QuestionList } from "./question_list.js";

const PATH = "/api/v1/questions";

const open_questions = new QuestionList(by("questions"), update_button);
let changed = () => {};

function update_button() {
  by("questions-save").hidden = by("questions").hidden;
  by("questions-save").disabled = open_questions.effects().length === 0;
}

function save() {
  const says = open_questions.effects().map((text) => ({ text }));
  const request = { method: "POST", path: PATH, body: JSON.stringify(open_questions.answers()) };
  actions.open({ id: "questions-save", button: "Save", title: "Save these answers?", says, ...request }, changed);
}

/** @param {Api.AnsweredView} answered */
function answered_row(answered) {
  const id = `undo-${answered.id}`;
  const text = answered.says.charAt(0).toUpperCase() + answered.says.slice(1);
  const effect = "The former entries return, and the questions open again. People whom the answers added are removed.";
  const says = [{ text }, { text: effect }];
  const request = { method: "POST", path: PATH, body: JSON.stringify({ undo: answered.id }) };
  const undo = () => actions.open({ id, button: "Undo", title: "Undo these answers?", says, ...request }, changed);
  return el("li", {}, el("span.quiet", {}, minute(answered.at_ms)), el("span", {}, text), button(id, undo, "Undo …"));
}

export async function read() {
  if (document.body.dataset.role === "viewer") return;
  // After a failure, the choices stay.
  const view = await fetch_json(PATH).catch(() => null);
  if (!view) return;
  open_questions.show(view);
  update_button();
  by("answered").hidden = view.answered.length === 0;
  fill(by("answered-rows"), view.answered.map(answered_row));
}

/** @param {() => void} after a change */
export function begin(after) {
  changed = after;
  by("questions-save").addEventListener("click", save);
}
