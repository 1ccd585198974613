// Who is signed in to either page, or has a personal token. An administrator ends each access.

import * as actions from "./actions.js";
import { fetch_json } from "./api.js";
import { by, el, set_text } from "./dom.js";
import { address, count, error_text, person_name } from "./labels.js";
import * as views from "./views.js";

/** @type {Record<string, string>} */
const PROOFS = { password: "local account", domain: "domain account", provider: "single sign-on" };

/**
 * @param {string} name
 * @param {string} about
 * @param {string} path at which the access is ended
 * @param {string} text what that does
 */
function row(name, about, path, text) {
  const button = el("button", { type: "button", "aria-label": `Sign out ${name}` }, "Sign out …");
  const choice = { id: "", method: "DELETE", path, button: "Sign out", title: `Sign out ${name}?`, says: [{ text }] };
  button.addEventListener("click", () => actions.open(choice, read));
  return el("li", {}, el("b", {}, name), el("span.quiet", {}, about), button);
}

/** @param {Api.AdminAccessView} access */
const of_admin_page = ({ name, role, proof, sign_ins }) =>
  row(
    name,
    `Admin page: ${role}, ${PROOFS[proof]}, ${count(sign_ins, "sign-in")}`,
    `/api/v1/access/${encodeURIComponent(name)}`,
    "All its sign-ins to this page end. Also disable the account, or it can sign in again.",
  );

/** @param {Api.PhoneAccessView} access */
const of_phone_page = ({ user, name, sign_ins, tokens }) =>
  row(
    person_name({ user, name }),
    `Phone page: ${count(sign_ins, "sign-in")}, ${count(tokens, "token")}`,
    `/api/v1/people/${encodeURIComponent(address(user))}/access`,
    "The person is signed out of both pages, and programs with these tokens stop working.",
  );

async function read() {
  if (document.body.dataset.role !== "administrator") return;
  try {
    const { admin_page, phone_page, phone_page_count } = await fetch_json("/api/v1/access");
    by("signed-in").replaceChildren(...admin_page.map(of_admin_page), ...phone_page.map(of_phone_page));
    const more = phone_page_count - phone_page.length;
    const says = more ? `${more} more are on their cards under Users.` : "";
    set_text(by("signed-in-says"), admin_page.length + phone_page.length ? says : "No account is signed in.");
  } catch (error) {
    set_text(by("signed-in-says"), error_text(error));
  }
}

export function begin() {
  views.on_open("settings", (topic) => {
    if (topic === "accounts") read();
  });
}
