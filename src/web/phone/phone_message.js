// The dialog in which a person takes a caller's message for a colleague. It stays open if the caller hangs up.

import { by, on_submit, set_text } from "./dom.js";
import { report } from "./phone_actions.js";
import { fetch_json, send } from "./phone_api.js";
import { explain, t } from "./phone_language.js";
import { name_or_number, plain_number } from "./phone_people.js";
import { ignore_keys } from "./phone_stray_keys.js";

/** Stores the message of the open dialog. @type {() => Promise<void>} */
let store;

/**
 * Its first line tells how the colleague will learn of the message.
 * @param {{ id: string, number: string }} call a present or a recent one
 * @param {string} number the colleague's
 * @param {(note: string) => void} [on_stored]
 */
export async function take_message(call, number, on_stored) {
  set_text(by("phone-outcome"), "");
  // The person may type the message before its dialog opens.
  ignore_keys();
  let recipient;
  try {
    recipient = await fetch_json("/api/v1/phone/call-back", `?number=${encodeURIComponent(number)}`);
  } catch (error) {
    return report(explain(error));
  }
  const { has_page, gets_mail } = recipient;
  const colleague = { who: name_or_number(recipient.name) };
  const with_mail = has_page ? "page_and_mail" : "mail";
  const without_mail = has_page ? "page" : "nothing";
  const way = gets_mail ? with_mail : without_mail;
  const proposed = plain_number(call.number);

  store = async () => {
    const typed = by("message-number").value;
    const caller = typed === proposed ? call.number : typed;
    await send("POST", "/api/v1/phone/call-back", { call: call.id, number, caller, text: by("message-text").value });
    on_stored?.(t(way === "nothing" ? "message_kept" : "call_back_asked", colleague));
  };
  set_text(by("message-title"), t("message_title", colleague));
  set_text(by("message-way"), t(`message_by_${way}`, colleague));
  by("message-way").toggleAttribute("data-warns", way === "nothing");
  set_text(by("message-problem"), "");
  by("message-number").value = proposed;
  by("message-text").value = "";
  by("message-dialog").showModal();
  by(proposed ? "message-text" : "message-number").focus();
}

on_submit(by("message-form"), async () => {
  try {
    await store();
    by("message-dialog").close();
  } catch (error) {
    set_text(by("message-problem"), explain(error));
  }
});
