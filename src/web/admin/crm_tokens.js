// The site's tokens for monitoring and for a CRM's server. An administrator adds and revokes them.

import * as actions from "./actions.js";
import { fetch_json, send } from "./api.js";
import { by, el, on_submit, set_text } from "./dom.js";
import { error_text, minute } from "./labels.js";
import * as views from "./views.js";

const PATH = "/api/v1/tokens";
const SCOPES = { dial: "dials for any person", events: "reads all call events", read: "reads the status and metrics" };
const ABOUT = "With a token, monitoring reads the status, or a CRM dials for people or reads their call events.";

/** @param {Api.TokenView} token */
function row({ id, name, scope, created_ms }) {
  const button = el("button", { type: "button", "aria-label": `Revoke ${name}` }, "Revoke …");
  const says = [{ text: `It ${SCOPES[scope]}. Programs with this token stop working.` }];
  const request = { method: "DELETE", path: `${PATH}/${id}` };
  const choice = { id: "crm-token-name", button: "Revoke", title: `Revoke the token ${name}?`, says, ...request };
  button.addEventListener("click", () => actions.open(choice, () => void update(async () => ABOUT)));
  const about = el("span", {}, SCOPES[scope], el("span.quiet", {}, `, since ${minute(created_ms)}`));
  return el("li", {}, el("b", {}, name), about, button);
}

/**
 * Carries out an action, shows its result, and reads the list again.
 * @param {() => Promise<string>} action
 */
async function update(action) {
  [by("crm-token-new").hidden, by("crm-token").value] = [true, ""];
  try {
    set_text(by("crm-tokens-says"), await action());
    by("crm-tokens").replaceChildren(...(await fetch_json(PATH)).map(row));
  } catch (error) {
    set_text(by("crm-tokens-says"), error_text(error));
  }
}

async function add() {
  const request = { name: by("crm-token-name").value, scope: by("crm-token-scope").value };
  /** @type {Api.CreatedTokenView} */
  const { token } = await send("POST", PATH, JSON.stringify(request));
  [by("crm-token-new").hidden, by("crm-token").value, by("crm-token-name").value] = [false, token, ""];
  by("crm-token").select();
  return "Copy the token now. It cannot be shown again.";
}

export function begin() {
  views.on_open("settings", (topic) => {
    if (topic === "accounts" && document.body.dataset.role === "administrator") update(async () => ABOUT);
  });
  on_submit(by("crm-token-form"), () => update(add));
}
