// Signing in with name and password or with the token, and who is signed in.

import { forget, has_token, set_operator, set_token, sign_in, token } from "./api.js";
import { by, set_text } from "./dom.js";
import { error_text, sentence } from "./labels.js";
import * as sign_on from "./sign_on.js";
import * as ending from "./sign_out.js";

const SIGN_ON = "/api/v1/sign-on";
const SIGN_OUT_PENDING =
  "Your sign-in could not be ended yet, because the node does not answer. This page keeps trying, so leave it open.";

/** @type {Api.MeView | null} */
let me = null;
/** Why the sign-in through the provider has just failed. */
let failure = "";

const has_sign_in = () => ["password", "domain", "provider"].includes(me?.proof ?? "");

export const is_administrator = () => me?.role === "administrator";

/**
 * Shows who is signed in. Elements with `data-least` are hidden from lesser roles by accounts.css.
 * @param {Api.MeView} now
 */
export function show(now) {
  me = now;
  document.body.dataset.role = now.role;
  const is_account = has_sign_in();
  by("own-password").hidden = now.proof !== "password";
  if (is_account) set_operator(now.name);
  by("operator").closest("p")?.toggleAttribute("hidden", is_account);
  by("me").hidden = false;
  set_text(
    by("me-name"),
    {
      password: `${now.name}, ${now.role}`,
      domain: `${now.name}, ${now.role}`,
      provider: `${now.name}, ${now.role}`,
      token: "with the token",
    }[now.proof],
  );
}

/**
 * Shows the form.
 * @param {string} reason why the node refused the last sign-in, if there was one
 */
export function show_form(reason) {
  by("sign-in").hidden = false;
  by("me").hidden = true;
  set_text(by("sign-in-problem"), failure || (has_token() ? sentence(reason) : ""));
  failure = "";
  void show_ways();
  forget();
  document.title = "Sign in – Lyncpin";
  for (const field of [by("password"), by("token")]) field.value = "";
  by(by("by-token").open ? "token" : by("account").value ? "password" : "account").focus();
}

async function show_ways() {
  const { has_provider, accepts_passwords } = await sign_on.ways(SIGN_ON);
  by("sign-on").hidden = !has_provider;
  for (const field of [by("account"), by("password")])
    for (const part of [field, ...(field.labels ?? [])]) part.hidden = !accepts_passwords;
  by("enter").hidden = !accepts_passwords;
}

/** Takes the token if the browser has just returned from the provider. */
export async function complete_sign_on() {
  try {
    const provided = await sign_on.complete(SIGN_ON);
    if (provided) set_token(provided.token);
  } catch (error) {
    failure = error_text(error);
  }
}

/** @param {() => void} after something to sign in with is known */
async function submit(after) {
  by("enter").disabled = true;
  try {
    await sign_in(by("account").value, by("password").value);
    after();
  } catch (error) {
    set_text(by("sign-in-problem"), error_text(error));
    by("password").select();
  }
  by("enter").disabled = false;
}

/** @param {() => void} prompt shows the form */
async function sign_out(prompt) {
  sign_on.ask_again();
  if (has_sign_in()) ending.begin(token());
  forget();
  await finish_sign_out(prompt);
  location.reload();
}

/**
 * Until the node confirms the end of a sign-in, the form states that it is still valid.
 * @param {() => void} prompt shows the form
 */
async function finish_sign_out(prompt) {
  const has_ended = await ending.finish(["/api/v1/sign-in"], () => {
    if (has_token()) return;
    if (by("sign-in").hidden) prompt();
    set_text(by("sign-in-problem"), SIGN_OUT_PENDING);
  });
  if (has_ended) set_text(by("sign-in-problem"), "");
}

/** A demonstration prints a link with the token. */
function use_linked_token() {
  const linked = new URLSearchParams(location.hash.slice(1)).get("token");
  if (!linked) return;
  set_token(linked);
  history.replaceState(null, "", location.pathname);
}

/**
 * @param {() => void} follow begins to read the node
 * @param {() => void} prompt hides the page and shows the form
 */
export function begin(follow, prompt) {
  use_linked_token();
  // A page that has shown the node already may still follow it as another account.
  const after = () => (me ? location.reload() : follow());
  by("sign-in-form").addEventListener("submit", (event) => {
    event.preventDefault();
    submit(after);
  });
  by("sign-on").addEventListener("click", () =>
    sign_on.leave(SIGN_ON, false).catch((error) => set_text(by("sign-in-problem"), error_text(error))),
  );
  by("token-form").addEventListener("submit", (event) => {
    event.preventDefault();
    set_token(by("token").value.trim());
    after();
  });
  by("by-token").addEventListener("toggle", () => by("by-token").open && by("token").focus());
  by("sign-out").addEventListener("click", () => sign_out(prompt));
  void finish_sign_out(prompt);
}
