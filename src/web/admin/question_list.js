// Questions about who a person is, grouped by what has changed. A person's own answer overrides that of the group.

import { note } from "./controls.js";
import { el, fill, set_text } from "./dom.js";
import { sentence } from "./labels.js";

/** The questions of a group that are shown without a click. */
const UNFOLDED_MAX = 3;
const NO_ANSWER = "No answer";
const REMOVAL = "The former person's entry, account, tokens and recent calls end.";

/** @type {Record<string, {label: string, effect: string}>} */
const WORDING = {
  same: { label: "Same person", effect: "The earlier sign-ins and tokens open the new row's phone and calls." },
  successor: { label: "Successor: remove the former", effect: REMOVAL },
  colleague: { label: "Colleague: keep both", effect: "Both people keep their own account and calls." },
};

/** Each `select` is named by the id of its question or group, and has values such as `same ID`. */
export class QuestionList {
  /** The ids of the groups as they were drawn. An id changes with its questions. */
  #drawn = "";
  #state = el("div");
  #groups = el("div");

  /**
   * @param {HTMLElement} part
   * @param {() => void} changed an answer was chosen
   */
  constructor(part, changed) {
    this.part = part;
    part.append(el("h2", {}, "Same person, or successor?"), this.#state, this.#groups);
    part.addEventListener("change", () => {
      this.#show_answers_of_groups();
      changed();
    });
  }

  /**
   * Keeps the choices for unchanged questions and groups.
   * @param {Api.QuestionsView} [view]
   */
  show(view) {
    const { groups = [], questions = [] } = view ?? {};
    this.part.hidden = groups.length === 0;
    fill(this.#state, view ? [state(view)] : []);
    const drawn = groups.map(({ id }) => id).join();
    if (drawn === this.#drawn) return;
    this.#drawn = drawn;
    const chosen = new Set(this.#chosen().map(({ value }) => value));
    this.#groups.replaceChildren(...groups.map((group) => section(group, questions)));
    for (const option of this.part.querySelectorAll("option")) if (chosen.has(option.value)) option.selected = true;
    this.#show_answers_of_groups();
  }

  #chosen() {
    return [...this.part.querySelectorAll("option")].filter(({ selected, value }) => selected && value);
  }

  /** Shows in each row whether the answer of its group covers it. */
  #show_answers_of_groups() {
    for (const group of this.#groups.children) {
      const [for_all, ...rows] = group.querySelectorAll("select");
      for (const row of rows) {
        const is_skipped = for_all.value.startsWith("same ") && row.dataset.ambiguous !== undefined;
        set_text(row.options[0], for_all.value && !is_skipped ? "As the group" : NO_ANSWER);
      }
    }
  }

  /** The answers as the API takes them. */
  answers() {
    /** @type {Record<string, string>} */
    const answers = {};
    for (const { value } of this.#chosen()) {
      const [answer, id] = value.split(" ");
      answers[answer] = answers[answer] ? `${answers[answer]},${id}` : id;
    }
    return answers;
  }

  /** For each answer, whom it concerns and what it does. */
  effects() {
    return this.#chosen().map(({ dataset }) => dataset.effect ?? "");
  }
}

/** @param {Api.QuestionsView} view */
function state({ held_back }) {
  if (held_back) return note("warn", `${sentence(held_back)} These people keep their entries until you answer.`);
  return el("p.says", {}, "Without an answer, a new row is a new person, who inherits nothing.");
}

/**
 * @param {Api.QuestionGroupView} group
 * @param {Api.QuestionView[]} questions of all groups
 */
function section(group, questions) {
  const rows = questions.filter((question) => question.group === group.id).map((question) => row(group, question));
  const unlisted = group.count - rows.length;
  const folded = rows.splice(UNFOLDED_MAX);
  if (unlisted > 0) folded.push(el("li.quiet", {}, `and ${unlisted} more, whom the group's answer covers too`));
  const options = group.answers.map((answer) => option(answer, group.id, group.title));
  const for_all = el("label", {}, `All ${group.count} `, choice(group.id, `all: ${group.title}`, options));
  const more = el("summary", {}, `${group.count - rows.length} more`);
  return el(
    "section",
    { "data-kind": group.kind },
    el("div.group-head", {}, el("h3", {}, group.title), group.count > 1 ? for_all : null),
    el("ul", {}, ...rows),
    folded.length ? el("details", {}, more, el("ul.scrolled", {}, ...folded)) : null,
  );
}

/**
 * @param {Api.QuestionGroupView} group
 * @param {Api.QuestionView} question
 */
function row(group, { id, before, candidates, is_ambiguous, is_closed }) {
  const facts = [["Before", before]];
  const options = [];
  for (const [at, candidate] of candidates.entries()) {
    const number = candidates.length > 1 ? ` (${at + 1})` : "";
    facts.push([`Now${number}`, candidate.now]);
    if (group.answers.includes("same")) options.push(option("same", candidate.id, before, number));
  }
  for (const answer of group.answers) if (answer !== "same") options.push(option(answer, id, before));
  const select = choice(id, before, options);
  select.toggleAttribute("data-ambiguous", is_ambiguous);
  return el(
    "li",
    {},
    el("dl", {}, ...facts.flatMap(([label, text]) => [el("dt", {}, label), el("dd", {}, text)])),
    el("div", {}, select, is_closed ? el("p.quiet", {}, "Loses access without an answer") : null),
  );
}

/**
 * @param {string} name
 * @param {string} subject
 * @param {HTMLElement[]} options
 */
const choice = (name, subject, options) =>
  el("select", { name, "aria-label": `Answer for ${subject}` }, el("option", { value: "" }, NO_ANSWER), ...options);

/**
 * @param {string} answer
 * @param {string} id
 * @param {string} subject
 * @param {string} number tells several candidates apart
 */
function option(answer, id, subject, number = "") {
  const { label, effect } = WORDING[answer];
  return el("option", { value: `${answer} ${id}`, "data-effect": `${subject}. ${label}. ${effect}` }, label + number);
}
