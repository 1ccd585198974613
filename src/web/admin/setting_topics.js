// The topics of the view Settings: each section, such as `#settings/cti`, and further panels.

import { comparison, note } from "./controls.js";
import { by, el, fill, help_address, set_text } from "./dom.js";
import * as machines from "./machines.js";
import { SectionForm } from "./section_form.js";
import { SECTIONS, path_of } from "./setting_labels.js";
import * as versions from "./setting_versions.js";
import { is_administrator } from "./sign_in.js";
import { node_state, read_settings } from "./site_settings.js";
import * as views from "./views.js";

/** @import { Cluster } from "./verdict.js" */

const GROUPS = {
  Telephony: ["cti", "dial_plan", "trunk", "webhooks"],
  People: ["active_directory", "phone_page", "sign_on", "calls", "teams"],
  Lync: ["sip", "presence", "profile"],
  Operation: ["mail", "web_services", "history", "trace"],
};

/** The topics that are no section of the settings. */
const PANELS = /** @type {const} */ (["accounts", "backup", "machines", "versions"]);

const forms = new Map(Object.keys(SECTIONS).map((name) => [name, new SectionForm(name, { prefix: "set" })]));

/** The settings' troubles for which the notes were read. */
let noted = "";

/**
 * Lists where the nodes differ, and what a node cannot use.
 * @param {Cluster} cluster
 */
export async function show(cluster) {
  const troubles = cluster.nodes
    .flatMap(({ says }) => says?.troubles ?? [])
    .filter(({ what }) => what.startsWith("settings_"));
  const now = troubles.map(({ says }) => says).join();
  if (now === noted || !is_administrator() || by("settings-topics").hidden) return;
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

/** @param {string} wanted */
function open(wanted) {
  const exists = forms.has(wanted) || PANELS.some((name) => name === wanted);
  const topic = exists && is_administrator() && !by("settings-topics").hidden ? wanted : "";
  const form = forms.get(topic);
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

export function begin() {
  /** @param {string} name */
  const link = (name) => el("a", { id: `topic-${name}`, href: `#settings/${name}` }, SECTIONS[name].title);
  for (const [group, names] of Object.entries(GROUPS))
    by("settings-topics").append(el("p", {}, group), ...names.map(link));
  views.on_open("settings", open);
}
