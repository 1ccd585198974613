// A session and its calls, for the card of a user.

import { el } from "./dom.js";
import { call_word, client_word, list, minute, moment, sentence } from "./labels.js";

/** @param {Api.CallView} call */
function call({ state, with: numbers, names, since_ms }) {
  const shown = numbers.map((number) => number.replace(/;phone-context=.*/, "").replace(";ext=", ", ext. "));
  const parties = shown.map((number, at) => names[at] || number);
  const party = parties.length ? ` ${list(parties)}` : "";
  const since =
    since_ms === null ? null : el("time", { datetime: new Date(since_ms).toISOString() }, ` since ${minute(since_ms)}`);
  return el("p", {}, el("span.call", { "data-call": state }, call_word(state)), party, since);
}

/**
 * Why the user of a session cannot telephone, if that is so.
 * @param {Api.SessionView} session
 */
function fault({ problem, is_out_of_service }) {
  if (problem) return el("p.problem", {}, sentence(problem));
  return is_out_of_service ? el("p", {}, el("span.call", { "data-call": "fail" }, "phone out of service")) : null;
}

/** @param {Api.SessionView} session */
export function session_row(session) {
  const { client, node, device, link, since_ms, calls } = session;
  const since = since_ms === null ? "" : `, since ${moment(since_ms)}`;
  const place = `${client_word(client)} at ${node}, phone ${device}, link ${link}${since}`;
  return el("li", {}, place, ...calls.map(call), fault(session));
}
