// Signs a person in and out. A new tab takes the sign-in of an open one, so a phone link asks for no password.

import { by, set_text } from "./dom.js";
import { forget, remember, sign_in, sign_out, token } from "./phone_api.js";
import { explain, t } from "./phone_language.js";

/** Reaches only the pages of this origin in this browser profile. */
const tabs = new BroadcastChannel("lyncpin-phone-sign-in");

let on_signed_in = () => {};
let has_asked_tabs = false;

/**
 * Shows the form. Resolves when the person is signed in.
 * @param {string} reason
 * @returns {Promise<void>}
 */
export function ask_for_sign_in(reason) {
  forget();
  document.title = t("my_phone");
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  by("phone-main").hidden = true;
  by("phone-sign-in").hidden = false;
  set_text(by("phone-sign-in-problem"), reason);
  by(by("phone-account").value ? "phone-password" : "phone-account").focus();
  return new Promise((resolve) => (on_signed_in = resolve));
}

/** Resolves when this tab has a token: a stored one, that of another tab, or a new one. */
export async function signed_in() {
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

by("phone-sign-out").addEventListener("click", async () => {
  const ended = token();
  await sign_out();
  tabs.postMessage({ kind: "ended", token: ended });
  location.reload();
});
