// The guide's incoming test call. It finds the form in which the phone system reports callers, and offers to store it.

import { send } from "./api.js";
import { button, note } from "./controls.js";
import { is_uncertain, plain_number } from "./dial_plan.js";
import { by, el } from "./dom.js";
import { error_text } from "./labels.js";
import { choice_label } from "./setting_labels.js";
import { post, read_settings, rollout } from "./site_settings.js";

/** @param {HTMLElement} outcome */
const report = (outcome) => by("guide-caller-outcome").replaceChildren(outcome);

/** @param {string} form */
const label = (form) => `“${choice_label("caller_numbers", form)}”`;

/**
 * @param {string} form
 * @param {Api.SettingsView} settings those at the time of the test
 */
async function store(form, { version, sections, in_file }) {
  report(note("busy", "Saving …"));
  try {
    if (in_file.includes("dial_plan")) {
      const key = `\`caller_numbers = "${form}"\``;
      return report(note("warn", `Not saved: the dial plan is in \`lyncpin.toml\`. Set ${key} there, on both nodes.`));
    }
    const dial_plan = { ...sections.dial_plan, caller_numbers: form };
    // The older key would apply again if the form were removed, as before a rollback.
    if (form !== "with_outside_line") delete dial_plan.callers_have_outside_line;
    const saved = await post("", { base: version, sections: { dial_plan }, comment: "Found by a test call" });
    const { level, text } = await rollout(saved.version, (progress) => report(note("busy", progress)));
    report(note(level, text));
  } catch (error) {
    report(note("bad", error_text(error, "Not saved")));
  }
}

/**
 * The test passes only if the next caller is right too. Without a stated form, this one may be right by chance.
 * @param {Api.CallerTestView} test
 * @param {Api.SettingsView} tested
 */
function verdict({ number, reported, shown, is_right, stated, fitting }, tested) {
  const seen = is_uncertain(shown) ? "an uncertain number" : plain_number(shown);
  const facts = `The phone system reports ${number} as ${reported}, and people see ${seen}.`;
  const passed = el("b", {}, "The test has passed.");
  const failed = el("b", {}, "The test has failed.");
  if (!fitting.length) {
    // A rule of the site has translated the number.
    if (is_right) return note("ok", passed, facts);
    return note("bad", failed, facts, "No form fits. Check the country and the outside line, or add a rule.");
  }

  if (is_right && reported.startsWith("+")) return note("ok", passed, facts);
  const doubt = fitting.length > 1 ? ["Several forms fit this call. A call from abroad can tell them apart."] : [];
  if (is_right && doubt.length) return note("info", el("b", {}, "Only this caller is proven."), facts, ...doubt);
  if (is_right && fitting.includes(stated)) return note("ok", passed, facts);
  if (reported.startsWith("+") || fitting.includes(stated)) {
    return note("bad", failed, facts, "The form fits, so check the rules of the dial plan.");
  }

  const choices = fitting.map((form) =>
    button(`guide-caller-${form}`, () => store(form, tested), `Save ${label(form)}`),
  );
  const offer = [...doubt, el("p.actions", {}, ...choices)];
  if (stated === "unknown") return note("warn", el("b", {}, "Save how callers are reported."), facts, ...offer);
  return note("bad", failed, facts, `The dial plan states ${label(stated)}, which does not fit.`, ...offer);
}

export async function test_caller() {
  if (by("guide-caller-outcome").querySelector("[data-level=busy]")) return;
  const phone = by("guide-caller-phone").value.trim();
  const number = by("guide-caller-number").value.trim();
  report(note("busy", `Call phone ${phone} from your mobile now, and hang up when it rings …`));
  try {
    const path = `/api/v1/links/${encodeURIComponent(by("guide-call-link").value)}/caller-test`;
    /** @type {Api.CallerTestView} */
    const test = await send("POST", path, JSON.stringify({ phone, number }));
    report(verdict(test, await read_settings()));
  } catch (error) {
    report(note("bad", error_text(error, "No result")));
  }
}
