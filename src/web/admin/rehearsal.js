// The result of the last failover test, and the button that begins one: on the Overview, and in the set-up guide.

import * as actions from "./actions.js";
import { fetch_json } from "./api.js";
import { note } from "./controls.js";
import { by, el, fill } from "./dom.js";
import { ago, gap, moment, sentence } from "./labels.js";

/** @import { Cluster } from "./verdict.js" */

const PLACES = /** @type {const} */ (["rehearsal", "guide-rehearsal"]);

/** @param {Api.RehearsalView} view */
function state({ is_running, passed_at_ms, waited_ms, untested, failure }) {
  if (is_running) return [note("busy", "A failover test is in progress …")];
  const passed = (/** @type {number} */ at_ms) =>
    `Last passed ${moment(at_ms)}, ${ago(at_ms)}. Users waited at most ${gap(waited_ms)}.`;
  return [
    failure ? note("warn", sentence(failure)) : null,
    passed_at_ms ? el("p", {}, passed(passed_at_ms)) : el("p.quiet", {}, "None has passed yet."),
    ...untested.map((what) => el("p.quiet", {}, `Not tested: ${what}.`)),
  ];
}

/**
 * @param {Api.NodeView} node
 * @param {Cluster} cluster
 */
export async function show({ service }, cluster) {
  const has_standby = service?.is_starting === false && cluster.nodes.length > 1;
  by("rehearsal").hidden = !has_standby;
  const is_possible = has_standby && cluster.spare_failures > 0 && cluster.ready_for_switchover.is_so;
  by("verdict-rehearsal").hidden = !(is_possible && service.way_in?.is_untested);
  // Null: the address has just moved. The next status reads it again.
  const view = has_standby ? await fetch_json("/api/v1/rehearsal").catch(() => null) : null;
  if (!view) return;
  for (const place of PLACES) fill(by(`${place}-state`), state(view));
  by("guide-step-rehearsal").toggleAttribute("data-done", Boolean(view.passed_at_ms) && !view.failure);
}

/** @param {() => void} changed something may have changed */
export function begin(changed) {
  const says = [
    { text: "All users and the virtual IP move to the standby. When their clients have followed, they move back." },
    { text: "Calls continue, and users stay signed in. If the standby fails, they wait for some seconds." },
  ];
  const request = { method: "POST", path: "/api/v1/rehearsal", done: "It has begun. Close this to see the result." };
  for (const place of /** @type {const} */ ([...PLACES, "verdict-rehearsal"]))
    by(`${place}-start`).addEventListener("click", () =>
      actions.open(
        { id: `${place}-start`, button: "Test failover", title: "Test the failover?", says, ...request },
        changed,
      ),
    );
}
