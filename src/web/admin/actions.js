// The commands of the page. Each one is explained and confirmed before it is executed.

import { operator, send, set_operator } from "./api.js";
import { by, el, fill, set_text } from "./dom.js";
import { NoConnection, sleep } from "./http.js";
import { count, error_text, gap, sentence } from "./labels.js";

/** @import { Cluster } from "./verdict.js" */

/** @typedef {{ text: string, level?: string }} Paragraph */
/** @typedef {{ id: string, method: string, path: string, button: string, title: string, yes?: string, says: Paragraph[], body?: Blob | string, done?: string, use?: (answer: any) => string, is_repeated?: boolean, empties?: string }} Choice `done`: the text shown afterwards; without it, the node's answer, or what `use` makes of that. `is_repeated`: it is sent again if the connection breaks. `empties`: the node whose sessions it moves */

/** The virtual IP moves within this time. */
const MOVE_MS = 1000;

/**
 * The node that would take the users.
 * @param {Cluster} cluster
 * @param {string} name
 */
const successor = (cluster, name) => cluster.nodes.find((node) => node.role === "data" && node.name !== name);

/**
 * The commands for one node. The node of this page passes on those for the other one; a witness passes on none.
 * @param {Cluster} cluster
 * @param {string} name
 * @param {string} own
 * @returns {Choice[]}
 */
function choices(cluster, name, own) {
  const service = cluster.nodes.find((node) => node.name === own)?.says?.service;
  if (!service) return [];
  // At the virtual IP, a request may arrive at either node, also when the browser sends it again by itself.
  if (name === own && !service.way_in?.address) return choices_of(cluster, name);
  return choices_of(cluster, name).map((choice) => ({
    ...choice,
    id: name === own ? choice.id : `${choice.id}-there`,
    path: choice.path.replace("/api/v1/", `/api/v1/nodes/${encodeURIComponent(name)}/`),
  }));
}

/**
 * @param {Cluster} cluster
 * @param {string} own the node that carries it out
 * @returns {Choice[]}
 */
function choices_of(cluster, own) {
  const here = cluster.nodes.find((node) => node.name === own);
  const service = here?.says?.service;
  if (!service || service.is_starting) return [];
  const next = successor(cluster, own);
  const other = next?.name;
  const sessions = count(service.sessions, "session");
  const against = (cluster.ready_for_switchover?.reasons ?? []).map((reason) => ({
    level: "bad",
    text: sentence(`Not ready: ${reason}`),
  }));
  // The reasons against it are shown below the nodes, and again in the confirmation.
  const anyway = against.length ? " anyway" : "";
  if (service.is_draining) {
    return [
      {
        id: "undrain",
        method: "DELETE",
        path: "/api/v1/drain",
        button: `Undrain ${own}`,
        title: `Let ${own} accept users again?`,
        says: [
          { text: `${own} accepts sign-ins again.` },
          { text: "Sessions that have moved to the other node stay there." },
        ],
      },
    ];
  }
  // No node could take the users. The reasons are shown below the nodes.
  if (!next?.says) return [];
  const drain = {
    id: "drain",
    empties: own,
    method: "POST",
    path: "/api/v1/drain",
    // A drain first moves the virtual IP, which resets the connection of this request.
    is_repeated: Boolean(service.way_in?.address),
    button: `Drain ${own}${anyway} …`,
    title: `Drain ${own}?`,
    yes: `Drain ${own}`,
    says: [
      {
        text: `${other} takes over ${sessions}, one by one. Calls continue, and users stay signed in. Each session pauses for a few milliseconds.`,
      },
      {
        text: `${own} then accepts no users until you let it accept users again. The result shows whether you may stop ${own}. Do not stop ${other}.`,
      },
      {
        text: `Until then ${other} is alone: its loss would stop the service. If it is lost or stopped, the drain ends by itself.`,
      },
      ...against,
    ],
  };
  const switchover = {
    id: "switchover",
    empties: own,
    method: "POST",
    path: "/api/v1/switchover",
    button: `Switch over to ${other}${anyway} …`,
    title: `Switch over to ${other}?`,
    yes: `Switch over to ${other}`,
    says: [
      { text: `${other} takes over ${sessions} of ${own}, one by one, and the leadership if ${own} has it.` },
      { text: "Calls continue, and users stay signed in. Each session pauses for a few milliseconds." },
      { text: `${own} keeps running and accepts users as before.` },
      ...against,
    ],
  };
  return [switchover, drain];
}

/** @type {Choice | null} */
let opened = null;
let after = () => {};
/**
 * The current action of each button; the buttons themselves stay, and with them the focus.
 * @type {Map<string | undefined, Choice>}
 */
const current = new Map();

/** @param {Api.Done} done */
function done_words(done) {
  const moved = done.moved > 0 ? ` ${count(done.moved, "session")} moved.` : "";
  const stayed = done.stayed > 0 ? ` ${count(done.stayed, "session")} stayed.` : "";
  const pause = done.pause_max_ms !== null && done.moved > 0 ? ` The longest pause was ${gap(done.pause_max_ms)}.` : "";
  return `${sentence(done.done)}${moved}${stayed}${pause}`;
}

/**
 * Explains a command, and executes it if it is confirmed.
 * @param {Choice} choice
 * @param {() => void} changed something may have changed
 */
export function open(choice, changed) {
  opened = choice;
  after = changed;
  set_text(by("confirm-title"), choice.title);
  fill(
    by("confirm-says"),
    choice.says.map(({ text, level }) => el("li", { "data-level": level }, text)),
  );
  set_text(by("confirm-yes"), choice.yes ?? choice.button);
  outcome("", "");
  by("confirm-yes").hidden = false;
  by("confirm-yes").disabled = false;
  set_text(by("confirm-no"), "Cancel");
  by("operator").disabled = false;
  by("operator").value = operator();
  by("confirm").showModal();
  by(by("operator").value ? "confirm-no" : "operator").focus();
}

/**
 * @param {string} level
 * @param {string} text
 */
function outcome(level, text) {
  by("confirm-outcome").dataset.level = level;
  set_text(by("confirm-outcome"), text);
}

/**
 * Shows how far a running command has emptied this node.
 * @param {Cluster} cluster
 * @param {string} name
 */
function show_progress(cluster, name) {
  if (opened?.empties !== name || by("confirm-outcome").dataset.level !== "busy") return;
  const service = cluster.nodes.find((node) => node.name === name)?.says?.service;
  if (service) outcome("busy", `Working … ${name} has ${count(service.sessions, "session")} left.`);
}

async function execute() {
  const name = by("operator").value.trim();
  if (!name || !opened) return by("operator").focus();
  set_operator(name);
  by("confirm-yes").disabled = true;
  by("operator").disabled = true;
  outcome("busy", "Working …");
  const { method, path, body, done, use, is_repeated } = opened;
  try {
    const answer = await send(method, path, body).catch(async (error) => {
      if (!is_repeated || !(error instanceof NoConnection)) throw error;
      await sleep(MOVE_MS);
      return send(method, path, body);
    });
    const must_keep_running = method === "POST" && path.endsWith("/drain") && !answer.drained;
    outcome(must_keep_running ? "bad" : "ok", done ?? (use ?? done_words)(answer));
    by("confirm-yes").hidden = true;
  } catch (error) {
    outcome("bad", error_text(error, "Not done"));
    by("confirm-yes").disabled = false;
    by("operator").disabled = false;
  }
  set_text(by("confirm-no"), "Close");
  by("confirm-no").focus();
  after();
}

/**
 * Adds, updates or removes the menu on the card of a node.
 * @param {HTMLElement} card
 * @param {Cluster} cluster
 * @param {string} name
 * @param {string} own
 */
export function menu(card, cluster, name, own) {
  show_progress(cluster, name);
  const offered = choices(cluster, name, own);
  const shown = card.querySelector(".node-menu");
  if (offered.length === 0) return shown?.remove();
  const opener = el(
    "summary",
    { id: name === own ? "node-menu" : "node-menu-there", "aria-label": `Actions for ${name}` },
    "⋯",
  );
  const details = shown ?? card.appendChild(el("details.node-menu", { "data-least": "operator" }, opener, el("div")));
  for (const choice of offered) current.set(choice.id, choice);
  const had_focus = details.contains(document.activeElement);
  fill(
    details.children[1],
    offered.map(({ id, button }) => el("button", { type: "button", id, "data-act": id }, button)),
  );
  // The button that had the focus may have been replaced.
  if (had_focus && !details.contains(document.activeElement)) details.querySelector("summary")?.focus();
}

/** @param {EventTarget | null} kept the menu that contains it stays open */
function close_menus(kept) {
  for (const details of by("nodes").querySelectorAll("details")) {
    if (!details.open || (kept instanceof Node && details.contains(kept))) continue;
    if (details.contains(document.activeElement)) details.querySelector("summary")?.focus();
    details.open = false;
  }
}

/** @param {() => void} changed something may have changed */
export function begin(changed) {
  document.addEventListener("click", ({ target }) => close_menus(target));
  by("nodes").addEventListener("keydown", ({ key }) => key === "Escape" && close_menus(null));
  by("nodes").addEventListener("click", ({ target }) => {
    const choice = target instanceof HTMLElement && current.get(target.dataset.act);
    if (!choice) return;
    close_menus(null);
    // After the dialog, the focus returns to the menu.
    open({ ...choice, id: target.closest("details")?.querySelector("summary")?.id ?? "" }, changed);
  });
  by("confirm-no").addEventListener("click", () => by("confirm").close());
  by("confirm-form").addEventListener("submit", (event) => {
    event.preventDefault();
    execute();
  });
  by("confirm").addEventListener("close", () => (document.getElementById(opened?.id ?? "") ?? by("main")).focus());
}
