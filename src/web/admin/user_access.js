// A person's sign-ins and tokens on the card, and invitations.

import * as actions from "./actions.js";
import { fetch_json, send } from "./api.js";
import { copyable, note } from "./controls.js";
import { by, el, save } from "./dom.js";
import { address, count, error_text, moment, person_name } from "./labels.js";
import { is_administrator } from "./sign_in.js";

/** The outcome of the last invitation, which stays while its person's card is read again. */
let invited = { user: "", outcome: () => el("div") };
let is_inviting = false;

/**
 * The part of the card. It is empty for a lesser role, or if the node cannot tell.
 * @param {Api.ListedUserView} person
 */
export async function section({ user, source }) {
  const reading = () => fetch_json("/api/v1/people/{user}/access", "", { user: address(user) }).catch(() => null);
  const access = is_administrator() ? await reading() : null;
  if (!access) return [];
  const rows = [
    ...access.sign_ins.map(({ account, began_ms }) => `Signed in with ${account}, since ${moment(began_ms)}`),
    ...access.tokens.map(({ name, scope, created_ms }) => `Token "${name}" (${scope}), from ${moment(created_ms)}`),
    ...(access.is_invited ? ["An invitation that is not used yet"] : []),
  ];
  /** @type {(id: string, label: string) => HTMLElement} */
  const button = (id, label) => el("button", { type: "button", id }, label);
  return [
    el("h3", {}, "Sign-ins and tokens"),
    rows.length ? el("ul", { id: "access" }, ...rows.map((row) => el("li", {}, row))) : el("p.quiet", {}, "None."),
    el(
      "div.actions",
      {},
      rows.length ? button("end-access", "End all …") : null,
      source === "active_directory" ? null : button("invite", "Invite"),
      access.is_bound ? button("unbind", "Forget single sign-on …") : null,
    ),
    invited.user === user ? invited.outcome() : null,
  ];
}

/**
 * @param {{ user?: string }} wanted
 * @returns {Promise<Api.InvitationsView>}
 */
const invite = (wanted) => send("POST", "/api/v1/invitations", JSON.stringify(wanted));

/** @param {string} user */
async function invite_one(user) {
  // A second invitation would end the first one.
  if (is_inviting) return;
  is_inviting = true;
  try {
    const [{ link }] = (await invite({ user })).invitations;
    const says = "Send this link to the person. It works once, within seven days.";
    invited = { user, outcome: () => note("ok", says, copyable("invitation", link)) };
  } catch (error) {
    invited = { user, outcome: () => note("bad", error_text(error, "No invitation")) };
  }
  is_inviting = false;
}

/**
 * Handles a button of the card's part.
 * @param {string} button its id
 * @param {Api.ListedUserView} person
 * @param {() => void} changed
 */
export function act(button, person, changed) {
  const { user } = person;
  if (button === "invite") return void invite_one(user).then(changed);
  const choice = {
    "end-access": {
      route: "access",
      button: "End all",
      title: "End all sign-ins and tokens",
      text: "The person is signed out of both pages, and programs with these tokens stop working. The password stays.",
    },
    unbind: {
      route: "binding",
      button: "Forget",
      title: "Forget the single sign-on account",
      text: "Its sign-ins and tokens end. The next account that signs in as this person gets this phone and its recent calls.",
    },
  }[button];
  if (!choice) return;
  const path = `/api/v1/people/${encodeURIComponent(address(user))}/${choice.route}`;
  const title = `${choice.title} of ${person_name(person)}?`;
  actions.open({ id: button, method: "DELETE", path, button: choice.button, title, says: [choice] }, changed);
}

export function begin() {
  /** @param {Api.InvitationsView} made */
  function download({ invitations, csv }) {
    if (invitations.length === 0) return "All people have an account already.";
    save(new Blob([csv], { type: "text/csv" }), "invitations.csv");
    return `Downloaded ${count(invitations.length, "link")}. Send each person only their own.`;
  }
  const says = [
    { text: "Each person without an account gets a link to choose a password. It works once, within seven days." },
    { text: "Earlier links of these people stop working." },
  ];
  const request = { method: "POST", path: "/api/v1/invitations", body: "{}", use: download };
  by("invite-all").addEventListener("click", () =>
    actions.open(
      { id: "invite-all", button: "Download the links", title: "Invite all people?", says, ...request },
      () => {},
    ),
  );
}
