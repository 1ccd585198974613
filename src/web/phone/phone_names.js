// The dialog in which a person gives a number a name of their own.

import { by, el, set_text } from "./dom.js";
import { icon } from "./icons.js";
import { send } from "./phone_api.js";
import { explain, t } from "./phone_language.js";
import { on_button } from "./phone_lists.js";
import { who, whole_number } from "./phone_people.js";

/** The number of the open dialog. */
let number = "";

/** @param {import("./phone_people.js").Party} party */
export function name_button(party) {
  if (!party.number.startsWith("tel:")) return null;
  const data = { "data-key": "name", "data-do": "name", "data-id": party.number, "data-present": party.name };
  const names = { title: t("name_number"), "aria-label": `${t("name_number")}, ${who(party)}` };
  return el("button.icon-button", { type: "button", ...data, ...names }, icon("pen"));
}

on_button(by("phone-main"), ({ do: what, id = "", present = "" }) => {
  if (what !== "name") return;
  number = id;
  set_text(by("name-title"), whole_number(number));
  set_text(by("name-problem"), "");
  by("name-text").value = present;
  by("name-dialog").showModal();
  by("name-text").select();
});

by("name-form").addEventListener("submit", async (event) => {
  event.preventDefault();
  try {
    await send("PUT", "/api/v1/phone/contact", { number, name: by("name-text").value });
    by("name-dialog").close();
  } catch (error) {
    set_text(by("name-problem"), explain(error));
  }
});
