// The set-up guide: from a new node to an office that can call back, and then to a pair. `#setup/people` names a step.

import { fetch_json } from "./api.js";
import { test_caller } from "./caller_test.js";
import { note } from "./controls.js";
import { by, el, fill, set_text } from "./dom.js";
import { takeExtensions } from "./extensions.js";
import { guide_form } from "./front_desk.js";
import { count, list, person_name, sentence } from "./labels.js";
import * as machines from "./machines.js";
import { addPerson } from "./person.js";
import * as recovery_key from "./recovery_key.js";
import { SectionForm } from "./section_form.js";
import { new_link } from "./setting_tables.js";
import { is_administrator } from "./sign_in.js";
import { phone_page_address, read_settings } from "./site_settings.js";
import * as test_call from "./test_call.js";
import * as importing from "./user_import.js";
import * as views from "./views.js";

/** @import { Cluster } from "./verdict.js" */

const STEPS = /** @type {const} */ ([
  "system",
  "people",
  "numbers",
  "call",
  "desk",
  "pair",
  "balancer",
  "key",
  "rehearsal",
]);
/** Phones that are suggested for the first call. */
const SUGGESTIONS_MAX = 50;
const NAMES_MAX = 3;

/** @typedef {typeof STEPS[number]} Step */

/** @type {Step} */
let step = "system";
let is_first_status = true;

/**
 * Continues with the next step, unless the administrator has gone elsewhere meanwhile.
 * @param {Step} done
 */
function leave(done) {
  if (views.current() === "setup" && step === done) location.hash = by("guide-next").hash;
}

const system = new SectionForm("cti", { prefix: "guide", preset: [new_link([])], next: () => leave("system") });
const directory = new SectionForm("active_directory", { prefix: "guide", next: () => leave("people") });
const numbers = new SectionForm("dial_plan", {
  prefix: "guide",
  // A CRM has numbers without the outside line. The default would refuse those with two readings.
  preset: { program_numbers: "without_outside_line" },
  only: [
    "country_code",
    "outside_line",
    "outside_line_is_optional",
    "called_numbers",
    "program_numbers",
    "area_code",
    "extension_digits",
    "international_prefix",
  ],
  next: () => leave("numbers"),
});
const desk = guide_form(() => leave("desk"));
const weekly = new SectionForm("pair_address", { prefix: "guide", only: ["rehearsal_day", "rehearsal_hour_utc"] });

/** @type {(step: Step, is_done: boolean) => void} */
function mark(step, is_done) {
  const link = by(`guide-step-${step}`);
  link.toggleAttribute("data-done", is_done);
  link.title = is_done ? "Done" : "";
}

async function read_people() {
  // After a failure, the next status reads them again.
  const found = await fetch_json("/api/v1/users", `?sort=user&max=${SUGGESTIONS_MAX}`).catch(() => null);
  if (!found) return;
  const { total, users } = found;
  const names = users.map(person_name);
  const some = [...names.slice(0, NAMES_MAX), ...(total > NAMES_MAX ? [count(total - NAMES_MAX, "other")] : [])];
  mark("people", total > 0);
  fill(by("guide-people-state"), [total ? note("ok", el("p", {}, `${count(total, "user")}: ${list(some)}.`)) : null]);
  fill(
    by("guide-phones"),
    users.map(({ device }, at) => el("option", { value: device }, names[at])),
  );
}

async function read_site() {
  // After a failure, the next step reads it again.
  const settings = await read_settings().catch(() => null);
  if (!settings) return;
  const { country_code, rule } = settings.sections.dial_plan ?? {};
  const is_set = Boolean(country_code || rule?.length);
  mark("numbers", is_set);
  const shown_to = /** @type {string[]} */ (settings.sections.phone_page?.callers_shown_to ?? []);
  mark(
    "desk",
    shown_to.some((entry) => entry !== "all"),
  );
  by("guide-no-country").hidden = is_set;
  by("guide-caller").hidden = !country_code;
}

async function find_phone_page() {
  const href = await phone_page_address();
  by("guide-phone-page").hidden = !href;
  if (href) Object.assign(by("guide-phone-page-link"), { href, textContent: href });
}

const mark_call = () => mark("call", test_call.has_called());

/** @param {string} wanted */
function open(wanted) {
  if (!is_administrator() || by("guide-link").hidden) return location.replace("#overview");
  step = STEPS.find((name) => name === wanted) ?? "system";
  const [previous, next] = [-1, 1].map((offset) => STEPS[STEPS.indexOf(step) + offset]);
  for (const name of STEPS) by(`guide-${name}`).hidden = name !== step;
  views.mark_current(by("guide-steps"), `#setup/${step}`);
  by("guide-back").hidden = !previous;
  by("guide-back").href = `#setup/${previous}`;
  by("guide-next").href = next ? `#setup/${next}` : "#overview";
  set_text(by("guide-next"), next ? `Next: ${by(`guide-step-${next}`).textContent}` : "Finish");
  if (step === "system") system.open();
  if (step === "numbers") numbers.open();
  if (step === "call") find_phone_page();
  if (step === "desk") desk.open();
  if (step === "pair") machines.open_joins(by("guide-pair"));
  if (step === "balancer") machines.open_balancer(by("guide-balancer"));
  if (step === "rehearsal") weekly.open();
  by(`guide-${step}`).focus();
  scrollTo(0, 0);
  read_people();
  read_site();
}

/**
 * Marks the steps that are done. If the site has no phone system, the guide replaces the first view.
 * @param {Api.NodeView} node
 * @param {Cluster} cluster
 * @param {Api.LinkView[]} links
 */
export function show({ service }, cluster, links) {
  if (!service || service.is_starting || !is_administrator()) return;
  const is_new = service.links === 0 && !service.trunk;
  if (is_first_status && is_new && !location.hash) location.replace("#setup");
  is_first_status = false;
  void recovery_key.read();
  by("guide-offer").hidden = !is_new;
  const is_asterisk = links.length > 0 && links.every((link) => link.address.startsWith("ami"));
  by("guide-numbers").toggleAttribute("data-asterisk", is_asterisk);
  mark("system", service.links_up > 0);
  mark("balancer", Boolean(service.way_in?.address ?? service.way_in?.check_interval_ms));
  mark("pair", cluster.nodes.length >= 3);
  const down = links.filter(({ state, last_error }) => state !== "up" && last_error);
  fill(
    by("guide-links"),
    down.map(({ name, last_error }) => note("warn", sentence(`Link ${name} is down: ${last_error}`))),
  );
  mark_call();
  by("guide-caller-form").hidden = links.length === 0;
  by("guide-no-link").hidden = links.length > 0;
  if (views.current() === "setup") read_people();
}

export function begin() {
  recovery_key.begin();
  by("guide-system").append(system.element);
  by("guide-directory").append(directory.element);
  by("guide-numbers").append(numbers.element);
  by("guide-desk").append(desk.element);
  by("guide-rehearsal").append(weekly.element);
  by("guide-from-directory").addEventListener("click", () => {
    const is_open = !by("guide-directory").toggleAttribute("hidden");
    by("guide-from-directory").ariaExpanded = `${is_open}`;
    if (is_open) directory.open().then(() => by("guide-directory").scrollIntoView({ block: "nearest" }));
  });
  by("guide-from-extensions").addEventListener("click", () => takeExtensions().then(read_people));
  by("guide-from-file").addEventListener("click", () => importing.open().then(read_people));
  by("guide-by-hand").addEventListener("click", () => addPerson().then(read_people));
  test_call.begin(mark_call);
  by("guide-caller-form").addEventListener("submit", (event) => {
    event.preventDefault();
    test_caller();
  });
  views.on_open("setup", open);
}
