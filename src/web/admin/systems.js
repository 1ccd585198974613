// The phone systems: each link with its state at each node, and a test of a phone.

import { send } from "./api.js";
import { by, el, fill, set_text, with_code } from "./dom.js";
import * as links from "./links.js";
import { error_text, gap, list, sentence } from "./labels.js";

/** @import { Cluster } from "./verdict.js" */

/** @param {Api.Trouble} trouble */
const trouble = ({ cause, remedy }) => [
  el("span.why", {}, ...with_code(sentence(cause))),
  el("span.remedy", {}, ...with_code(sentence(remedy))),
];

/** @param {Api.FunctionView} one */
function missing(one) {
  const level = one.is_needed ? "bad" : "warn";
  const word = one.is_needed ? "does not work" : "not available";
  return el(
    "li",
    {},
    el(
      "span.mark",
      { "data-level": level },
      el("span.dot", { "aria-hidden": "true" }),
      `${sentence(one.name).slice(0, -1)}: ${word}`,
    ),
    ...(one.trouble ? trouble(one.trouble) : []),
  );
}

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
  return [
    el("p", {}, `${found.link} logged in within ${gap(found.logged_in_ms ?? 0)}.`),
    ...advice,
    ...found.phones.flatMap(tested),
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
  links.show("systems", own_links, cluster, own);
  fill(
    by("test-link"),
    own_links.map(({ name }) => el("option", { value: name }, name)),
  );
}

export function begin() {
  by("test-form").addEventListener("submit", (event) => {
    event.preventDefault();
    test();
  });
}
