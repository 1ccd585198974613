// The choice among a person's phones.

import { by, el, fill, set_text } from "./dom.js";
import { shown } from "./phone_actions.js";
import { fetch_json } from "./phone_api.js";
import { send_with_retries } from "./phone_commands.js";
import { explain, t } from "./phone_language.js";
import { on_button } from "./phone_lists.js";
import { dotted, plain_number } from "./phone_people.js";

const PHONES = "/api/v1/phone/appearances";

/** @param {Api.AppearanceView} one */
function row({ choice, is_chosen, is_registered }) {
  const number = plain_number(choice.line);
  const about = dotted(
    choice.device !== number && choice.device.replace(/.*;phone=/, ""),
    is_registered !== null && t(is_registered ? "phones_connected" : "phones_not_connected"),
    is_chosen && t("phones_chosen"),
  );
  const button = el(
    "button.person",
    { type: "button", "aria-pressed": String(is_chosen), "data-choice": JSON.stringify(choice) },
    el("span.lamp", { "aria-hidden": "true", "data-registered": String(is_registered) }),
    el("span.lines", {}, el("b", {}, number), el("span.quiet", {}, about)),
  );
  return el("li", {}, button);
}

/** Shows the button, unless the person is known to have only one phone. */
export async function offer_choice() {
  const all = shown.phone?.status === "not_chosen" ? null : await fetch_json(PHONES).catch(() => null);
  by("change-phone").hidden = all !== null && all.length < 2;
}

by("change-phone").addEventListener("click", async () => {
  fill(by("phones"), []);
  set_text(by("phones-says"), t("phones_loading"));
  by("phones-dialog").showModal();
  try {
    fill(by("phones"), (await fetch_json(PHONES)).map(row));
    const buttons = [...by("phones").querySelectorAll("button")];
    (buttons.find((button) => button.ariaPressed === "true") ?? buttons[0])?.focus();
    set_text(by("phones-says"), shown.phone?.calls.length ? t("phones_in_call") : "");
  } catch (error) {
    set_text(by("phones-says"), explain(error));
  }
});

on_button(by("phones"), async ({ choice = "" }) => {
  try {
    await send_with_retries("PUT", "/api/v1/phone/appearance", JSON.parse(choice), t("change_phone"));
    by("phones-dialog").close();
  } catch (error) {
    set_text(by("phones-says"), explain(error));
  }
});
