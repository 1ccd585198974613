// Asks the node what a typed or pasted text would call, and puts that into words. The page reads no numbers itself.

import { can } from "./phone_actions.js";
import { send } from "./phone_api.js";
import { country_text, t } from "./phone_language.js";
import { dotted, plain_number, whole_number } from "./phone_people.js";

/** Such a text is no name, so a command takes it without a preview. An emergency call therefore waits for none. */
const PLAIN = /^(?:tel:)?([+\d*#\s()./-]*\d[\d*#\s()./-]*)$/i;

/** @param {string} text */
export const is_plain = (text) => PLAIN.test(text);

/**
 * If the node does not answer, a plain number is its own target, with no digits in `dialled`.
 * @param {string} text
 * @param {"person" | "link"} source
 * @returns {Promise<Api.ReadingView>}
 */
export async function read(text, source = "person") {
  const nothing = { target: null, choices: [], has_several: false, problem_code: null, keys: null };
  try {
    return await send("POST", `/api/v1/phone/number?source=${source}`, { text });
  } catch {
    const number = PLAIN.exec(text)?.[1].trim();
    if (!number) return nothing;
    const shown = number.includes("(") ? number : number.replace(/[\s./-]/g, "");
    const target = { number, shown, region: null, name: "", company: "", dialled: "", extension: null, pin: null };
    return { ...nothing, target, keys: number.replace(/[^\d*#]/g, "") };
  }
}

/**
 * What a click on a target does: the number for its command, and two lines for the person.
 * @param {Api.TargetView} target
 * @param {boolean} is_choice
 */
export function describe({ number, shown, region, name, company, dialled, extension, pin }, is_choice = false) {
  const title = extension ? whole_number(shown) : plain_number(shown);
  const is_as_shown = dialled === title || shown.split(";")[0] === `tel:${dialled}`;
  const is_sent = can("digits");
  const keys = pin?.replace(/^,+/, "").replace(/,+/g, ", ");
  const about = dotted(
    is_choice && region && country_text(region),
    name,
    company !== name && company,
    // Among choices, the digits would make the reading that repeats the typed ones look like the right one.
    !is_choice && dialled && !is_as_shown && t("number_dialled", { dialled }),
    keys && t(is_sent ? "number_keys" : "number_keys_not_sent", { keys }),
    !keys && extension && t("number_extension_not_sent"),
  );
  return { number: number + ((is_sent && pin) || ""), title, about };
}

/**
 * A target as a row of a list.
 * @param {Api.TargetView} target
 * @param {boolean} is_choice
 * @returns {import("./phone_people.js").Person}
 */
export function typed_person(target, is_choice) {
  const { number, ...typed } = describe(target, is_choice);
  return { id: `typed-${number}`, name: target.name, number, state: "unknown", caller: null, typed };
}
