// The users whose sign-in was refused, one row each, with a button that leads to the fix.

import { fetch_json } from "./api.js";
import { by, el, fill, set_text, with_code } from "./dom.js";
import {
  address,
  count,
  error_text,
  is_generated,
  moment,
  person_name,
  refusal_words,
  sentence,
  source_word,
} from "./labels.js";
import { addPerson } from "./person.js";
import * as edit from "./user_edit.js";

const SIGN_ON = "single sign-on";

/** Reasons that an entry in the user list fixes. An entry for a disabled domain account would overrule the domain. */
const OF_LIST = [
  "user_unknown",
  "line_unknown",
  "line_not_allowed",
  "no_phone",
  "no_client_license",
  "blocked",
  "system_unknown",
  "user_ambiguous",
  "station_in_use_by_another_user",
];

/** @type {Map<string | undefined, Api.RefusalView>} */
let listed = new Map();

/** @param {{ user: string }} of */
const key = ({ user }) => address(user).toLowerCase();

/**
 * The refused user's own entry, if there is one.
 * @param {Api.RefusalView} refusal
 */
const entry_of = (refusal) => (refusal.nearest && key(refusal.nearest) === key(refusal) ? refusal.nearest : null);

/**
 * A generated address ends with its entry, and no new entry gets it.
 * @param {Api.RefusalView} refusal
 */
const is_removed = (refusal) => is_generated(refusal.user) && !entry_of(refusal);

/** @param {Api.RefusalView} refusal */
const refused_name = (refusal) =>
  is_removed(refusal) ? "A removed person" : person_name(entry_of(refusal) ?? refusal) || "Unknown name";

/**
 * Each user's newest refusal, unless it is fixed.
 * @param {Api.RefusalView[]} refusals newest first
 */
function by_user(refusals) {
  /** @type {Map<string, Api.RefusalView>} */
  const newest = new Map();
  for (const refusal of refusals) if (!newest.has(key(refusal))) newest.set(key(refusal), refusal);
  return [...newest.values()].filter((refusal) => !refusal.is_fixed);
}

/**
 * The entry that was probably meant.
 * @param {Api.NearestView} nearest
 */
export function nearest_words({ user, name, line, device, source }) {
  return `Closest match: ${person_name({ user, name })} has the line ${line} on phone ${device} (${source_word(source)}).`;
}

/** @param {Api.RefusalView} refusal */
function row(refusal) {
  const { user, line, client, at_ms, node, reason, remedy } = refusal;
  const entry = entry_of(refusal);
  const name = refused_name(refusal);
  const lines = line
    ? ` Lync sent ${line}${entry && entry.line !== line ? `, and the line here is ${entry.line}` : ""}.`
    : "";
  const nearest =
    refusal.nearest && !entry && !is_removed(refusal) ? el("span.quiet", {}, nearest_words(refusal.nearest)) : null;
  const verb = entry ? "Correct" : "Add";
  const button = el("button", { type: "button", "data-user": key(refusal), "aria-label": `${verb} ${name}` }, verb);
  const origin = client.startsWith("Lyncpin-phone-page")
    ? "Phone page"
    : client === SIGN_ON
      ? "Single sign-on"
      : "Lync";
  return el(
    "tr",
    {},
    el("th", { scope: "row" }, name),
    el("td", {}, refusal_words(refusal), lines, nearest, el("span.remedy", {}, ...with_code(sentence(remedy)))),
    el("td", {}, moment(at_ms), el("span.quiet", {}, `${origin}, ${node}`)),
    el("td", { "data-least": "operator" }, user && !is_removed(refusal) && OF_LIST.includes(reason) ? button : null),
  );
}

/** @param {Api.RefusalView[]} refusals */
export function show(refusals) {
  listed = new Map(by_user(refusals).map((refusal) => [key(refusal), refusal]));
  by("refused").hidden = listed.size === 0;
  set_text(by("refused-says"), `Refused sign-ins of ${count(listed.size, "user")}`);
  fill(by("refused-rows"), [...listed.values()].map(row));
}

/**
 * Opens the user's entry or a new one, with the line that Lync has sent. An entry of another source opens as its card.
 * @param {Api.RefusalView} refusal
 */
async function fix(refusal) {
  const { user, line, reason } = refusal;
  const { users } = await fetch_json("/api/v1/users", `?${new URLSearchParams({ like: key(refusal), max: "1000" })}`);
  const entries = users.filter((entry) => key(entry) === key(refusal));
  const entry = entries.find((one) => one.line === refusal.nearest?.line) ?? entries.at(0);
  if (!entry) return addPerson({ user, line, device: /;ext=(\d+)/.exec(line)?.[1] });
  if (entry.source === "entered")
    return edit.open(entry, reason.startsWith("line_") && line ? { ...entry, line } : entry);
  location.hash = `#users/${encodeURIComponent(entry.id)}`;
}

export function begin() {
  by("refused-rows").addEventListener("click", ({ target }) => {
    const refusal = target instanceof HTMLElement && listed.get(target.dataset.user);
    if (refusal) fix(refusal).catch((error) => set_text(by("users-says"), error_text(error)));
  });
}
