// Shows the node's objections to a change, each at its field.

import { el, with_code } from "./dom.js";
import { sentence } from "./labels.js";
import { path_of } from "./setting_labels.js";

/** @import { Problem } from "./site_settings.js" */

/**
 * The remedy for `stops_service` names a flag, for which the page has a button.
 * @param {Problem} problem
 */
const reason_and_remedy = ({ rule, allowed, remedy }) =>
  [allowed, rule === "stops_service" ? "" : remedy].filter(Boolean).map(sentence).join(" ");

/** @param {Problem} problem */
export const problem_text = (problem) => (problem.key ? `${path_of(problem.key)}: ` : "") + reason_and_remedy(problem);

/**
 * The node words its remedies for a file. Those that ask for a line or an address there are replaced.
 * @param {Problem} problem
 * @param {Element | null} input
 */
function text_at_field(problem, input) {
  const { rule, key, allowed, severity } = problem;
  if (/^cti\[\d+\]\.address$/.test(key) && input?.id.endsWith("-host")) {
    if (rule === "password_in_clear") return `${sentence(allowed)} Turn on TLS, unless you trust this network.`;
    if (severity === "fault" && input.closest(".host-and-port"))
      return "Enter a host name or an IP address. The port is a number up to 65535.";
  }
  const has_port = input instanceof HTMLInputElement && /^([^:]+|\[.+\]):\d+$/.test(input.value.trim());
  if (key === "mail.server" && has_port) return 'Enter only the host here, and its port in the field "Port".';
  if (!["missing", "no_credentials", "no_certificate"].includes(rule)) return reason_and_remedy(problem);
  return input?.matches("[type=file]") ? `${sentence(allowed)} Choose the file.` : "Fill in this field.";
}

/** @param {Element} inside a form, or one setting */
export function clear_problems(inside) {
  for (const place of inside.querySelectorAll(".problems")) place.replaceChildren();
  for (const input of inside.querySelectorAll("[aria-invalid]")) input.ariaInvalid = null;
}

/**
 * Puts each problem at its field, and the focus on the first faulty one. Returns the texts of those without a field.
 * @param {HTMLElement} form
 * @param {Problem[]} problems
 */
export function show_problems(form, problems) {
  const others = [];
  for (const problem of problems) {
    const key = problem.key.replace(/\[\d+\]$/, "");
    const setting = form.querySelector(`[data-key="${CSS.escape(key)}"]`);
    if (!setting) {
      if (problem.severity === "fault" || key.split(/[.[]/)[0] === form.dataset.section)
        others.push(problem_text(problem));
      continue;
    }
    const input = setting.querySelector("input, select, textarea");
    const line = key === problem.key ? "" : `Entry ${parseInt(problem.key.slice(key.length + 1), 10) + 1}: `;
    const text = with_code(line + text_at_field(problem, input));
    setting.querySelector(".problems")?.append(el("p", { "data-severity": problem.severity }, ...text));
    if (input && problem.severity === "fault") input.ariaInvalid = "true";
    for (const details of form.querySelectorAll("details")) details.open ||= details.contains(setting);
  }
  /** @type {HTMLElement | null} */ (form.querySelector("[aria-invalid]"))?.focus();
  return others;
}
