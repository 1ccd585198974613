// The import of a file of users or contacts: first a preview with every faulty row, then the change.

import { fetch_json, operator, send, set_operator } from "./api.js";
import { by, el, fill, on_submit, set_text, show_dialog } from "./dom.js";
import { Refused } from "./http.js";
import * as columns from "./import_columns.js";
import { address, count, error_text, is_generated, sentence } from "./labels.js";
import { QuestionList } from "./question_list.js";

/** Rows of the preview. The node counts the others. */
const ROWS_MAX = 50;
const PROGRESS_EVERY_MS = 1000;

const FURTHER_KINDS = {
  user: "or an export of your phone system or of Get-CsUser",
  contact: "an export of Outlook or Google, or vCards",
};

/** @type {keyof typeof FURTHER_KINDS} */
let noun = "user";
let changed = () => {};
/** Answers about an earlier choice are dropped. */
let requests = 0;
/** The version of the list in the preview. The node refuses the import if the list has another one. */
let version = "";
/** A table that the page has made. Null: the administrator chooses a file. */
let given = /** @type {File | null} */ (null);

const questions = new QuestionList(by("import-questions"), show_preview);

const chosen_file = () => given ?? by("import-file").files?.item(0);

/**
 * Without the command's flags, such as "(--sheet)".
 * @param {string} message
 */
const for_page = (message) => sentence(message.replace(/ \(--[^)]*\)/, ""));

/** @param {boolean} is_dry_run */
function path(is_dry_run) {
  const name = chosen_file()?.name ?? "";
  const [replace, accept_loss] = [`${by("import-replace").checked}`, `${by("import-loss").checked}`];
  const query = { name, dry_run: `${is_dry_run}`, replace, accept_loss, ...columns.query(), ...questions.answers() };
  return `/api/v1/${noun}s/import?${new URLSearchParams(is_dry_run || !version ? query : { ...query, version })}`;
}

/**
 * @param {string} level
 * @param {string} text
 */
function outcome(level, text) {
  by("import-outcome").dataset.level = level;
  set_text(by("import-outcome"), text);
}

/**
 * Sends the file, and shows the node's progress until it has answered.
 * @param {boolean} is_dry_run
 * @param {File} file
 * @returns {Promise<Api.ImportResult>}
 */
async function upload(is_dry_run, file) {
  const request = requests;
  let is_running = true;
  const timer = setInterval(async () => {
    const progress = await fetch_json("/api/v1/import-progress").catch(() => null);
    if (!progress?.step || !is_running || request !== requests) return;
    const part = progress.percent === null ? "…" : `${progress.percent} %`;
    outcome("busy", `${progress.step[0].toUpperCase()}${progress.step.slice(1)} ${part}`);
  }, PROGRESS_EVERY_MS);
  try {
    return await send("POST", path(is_dry_run), file);
  } finally {
    is_running = false;
    clearInterval(timer);
  }
}

/** The page has its own field for the encoding. */
function encoding_remedy() {
  const is_table = !/\.(vcf|vcard)$/i.test(chosen_file()?.name ?? "");
  return `save the file as ${is_table ? '"CSV UTF-8"' : "UTF-8"}, or choose its encoding above`;
}

/** @param {Api.RowProblemView} problem */
function row_problem({ is_warning, line, field, value, says, remedy }) {
  const is_encoding = field === "encoding";
  const place = line === null || is_encoding ? "The file" : field === "entry" ? `Row ${line}` : `Row ${line}, ${field}`;
  // The value of a whole row's problem is not in that row: it counts the rows, or lists what they have.
  const is_summary = field === "entry" && value;
  return el(
    "li",
    { "data-level": is_warning ? "warn" : "bad" },
    el("b", {}, `${place}: `),
    value && !is_summary ? el("code", {}, value) : null,
    ` ${sentence(is_summary ? `${says} (${value})` : says)}`,
    el("span.remedy", {}, for_page(is_encoding ? encoding_remedy() : remedy)),
  );
}

/** @param {Api.ImportView} view */
function preview(view) {
  const figure = (/** @type {number} */ number, /** @type {string} */ what) =>
    el("span.figure", {}, el("b", {}, number.toLocaleString("en")), what);
  const problems = view.problems.filter((one) => !given || one.line !== null || one.field !== "sip").slice(0, ROWS_MAX);
  const who = (/** @type {Api.ImportChangeView} */ { user, name }) =>
    !user || is_generated(user) ? name || "No name" : address(user);
  const left_out = view.faults
    ? `${count(view.faults, "row")} cannot be used and ${view.faults === 1 ? "is" : "are"} left out`
    : "Warnings";
  const changes = view.changes
    .slice(0, ROWS_MAX)
    .map((one) => el("li", {}, el("b", {}, one.change), ` ${who(one)}: ${one.details.join(", ")}`));
  const more = view.new + view.changed + view.removed - changes.length;
  return [
    view.workbook.length ? el("p.says", {}, view.workbook.map(for_page).join(" ")) : null,
    view.decoded?.length
      ? el("p.says", {}, "If these names look wrong, choose another encoding: ", el("b", {}, view.decoded.join("; ")))
      : null,
    el(
      "p.figures",
      {},
      figure(view.new, "new"),
      figure(view.changed, "changed"),
      figure(view.unchanged, "as before"),
      view.removed ? figure(view.removed, "removed") : null,
    ),
    problems.length ? el("h3", {}, view.users ? left_out : "No row can be used") : null,
    problems.length
      ? el("ul.rows", { tabindex: "0", "aria-label": "Faults and warnings" }, ...problems.map(row_problem))
      : null,
    changes.length ? el("h3", {}, "Changes") : null,
    changes.length
      ? el(
          "ul.rows",
          { tabindex: "0", "aria-label": "Changes" },
          ...changes,
          more > 0 ? el("li.quiet", {}, `and ${count(more, "more", "more")}`) : null,
        )
      : null,
  ];
}

/**
 * Why this preview cannot be confirmed. Empty: it can.
 * @param {Api.ImportResult} view
 */
function obstacle(view) {
  const replaces = by("import-replace").checked;
  // A file may have only disabled people.
  if (view.users === 0 && (replaces || view.removed === 0)) return `The file has no valid ${noun}.`;
  if (view.held_back) return "Answer the questions above first.";
  const has_effect = view.new + view.changed + view.removed > 0 || view.questions_count > 0;
  // Employee ids are stored, but are not listed as changes.
  if (has_effect || view.columns.some(({ fields }) => fields.includes("id"))) return "";
  return `The ${noun} list already has these ${noun}s.`;
}

async function show_preview() {
  const request = ++requests;
  const file = chosen_file();
  fill(by("import-preview"), []);
  by("import-yes").disabled = true;
  by("import-loss-part").hidden = !by("import-loss").checked;
  outcome("busy", file ? "Reading the file …" : "");
  if (!file) return;
  try {
    const view = await upload(true, file);
    if (request !== requests) return;
    version = view.version;
    columns.show(view, noun);
    if (noun === "user") questions.show(view);
    fill(by("import-preview"), preview(view));
    const changes = view.new + view.changed + view.removed;
    const reason = obstacle(view);
    const loses_most = !reason && view.problems.some((problem) => problem.field === "accept_loss");
    if (loses_most) by("import-loss-part").hidden = false;
    by("import-yes").disabled = reason !== "" || loses_most;
    set_text(by("import-yes"), changes ? `Make ${count(changes, "change")}` : "Import");
    outcome("", reason);
  } catch (error) {
    if (request === requests) outcome("bad", error_text(error, "The file cannot be used"));
  }
}

async function import_users() {
  const file = chosen_file();
  const name = by("import-operator").value.trim();
  if (!operator() && !name) return by("import-operator").focus();
  if (!operator()) set_operator(name);
  if (!file) return;
  by("import-yes").disabled = true;
  outcome("busy", "Importing …");
  try {
    const { changes } = await upload(false, file);
    const needs_accounts = changes.some(({ change, user }) => change === "new" && is_generated(user));
    const next = needs_accounts ? " For the phone page, they need an invitation." : "";
    by("import-invite").hidden = !needs_accounts;
    questions.show();
    fill(by("import-preview"), []);
    outcome("ok", `The ${noun}s were imported.${next}`);
    set_text(by("import-no"), "Close");
    by("import-no").focus();
    changed();
  } catch (error) {
    if (error instanceof Refused && error.status === 409) return show_refusal(error);
    outcome("bad", error_text(error, "Nothing was changed"));
    by("import-yes").disabled = false;
  }
}

/**
 * Replaces the preview, which may be outdated. A confirmed loss was about the earlier one.
 * @param {Refused} refusal
 */
async function show_refusal(refusal) {
  const shown = version;
  by("import-loss").checked = false;
  await show_preview();
  if (version === shown) outcome("bad", error_text(refusal, "Nothing was changed"));
  else outcome("warn", `Not imported: the ${noun}s were changed meanwhile. This is a new preview.`);
  by("import-no").focus();
}

/**
 * Resolves when the dialog is closed.
 * @param {File | null} table is imported; null: the administrator chooses a file
 * @param {typeof noun} what the file lists
 */
export function open(table = null, what = "user") {
  [given, noun] = [table, what];
  for (const word of by("import").querySelectorAll("[data-noun]")) set_text(word, `${noun}s`);
  set_text(by("import-kinds"), FURTHER_KINDS[noun]);
  by("import-source").hidden = table !== null;
  columns.reset();
  questions.show();
  by("import-form").reset();
  by("import-invite").hidden = true;
  by("import-operator-part").hidden = operator() !== "";
  set_text(by("import-no"), "Cancel");
  set_text(by("import-yes"), "Import");
  show_preview();
  return show_dialog(by("import"));
}

/** @param {() => void} after a change */
export function begin(after) {
  changed = after;
  // A confirmation or an answer holds for one file.
  const on_new_choice = () => {
    by("import-loss").checked = false;
    questions.show();
    show_preview();
  };
  columns.begin(on_new_choice);
  by("import-file").addEventListener("change", columns.reset);
  by("import-file").addEventListener("change", on_new_choice);
  by("import-replace").addEventListener("change", on_new_choice);
  by("import-loss").addEventListener("change", show_preview);
  by("import-no").addEventListener("click", () => by("import").close());
  by("import-invite").addEventListener("click", () => {
    by("import").close();
    by("invite-all").click();
  });
  on_submit(by("import-form"), import_users);
}
