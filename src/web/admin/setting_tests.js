// The Test buttons of the forms. Links and Active Directory are tested with the values as typed, before they are saved.

import { send } from "./api.js";
import { button, copyable, note } from "./controls.js";
import { examples } from "./dial_plan.js";
import { el, fill } from "./dom.js";
import { standard_codes } from "./freepbx.js";
import { count, sentence } from "./labels.js";
import { labelled, text_control } from "./setting_fields.js";
import { with_directory_labels } from "./setting_labels.js";
import { phone_page_address, post } from "./site_settings.js";
import { result } from "./systems.js";

/** @import { Table } from "./setting_values.js" */

/**
 * What a test needs of its form.
 * @typedef {object} TestedForm
 * @property {HTMLElement} element
 * @property {(key: string) => string} id_of
 * @property {(key: string) => boolean} is_in_file
 * @property {() => void} redraw
 * @property {() => { sections: Table }} change
 * @property {() => boolean} is_changed
 * @property {(error: unknown, consequence: string) => HTMLElement} explain
 */

/**
 * The extension and the result of each table's test. They outlive a redraw of the form.
 * @type {WeakMap<Table, { phone: string, found: HTMLElement }>}
 */
const tests = new WeakMap();

/** @type {(form: TestedForm, link: Table, phone: string) => Promise<HTMLElement>} */
async function test_link(form, link, phone) {
  /** @type {Api.LinkTestView} */
  const found = await post("/test-link", { change: form.change(), link: link.name ?? "", phone: phone || undefined });
  const is_limited = found.phones.some(({ functions }) => functions.some((one) => one.is_needed && one.works === "no"));
  return note(found.trouble ? "bad" : is_limited ? "warn" : "ok", el("div.test-found", {}, ...result(found)));
}

/** @param {TestedForm} form */
async function test_directory(form) {
  /** @type {Api.DirectoryTestView} */
  const { users, left_out, trouble } = await post("/test-directory", form.change());
  if (trouble) return note("bad", ...[trouble.cause, trouble.remedy].map(with_directory_labels).map(sentence));
  return note(
    users ? "ok" : "warn",
    `Connected. Found ${count(users, "user")}.`,
    left_out ? `${count(left_out, "account")} left out. After you save, Users shows why.` : null,
    users ? null : "To get users from the domain, enter the attribute with the phone.",
  );
}

/** @param {TestedForm} form */
async function test_sign_on(form) {
  const pages = { page: location.origin + location.pathname, phone_page: (await phone_page_address()) ?? "" };
  /** @type {Api.SignOnTestView} */
  const { trouble } = await post(`/test-sign-on?${new URLSearchParams(pages)}`, form.change());
  if (trouble) return note("bad", sentence(trouble.cause), sentence(trouble.remedy));
  return note(
    "ok",
    "The provider answers, and has not refused the client secret or the redirect addresses.",
    "Save, and sign in once in a private window before you turn passwords off.",
  );
}

/**
 * The addresses to which the provider must send browsers back.
 * @param {string} id
 */
function redirect_addresses(id) {
  const place = el("div");
  void phone_page_address().then((phone_page) => {
    const pages = [location.origin + location.pathname, phone_page].filter(Boolean).join("\n");
    const says = "Register these redirect addresses at the provider, and every other one at which people open a page.";
    fill(place, [note("info", says, copyable(`${id}-addresses`, pages))]);
  });
  return place;
}

/** @param {TestedForm} form */
async function test_mail(form) {
  if (form.is_changed()) return note("warn", "Save first. The test mail uses the saved settings.");
  return note("ok", sentence((await send("POST", "/api/v1/mail/test")).done));
}

/**
 * The test for the table at `key`, if it has one.
 * @param {TestedForm} form
 * @param {string} key
 * @param {Table} table
 */
export function test_of(form, key, table) {
  const id = form.id_of(`${key}.test`);
  const kept = tests.get(table) ?? { phone: "", found: el("div.test-result", { role: "status" }) };
  tests.set(table, kept);
  const { found } = kept;
  found.id = `${id}-result`;
  /** @type {(label: string, test: () => Promise<HTMLElement>, field?: HTMLElement) => HTMLElement} */
  const offer = (label, test, field) => {
    async function run() {
      if (found.querySelector("[data-level=busy]")) return;
      fill(found, [note("busy", "Testing …")]);
      fill(found, [await test().catch((error) => form.explain(error, "The test failed"))]);
      if (document.activeElement?.id.startsWith(id)) found.scrollIntoView({ block: "nearest" });
    }
    field?.addEventListener("keydown", (event) => {
      if (event.key !== "Enter") return;
      // It would save the form.
      event.preventDefault();
      run();
    });
    return el("div.test", {}, field ?? null, button(id, run, label), found);
  };
  if (key === "dial_plan") return examples(form, id);
  if (key === "active_directory") return offer("Test the connection", () => test_directory(form));
  if (key === "sign_on")
    return el(
      "div.stack",
      {},
      redirect_addresses(id),
      offer("Test the provider", () => test_sign_on(form)),
    );
  if (key === "mail") return offer("Send a test mail", () => test_mail(form));
  if (!key.startsWith("cti[")) return null;
  const input = text_control("input", { id: `${id}-phone` }, kept.phone, (typed) => (kept.phone = typed.trim()));
  const phone_field = labelled({ id: input.id, label: "Extension to test (optional)" }, input);
  return el(
    "div.stack",
    {},
    offer("Test the link", () => test_link(form, table, kept.phone), phone_field),
    standard_codes(form, key, table),
  );
}
