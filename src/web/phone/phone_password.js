// The dialog in which people change the password of their Lyncpin account, on the phone page.

import { by, set_text } from "./dom.js";
import { fetch_json, send } from "./phone_api.js";
import { explain, t } from "./phone_language.js";

/** Offers the dialog, unless the person has signed in with a domain account. */
export async function offer_password() {
  // Err: the node does not answer.
  const me = await fetch_json("/api/v1/phone/me").catch(() => null);
  by("password-part").hidden = me?.proof !== "password";
  by("password-name").value = me?.name ?? "";
}

by("change-password").addEventListener("click", () => {
  for (const text of [by("password-problem"), by("password-changed")]) set_text(text, "");
  by("password-dialog").showModal();
  by("password-old").focus();
});
by("password-dialog").addEventListener("close", () => {
  for (const field of [by("password-old"), by("password-new")]) field.value = "";
});

by("password-form").addEventListener("submit", async (event) => {
  event.preventDefault();
  by("password-yes").disabled = true;
  try {
    await send("PUT", "/api/v1/phone/password", { old: by("password-old").value, new: by("password-new").value });
    set_text(by("password-changed"), t("password_changed"));
    by("password-dialog").close();
  } catch (error) {
    set_text(by("password-problem"), explain(error));
    by("password-old").focus();
    by("password-old").select();
  }
  by("password-yes").disabled = false;
});
