// Chooses the people of the front desk among the users. The setting stores their addresses, which the page does not show.

import { fetch_json } from "./api.js";
import { el, set_text } from "./dom.js";
import { address, count, error_text, is_generated } from "./labels.js";
import { checkbox, labelled, text_control } from "./setting_fields.js";
import { hint_of, label_of } from "./setting_labels.js";
import { with_retries } from "./site_settings.js";

/** @import { Setting } from "./setting_fields.js" */

/** The entry that shows callers to everybody. It makes no person a member. */
const EVERYONE = "all";
/** Users that are offered. The search finds the others. */
const OFFERED_MAX = 12;
/** Users that are read to find the one with an address, which may be a part of other addresses. */
const SIMILAR_MAX = 200;

/** @type {(like: string, max: number) => Promise<{ total: number, users: Api.ListedUserView[] }>} */
const search = (like, max) =>
  with_retries(() => fetch_json("/api/v1/users", `?${new URLSearchParams({ like, sort: "user", max: `${max}` })}`));

/** @param {string} user */
const plain = (user) => address(user.trim()).toLowerCase();

/** @param {Api.ListedUserView} user */
const words = ({ name, user, device }) => `${name || (is_generated(user) ? "No name" : address(user))} (${device})`;

/**
 * The person whom an entry of the setting means. A saved entry may be a mail address, or an earlier address.
 * @param {string} entry
 * @param {Api.FrontDeskMemberView[]} members
 */
async function person_of(entry, members) {
  const user = plain(members.find((member) => member.entry === entry.trim().toLowerCase())?.user ?? entry);
  const found = (await search(user, SIMILAR_MAX)).users.find((one) => plain(one.user) === user);
  const unknown = is_generated(user) ? "A person who has left the user list" : `${entry} (fits no single user)`;
  return { entry, user, label: found ? words(found) : unknown };
}

/**
 * The fields of `callers_shown_to`: a box for each person, and one for everybody.
 * @param {Setting} setting
 */
export function people_fields({ form, key, field, table }) {
  const [id, disabled] = [form.id_of(key), form.is_in_file(key)];
  const entries = () => /** @type {string[]} */ (table[field.name] ?? []);
  /** @type {(id: string, entry: string) => HTMLElement} */
  function box(id, entry) {
    const made = checkbox(id, entries().includes(entry), (is_checked) => {
      const changed = [...entries().filter((other) => other !== entry), ...(is_checked ? [entry] : [])];
      table[field.name] = changed.length ? changed : undefined;
    });
    return Object.assign(made, { disabled });
  }

  const choices = el("div.choices", { id: `${id}-choices`, role: "group", "aria-label": label_of(key) });
  const says = el("p.hint", { role: "status" });
  let requests = 0;
  /** Shows the chosen people, and then other users who match. @param {string} like */
  async function show(like) {
    const request = ++requests;
    try {
      const members = await with_retries(() => fetch_json("/api/v1/front-desk"));
      const named = entries().filter((entry) => entry !== EVERYONE);
      const people = await Promise.all(named.map((entry) => person_of(entry, members)));
      const { total, users } = await search(like.trim(), OFFERED_MAX);
      if (request !== requests) return;
      for (const one of disabled ? [] : users) {
        const user = plain(one.user);
        if (people.every((other) => other.user !== user)) people.push({ entry: user, user, label: words(one) });
      }
      choices.replaceChildren(
        ...people.map(({ entry, label }, at) => el("label", {}, box(`${id}-${at}`, entry), label)),
      );
      const more = total > users.length ? `Search to find ${count(total - users.length, "other")}.` : "";
      set_text(says, total ? more : like ? "No user matches." : "There are no users yet.");
    } catch (error) {
      if (request === requests) set_text(says, error_text(error, "The users cannot be read"));
    }
  }
  void show("");

  const input = text_control("input", { id, type: "search", placeholder: "Name or extension", disabled }, "", show);
  // Enter would save the form.
  input.addEventListener("keydown", (event) => event.key === "Enter" && event.preventDefault());
  const people = labelled(
    { id, key, label: label_of(key), hint: hint_of(key, field.doc) },
    el("div", {}, input, choices, says),
  );
  people.classList.add("people");
  const everybody = {
    id: `${id}-all`,
    label: "Callers shown to everybody",
    hint: "This adds no person to the front desk.",
  };
  return { people, everybody: labelled(everybody, box(everybody.id, EVERYONE)) };
}
