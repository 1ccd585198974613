// The versions of the site's settings: who changed what, and a way back.

import { fetch_json } from "./api.js";
import { button, comparison, note } from "./controls.js";
import { by, el, fill, set_text } from "./dom.js";
import { count, error_text, list, moment } from "./labels.js";
import { label_of, path_of } from "./setting_labels.js";
import { problem_text } from "./setting_problems.js";
import {
  can_be_forced,
  node_state,
  post,
  problems_of,
  read_settings,
  read_versions,
  rollout,
  with_retries,
} from "./site_settings.js";

/** @import { Version } from "./site_settings.js" */

/** @param {string | null} value as in TOML */
export const value_text = (value) => value?.replace(/^"(.*)"$/, "$1") ?? "not set";

/** @param {Api.KeyChange[]} changes */
export const changes_table = (changes) =>
  comparison(
    ["Setting", "Before", "After"],
    changes.map(({ key, from, to }) => [path_of(key), value_text(from), value_text(to)]),
  );

/** @param {HTMLElement} outcome */
function report(outcome) {
  by("versions-outcome").replaceChildren(outcome);
  by("versions-outcome").focus();
}

/**
 * @param {number} version
 * @param {number} base the newest version when the changes were shown
 * @param {boolean} force
 */
async function restore(version, base, force) {
  report(note("busy", `Restoring version ${version} …`));
  try {
    const saved = await post(`/versions/${version}/restore`, { base, force });
    const { level, text } = await rollout(saved.version, (text) => fill(by("versions-outcome"), [note("busy", text)]));
    await open();
    report(note(level, text));
  } catch (error) {
    const faults = problems_of(error).filter(({ severity }) => severity === "fault");
    if (faults.some(({ rule }) => rule === "conflict"))
      return confirm_restore(version, "Not restored: the settings were changed meanwhile.");
    const anyway = can_be_forced(faults)
      ? button("version-force", () => restore(version, base, true), "Restore anyway")
      : null;
    report(
      note(
        "bad",
        faults.length ? "Not restored." : error_text(error, "Not restored"),
        ...faults.map(problem_text),
        anyway,
      ),
    );
  }
}

/**
 * Shows what a restore would change now. The list of versions may be older, so it is read again.
 * @param {number} version
 * @param {string | null} warning
 */
async function confirm_restore(version, warning = null) {
  let preview;
  try {
    const read = () => fetch_json("/api/v1/settings/versions/{id}", "", { id: `${version}` });
    [preview] = await Promise.all([with_retries(read), open()]);
  } catch (error) {
    return report(note("bad", error_text(error, "Not restored")));
  }
  const { base, changes } = preview;
  if (changes.length === 0) return report(note("info", `The current settings are those of version ${version}.`));
  const cancel = () => {
    by("versions-outcome").replaceChildren();
    document.getElementById(`version-${version}-restore`)?.focus();
  };
  const ways = [
    button("version-yes", () => restore(version, base, false), `Restore version ${version}`),
    button("version-no", cancel, "Cancel"),
  ];
  report(
    note(
      "warn",
      warning,
      el("b", {}, `Restore version ${version}?`),
      "A new version makes these changes:",
      changes_table(changes),
      el("p.actions", {}, ...ways),
    ),
  );
}

/** @type {(one: Version, at: number) => HTMLElement} */
function entry({ version, author, at_ms, comment, is_rollback, changes }, at) {
  const sections = [...new Set(changes.map(({ key }) => label_of(key.split(/[.[]/)[0])))];
  const summary = el("summary", {}, `${count(changes.length, "change")} in ${list(sections)}`);
  return el(
    "li",
    {},
    el(
      "div.heading",
      {},
      el("p", {}, el("b", {}, `Version ${version}`), el("span.quiet", {}, ` by ${author}, ${moment(at_ms)}`)),
      at === 0
        ? el("span.tag", {}, "current")
        : button(`version-${version}-restore`, () => confirm_restore(version), "Restore …"),
    ),
    comment ? el(is_rollback ? "p.problem" : "p", {}, comment) : null,
    changes.length ? el("details", { open: at === 0 }, summary, changes_table(changes)) : null,
  );
}

export async function open() {
  try {
    const [{ nodes }, versions] = await Promise.all([read_settings(), read_versions()]);
    set_text(
      by("versions-says"),
      versions.length ? nodes.map(node_state).join(" ") : "No settings are stored yet. Each saved change appears here.",
    );
    fill(by("versions"), versions.map(entry));
  } catch (error) {
    set_text(by("versions-says"), error_text(error, "The versions cannot be read"));
  }
}
