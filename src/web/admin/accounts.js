// The accounts that may sign in. An administrator adds, changes and removes them.

import * as actions from "./actions.js";
import { fetch_json, send } from "./api.js";
import { by, el, fill, on_submit, set_text } from "./dom.js";
import * as views from "./views.js";
import { address, error_text, is_generated, person_name, sentence } from "./labels.js";
import { PersonField, label_of } from "./person_field.js";

const PATH = "/api/v1/accounts";
const GENERATED_ADDRESS = /(?:sip:)?[^\s:]+@lyncpin\.invalid/g;
const USERS_MAX = 200000;

/** @type {Record<string, string>} */
const ROLES = {
  user: "Only the phone page, with the phone of the person below.",
  viewer: "For the help desk: sees everything with numbers masked, and changes nothing.",
  operator: "Also traces users, drains and switches over nodes, and changes users and contacts.",
  administrator: "May do everything, also change accounts and download backups.",
};

/**
 * The account in the dialog. Null: a new one.
 * @type {Api.AccountView | null}
 */
let opened = null;
/** @type {Map<string | undefined, Api.AccountView>} */
let listed = new Map();
/**
 * The name and phone of each person with a generated address.
 * @type {Map<string, string>}
 */
let labels = new Map();

const whose_phone = new PersonField(by("account-user"));

/** @param {string} user */
const person_words = (user) => (is_generated(user) ? (labels.get(address(user)) ?? "a removed person") : address(user));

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
        [user ? `, phone of ${person_words(user)}` : "", sign_ins > 0 ? ", signed in" : ""].join(""),
      ),
    ),
    el("button", { type: "button", "data-account": name, "aria-label": `Change ${name}` }, "Change …"),
  );

async function read() {
  if (document.body.dataset.role !== "administrator") return;
  try {
    const accounts = await fetch_json(PATH);
    if (accounts.some(({ user }) => user && is_generated(user))) {
      const { users } = await fetch_json("/api/v1/users", `?like=@lyncpin.invalid&max=${USERS_MAX}`);
      labels = new Map(users.map((person) => [address(person.user), label_of(person)]));
    }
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
  whose_phone.show(account?.user ?? "", account?.user ? person_words(account.user) : "");
  by("account-password").value = "";
  by("account-password").required = account === null;
  set_text(
    by("account-password-says"),
    account
      ? "Leave it empty to keep the password. A new one signs the account out everywhere."
      : "At least 12 characters.",
  );
  by("account-remove").hidden = account === null;
  outcome("", "");
  by("account-dialog").showModal();
  by(account ? "account-role" : "account-name").focus();
}

/**
 * Sets a person's password for the phone page. A person without an account gets one, named after the extension.
 * @param {Api.ListedUserView} person
 */
export async function open_for(person) {
  const { user, device } = person;
  await read();
  const is_theirs = (/** @type {Api.AccountView} */ one) =>
    address(one.user ?? "").toLowerCase() === address(user).toLowerCase();
  const account = [...listed.values()].find(is_theirs) ?? null;
  open(account);
  if (!account) {
    set_text(by("account-title"), `Add an account for ${person_name(person)}`);
    [by("account-name").value, by("account-role").value] = [device, "user"];
    whose_phone.show(user, label_of(person));
    explain();
  }
  by("account-password").focus();
}

/**
 * @param {string} method
 * @param {string} path
 * @param {object} body
 */
async function execute(method, path, body) {
  const { done } = await send(method, path, JSON.stringify(body));
  by("account-dialog").close();
  await read();
  // It may end with a warning.
  set_text(by("accounts-says"), sentence(done.replace(GENERATED_ADDRESS, person_words)));
}

/**
 * Whether the account still has the role and the person that were shown. If not, the dialog shows the present ones.
 * @param {Api.AccountView} shown
 */
async function is_as_shown(shown) {
  await read();
  const current = listed.get(shown.name);
  // The node reports a removed account.
  if (!current || (current.role === shown.role && current.user === shown.user)) return true;
  open(current);
  outcome("warn", "Not done: this account was changed meanwhile. These are its present values.");
  return false;
}

async function save() {
  const [role, password, user] = [by("account-role").value, by("account-password").value, await whose_phone.user()];
  if (!opened)
    return execute("POST", PATH, { name: by("account-name").value, role, password, ...(user ? { user } : {}) });
  const change = {
    ...(role === opened.role ? {} : { role }),
    ...(password ? { password } : {}),
    ...(user === (opened.user ?? "") ? {} : { user }),
  };
  if (Object.keys(change).length === 0) return by("account-dialog").close();
  const path = `${PATH}/${encodeURIComponent(opened.name)}`;
  if (await is_as_shown(opened)) await execute("PUT", path, change);
}

async function remove() {
  const account = opened;
  if (!account || !(await is_as_shown(account)) || !by("account-dialog").open) return;
  const phone = account.user ? `, and the phone of ${person_words(account.user)}` : "";
  const says = [{ text: `It has the role ${account.role}${phone}.` }, { text: "Its sign-ins end." }];
  const request = { method: "DELETE", path: `${PATH}/${encodeURIComponent(account.name)}` };
  const title = `Remove the account ${account.name}?`;
  by("account-dialog").close();
  actions.open({ id: "add-account", button: "Remove", title, says, ...request }, read);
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
  on_submit(by("account-form"), () => save().catch((error) => outcome("bad", error_text(error))));
}
