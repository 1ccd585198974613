// The restore of a backup: its preview, its recovery key, and its result.

import { operator, send, set_operator } from "./api.js";
import { note } from "./controls.js";
import { by, el, fill, set_text } from "./dom.js";
import { Refused } from "./http.js";
import { error_text, list, moment, sentence } from "./labels.js";
import { path_of } from "./setting_labels.js";

const GZIP = [0x1f, 0x8b];
/** A larger file has no key. */
const KEY_FILE_BYTES_MAX = 64e6;
/** The content of a key's file in a tar archive, which pads each file with zeros. */
const KEY_IN_ARCHIVE = /(?<=\0)[A-Za-z0-9+/]{43}=(?=\n\0)/g;

/** The backup of the open dialog. @type {File} */
let file;
/** The report that the dialog shows. @type {Api.RestoredView | null} */
let shown = null;

/** Whether these things are not as the backup has them. Sessions need no restore. @param {Api.SkippedView} skipped */
const is_missing = ({ what, reason, is_problem }) => is_problem || (reason !== "present" && what !== "sessions");

/** The node's words name commands, so the page has its own where it offers a remedy. @param {Api.SkippedView} skipped */
function skipped_words({ what, reason, count, names, subject, says }) {
  if (reason === "removed") return `${subject}: removed after the backup.`;
  if (what !== "settings" && reason === "no_key") return `${subject}: the recovery key is missing.`;
  if (what !== "settings" || !["no_key", "changed"].includes(reason)) return sentence(says);
  const labels = list([...names.map(path_of), ...(count > names.length ? ["more"] : [])]);
  return reason === "no_key"
    ? `${labels}: unreadable without the recovery key. Choose the key below, or enter each one again.`
    : `${labels}: changed at this site, and left as it is. After the restore, Settings > Versions has the backup's.`;
}

/**
 * What is missing comes first.
 * @param {Api.RestoredView} report
 * @param {boolean} is_preview
 */
function show(report, is_preview) {
  shown = report;
  const { restored, sections, skipped, missing_keys } = report;
  const missing = skipped.filter(is_missing).toSorted((one, other) => +other.is_problem - +one.is_problem);
  const level = missing.some(({ is_problem }) => is_problem) ? "bad" : "warn";
  const rows = missing.map((one) => el("li", {}, skipped_words(one)));
  const changes = [
    restored.length ? `${is_preview ? "Will be added" : "Added"}: ${list(restored)}.` : null,
    sections.length
      ? `These settings ${is_preview ? "will be" : "were"} replaced by those of the backup: ${list(sections.map(path_of))}.`
      : null,
  ].filter(Boolean);
  const is_whole = !is_preview && missing.length === 0;
  fill(by("restoring-report"), [
    ...(rows.length
      ? [note(level, is_preview ? "Will not be restored:" : "Not all is back:", el("ul", {}, ...rows))]
      : []),
    note(
      is_whole ? "ok" : "info",
      is_whole ? "All is back." : null,
      ...(changes.length ? changes : [is_preview ? "Nothing will change." : "Nothing was changed."]),
      "Sign-ins to the pages are not restored.",
    ),
  ]);
  by("restoring-key-part").hidden = missing_keys.length === 0 || !skipped.some(({ reason }) => reason === "no_key");
  by("restoring-removed-part").hidden =
    !(is_preview && by("restoring-removed").checked) && !skipped.some(({ reason }) => reason === "removed");
  by("restoring-yes").hidden = !is_preview;
  set_text(by("restoring-no"), is_preview ? "Cancel" : "Close");
}

/**
 * @param {string} level
 * @param {string} text
 */
function outcome(level, text) {
  by("restoring-outcome").dataset.level = level;
  set_text(by("restoring-outcome"), text);
}

/**
 * Runs one step. Meanwhile the dialog accepts no other one, because a node reads one backup at a time.
 * @param {() => Promise<void>} step
 * @param {string} consequence of a failure
 */
async function work(step, consequence) {
  const controls = [by("restore"), by("restoring-yes"), by("restoring-key"), by("restoring-removed")];
  for (const control of controls) control.disabled = true;
  outcome("busy", "Working …");
  try {
    await step();
    outcome("", "");
  } catch (error) {
    outcome("bad", error_text(error, consequence));
  }
  for (const control of controls) control.disabled = false;
  by("restoring-yes").disabled = !shown;
  by("restoring-no").focus();
}

/** @type {(query: string) => Promise<Api.RestoredView>} */
const upload = (query) =>
  send("POST", `/api/v1/restore?also_removed=${by("restoring-removed").checked}&${query}`, file);

async function preview() {
  shown = null;
  show(await upload("dry_run=true"), true);
}

async function restore() {
  try {
    show(await upload(`base=${shown?.base}`), false);
  } catch (error) {
    // The site may have changed since the preview.
    if (error instanceof Refused) await preview();
    throw error;
  }
}

/** An editor on Windows may have added a byte order mark, or saved the key as UTF-16. @param {File} chosen */
async function key_text(chosen) {
  const content = chosen.slice(0, KEY_FILE_BYTES_MAX);
  const start = new Uint8Array(await content.slice(0, GZIP.length).arrayBuffer());
  if (start.join() !== GZIP.join()) return (await content.slice(0, 4096).text()).replace(/[^\n -~]/g, "");
  const archive = await new Response(content.stream().pipeThrough(new DecompressionStream("gzip"))).text();
  return archive.match(KEY_IN_ARCHIVE)?.join("\n") ?? "";
}

/** A backup with several keys asks again until it has all. @param {File} chosen */
async function add_key(chosen) {
  const body = JSON.stringify({ content: await key_text(chosen) });
  const adding = (shown?.missing_keys ?? []).map((id) =>
    send("PUT", `/api/v1/recovery-key/${encodeURIComponent(id)}`, body),
  );
  const results = await Promise.allSettled(adding);
  if (results.every(({ status }) => status === "rejected")) await adding[0];
  await preview();
}

function open() {
  const [chosen] = by("restore-file").files ?? [];
  if (!chosen) return;
  file = chosen;
  // The same file may be chosen again.
  by("restore-file").value = "";
  set_text(
    by("restoring-file"),
    `${file.name}, ${(file.size / 1e6).toFixed(1)} MB, saved ${moment(file.lastModified)}.`,
  );
  by("restoring-form").reset();
  by("restoring-operator").value = operator();
  by("restoring-operator-part").hidden = operator() !== "";
  by("restoring-key-part").hidden = by("restoring-removed-part").hidden = true;
  by("restoring-yes").hidden = false;
  set_text(by("restoring-no"), "Cancel");
  fill(by("restoring-report"), []);
  by("restoring").showModal();
  void work(preview, "No preview");
}

/** Returns whether the history has a name for the next change. */
function has_operator() {
  const name = by("restoring-operator").value.trim();
  if (name) set_operator(name);
  else by("restoring-operator").focus();
  return name !== "";
}

export function begin() {
  by("restore").addEventListener("click", () => by("restore-file").click());
  by("restore-file").addEventListener("change", open);
  by("restoring-removed").addEventListener("change", () => void work(preview, "No preview"));
  by("restoring-key").addEventListener("change", () => {
    const [chosen] = by("restoring-key").files ?? [];
    by("restoring-key").value = "";
    has_operator();
    if (chosen) void work(() => add_key(chosen), "No key was added");
  });
  by("restoring-form").addEventListener("submit", (event) => {
    event.preventDefault();
    if (shown && !by("restoring-yes").hidden && has_operator()) void work(restore, "Not done");
  });
  by("restoring-no").addEventListener("click", () => by("restoring").close());
  by("restoring").addEventListener("close", () => by("restore").focus());
}
