// The results of the tests of a phone system.

import { el, with_code } from "./dom.js";
import { sentence } from "./labels.js";

/** @param {Api.Trouble} trouble */
export const trouble = ({ cause, remedy }) => [
  el("span.why", {}, ...with_code(sentence(cause))),
  el("span.remedy", {}, ...with_code(sentence(remedy))),
];

/**
 * @param {string} level
 * @param {string} title
 * @param {Api.Trouble | null} problem
 */
export const finding = (level, title, problem) =>
  el(
    "li",
    {},
    el(
      "span.mark",
      { "data-level": level },
      el("span.dot", { "aria-hidden": "true" }),
      title[0].toUpperCase() + title.slice(1),
    ),
    ...(problem ? trouble(problem) : []),
  );
