// The dialog in which a person takes a caller's message for a colleague. It stays open if the caller hangs up.

import { by, on_submit, set_text } from "./dom.js";
import { report } from "./phone_actions.js";
import { fetch_json, send } from "./phone_api.js";
import { explain, t } from "./phone_language.js";
import { describe, read } from "./phone_number.js";
import { dotted, name_or_number, plain_number } from "./phone_people.js";
import { ignore_keys } from "./phone_stray_keys.js";

const PAUSE_MS = 150;

/** Stores the message of the open dialog. @type {() => Promise<void>} */
let store;
let typing = 0;

/** Shows what a corrected number would call, as the dial field does. */
async function preview() {
  const text = by("message-number").value;
  if (!text.trim()) return set_text(by("message-reading"), "");
  const { target, choices, has_several } = await read(text);
  if (text !== by("message-number").value) return;
  const targets = choices.length || !target ? choices : [target];
  // A message keeps no PIN.
  const readings = targets.map((one) => describe({ ...one, pin: null }, choices.length > 0));
  const words = readings.map(({ title, about }) => dotted(title, about)).join(" / ");
  set_text(by("message-reading"), words || t(has_several ? "several_numbers" : "problem_invalid_number"));
}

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
  set_text(by("message-reading"), "");
  by("message-number").value = proposed;
  by("message-text").value = "";
  by("message-dialog").showModal();
  by(proposed ? "message-text" : "message-number").focus();
}

by("message-number").addEventListener("input", () => {
  clearTimeout(typing);
  typing = setTimeout(preview, PAUSE_MS);
});
on_submit(by("message-form"), async () => {
  try {
    await store();
    by("message-dialog").close();
  } catch (error) {
    set_text(by("message-problem"), explain(error));
  }
});
