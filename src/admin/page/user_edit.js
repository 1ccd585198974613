// The dialog that adds a user or changes an entry. It shows faults at their fields, and never overwrites what another
// administrator has changed meanwhile.

import { operator, send, set_operator } from "./api.js";
import { by, el, fill, set_text } from "./dom.js";
import { Refused } from "./http.js";
import { address, error_text, sentence } from "./labels.js";

/** @typedef {"user" | "line" | "device" | "name" | "department" | "title" | "mail" | "system" | "partition"} Field */

/** @type {Array<[field: Field, label: string, hint: string]>} */
const FIELDS = [
  ["user", "SIP address", "alice@contoso.com"],
  ["name", "Name", ""],
  ["line", "Line URI", "tel:+14255550101;ext=5101"],
  ["device", "Phone", "5101 or SEP001122334455"],
  ["department", "Department", ""],
  ["title", "Title", ""],
  ["mail", "E-mail", ""],
  ["system", "Phone system", "empty: the default one"],
  ["partition", "Partition", "empty: any"],
];

/** @type {Map<string, HTMLInputElement>} */
const inputs = new Map();
const may_sign_in = /** @type {HTMLInputElement} */ (el("input", { id: "edit-may-sign-in", type: "checkbox" }));
/** The entry that is changed. Null: the user is new. */
let id = /** @type {string | null} */ (null);
let version = 0;
let changed = () => {};

/**
 * @param {Api.ListedUserView} user
 * @param {Field} field
 */
const text_of = (user, field) => (field === "user" ? address(user.user) : (user[field] ?? ""));

/** @param {string} field */
const value = (field) => inputs.get(field)?.value.trim() ?? "";

/** @param {Api.ListedUserView | null} user */
function write(user) {
  for (const [field, input] of inputs) input.value = user ? text_of(user, /** @type {Field} */ (field)) : "";
  may_sign_in.checked = user?.is_licensed ?? true;
}

/** @param {Api.FieldProblemView[]} problems */
function mark(problems) {
  for (const [field, input] of inputs) {
    const found = problems.find((problem) => problem.field === field);
    input.setAttribute("aria-invalid", `${found !== undefined}`);
    const place = document.getElementById(`edit-${field}-problem`);
    if (place) set_text(place, found ? `${sentence(found.says)} ${sentence(found.remedy)}` : "");
  }
  inputs.get(problems[0]?.field)?.focus();
}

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
  version = current?.version ?? 0;
  set_text(by("edit-yes"), "Save mine");
  if (!current)
    return fill(by("edit-conflict"), [
      el("p", {}, "Another administrator has removed this user. Saving adds the user again."),
    ]);
  const differing = FIELDS.filter(([field]) => text_of(current, field) !== value(field));
  const rows = differing.map(([field, label]) =>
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
    write(current);
    settle();
    inputs.get("user")?.focus();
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
  set_text(by("edit-yes"), "Save");
  outcome("", "");
}

async function save() {
  if (!operator()) {
    const name = by("edit-operator").value.trim();
    if (!name) return by("edit-operator").focus();
    set_operator(name);
  }
  const texts = Object.fromEntries(FIELDS.map(([field]) => [field, value(field)]));
  const body = JSON.stringify({ ...texts, is_licensed: may_sign_in.checked });
  by("edit-yes").disabled = true;
  outcome("busy", "Saving …");
  try {
    const path = id === null ? "/api/v1/users" : `/api/v1/users/${encodeURIComponent(id)}?version=${version}`;
    /** @type {Api.SavedUser} */
    const saved = await send(id === null ? "POST" : "PUT", path, body);
    by("edit").close();
    location.hash = `#users/${encodeURIComponent(saved.id)}`;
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
  if (error.status === 422) return mark(/** @type {Api.UnfitUser} */ (error.body).fields);
  mark([]);
  const current = error.status === 409 ? /** @type {Api.UserConflict} */ (error.body).current : undefined;
  const is_changed = id !== null && current !== undefined && current?.version !== version;
  if (is_changed) show_conflict(current);
  else outcome("bad", error_text(error, "Not saved"));
}

/**
 * @param {Api.ListedUserView | null} entry is changed; null: a new one is added
 * @param {Api.ListedUserView | null} like fills in the fields
 */
export function open(entry, like) {
  id = entry?.id ?? null;
  version = entry?.version ?? 0;
  const name = like ? like.name || address(like.user) : "";
  set_text(by("edit-heading"), entry ? `Change ${name}` : like ? `Exception for ${name}` : "Add a user");
  set_text(
    by("edit-says"),
    entry || !like ? "" : "It overrides the entry from the users file or Active Directory until you remove it.",
  );
  write(like);
  settle();
  mark([]);
  by("edit-operator-part").hidden = operator() !== "";
  by("edit").showModal();
  inputs.get(like ? "device" : "user")?.focus();
}

/** @param {() => void} after a change */
export function begin(after) {
  changed = after;
  const fields = FIELDS.map(([field, label, hint]) => {
    const name = `edit-${field}`;
    const input = /** @type {HTMLInputElement} */ (
      el("input", {
        id: name,
        placeholder: hint,
        autocomplete: "off",
        spellcheck: "false",
        "aria-describedby": `${name}-problem`,
      })
    );
    inputs.set(field, input);
    return el("p.field", {}, el("label", { for: name }, label), input, el("span.problem", { id: `${name}-problem` }));
  });
  fill(by("edit-fields"), [...fields, el("p.field", {}, el("label", {}, may_sign_in, " May sign in"))]);
  by("edit-no").addEventListener("click", () => by("edit").close());
  by("edit-form").addEventListener("submit", (event) => {
    event.preventDefault();
    save();
  });
}
