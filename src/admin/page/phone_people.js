// Finds colleagues while the user types a name or number.

import { el, fill } from "./dom.js";
import { fetch_json } from "./phone_api.js";
import { presence_words } from "./labels.js";

const PAUSE_MS = 150;

/** @type {Record<Api.PhoneState, string>} */
const STATES = {
  unknown: "",
  idle: "free",
  do_not_disturb: "do not disturb",
  ringing: "ringing",
  in_call: "in a call",
};

/**
 * A number as people dial it: the extension, or else the digits.
 * @param {string} uri
 */
export function plain_number(uri) {
  const [number, ...parameters] = uri.replace(/^(tel|sips?):/i, "").split(";");
  const extension = parameters.find((one) => one.toLowerCase().startsWith("ext="));
  return extension ? extension.slice("ext=".length) : number;
}

/** @param {string} name */
export function initials(name) {
  const words = name
    .replace(/[^\p{L}\s]/gu, " ")
    .trim()
    .split(/\s+/u);
  const letters = [words[0], words.length > 1 ? words[words.length - 1] : ""].map((word) => [...word][0] ?? "");
  return letters.join("").toUpperCase() || "#";
}

/** @param {Api.DirectoryEntryView} person */
function row(person) {
  const [number = person.user] = person.numbers;
  const about = [person.department, plain_number(number), STATES[person.state], presence_words(person.presence)]
    .filter(Boolean)
    .join(" · ");
  return el(
    "li",
    {},
    el(
      "button.person",
      { type: "button", "data-number": number, "data-name": person.name },
      el("span.face", { "aria-hidden": "true", "data-state": person.state }, initials(person.name)),
      el("span", {}, el("b", {}, person.name || plain_number(number)), el("span.quiet", {}, about)),
    ),
  );
}

/**
 * Lists colleagues below a field. `picked` gets the number of the one that is chosen.
 * @param {HTMLInputElement} field
 * @param {HTMLElement} list
 * @param {(number: string, name: string) => void} picked
 */
export function suggest(field, list, picked) {
  /** @type {number | undefined} */
  let waiting;
  let latest = 0;
  const search = async () => {
    const [text, own] = [field.value.trim(), ++latest];
    const found = text
      ? await fetch_json("/api/v1/phone/directory", `?search=${encodeURIComponent(text)}`).catch(() => null)
      : null;
    // An answer to an older text may come later.
    if (own === latest) fill(list, found?.entries.slice(0, 6).map(row) ?? []);
  };
  field.addEventListener("input", () => {
    clearTimeout(waiting);
    waiting = setTimeout(search, PAUSE_MS);
  });
  list.addEventListener("click", (event) => {
    const button = event.target instanceof Element && event.target.closest("button");
    if (button) picked(button.dataset.number ?? "", button.dataset.name ?? "");
  });
}
