// Lets a person see a new password while it is typed, because it is typed only once.

import { el } from "./dom.js";

/**
 * Adds a checkbox to each field for a new password that the page has now.
 * @param {string} label
 */
export function offer_showing_passwords(label) {
  for (const field of document.querySelectorAll("input")) {
    if (field.autocomplete !== "new-password") continue;
    const box = /** @type {HTMLInputElement} */ (el("input", { id: `${field.id}-shown`, type: "checkbox" }));
    /** @param {boolean} is_shown */
    const show = (is_shown) => {
      box.checked = is_shown;
      field.type = is_shown ? "text" : "password";
    };
    // A browser may send the text of a field to its maker for the check of spelling.
    Object.assign(field, { spellcheck: false, autocapitalize: "none" });
    field.after(el("label.show-password", {}, box, label));
    box.addEventListener("change", () => show(box.checked));
    // A password manager offers to store only a hidden password.
    field.form?.addEventListener("submit", () => show(false), { capture: true });
    field.closest("dialog")?.addEventListener("close", () => show(false));
  }
}
