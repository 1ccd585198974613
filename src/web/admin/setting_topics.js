// The place of each form: a topic of the view Settings, such as `#settings/mail`, or the view that shows its subject.

import { comparison, note } from "./controls.js";
import { by, el, fill, help_address, set_text } from "./dom.js";
import * as front_desk from "./front_desk.js";
import * as machines from "./machines.js";
import { SectionForm } from "./section_form.js";
import { SECTIONS, path_of } from "./setting_labels.js";
import * as versions from "./setting_versions.js";
import { is_administrator } from "./sign_in.js";
import { node_state, read_settings } from "./site_settings.js";
import * as views from "./views.js";

/** @import { Cluster } from "./verdict.js" */

const GROUPS = {
  Telephony: ["dial_plan", "phone_page", "front_desk", "calls"],
  Services: ["active_directory", "sign_on", "teams", "mail", "web_services"],
  Lync: ["sip", "presence", "trunk", "profile", "trace"],
};

/** The sections whose form is in another view. Their addresses under `#settings` lead there. */
const IN_VIEWS = /** @type {const} */ ([
  { name: "cti", view: "systems" },
  { name: "webhooks", view: "webhooks" },
  { name: "history", view: "history" },
]);

/** The topics that are no section of the settings. */
const PANELS = /** @type {const} */ (["accounts", "backup", "machines", "versions"]);

/** @type {Map<string, SectionForm>} */
const forms = new Map();

/** The settings' troubles for which the notes were read. */
let noted = "";

const may_edit = () => is_administrator() && !by("settings-topics").hidden;

/**
 * Lists where the nodes differ, and what a node cannot use.
 * @param {Cluster} cluster
 */
export async function show(cluster) {
  const troubles = cluster.nodes
    .flatMap(({ says }) => says?.troubles ?? [])
    .filter(({ what }) => what.startsWith("settings_"));
  const now = troubles.map(({ says }) => says).join();
  if (now === noted || !may_edit()) return;
  noted = now;
  try {
    const { nodes, differences } = await read_settings();
    const rows = differences.map(({ node, key, here, there }) => [
      path_of(key),
      versions.value_text(here),
      `${node}: ${versions.value_text(there)}`,
    ]);
    const remedy =
      "A failover would change the service. Make their files the same, or move the settings out of them with `lyncpin ctl config adopt`.";
    fill(by("settings-notes"), [
      ...nodes.filter(({ error }) => error).map((node) => note("bad", node_state(node))),
      rows.length
        ? note(
            "warn",
            el("b", {}, "The nodes have different settings."),
            remedy,
            comparison(["Setting", "This node", "Other node"], rows),
          )
        : null,
    ]);
  } catch {
    // The next status reads them again.
    noted = "unread";
  }
}

async function uses_lync() {
  // After a failure, the next topic reads them again.
  const settings = await read_settings().catch(() => null);
  const { sip, presence, trunk, profile, trace } = settings?.sections ?? {};
  // Every site has the section `sip`, but front ends can only connect if it has their addresses.
  return Boolean(sip?.trusted_peers || presence || trunk || profile || trace);
}

/**
 * One link stands for Lync's topics until the site uses one, or the administrator opens one.
 * @param {string} topic
 */
async function unfold_lync(topic) {
  const { classList } = by("settings-topics");
  if (classList.contains("with-lync")) return;
  if (GROUPS.Lync.includes(topic) || (await uses_lync())) classList.add("with-lync");
}

/** @param {string} wanted */
function open(wanted) {
  const moved = IN_VIEWS.find(({ name }) => name === wanted);
  if (moved) {
    by(`${moved.name}-settings`).open = true;
    location.replace(`#${moved.view}`);
    return;
  }
  const exists = forms.has(wanted) || PANELS.some((name) => name === wanted);
  const topic = exists && may_edit() ? wanted : "";
  const form = forms.get(topic);
  if (may_edit()) unfold_lync(topic);
  views.mark_current(by("settings-topics"), topic ? `#settings/${topic}` : "#settings");
  for (const [name, other] of forms)
    document.getElementById(`topic-${name}`)?.toggleAttribute("data-changed", other !== form && other.is_changed());
  by("settings-general").hidden = topic !== "";
  for (const name of PANELS) by(`settings-${name}`).hidden = topic !== name;
  by("settings-section").hidden = !form;
  noted &&= "unread";
  scrollTo(0, 0);
  if (topic === "versions") versions.open();
  if (topic === "machines") {
    machines.open_joins(by("settings-machines"));
    machines.open_balancer(by("settings-machines"));
  }
  if (!form) return;
  set_text(by("section-title"), SECTIONS[topic].title);
  set_text(by("section-about"), SECTIONS[topic].about);
  by("section-help").href = help_address(SECTIONS[topic].guide);
  by("section-form").replaceChildren(form.element);
  form.open();
}

/** @param {typeof IN_VIEWS[number]} section */
function add_to_view({ name, view }) {
  const { about, guide } = SECTIONS[name];
  const form = new SectionForm(name, { prefix: "set" });
  const place = by(`${name}-settings`);
  place.append(el("p.says", {}, `${about} `, el("a", { href: help_address(guide) }, "Read the guide")), form.element);
  function read() {
    if (place.open && may_edit()) form.open();
  }
  place.addEventListener("toggle", read);
  views.on_open(view, read);
}

export function begin() {
  const topics = by("settings-topics");
  for (const [group, names] of Object.entries(GROUPS)) {
    if (group === "Lync") topics.append(el("a", { id: "topic-lync", href: "#settings/sip" }, "Lync …"));
    topics.append(el("p", { "data-group": group }, group));
    for (const name of names) {
      forms.set(name, name === "front_desk" ? front_desk.form : new SectionForm(name, { prefix: "set" }));
      topics.append(
        el("a", { id: `topic-${name}`, href: `#settings/${name}`, "data-group": group }, SECTIONS[name].title),
      );
    }
  }
  for (const section of IN_VIEWS) add_to_view(section);
  views.on_open("settings", open);
}
