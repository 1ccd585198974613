// The download of the recovery key, and the reminder until it is saved.

import { fetch_json, send } from "./api.js";
import { note } from "./controls.js";
import { by, fill, one_at_a_time, save } from "./dom.js";
import { error_text, list } from "./labels.js";

let is_read = false;

/** @param {boolean} is_due */
function show(is_due) {
  by("key-reminder").hidden = !is_due;
  by("guide-step-key").toggleAttribute("data-done", !is_due);
}

/** Reads the state once. Only for an administrator. */
export async function read() {
  if (is_read) return;
  is_read = true;
  // Err: the node is just replacing its gateway.
  const state = await fetch_json("/api/v1/recovery-key").catch(() => null);
  if (state) show(state.is_due);
}

async function download() {
  try {
    /** @type {Api.KeyFileView[]} */
    const files = await send("POST", "/api/v1/recovery-key");
    for (const { name, content } of files) save(new Blob([content]), name);
    const names = list(files.map(({ name }) => name));
    fill(by("key-outcome"), [note("ok", names ? `Downloaded ${names}.` : "This site has no encrypted settings yet.")]);
    show(false);
  } catch (error) {
    fill(by("key-outcome"), [note("bad", error_text(error, "No key"))]);
  }
}

export function begin() {
  by("key-download").addEventListener("click", one_at_a_time(download));
}
