// The dialogs behind the two buttons in the page's head: settings and help.

import { by, el, fill, set_text } from "./dom.js";
import { markdown } from "./markdown.js";
import { request } from "./phone_api.js";
import { SHORTCUTS } from "./phone_keyboard.js";
import { explain, t } from "./phone_language.js";
import { take_links } from "./phone_link.js";
import { open_tokens } from "./phone_tokens.js";

/** The browser's offer to install the page. It can be used once. @type {(Event & { prompt?: () => void }) | undefined} */
let installation;

by("own-settings").addEventListener("click", () => by("own-settings-dialog").showModal());
by("own-tokens-open").addEventListener("click", open_tokens);

addEventListener("beforeinstallprompt", (event) => {
  installation = event;
  by("install-part").hidden = false;
});
by("install").addEventListener("click", () => {
  by("own-settings-dialog").close();
  by("install-part").hidden = true;
  installation?.prompt?.();
});

by("take-links-part").hidden = !("registerProtocolHandler" in navigator);
by("take-links").addEventListener("click", () => {
  take_links();
  set_text(by("take-links-says"), t("links_asked"));
});

/** @type {(keys: string, effect: string) => HTMLElement} */
const shortcut_row = (keys, effect) => el("div", {}, el("dt", {}, el("kbd", {}, keys)), el("dd", {}, effect));

/** @param {(typeof SHORTCUTS)[number][1]} buttons */
const labels_of = (buttons) => [...new Set(buttons.map((one) => t(`do_${one}`)))];

by("own-help").addEventListener("click", async () => {
  fill(by("shortcuts"), [
    shortcut_row("/", t("dial")),
    shortcut_row("↑ ↓", t("move_in_list")),
    ...SHORTCUTS.map(([key, buttons]) => shortcut_row(`Alt+${key}`, labels_of(buttons).join(" / "))),
  ]);
  by("own-help-dialog").showModal();
  const guide = await request("/page/using-the-phone-page.md", {}).then((response) => response.text(), explain);
  fill(
    by("own-guide"),
    markdown(guide, () => null),
  );
});
