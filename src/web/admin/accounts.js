// The accounts that may sign in. An administrator adds, changes and removes them.

import { fetch_json, send } from "./api.js";
import { by, el, fill, set_text } from "./dom.js";
import * as views from "./views.js";
import { address, error_text, sentence } from "./labels.js";

const PATH = "/api/v1/accounts";

/** @type {Record<string, string>} */
const ROLES = {
  user: "Only the phone page, with the phone of the person below.",
  viewer: "For the help desk: sees everything with numbers masked, and changes nothing.",
  operator: "Also traces users, drains and switches over nodes, and changes users.",
  administrator: "May do everything, also change accounts and download backups.",
};

/**
 * The account in the dialog. Null: a new one.
 * @type {Api.AccountView | null}
 */
let opened = null;
/** @type {Map<string | undefined, Api.AccountView>} */
let listed = new Map();

/** @param {Api.AccountView} account */
const row = ({ name, role, sign_ins, user }) =>
  el(
    "li",
    {},
    el("b", {}, name),
    el(
      "span",
      {},
      role,
      el(
        "span.quiet",
        {},
        [user ? `, phone of ${user.replace("sip:", "")}` : "", sign_ins > 0 ? ", signed in" : ""].join(""),
      ),
    ),
    el("button", { type: "button", "data-account": name, "aria-label": `Change ${name}` }, "Change …"),
  );

async function read() {
  if (document.body.dataset.role !== "administrator") return;
  try {
    const accounts = await fetch_json(PATH);
    listed = new Map(accounts.map((account) => [account.name, account]));
    fill(by("accounts"), accounts.map(row));
    set_text(
      by("accounts-says"),
      accounts.length
        ? "They sign in to this page and the API, at either node."
        : "There are no accounts yet. Until you add one, administrators share the token or work on the node itself.",
    );
  } catch (error) {
    set_text(by("accounts-says"), error_text(error));
  }
}

/**
 * @param {string} level
 * @param {string} text
 */
function outcome(level, text) {
  by("account-outcome").dataset.level = level;
  set_text(by("account-outcome"), text);
}

function explain() {
  set_text(by("account-role-says"), ROLES[by("account-role").value]);
  by("account-user").required = by("account-role").value === "user";
}

/** @param {Api.AccountView | null} account */
function open(account) {
  opened = account;
  set_text(by("account-title"), account ? `Change ${account.name}` : "Add an account");
  by("account-name").value = account?.name ?? "";
  by("account-name")
    .closest("p")
    ?.toggleAttribute("hidden", account !== null);
  by("account-role").value = account?.role ?? "viewer";
  explain();
  by("account-user").value = account?.user ?? "";
  by("account-password").value = "";
  by("account-password").required = account === null;
  set_text(
    by("account-password-says"),
    account
      ? "Leave it empty to keep the password. A new one signs the account out everywhere."
      : "At least 12 characters.",
  );
  by("account-remove").hidden = account === null;
  set_text(by("account-remove"), "Remove …");
  outcome("", "");
  by("account-dialog").showModal();
  by(account ? "account-role" : "account-name").focus();
}

/**
 * Sets a person's password for the phone page. A person without an account gets one, named after the extension.
 * @param {Api.ListedUserView} person
 */
export async function open_for({ user, name, device }) {
  await read();
  const is_theirs = (/** @type {Api.AccountView} */ one) =>
    address(one.user ?? "").toLowerCase() === address(user).toLowerCase();
  const account = [...listed.values()].find(is_theirs) ?? null;
  open(account);
  if (!account) {
    set_text(by("account-title"), `Add an account for ${name || address(user)}`);
    [by("account-name").value, by("account-role").value, by("account-user").value] = [device, "user", user];
    explain();
  }
  by("account-password").focus();
}

/**
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 */
async function execute(method, path, body) {
  try {
    const { done } = await send(method, path, body && JSON.stringify(body));
    by("account-dialog").close();
    await read();
    // It may end with a warning.
    set_text(by("accounts-says"), sentence(done));
  } catch (error) {
    outcome("bad", error_text(error));
  }
}

function save() {
  const [role, password, user] = [
    by("account-role").value,
    by("account-password").value,
    by("account-user").value.trim(),
  ];
  if (!opened)
    return execute("POST", PATH, { name: by("account-name").value, role, password, ...(user ? { user } : {}) });
  const change = {
    ...(role === opened.role ? {} : { role }),
    ...(password ? { password } : {}),
    ...(user === (opened.user ?? "") ? {} : { user }),
  };
  if (Object.keys(change).length === 0) return by("account-dialog").close();
  return execute("PUT", `${PATH}/${encodeURIComponent(opened.name)}`, change);
}

function remove() {
  if (!opened) return undefined;
  const really = `Remove ${opened.name}`;
  // The second click removes the account.
  if (by("account-remove").textContent !== really) return set_text(by("account-remove"), really);
  return execute("DELETE", `${PATH}/${encodeURIComponent(opened.name)}`);
}

export function begin() {
  views.on_open("settings", (topic) => {
    if (topic === "accounts") read();
  });
  by("add-account").addEventListener("click", () => open(null));
  by("accounts").addEventListener("click", (event) => {
    const account = event.target instanceof HTMLElement && listed.get(event.target.dataset.account);
    if (account) open(account);
  });
  by("account-role").addEventListener("change", explain);
  by("account-no").addEventListener("click", () => by("account-dialog").close());
  by("account-remove").addEventListener("click", remove);
  by("account-form").addEventListener("submit", (event) => {
    event.preventDefault();
    save();
  });
}
