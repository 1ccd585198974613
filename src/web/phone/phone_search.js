// A field for a name or number. It finds colleagues while the person types.

import { el } from "./dom.js";
import { fetch_json } from "./phone_api.js";
import { explain, t } from "./phone_language.js";
import { update } from "./phone_lists.js";

/** @import { Person } from "./phone_people.js" */

const PAUSE_MS = 150;
const ROWS_MAX = 6;
const NUMBER = /^([\d\s+*#()./-]+|(tel|sips?):\S+|\S+@\S+)$/i;

/**
 * One row for each number. Only the first is the desk phone, so the others show no state.
 * @param {Api.DirectoryEntryView} entry
 * @returns {Person[]}
 */
function rows_of(entry) {
  const [first = entry.user, ...others] = entry.numbers;
  const person = { ...entry, id: entry.user || first, number: first, caller: null };
  /** @type {Person[]} */
  const further = others.map((number) => ({
    ...person,
    id: number,
    number,
    state: "unknown",
    presence: null,
    is_further: true,
  }));
  return [person, ...further];
}

export class Search {
  /** The answer for one text. @type {{ text: string, people: Person[], note: string }} */
  #found = { text: "", people: [], note: "" };

  /**
   * @param {HTMLInputElement} field
   * @param {HTMLElement} list
   * @param {(person: Person) => Element} row
   * @param {() => Person[]} proposals for an empty field
   */
  constructor(field, list, row, proposals = () => []) {
    this.field = field;
    this.list = list;
    this.row = row;
    this.proposals = proposals;
    let typing = 0;
    field.addEventListener("input", () => {
      clearTimeout(typing);
      typing = setTimeout(() => this.#search(), PAUSE_MS);
    });
    field.addEventListener("keydown", (event) => {
      if (event.key !== "ArrowDown" || event.isComposing) return;
      event.preventDefault();
      list.querySelector("button")?.focus();
    });
  }

  /** A Japanese keyboard types full-width digits. */
  get #text() {
    return this.field.value.normalize("NFKC").trim();
  }

  async #search() {
    const text = this.#text;
    const found = { text, people: /** @type {Person[]} */ ([]), note: "" };
    try {
      const answer = text ? await fetch_json("/api/v1/phone/directory", `?search=${encodeURIComponent(text)}`) : null;
      found.people = answer?.entries.flatMap(rows_of).filter(({ number }) => number) ?? [];
      if (text && !found.people.length && !NUMBER.test(text)) found.note = t("no_match");
    } catch (error) {
      found.note = explain(error);
    }
    // An answer to an older text may come later.
    if (text !== this.#text) return;
    this.#found = found;
    this.show();
  }

  show() {
    const { text, people, note } = this.#found;
    const rows = (text ? people : this.proposals()).slice(0, ROWS_MAX).map(this.row);
    update(this.list, note ? [el("li.hint", {}, el("span", { role: "alert" }, note))] : rows);
  }

  clear() {
    this.field.value = "";
    void this.#search();
  }

  /** The typed number, or that of the first colleague found. Of several that the person has not seen yet, none is meant. */
  async number() {
    const text = this.#text;
    if (NUMBER.test(text)) return text.replaceAll("/", "");
    const was_seen = this.#found.text === text && !this.#found.note;
    if (!was_seen) await this.#search();
    const { people } = this.#found;
    const is_one_person = people.filter(({ is_further }) => !is_further).length === 1;
    return text === this.#text && (was_seen || is_one_person) ? people.at(0)?.number : undefined;
  }
}
