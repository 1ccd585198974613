// The dialog that adds a user or changes an entry. It shows faults at their fields, and never overwrites what another
// administrator has changed meanwhile.

import { operator, send, set_operator } from "./api.js";
import { by, el, fill, on_submit, set_text, show_dialog } from "./dom.js";
import { Refused } from "./http.js";
import { error_text, is_generated, person_name } from "./labels.js";
import * as fields from "./user_fields.js";

/**
 * One use of the dialog. If `save` returns a result, the dialog stays open and shows it.
 * @typedef {{ heading: string, says: string, button: string, like: Partial<Api.ListedUserView>, is_new_person: boolean,
 *   save: () => Promise<{ level: string, text: string } | void> }} Task
 */

const { may_sign_in, text_of, value } = fields;

/** @type {Task} */
let task;
/** The entry that is changed. Null: the user is new. */
let id = /** @type {string | null} */ (null);
let version = 0;
/** The entry of that version. */
let stored = /** @type {Api.ListedUserView | null} */ (null);
let changed = () => {};

/**
 * @param {string} level
 * @param {string} text
 */
function outcome(level, text) {
  by("edit-outcome").dataset.level = level;
  set_text(by("edit-outcome"), text);
}

/**
 * Another administrator's changes, next to this one's.
 * @param {Api.ListedUserView | null} current
 */
function show_conflict(current) {
  [stored, version] = [current, current?.version ?? 0];
  set_text(by("edit-yes"), "Save mine");
  if (!current)
    return fill(by("edit-conflict"), [
      el("p", {}, "Another administrator has removed this user. Saving adds the user again."),
    ]);
  const rows = differing_fields(current).map(([field, label]) =>
    el(
      "tr",
      {},
      el("th", { scope: "row" }, label),
      el("td", { "data-label": "Now" }, text_of(current, field) || "none"),
      el("td", { "data-label": "Yours" }, value(field) || "none"),
    ),
  );
  if (current.is_licensed !== may_sign_in.checked) {
    const word = (/** @type {boolean} */ is) => (is ? "yes" : "no");
    rows.push(
      el(
        "tr",
        {},
        el("th", { scope: "row" }, "May sign in"),
        el("td", { "data-label": "Now" }, word(current.is_licensed)),
        el("td", { "data-label": "Yours" }, word(may_sign_in.checked)),
      ),
    );
  }
  const theirs = el("button", { type: "button" }, "Use their entry");
  theirs.addEventListener("click", () => {
    fields.write(current);
    settle();
    fields.focus("name");
  });
  const head = el(
    "thead",
    {},
    el("tr", {}, ...["Field", "Now", "Yours"].map((name) => el("th", { scope: "col" }, name))),
  );
  fill(by("edit-conflict"), [
    el("p", {}, "Another administrator has changed this user since you opened it."),
    el("table", {}, head, el("tbody", {}, ...rows)),
    theirs,
  ]);
}

function settle() {
  fill(by("edit-conflict"), []);
  set_text(by("edit-yes"), task.button);
  outcome("", "");
}

/** @param {Api.ListedUserView} entry */
const differing_fields = (entry) => fields.OF_ENTRY.filter(([field]) => text_of(entry, field) !== value(field));

async function save_entry() {
  if (stored && !differing_fields(stored).length && stored.is_licensed === may_sign_in.checked)
    return by("edit").close();
  const [entry, { user = "", line, device }] = [fields.entry(), task.like];
  if (!entry.user && is_generated(user)) {
    entry.user = user;
    // The node makes the line of a new extension.
    if (entry.line === line && entry.device !== device && /^\d+$/.test(entry.device)) entry.line = "";
  }
  const body = JSON.stringify({ ...entry, is_licensed: may_sign_in.checked });
  const path = id === null ? "/api/v1/users" : `/api/v1/users/${encodeURIComponent(id)}?version=${version}`;
  /** @type {Api.SavedUser} */
  const saved = await send(id === null ? "POST" : "PUT", path, body);
  by("edit").close();
  location.hash = `#users/${encodeURIComponent(saved.id)}`;
}

async function save() {
  if (!operator()) {
    const name = by("edit-operator").value.trim();
    if (!name) return by("edit-operator").focus();
    set_operator(name);
  }
  by("edit-yes").disabled = true;
  fields.mark([]);
  outcome("busy", "Saving …");
  try {
    const result = await task.save();
    if (result) outcome(result.level, result.text);
    set_text(by("edit-no"), "Close");
    changed();
  } catch (error) {
    refuse(error);
  }
  by("edit-yes").disabled = false;
}

/** @param {unknown} error */
function refuse(error) {
  settle();
  if (!(error instanceof Refused)) return outcome("bad", error_text(error, "Not saved"));
  if (error.status === 422) return fields.mark(/** @type {Api.UnfitUser} */ (error.body).fields);
  const current = error.status === 409 ? /** @type {Api.UserConflict} */ (error.body).current : undefined;
  const is_changed = id !== null && current !== undefined && current?.version !== version;
  if (is_changed) show_conflict(current);
  else outcome("bad", error_text(error, "Not saved"));
}

/**
 * Resolves when the dialog is closed.
 * @param {Task} next
 * @param {Api.ListedUserView | null} entry is changed; null: a new one is added
 */
export function show(next, entry = null) {
  [task, stored, id, version] = [next, entry, entry?.id ?? null, entry?.version ?? 0];
  set_text(by("edit-heading"), task.heading);
  set_text(by("edit-says"), task.says);
  set_text(by("edit-no"), "Cancel");
  fields.reset(task.like, task.is_new_person);
  settle();
  by("edit-operator-part").hidden = operator() !== "";
  const closed = show_dialog(by("edit"));
  fields.focus(task.is_new_person ? "name" : "device");
  return closed;
}

/**
 * @param {Api.ListedUserView | null} entry is changed; null: an exception is added
 * @param {Api.ListedUserView} like fills in the fields
 */
export function open(entry, like) {
  const name = person_name(like);
  const heading = entry ? `Change ${name}` : `Exception for ${name}`;
  const says = entry ? "" : "It overrides the entry from the users file or Active Directory until you remove it.";
  return show({ heading, says, button: "Save", like, is_new_person: false, save: save_entry }, entry);
}

/** @param {() => void} after a change */
export function begin(after) {
  changed = after;
  fields.begin();
  by("edit-no").addEventListener("click", () => by("edit").close());
  on_submit(by("edit-form"), save);
}
