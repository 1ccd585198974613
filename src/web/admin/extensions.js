// Lists the extensions of a phone system. The chosen ones become a table, which the import previews and adds.

import { fetch_json, send } from "./api.js";
import { by, el, set_text, show_dialog } from "./dom.js";
import { address, count, error_text, is_generated } from "./labels.js";
import * as importing from "./user_import.js";

/** The search finds the others. */
const ROWS_MAX = 300;

/** @type {Api.PhoneSystemView[]} */
let systems = [];
/** @type {Api.ExtensionView[]} */
let listed = [];
/** @type {Set<Api.ExtensionView>} */
let chosen = new Set();

/**
 * @param {string} level
 * @param {string} text
 */
function outcome(level, text) {
  by("extensions-outcome").dataset.level = level;
  set_text(by("extensions-outcome"), text);
}

/** @param {Api.ExtensionView} extension */
const is_free = (extension) => extension.used_by === null || extension.can_add_mail;

function matching() {
  const text = by("extensions-search").value.trim().toLowerCase();
  return listed.filter(({ name, number, device }) => `${name} ${number} ${device}`.toLowerCase().includes(text));
}

/**
 * @param {Api.ExtensionView[]} extensions
 * @param {boolean} is_chosen
 */
function choose(extensions, is_chosen) {
  for (const extension of extensions) {
    if (is_chosen) chosen.add(extension);
    else chosen.delete(extension);
  }
  show_counts();
}

function show_counts() {
  const free = matching().filter(is_free);
  by("extensions-all").checked = free.length > 0 && free.every((extension) => chosen.has(extension));
  set_text(by("extensions-all-says"), `All that add a user or an e-mail address (${free.length.toLocaleString("en")})`);
  by("extensions-yes").disabled = chosen.size === 0;
  outcome("", `${chosen.size.toLocaleString("en")} of ${count(listed.length, "extension")} chosen.`);
}

/** @param {Api.ExtensionView} extension */
function row(extension) {
  const { name, number, mail, mail_omitted_because, used_by } = extension;
  const box = el("input", { type: "checkbox", checked: chosen.has(extension), disabled: !is_free(extension) });
  box.addEventListener("change", () => choose([extension], !chosen.has(extension)));
  const about_mail = mail_omitted_because ? `no e-mail: ${mail_omitted_because}` : mail;
  const in_use = used_by && !is_generated(used_by) ? `used by ${address(used_by)}` : "has a user";
  const addition = extension.can_add_mail ? `, who gets ${mail}` : "";
  const more = el("span.quiet", {}, used_by === null ? about_mail : `${in_use}${addition}`);
  return el("li", {}, el("label", {}, box, el("b", {}, number), el("span", {}, name || "No name"), more));
}

function show() {
  const found = matching();
  const more = found.length > ROWS_MAX ? [el("li.quiet", {}, `and ${count(found.length - ROWS_MAX, "other")}`)] : [];
  by("extensions-rows").replaceChildren(...found.slice(0, ROWS_MAX).map(row), ...more);
  show_counts();
}

async function read() {
  const links = by("extensions-link");
  // The node runs one listing at a time.
  if (links.disabled) return;
  links.disabled = by("extensions-yes").disabled = by("extensions-found").hidden = true;
  outcome("busy", "Reading the extensions …");
  try {
    systems = await fetch_json("/api/v1/systems");
    const [names, selected] = [systems.flatMap((system) => system.links), links.value];
    links.replaceChildren(...names.map((name) => new Option(name, name, false, name === selected)));
    if (names.length === 0) return outcome("bad", "There is no phone system yet. Add one under Phone systems.");
    // Without a time-out: a large phone system takes a while.
    listed = await send("GET", `/api/v1/links/${encodeURIComponent(links.value)}/extensions`);
    chosen = new Set(listed.filter(is_free));
    by("extensions-search").value = "";
    by("extensions-found").hidden = false;
    show();
  } catch (error) {
    outcome("bad", error_text(error));
  } finally {
    links.disabled = false;
  }
}

function table() {
  const system = systems.find(({ links }) => links.includes(by("extensions-link").value))?.system ?? "";
  const rows = [...chosen].map(({ name, device, number, mail, used_by }) => [
    // A listed person keeps the name, which is the key, and the line.
    used_by ?? (name || `Phone ${number}`),
    device,
    used_by !== null && device === number ? "" : number,
    system,
    mail,
  ]);
  const lines = rows.map((cells) => `${cells.map((cell) => `"${cell.replaceAll('"', '""')}"`).join(",")}\n`);
  return new File(["name,device,line,system,mail\n", ...lines], "extensions.csv");
}

/** Resolves when the last dialog is closed. */
export async function takeExtensions() {
  by("extensions").returnValue = "";
  read();
  await show_dialog(by("extensions"));
  const next = by("extensions").returnValue;
  if (next) await importing.open(next === "preview" ? table() : null);
}

export function begin() {
  by("extensions-link").addEventListener("change", read);
  by("extensions-search").addEventListener("input", show);
  by("extensions-all").addEventListener("change", () => {
    choose(matching().filter(is_free), by("extensions-all").checked);
    show();
  });
  by("extensions-file").addEventListener("click", () => by("extensions").close("file"));
  by("extensions-no").addEventListener("click", () => by("extensions").close(""));
}
