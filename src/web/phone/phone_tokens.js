// The dialog in which people create and revoke the tokens of their own programs.

import { by, el, ignore_double_clicks, on_submit, set_text } from "./dom.js";
import { fetch_json, send } from "./phone_api.js";
import { day_text, explain, t } from "./phone_language.js";
import { on_button, update } from "./phone_lists.js";
import { dotted } from "./phone_people.js";

const TOKENS = "/api/v1/phone/tokens";

/** @param {Api.TokenView} token */
function row({ id, name, scope, created_ms }) {
  const revoke = { type: "button", "data-id": id, "aria-label": `${t("token_revoke")}, ${name}` };
  const permits = t(scope === "dial" ? "token_dial" : "token_events");
  return el(
    "li.switch",
    { "data-key": id },
    el("span.lines", {}, el("b", {}, name), el("span.quiet", {}, dotted(permits, day_text(created_ms)))),
    el("button.soft-button", revoke, t("token_revoke")),
  );
}

/** @param {string} secret */
function show_secret(secret) {
  by("own-token-created").hidden = !secret;
  by("own-token-secret").value = secret;
}

/** @param {() => Promise<void>} [change] */
async function list_after(change) {
  set_text(by("own-tokens-problem"), "");
  try {
    await change?.();
    update(by("own-tokens"), (await fetch_json(TOKENS)).map(row));
  } catch (error) {
    set_text(by("own-tokens-problem"), explain(error));
  }
}

async function create() {
  /** @type {Api.CreatedTokenView} */
  const { token } = await send("POST", TOKENS, {
    name: by("own-token-name").value,
    scope: by("own-token-scope").value,
  });
  by("own-token-name").value = "";
  show_secret(token);
  by("own-token-secret").focus();
  by("own-token-secret").select();
}

export function open_tokens() {
  by("own-tokens-dialog").showModal();
  by("own-token-name").focus();
  void list_after();
}

by("own-tokens-dialog").addEventListener("close", () => show_secret(""));
ignore_double_clicks(by("own-tokens-dialog"));
on_submit(by("own-token-form"), () => list_after(create));
on_button(by("own-tokens"), ({ id }) => {
  show_secret("");
  void list_after(() => send("DELETE", `${TOKENS}/${id}`));
});
