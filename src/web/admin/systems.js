// The phone systems: each link with its state at each node, the results of its services, and a test of a phone.

import * as acceptance from "./acceptance.js";
import { fetch_json, send } from "./api.js";
import { by, el, fill, set_text, with_code } from "./dom.js";
import { finding, trouble } from "./link_findings.js";
import * as links from "./links.js";
import { error_text, gap, list, sentence } from "./labels.js";
import * as recording from "./recording.js";
import * as test_call from "./test_call.js";

/** @import { Cluster } from "./verdict.js" */

const SERVICES_EVERY_MS = 3000;

/** @param {Api.FunctionView} one */
const missing = ({ name, is_needed, trouble }) =>
  is_needed ? finding("bad", `${name}: does not work`, trouble) : finding("warn", `${name}: not available`, trouble);

/** @param {Api.PhoneTestView} phone */
function tested({ phone, functions }) {
  /** @param {Api.FunctionView["works"]} works */
  const names = (works) => functions.filter((one) => one.works === works).map((one) => one.name);
  /** @type {Array<[string, string[]]>} */
  const groups = [
    ["Tested, and works", names("yes")],
    ["Offered by the phone system", names("offered")],
    ["Not tested", names("unknown")],
  ];
  const facts = groups
    .filter(([, some]) => some.length)
    .map(([name, some]) => el("div", {}, el("dt", {}, name), el("dd", {}, sentence(list(some)))));
  const is_usable = functions.every((one) => one.works !== "no" || !one.is_needed);
  const title = is_usable ? `Phone ${phone} can be used` : `Phone ${phone} cannot be used yet`;
  return [
    el("h3", { "data-level": is_usable ? "ok" : "bad" }, title),
    el("dl.facts", {}, ...facts),
    el("ul.lacking", {}, ...functions.filter((one) => one.works === "no").map(missing)),
  ];
}

/** @param {Api.LinkTestView} found */
export function result(found) {
  if (found.trouble)
    return [el("h3", { "data-level": "bad" }, `${found.link} cannot log in`), el("p", {}, ...trouble(found.trouble))];
  const advice = (found.advice?.split("\n") ?? []).map((line) => el("p.remedy", {}, ...with_code(sentence(line))));
  const summary = el("summary", {}, "Advice", el("span.tag", {}, `${advice.length}`));
  return [
    ...found.phones.flatMap(tested),
    el("p", {}, `${found.link} logged in within ${gap(found.logged_in_ms ?? 0)}.`),
    advice.length ? el("details.advanced", {}, summary, ...advice) : null,
  ];
}

async function test() {
  by("test").disabled = true;
  by("test-found").replaceChildren();
  set_text(by("test-says"), "Logging in to the phone system …");
  try {
    const path = `/api/v1/links/${encodeURIComponent(by("test-link").value)}/test`;
    /** @type {Api.LinkTestView} */
    const found = await send("POST", path, JSON.stringify({ phone: by("test-phone").value.trim() }));
    set_text(by("test-says"), "");
    fill(by("test-found"), result(found));
  } catch (error) {
    set_text(by("test-says"), error_text(error, "The test failed"));
  }
  by("test").disabled = false;
}

/**
 * @param {Api.LinkView[]} own_links
 * @param {Cluster} cluster
 * @param {string} own
 */
export function show(own_links, cluster, own) {
  links.show(own_links, cluster, own);
  test_call.show(own_links);
  for (const choice of [by("test-link"), by("record-link")])
    fill(
      choice,
      own_links.map(({ name }) => el("option", { value: name }, name)),
    );
}

/** @param {Api.ServiceResultsView} results */
const service_row = ({ link, node, service, done, refused, unanswered, last_refusal }) =>
  el(
    "tr",
    {},
    el("th", { scope: "row" }, service, el("span.address", {}, `${link} at ${node}`)),
    el("td", { "data-label": "Results" }, `${done} done, ${refused} refused, ${unanswered} unanswered`),
    el("td.lacking", { "data-label": "Last refusal" }, ...(last_refusal ? trouble(last_refusal) : ["none"])),
  );

async function show_services() {
  if (document.hidden || !by("view-systems").offsetParent) return;
  // Err: the node is starting.
  const all = await fetch_json("/api/v1/services").catch(() => []);
  by("services-part").hidden = all.length === 0;
  fill(by("services"), all.map(service_row));
}

export function begin() {
  acceptance.begin();
  recording.begin();
  setInterval(show_services, SERVICES_EVERY_MS);
  by("test-form").addEventListener("submit", (event) => {
    event.preventDefault();
    test();
  });
}
