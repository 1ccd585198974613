// The acceptance test: its plan, its progress and its results. The node runs it, so it outlasts this page.

import { fetch_json, send } from "./api.js";
import { by, el, fill, set_text } from "./dom.js";
import { sleep } from "./http.js";
import { error_text, sentence } from "./labels.js";
import { finding } from "./link_findings.js";

const PATH = "/api/v1/acceptance";
const POLL_MS = 500;
/** The level and the words of each result. @type {Record<Api.StepResult, [string, string]>} */
const RESULTS = {
  works: ["ok", "works"],
  accepted: ["ok", "accepted, but no event can confirm it"],
  fails: ["bad", "does not work"],
  not_offered: ["warn", "not offered"],
  not_tried: ["warn", "not tried"],
};

/** @param {Api.AcceptanceView} view */
function show({ says, is_running, steps, numbers }) {
  set_text(by("acceptance-says"), says ? sentence(says) : "This node has no result. It may have restarted.");
  by("acceptance-stop").hidden = !is_running;
  fill(by("acceptance-found"), [
    ...steps.map(({ name, result, trouble }) => finding(RESULTS[result][0], `${name}: ${RESULTS[result][1]}`, trouble)),
    ...numbers.map((line) => el("li", {}, line)),
  ]);
}

/** @param {unknown} error */
const show_error = (error) => set_text(by("acceptance-says"), error_text(error, "The test failed"));

/** @param {boolean} dry_run */
async function run(dry_run) {
  const phones = [...by("acceptance-form").querySelectorAll("input")].map(({ value }) => value);
  by("acceptance-start").hidden = by("acceptance-form").inert = true;
  try {
    /** @type {Api.AcceptanceView} */
    let view = await send("POST", PATH, JSON.stringify({ phones, dry_run }));
    show(view);
    by("acceptance-start").hidden = !dry_run;
    while (view.is_running) {
      await sleep(POLL_MS);
      view = await fetch_json(PATH);
      show(view);
    }
  } catch (error) {
    show_error(error);
  }
  by("acceptance-form").inert = false;
}

export function begin() {
  by("acceptance-form").addEventListener("submit", (event) => {
    event.preventDefault();
    run(true);
  });
  by("acceptance-form").addEventListener("input", () => (by("acceptance-start").hidden = true));
  by("acceptance-start").addEventListener("click", () => run(false));
  by("acceptance-stop").addEventListener("click", () => send("DELETE", PATH).catch(show_error));
}
