// A field for a name or number. While the person types, it finds colleagues and shows what a number would call.

import { el } from "./dom.js";
import { can } from "./phone_actions.js";
import { fetch_json } from "./phone_api.js";
import { explain, t } from "./phone_language.js";
import { redraw } from "./phone_layout.js";
import { update } from "./phone_lists.js";
import { is_plain, read, typed_person } from "./phone_number.js";

/** @import { Person } from "./phone_people.js" */

const PAUSE_MS = 150;
const PROPOSALS_MAX = 40;
/** The states of the people who were found are read this often. */
const REFRESH_MS = 2000;

/** @typedef {{ text: string, people: Person[], note: string, is_number: boolean, is_ambiguous?: boolean, search?: string, more?: number, has_failed?: boolean }} Found */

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
    away_text: "",
    is_further: true,
  }));
  return [person, ...further];
}

/**
 * The row of a typed number. An extension gets a second one, because only the person knows whether a menu answers.
 * @param {Api.TargetView} target
 * @param {boolean} is_choice
 */
function typed_rows(target, is_choice) {
  const rows = [typed_person(target, is_choice)];
  if (target.extension && !target.pin && can("digits"))
    rows.push({ ...typed_person({ ...target, pin: `,,${target.extension}` }, is_choice), is_further: true });
  return rows;
}

/** @param {string} search */
const find = (search) => fetch_json("/api/v1/phone/directory", `?search=${encodeURIComponent(search)}`);

/**
 * The rows for a text: first its readings as a number, then the people who match it.
 * @param {string} text
 */
async function look_up(text) {
  const { target, choices, has_several, problem_code } = await read(text);
  if (problem_code === "no_international_prefix")
    return { people: [], note: t(`problem_${problem_code}`), is_number: false };
  if (has_several) return { people: [], note: t("several_numbers"), is_number: false };
  // An address of a request may be logged, so it gets no PIN.
  const search = target && (target.pin || !is_plain(text)) ? target.shown.replace(/^tel:|;.*/g, "") : text;
  const asking = find(search);
  const answer = await (target ? asking.catch(() => null) : asking);
  const found = answer?.entries.flatMap(rows_of).filter(({ number }) => number) ?? [];
  const more = answer ? answer.total - answer.entries.length : 0;
  if (choices.length) {
    const readings = choices.flatMap((choice) => typed_rows(choice, true));
    const others = found.filter(({ number }) => !choices.some(({ shown }) => shown === number));
    return { search, people: [...readings, ...others], note: "", is_number: true, is_ambiguous: true };
  }
  if (!target) return { search, more, people: found, note: found.length ? "" : t("no_match"), is_number: false };
  // A colleague's own row also has the state of the phone.
  const colleague = found.find(({ id, number }) => id.includes("@") && number === target.shown && !target.pin);
  const first = colleague ? [colleague] : typed_rows(target, false);
  return {
    search,
    people: [...first, ...found.filter(({ number }) => number !== target.shown)],
    note: "",
    is_number: true,
  };
}

export class Search {
  /** The answer for one text. @type {Found} */
  #found = { text: "", people: [], note: "", is_number: false };
  /** Gets each new answer. @type {((found: Found) => void) | undefined} */
  on_found;

  /**
   * @param {HTMLInputElement} field
   * @param {HTMLElement} list
   * @param {(person: Person) => Element | null} row
   * @param {() => Person[]} proposals for an empty field
   */
  constructor(field, list, row, proposals = () => []) {
    this.field = field;
    this.list = list;
    this.row = row;
    this.proposals = proposals;
    setInterval(() => this.#refresh(), REFRESH_MS);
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

  get people() {
    return this.#found.people;
  }

  get #text() {
    return this.field.value.trim();
  }

  async #search() {
    const text = this.#text;
    const found = { text, people: /** @type {Person[]} */ ([]), note: "", is_number: false, has_failed: false };
    try {
      if (text) Object.assign(found, await look_up(text));
    } catch (error) {
      found.note = explain(error);
      found.has_failed = true;
    }
    // An answer to an older text may come later.
    if (text !== this.#text) return;
    this.#found = found;
    this.show();
    this.on_found?.(found);
  }

  /** Repeats a search that has failed. Otherwise it changes only the states, so that no row moves. */
  async #refresh() {
    const { search, people, has_failed } = this.#found;
    if (document.hidden || !this.list.offsetParent) return;
    if (has_failed) return this.#search();
    if (!search || !people.some(({ id }) => id.includes("@"))) return;
    // Err: the states are not known now.
    const answer = await find(search).catch(() => null);
    for (const person of people) {
      const entry = answer?.entries.find(({ user }) => user === person.id);
      [person.state, person.presence, person.away_text] = [
        entry?.state ?? "unknown",
        entry?.presence,
        entry?.away_text,
      ];
    }
    redraw(() => this.show());
  }

  show() {
    const { text, people, note, more } = this.#found;
    const rows = (text ? people : this.proposals().slice(0, PROPOSALS_MAX)).flatMap((person) => this.row(person) ?? []);
    if (more) rows.push(el("li.hint", {}, t("more_matches", { count: more })));
    update(this.list, note ? [el("li.hint", {}, el("span", { role: "alert" }, note))] : rows);
  }

  clear() {
    this.field.value = "";
    void this.#search();
  }

  /**
   * The typed number, or that of the first colleague found. Of several that the person has not seen yet, none is meant.
   * Digits need no preview, because the node reads a command in the same way.
   */
  async number() {
    const text = this.#text;
    const is_answered = this.#found.text === text;
    if (!is_answered && is_plain(text)) return text;
    const was_seen = is_answered && !this.#found.note;
    if (!was_seen) await this.#search();
    if (text !== this.#text) return undefined;
    const { people, is_number, is_ambiguous } = this.#found;
    if (is_ambiguous) return text;
    // Without a preview, these digits would be refused. So they call no contact either.
    if (!is_number && is_plain(text)) return undefined;
    const is_one_person = people.filter(({ is_further }) => !is_further).length === 1;
    return was_seen || is_number || is_one_person ? people.at(0)?.number : undefined;
  }
}
