// One entry of the history as a row, for the history and for the card of a user.

import { el, with_code } from "./dom.js";
import { address, is_generated, line_words, moment, person_name, reason_words, sentence } from "./labels.js";

/** @type {Record<Api.HistoryKind, string>} */
export const KINDS = {
  refusal: "Refused sign-in",
  session: "Session",
  call: "Call",
  takeover: "Failover",
  node: "Node",
  link: "Link",
  change: "Change",
  other: "Other",
};

/** @param {number} at_ms */
export const time = (at_ms) => el("time", { datetime: new Date(at_ms).toISOString() }, moment(at_ms));

/** @param {Api.MissingNodeView[]} missing */
export const missing_words = (missing) =>
  missing.map(({ node, why: reason }) => `The history of ${node} is missing: ${sentence(reason)}`).join(" ");

/**
 * Of a masked number, only the end is shown.
 * @param {string} number
 */
function number_words(number) {
  const end = /x(\d+)$/.exec(number)?.[1];
  return end ? `a number that ends with ${end}` : line_words(number);
}

/**
 * The event, the other party, and the remedy.
 * @param {Api.HistoryEntryView} entry
 */
export function words(entry) {
  const { kind, reason, number, name, says, remedy } = entry;
  const text = kind === "refusal" ? reason_words(reason) : sentence(says);
  const asked = kind === "refusal" ? "Asked for" : "With";
  const party = name ? `${name} (${line_words(number)})` : number_words(number);
  return el(
    "div.what",
    { "data-level": entry.is_problem ? "warn" : null },
    el("span.kind", {}, KINDS[kind] ?? kind),
    el(
      "span",
      {},
      text,
      number ? el("span.quiet", {}, ` ${asked} ${party}.`) : null,
      remedy ? el("span.remedy", {}, ...with_code(sentence(remedy))) : null,
    ),
  );
}

/**
 * Whom it concerns: the administrator, the user, or both.
 * @param {Api.HistoryEntryView} entry
 */
export function who({ by, user, present_user, user_name, device }) {
  // The address of a person who has left may now be a successor's.
  const like = present_user ? address(present_user) : user_name || address(user);
  const concerned = user
    ? el("a", { href: `#history/${encodeURIComponent(like)}` }, person_name({ user, name: user_name, device }))
    : null;
  const more = [user_name && !is_generated(user) ? address(user) : "", device ? `phone ${device}` : ""].filter(Boolean);
  return [
    by ? el("b", {}, by) : null,
    by && user ? " for " : null,
    concerned,
    ...more.map((text) => el("span.address", {}, text)),
  ];
}
