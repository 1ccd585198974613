// Fills FreePBX's standard codes into the draft of a link, and offers the queues that its Asterisk lists.

import { button, note } from "./controls.js";
import { el, fill } from "./dom.js";
import { list } from "./labels.js";
import { address_of } from "./link_address.js";
import { checkbox } from "./setting_fields.js";
import { post } from "./site_settings.js";

/** @import { TestedForm } from "./setting_tests.js" */
/** @import { Table } from "./setting_values.js" */

/** The defaults in `install.php` of the modules core, voicemail, parking and queues of FreePBX 16 and 17. */
const CODES = [
  ["park_number", "70", "park"],
  ["pickup_code", "**", "pickup"],
  ["mailbox_code", "*", "a colleague's mailbox"],
  ["own_mailbox_number", "*97", "own mailbox"],
  ["queue_log_in_code", "*45", "queue log-in"],
  ["queue_pause_code", "*46", "queue pause"],
];

/**
 * The queues that Asterisk has listed for the draft of a link. They outlive a redraw of the form.
 * @type {WeakMap<Table, string[]>}
 */
const listed = new WeakMap();

/** @param {Table} link */
function codes_note(link) {
  const codes = CODES.filter(([key]) => link[key]).map(([key, , name]) => `${name} \`${link[key]}\``);
  return note(
    "info",
    `The codes are now: ${list(codes)}. If your FreePBX has others, change them under Settings > Front desk.`,
  );
}

/** @type {(form: TestedForm, id: string, link: Table, queues: string[]) => HTMLElement} */
function queue_choices(form, id, link, queues) {
  if (!queues.length) return el("p.hint", {}, "Asterisk lists no queues.");
  const chosen = () => /** @type {string[]} */ (link.queues ?? []);
  const boxes = queues.map((queue, at) => {
    const box = checkbox(`${id}-queue-${at}`, chosen().includes(queue), (is_checked) => {
      const changed = chosen().filter((other) => other !== queue);
      if (is_checked) changed.push(queue);
      link.queues = changed.length ? changed : undefined;
      form.redraw();
    });
    return el("label", {}, box, queue);
  });
  return el(
    "div.setting",
    {},
    el("span.label", { id: `${id}-queues` }, "Queues on the phone page"),
    el("div.choices", { role: "group", "aria-labelledby": `${id}-queues` }, ...boxes),
  );
}

/**
 * A code that is set already stays. Nothing is stored before the form is saved.
 * @type {(form: TestedForm, key: string, link: Table) => HTMLElement | null}
 */
export function standard_codes(form, key, link) {
  if (address_of(link)?.kind !== "ami" || form.is_in_file(key)) return null;
  const id = form.id_of(`${key}.freepbx`);
  /** @param {HTMLElement} queues */
  function report(queues) {
    const result = document.getElementById(`${id}-result`);
    if (result) fill(result, [codes_note(link), queues]);
  }
  async function fill_in() {
    for (const [key, code] of CODES) link[key] ??= code;
    form.redraw();
    report(note("busy", "Asking Asterisk for its queues …"));
    try {
      /** @type {Api.QueueNamesView} */
      const { queues } = await post("/list-queues", { change: form.change(), link: link.name ?? "" });
      listed.set(link, queues);
      report(queue_choices(form, id, link, queues));
    } catch (error) {
      report(form.explain(error, "The queues cannot be listed"));
    }
  }
  const queues = listed.get(link);
  return el(
    "div.test",
    {},
    button(id, fill_in, "Fill in FreePBX's codes"),
    el("p.hint", {}, "For parking, pickup, mailboxes and queues on the phone page."),
    el(
      "div.test-result.stack",
      { id: `${id}-result`, role: "status" },
      ...(queues ? [codes_note(link), queue_choices(form, id, link, queues)] : []),
    ),
  );
}
