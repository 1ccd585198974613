// Signs a person in and out. A new tab takes the sign-in of an open one, so a phone link asks for no password.

import { by, set_text } from "./dom.js";
import { sleep } from "./http.js";
import { SignedOut, fetch_json, forget, nodes, remember, request, send, sign_in, token } from "./phone_api.js";
import { explain, t } from "./phone_language.js";
import * as sign_on from "./sign_on.js";
import * as sign_out from "./sign_out.js";

const SIGN_ON = "/api/v1/phone/sign-on";
const INVITATION = "#invitation=";
/** A paused sign-in is tried this often. */
const PAUSED_RETRY_MS = 5000;

/** Reaches only the pages of this origin in this browser profile. */
const tabs = new BroadcastChannel("lyncpin-phone-sign-in");

let on_signed_in = () => {};
let has_asked_tabs = false;
/** The token of the link with which the page was opened. */
let invitation = "";

async function show_ways() {
  const { has_provider, accepts_passwords } = await sign_on.ways(SIGN_ON);
  by("phone-sign-on").hidden = !has_provider;
  for (const field of [by("phone-account"), by("phone-password")])
    for (const part of [field, ...(field.labels ?? [])]) part.hidden = !accepts_passwords;
  by("phone-enter").hidden = !accepts_passwords;
  if (!accepts_passwords) by("phone-sign-on").focus();
}

/**
 * Shows the form. Resolves when the person is signed in.
 * @param {string} reason
 * @returns {Promise<void>}
 */
function show_form(reason) {
  document.title = t("my_phone");
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  by("phone-main").hidden = true;
  by("phone-sign-in").hidden = false;
  set_text(by("phone-sign-in-note"), "");
  set_text(by("phone-sign-in-problem"), reason);
  by(by("phone-account").value ? "phone-password" : "phone-account").focus();
  void show_ways();
  return new Promise((resolve) => (on_signed_in = resolve));
}

/** @param {string} reason */
export function ask_for_sign_in(reason) {
  forget();
  return show_form(reason);
}

/** Whether a refused sign-in may work again, after a change of the user list. @param {unknown} error */
export const is_paused = (error) =>
  error instanceof SignedOut && "code" in error.body && ["in_doubt", "no_phone"].includes(String(error.body.code));

/**
 * Shows the reason, and keeps the sign-in. Resolves when it works again or has ended, or after another sign-in.
 * @param {unknown} refusal
 */
export function wait_while_paused(refusal) {
  const is_decided = () =>
    fetch_json("/api/v1/phone/me").then(
      () => true,
      (error) => error instanceof SignedOut && !is_paused(error),
    );
  const poll = async () => {
    do await sleep(PAUSED_RETRY_MS);
    while (!token() || !(await is_decided()));
  };
  return Promise.race([show_form(explain(refusal)), poll()]);
}

/** Asks the invited person for a password. Another person may be signed in at this browser. */
function accept_invitation() {
  invitation = location.hash.slice(INVITATION.length);
  history.replaceState(null, "", location.pathname);
  const signing_in = ask_for_sign_in("");
  by("phone-sign-in-form").hidden = true;
  by("invitation-form").hidden = false;
  by("invitation-password").focus();
  return signing_in;
}

/** Resolves when this tab has a token: a stored one, that of another tab, or a new one. */
export async function signed_in() {
  void finish_sign_out();
  if (location.hash.startsWith(INVITATION)) return accept_invitation();
  try {
    const provided = await sign_on.complete(SIGN_ON, (returned) =>
      send("PUT", "/api/v1/phone/renewal", { sign_on: returned }),
    );
    if (provided) {
      forget();
      remember(provided.token, provided.stays);
    }
  } catch (error) {
    return ask_for_sign_in(explain(error));
  }
  if (token()) return;
  has_asked_tabs = true;
  tabs.postMessage({ kind: "wanted" });
  await ask_for_sign_in("");
  has_asked_tabs = false;
}

tabs.addEventListener("message", ({ data }) => {
  if (data.kind === "wanted" && token()) tabs.postMessage({ kind: "offered", token: token() });
  if (data.kind === "offered" && has_asked_tabs) {
    remember(data.token, false);
    on_signed_in();
  }
  if (data.kind === "ended" && data.token === token()) {
    forget();
    location.reload();
  }
});

by("phone-sign-in-form").addEventListener("submit", async (event) => {
  event.preventDefault();
  by("phone-enter").disabled = true;
  set_text(by("phone-sign-in-problem"), "");
  try {
    await sign_in(by("phone-account").value, by("phone-password").value, by("phone-stay").checked);
    by("phone-password").value = "";
    on_signed_in();
  } catch (error) {
    set_text(by("phone-sign-in-problem"), explain(error));
    by("phone-password").select();
  }
  by("phone-enter").disabled = false;
});

by("phone-sign-on").addEventListener("click", () =>
  sign_on
    .leave(SIGN_ON, by("phone-stay").checked)
    .catch((error) => set_text(by("phone-sign-in-problem"), explain(error))),
);

addEventListener("hashchange", () => location.hash.startsWith(INVITATION) && location.reload());

by("invitation-form").addEventListener("submit", async (event) => {
  event.preventDefault();
  by("invitation-accept").disabled = true;
  const password = by("invitation-password").value;
  try {
    const body = JSON.stringify({ token: invitation, password });
    const headers = { "lyncpin-operator": "phone page" };
    const { name } = await (await request("/api/v1/phone/invitation", { method: "POST", headers, body })).json();
    // The person sees the name, and the browser offers to save it with the password.
    by("phone-account").value = name;
    by("phone-password").value = password;
    by("invitation-password").value = "";
    by("invitation-form").hidden = true;
    by("phone-sign-in-form").hidden = false;
    set_text(by("phone-sign-in-note"), t("invitation_accepted", { name }));
    by("phone-enter").focus();
  } catch (error) {
    set_text(by("invitation-problem"), explain(error));
  }
  by("invitation-accept").disabled = false;
});

by("phone-sign-out").addEventListener("click", async () => {
  sign_on.ask_again();
  sign_out.begin(token());
  tabs.postMessage({ kind: "ended", token: token() });
  forget();
  await finish_sign_out();
  location.reload();
});

/** Until a node confirms the end of a sign-in, the form states that it is still valid. */
async function finish_sign_out() {
  const urls = [nodes.present, "", ...nodes.others].map((node) => `${node}/api/v1/phone/sign-in`);
  const has_ended = await sign_out.finish(urls, () => {
    if (token()) return;
    if (by("phone-sign-in").hidden) void show_form("").then(() => location.reload());
    set_text(by("phone-sign-in-problem"), t("sign_out_pending"));
  });
  if (has_ended) set_text(by("phone-sign-in-problem"), "");
}
