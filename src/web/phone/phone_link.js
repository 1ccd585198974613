// Click to dial: `#dial=NUMBER`, which also receives `tel:` links.
//
// Any site can open that address, even under a held key or between the halves of a double click. So the number is shown
// in full, and its button works only after the page has had the focus and no input for a moment.

import { by, set_text } from "./dom.js";
import { can, execute, report } from "./phone_actions.js";
import { t } from "./phone_language.js";
import { describe, read } from "./phone_number.js";
import { choose_reading } from "./phone_readings.js";
import { close_unasked } from "./phone_stray_keys.js";

const PREFIX = "#dial=";
const QUIET_MS = 600;
/** A URI has no outside line. A bare number may have one, because it comes from a page that was made for this site. */
const URI = /^\s*[a-z]+:/i;
/** Only the node can read a long number without a plus. */
const NEEDS_DIAL_PLAN = /^[^+*#]{7}/;

/** A link that waits for the sign-in or the phone. @type {string | null} */
let waiting = null;
let offered = { number: "", choices: /** @type {Api.TargetView[]} */ ([]) };
let arming = 0;
/** Counts the links, because an answer may overtake that for an earlier one. */
let links = 0;

/**
 * The browser encodes a URI again, with the escapes that it has already.
 * @param {string} encoded
 */
function decoded(encoded) {
  try {
    return decodeURIComponent(decodeURIComponent(encoded));
  } catch {
    return encoded;
  }
}

const is_armed = () => by("link-call").ariaDisabled === "false";

function wait_for_quiet() {
  clearTimeout(arming);
  by("link-call").ariaDisabled = "true";
  if (by("link-dialog").open && document.hasFocus())
    arming = setTimeout(() => (by("link-call").ariaDisabled = "false"), QUIET_MS);
}

/** Shows the number of a waiting link, if the phone can dial. */
export async function offer() {
  if (waiting === null || !can("call") || by("phone-main").hidden) return;
  const [text, link] = [decoded(waiting), ++links];
  waiting = null;
  history.replaceState(null, "", location.pathname);
  close_unasked(by("link-dialog"));
  const { target, choices, has_several, problem_code } = await read(text, URI.test(text) ? "link" : "person");
  if (link !== links) return;
  if (problem_code === "no_international_prefix") return report(t(`problem_${problem_code}`));
  if (!target) return report(t(has_several ? "several_numbers" : "link_invalid"));
  if (!target.dialled && NEEDS_DIAL_PLAN.test(target.shown)) return report(t("error_connection"));
  const { number, title, about } = describe(target);
  offered = { number, choices };
  set_text(by("link-number"), choices.length ? choices.map((choice) => describe(choice).title).join("\n") : title);
  set_text(by("link-about"), choices.length ? t("link_ambiguous") : about);
  by("link-dialog").showModal();
  by("link-call").focus();
  wait_for_quiet();
}

/** @param {string} address */
function receive(address) {
  const { hash } = new URL(address);
  if (hash.startsWith(PREFIX)) waiting = hash.slice(PREFIX.length);
  void offer();
}

/** Asks the browser to open `tel:` links here. The installed app gets them by its manifest. */
export const take_links = () => navigator.registerProtocolHandler("tel", `${location.pathname}${PREFIX}%s`);

for (const kind of ["focus", "blur"]) addEventListener(kind, wait_for_quiet);
by("link-dialog").addEventListener("keydown", (event) => (event.repeat || !is_armed()) && wait_for_quiet());
by("link-call").addEventListener("click", () => {
  if (!is_armed()) return wait_for_quiet();
  by("link-dialog").close();
  const { number, choices } = offered;
  if (choices.length) choose_reading({ do: "call", number }, choices);
  else void execute({ do: "call", number });
});

addEventListener("hashchange", ({ newURL }) => receive(newURL));
Reflect.get(window, "launchQueue")?.setConsumer((/** @type {{ targetURL: string }} */ launch) =>
  receive(launch.targetURL),
);
receive(location.href);
