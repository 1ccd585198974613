// The dialog in which people change the password of their own account.

import { operator, send } from "./api.js";
import { by, on_submit, set_text } from "./dom.js";
import { error_text } from "./labels.js";

/**
 * @param {string} level
 * @param {string} text
 */
function outcome(level, text) {
  by("own-password-outcome").dataset.level = level;
  set_text(by("own-password-outcome"), text);
}

async function save() {
  const [old, now] = [by("own-password-old").value, by("own-password-new").value];
  try {
    await send("PUT", "/api/v1/me/password", JSON.stringify({ old, new: now }));
    by("own-password-dialog").close();
  } catch (error) {
    outcome("bad", error_text(error));
  }
}

export function begin() {
  by("own-password").addEventListener("click", () => {
    by("own-password-name").value = operator();
    for (const field of [by("own-password-old"), by("own-password-new")]) field.value = "";
    outcome("", "");
    by("own-password-dialog").showModal();
    by("own-password-old").focus();
  });
  by("own-password-no").addEventListener("click", () => by("own-password-dialog").close());
  on_submit(by("own-password-form"), save);
}
