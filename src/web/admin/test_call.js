// A real call from any phone: on the view of the phone systems, and as the guide's first call.

import { send } from "./api.js";
import { note } from "./controls.js";
import { by, el, fill, on_submit } from "./dom.js";
import { error_text, sentence } from "./labels.js";

const FORMS = /** @type {const} */ (["test-call", "guide-call"]);
/** The nodes do not store whether the call was made, so this browser does. */
const HAS_CALLED = "lyncpin-has-called";

export const has_called = () => localStorage.getItem(HAS_CALLED) !== null;

/** @param {typeof FORMS[number]} form */
async function call(form) {
  const outcome = by(`${form}-outcome`);
  const [phone, number] = [by(`${form}-phone`).value.trim(), by(`${form}-number`).value.trim()];
  fill(outcome, [note("busy", `Calling. If phone ${phone} rings, lift its handset …`)]);
  try {
    const path = `/api/v1/links/${encodeURIComponent(by(`${form}-link`).value)}/call?source=person`;
    const { done } = await send("POST", path, JSON.stringify({ phone, number }));
    fill(outcome, [note("ok", sentence(done))]);
    localStorage.setItem(HAS_CALLED, "");
  } catch (error) {
    fill(outcome, [note("bad", error_text(error, "No call"))]);
  }
}

/** @param {Api.LinkView[]} links */
export function show(links) {
  for (const form of FORMS) {
    const choice = by(`${form}-link`);
    fill(
      choice,
      links.map(({ name }) => el("option", { value: name }, name)),
    );
    choice.closest("label")?.toggleAttribute("hidden", links.length < 2);
    by(`${form}-form`).hidden = links.length === 0;
  }
}

/** @param {() => void} after a call, or a failed attempt */
export function begin(after) {
  for (const form of FORMS) on_submit(by(`${form}-form`), () => call(form).then(after));
}
