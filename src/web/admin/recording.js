// Records a link, and saves the recording as a file.

import { stream_lines } from "./api.js";
import { by, save, set_text } from "./dom.js";
import { error_text } from "./labels.js";

const LENGTH_S = 600;

/** @type {AbortController | null} */
let running = null;

/** @param {AbortSignal} signal */
async function record(signal) {
  const link = by("record-link").value;
  const lines = [];
  let says = "The recording is saved.";
  try {
    for await (const entry of stream_lines(
      `/api/v1/links/${encodeURIComponent(link)}/recording`,
      { for_s: LENGTH_S },
      signal,
    )) {
      lines.push(`${JSON.stringify(entry)}\n`);
      if (entry.kind === "begun") set_text(by("record-says"), "Recording. Now repeat what has failed.");
      if (entry.kind === "ended") says = `The recording is saved; ${entry.text}.`;
    }
  } catch (error) {
    if (!signal.aborted) says = error_text(error, "The recording has stopped");
  }
  if (lines.length) save(new Blob(lines), `lyncpin-${link}.jsonl`);
  set_text(by("record-says"), says);
}

export function begin() {
  by("record").addEventListener("click", async () => {
    if (running) return running.abort();
    running = new AbortController();
    set_text(by("record"), "Stop and save");
    await record(running.signal);
    running = null;
    set_text(by("record"), "Record");
  });
}
