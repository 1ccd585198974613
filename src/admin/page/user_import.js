// The import of a file: first a preview with every faulty row, then the change.

import { operator, send, set_operator } from "./api.js";
import { by, el, fill, set_text } from "./dom.js";
import { address, count, error_text, sentence } from "./labels.js";

/** Rows of the preview. The node counts the others. */
const ROWS_MAX = 50;

let changed = () => {};
/** Answers about an earlier choice are dropped. */
let requests = 0;

/** @param {boolean} is_dry_run */
function path(is_dry_run) {
  const name = by("import-file").files?.[0]?.name ?? "";
  const [replace, accept_loss] = [`${by("import-replace").checked}`, `${by("import-loss").checked}`];
  return `/api/v1/users/import?${new URLSearchParams({ name, dry_run: `${is_dry_run}`, replace, accept_loss })}`;
}

/**
 * @param {string} level
 * @param {string} text
 */
function outcome(level, text) {
  by("import-outcome").dataset.level = level;
  set_text(by("import-outcome"), text);
}

/** @param {Api.RowProblemView} problem */
function row_problem({ is_warning, line, field, value, says, remedy }) {
  const place = line === null ? "The file" : `Row ${line}, ${field}`;
  return el(
    "li",
    { "data-level": is_warning ? "warn" : "bad" },
    el("b", {}, `${place}: `),
    value ? el("code", {}, value) : null,
    ` ${sentence(says)}`,
    el("span.remedy", {}, sentence(remedy)),
  );
}

/** @param {Api.ImportView} view */
function preview(view) {
  const figure = (/** @type {number} */ number, /** @type {string} */ what) =>
    el("span.figure", {}, el("b", {}, number.toLocaleString("en")), what);
  const problems = view.problems.slice(0, ROWS_MAX);
  const left_out = view.faults
    ? `${count(view.faults, "row")} cannot be used and ${view.faults === 1 ? "is" : "are"} left out`
    : "Every row can be used, with warnings";
  const changes = view.changes
    .slice(0, ROWS_MAX)
    .map((one) => el("li", {}, el("b", {}, one.change), ` ${address(one.user)}: ${one.details.join(", ")}`));
  const more = view.new + view.changed + view.removed - changes.length;
  return [
    el(
      "p.figures",
      {},
      figure(view.new, "new"),
      figure(view.changed, "changed"),
      figure(view.unchanged, "as before"),
      view.removed ? figure(view.removed, "removed") : null,
    ),
    problems.length ? el("h3", {}, left_out) : null,
    problems.length ? el("ul.rows", {}, ...problems.map(row_problem)) : null,
    changes.length ? el("h3", {}, "Changes") : null,
    changes.length
      ? el("ul.rows", {}, ...changes, more > 0 ? el("li.quiet", {}, `and ${count(more, "more", "more")}`) : null)
      : null,
  ];
}

async function show_preview() {
  const request = ++requests;
  const file = by("import-file").files?.[0];
  fill(by("import-preview"), []);
  by("import-yes").disabled = true;
  by("import-loss-part").hidden = !by("import-loss").checked;
  outcome("busy", file ? "Reading the file …" : "");
  if (!file) return;
  try {
    /** @type {Api.ImportView} */
    const view = await send("POST", path(true), file);
    if (request !== requests) return;
    fill(by("import-preview"), preview(view));
    const changes = view.new + view.changed + view.removed;
    const is_risky = by("import-replace").checked && view.faults > 0;
    const is_held_back =
      !is_risky && view.users > 0 && view.problems.some((problem) => problem.field === "accept_loss");
    if (is_held_back) by("import-loss-part").hidden = false;
    by("import-yes").disabled = changes === 0 || is_risky || is_held_back || view.users === 0;
    set_text(by("import-yes"), changes ? `Make ${count(changes, "change")}` : "Import");
    const none = view.users === 0 ? "The file has no valid user." : "The user list already has these users.";
    outcome(
      "",
      is_risky
        ? "Users of faulty rows would be removed. Correct the rows, or keep the other users."
        : changes
          ? ""
          : none,
    );
  } catch (error) {
    if (request === requests) outcome("bad", error_text(error, "The file cannot be used"));
  }
}

async function import_users() {
  const file = by("import-file").files?.[0];
  const name = by("import-operator").value.trim();
  if (!operator() && !name) return by("import-operator").focus();
  if (!operator()) set_operator(name);
  if (!file) return;
  by("import-yes").disabled = true;
  outcome("busy", "Importing …");
  try {
    await send("POST", path(false), file);
    fill(by("import-preview"), []);
    outcome("ok", "The users were imported.");
    set_text(by("import-no"), "Close");
    by("import-no").focus();
    changed();
  } catch (error) {
    outcome("bad", error_text(error, "Nothing was changed"));
    by("import-yes").disabled = false;
  }
}

export function open() {
  by("import-form").reset();
  by("import-operator-part").hidden = operator() !== "";
  set_text(by("import-no"), "Cancel");
  set_text(by("import-yes"), "Import");
  show_preview();
  by("import").showModal();
}

/** @param {() => void} after a change */
export function begin(after) {
  changed = after;
  // A confirmation holds for one file.
  const on_new_choice = () => {
    by("import-loss").checked = false;
    show_preview();
  };
  by("import-file").addEventListener("change", on_new_choice);
  by("import-replace").addEventListener("change", on_new_choice);
  by("import-loss").addEventListener("change", show_preview);
  by("import-no").addEventListener("click", () => by("import").close());
  by("import-form").addEventListener("submit", (event) => {
    event.preventDefault();
    import_users();
  });
}
