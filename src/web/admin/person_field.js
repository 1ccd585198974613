// A field that names one person of the user list: by name, extension or address. It suggests people while one types.

import { fetch_json } from "./api.js";
import { el, fill } from "./dom.js";
import { address, is_generated, list, person_name } from "./labels.js";

const SUGGESTED_MAX = 12;
/** Users that are read to find the one that a text names exactly. */
const SIMILAR_MAX = 1000;
const NAMED_MAX = 3;

/** @type {(like: string, max: number) => Promise<Api.ListedUserView[]>} */
const search = async (like, max) =>
  (await fetch_json("/api/v1/users", `?${new URLSearchParams({ like, sort: "user", max: `${max}` })}`)).users;

/**
 * "Anna Berg (5101)".
 * @param {Api.ListedUserView} person
 */
export const label_of = (person) => `${person_name(person)} (${person.device})`;

/** The list is searched for the phone of a label, because no entry contains the whole label. @param {string} text */
const searched = (text) => / \(([^()]+)\)$/.exec(text)?.[1] ?? text;

/** @type {(person: Api.ListedUserView, text: string) => boolean} */
function is_named(person, text) {
  const { user, name, device, line } = person;
  const extension = /^tel:(?:.*;ext=)?(\d+)$/.exec(line)?.[1];
  return [label_of(person), name, device, extension, address(user)].some((one) => one?.toLowerCase() === text);
}

export class PersonField {
  #input;
  #shown = { user: "", text: "" };

  /** @param {HTMLInputElement} input it has a list of suggestions */
  constructor(input) {
    this.#input = input;
    input.addEventListener("input", () => this.#suggest());
  }

  /**
   * @param {string} user an address; empty: no person
   * @param {string} text stands for it
   */
  show(user, text) {
    this.#shown = { user, text };
    this.#input.value = text;
    this.#input.list?.replaceChildren();
  }

  /** The address of the person. Throws if the text fits no person, or several. */
  async user() {
    const text = this.#input.value.trim();
    if (text === this.#shown.text) return this.#shown.user;
    if (!text) return "";
    const similar = await search(searched(address(text)), SIMILAR_MAX);
    const named = similar.filter((person) => is_named(person, address(text).toLowerCase()));
    // A person with several lines has several entries.
    const people = [...new Map(named.map((person) => [person.user.toLowerCase(), person])).values()];
    if (people.length === 1) return people[0].user;
    // The person may be added later.
    if (people.length === 0 && text.includes("@")) return text;
    if (people.length === 0) throw new Error(`No person has the name or extension "${text}". Choose a suggested one.`);
    const some = people.slice(0, NAMED_MAX).map((one) => (is_generated(one.user) ? label_of(one) : address(one.user)));
    throw new Error(`"${text}" fits ${people.length} people, such as ${list(some)}. Enter one of these.`);
  }

  async #suggest() {
    const text = this.#input.value;
    // Without suggestions, a name can still be typed.
    const people = await search(searched(text.trim()), SUGGESTED_MAX).catch(() => []);
    const options = people.map((person) => el("option", { value: label_of(person) }));
    if (this.#input.list && this.#input.value === text) fill(this.#input.list, options);
  }
}
