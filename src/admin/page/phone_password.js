// The dialog in which people change the password of their Lyncpin account, on the phone page.

import { by, set_text } from "./dom.js";
import { error_text, sentence } from "./labels.js";
import { change_password, fetch_json } from "./phone_api.js";

/** Offers the dialog, unless the person has signed in with a domain account. */
export async function offer_password() {
  // Err: the node does not answer, or has an older version.
  const me = await fetch_json("/api/v1/phone/me").catch(() => null);
  by("change-password").hidden = me?.proof !== "password";
  by("password-name").value = me?.name ?? "";
}

by("change-password").addEventListener("click", () => {
  for (const text of [by("password-problem"), by("password-changed")]) set_text(text, "");
  by("password-dialog").showModal();
  by("password-old").focus();
});
by("password-close").addEventListener("click", () => by("password-dialog").close());
by("password-dialog").addEventListener("close", () => {
  for (const field of [by("password-old"), by("password-new")]) field.value = "";
});

by("password-form").addEventListener("submit", async (event) => {
  event.preventDefault();
  by("password-yes").disabled = true;
  try {
    set_text(
      by("password-changed"),
      sentence(await change_password(by("password-old").value, by("password-new").value)),
    );
    by("password-dialog").close();
  } catch (error) {
    set_text(by("password-problem"), error_text(error));
    by("password-old").focus();
    by("password-old").select();
  }
  by("password-yes").disabled = false;
});
