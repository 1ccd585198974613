// Click to dial: `#dial=NUMBER`, which also receives `tel:` links.
//
// Any site can open that address, even under a held key or between the halves of a double click. So the number is shown
// in full, and its button works only after the page has had the focus and no input for a moment.

import { by, set_text } from "./dom.js";
import { can, execute, report } from "./phone_actions.js";
import { t } from "./phone_language.js";

const PREFIX = "#dial=";
const QUIET_MS = 600;

/** A link that waits for the sign-in or the phone. @type {string | null} */
let waiting = null;
let offered = "";
let arming = 0;

/**
 * Reads a number or a `tel:` URI (RFC 3966). Everything that is dialled is also in `text`.
 * @param {string} encoded
 */
export function parse_link(encoded) {
  let uri;
  try {
    // The browser encodes a URI again, with the escapes that it has already.
    uri = decodeURIComponent(decodeURIComponent(encoded)).normalize("NFKC").toLowerCase();
  } catch {
    return null;
  }
  // In "+49 (0)30", the zero is not dialled.
  const bare = uri.replace(/(\+\d+[\s-]*)\(0\)/, "$1").replace(/^tel:|[\s()./\p{Pd}]/gu, "");
  const [local] = bare.split(";");
  const context = /;phonecontext=(\+\d+)(;|$)/.exec(bare)?.[1] ?? "";
  const extension = /;ext=(\d{1,12})(;|$)/.exec(bare)?.[1];
  const number = /^[1-9]/.test(local) ? context + local : local;
  if (!/^\+?[\d*#]{1,32}$/.test(number)) return null;
  if (!extension) return { number, text: number };
  return { number: `tel:${number};ext=${extension}`, text: t("link_extension", { number, extension }) };
}

const is_armed = () => by("link-call").ariaDisabled === "false";

function wait_for_quiet() {
  clearTimeout(arming);
  by("link-call").ariaDisabled = "true";
  if (by("link-dialog").open && document.hasFocus())
    arming = setTimeout(() => (by("link-call").ariaDisabled = "false"), QUIET_MS);
}

/** Shows the number of a waiting link, if the phone can dial. */
export function offer() {
  if (waiting === null || !can("call") || by("phone-main").hidden) return;
  const link = parse_link(waiting);
  waiting = null;
  history.replaceState(null, "", location.pathname);
  by("link-dialog").close();
  if (!link) return report(t("link_invalid"));
  offered = link.number;
  set_text(by("link-number"), link.text);
  by("link-dialog").showModal();
  by("link-call").focus();
  wait_for_quiet();
}

/** @param {string} address */
function receive(address) {
  const { hash } = new URL(address);
  if (hash.startsWith(PREFIX)) waiting = hash.slice(PREFIX.length);
  offer();
}

/** Asks the browser to open `tel:` links here. The installed app gets them by its manifest. */
export const take_links = () => navigator.registerProtocolHandler("tel", `${location.pathname}${PREFIX}%s`);

for (const kind of ["focus", "blur"]) addEventListener(kind, wait_for_quiet);
by("link-dialog").addEventListener("keydown", (event) => (event.repeat || !is_armed()) && wait_for_quiet());
by("link-call").addEventListener("click", () => {
  if (!is_armed()) return wait_for_quiet();
  by("link-dialog").close();
  void execute({ do: "call", number: offered });
});

addEventListener("hashchange", ({ newURL }) => receive(newURL));
Reflect.get(window, "launchQueue")?.setConsumer((/** @type {{ targetURL: string }} */ launch) =>
  receive(launch.targetURL),
);
receive(location.href);
