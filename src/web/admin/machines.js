// Completes the pair: the commands with which the second node and the witness join, and the way in for its users.

import { fetch_blob, fetch_json, send } from "./api.js";
import { button, copyable, note } from "./controls.js";
import { by, el, fill, one_at_a_time, save, with_code } from "./dom.js";
import { error_text, list, machine_name, machine_place, minute } from "./labels.js";
import { SectionForm } from "./section_form.js";

/** @import { Cluster } from "./verdict.js" */

const ROLES = /** @type {const} */ (["node", "witness"]);

/** @param {typeof ROLES[number]} role */
async function invite(role) {
  const place = by(`join-${role}-result`);
  fill(place, [note("busy", "Creating the command …")]);
  try {
    /** @type {{ command: string, expires_at_ms: number }} */
    const { command, expires_at_ms } = await send("POST", "/api/v1/join-tokens", JSON.stringify({ role }));
    const hint = `Install the package on that machine, and run this there as root. It works once, until ${minute(expires_at_ms)}. Keep it secret.`;
    fill(place, [el("p", {}, hint), copyable(`join-${role}-command`, command)]);
  } catch (error) {
    fill(place, [note("bad", error_text(error))]);
  }
}

const names = new SectionForm("sip", { prefix: "balancer", only: ["fqdn", "balancers"], next: read_balancer });

const address = new SectionForm("pair_address", { prefix: "way", only: ["ip", "test_name", "test_ports"] });
let has_address = false;

async function download_authority() {
  try {
    save(await fetch_blob("/api/v1/authority"), "lyncpin-authority.crt");
  } catch (error) {
    fill(by("authority-result"), [note("warn", error_text(error))]);
  }
}

async function read_balancer() {
  if (has_address) return by("balancer-result").replaceChildren();
  try {
    const { haproxy, address } = await fetch_json("/api/v1/balancer");
    const shown = ["balancer-text", "balancer-address"].map((id) => document.getElementById(id)?.textContent);
    if (shown[0] === haproxy && shown[1] === address) return;
    fill(by("balancer-result"), [
      el(
        "p",
        {},
        ...with_code("Install HAProxy on the balancer, save this as `/etc/haproxy/haproxy.cfg`, and reload it."),
      ),
      copyable("balancer-text", haproxy),
      el(
        "p",
        {},
        button("balancer-download", () => save(new Blob([haproxy]), "haproxy.cfg"), "Download haproxy.cfg"),
      ),
      el(
        "p",
        {},
        "This page is then at ",
        el("a", { id: "balancer-address", href: address }, address),
        ", whichever node runs.",
      ),
    ]);
  } catch (error) {
    fill(by("balancer-result"), [note("warn", error_text(error).replace("sip.fqdn", "the host name above"))]);
  }
}

/**
 * Moves the commands to the view that is open. Guide and settings share them, so that a command stays visible.
 * @param {HTMLElement} place
 */
export const open_joins = (place) => place.append(by("joins"));

/** @param {HTMLElement} place */
export function open_balancer(place) {
  place.append(by("way-in"));
  address.open();
  names.open();
  read_balancer();
}

/** @param {Cluster} cluster */
export function show(cluster) {
  for (const role of ROLES) {
    const machines = cluster.nodes.filter((node) => (node.role === "witness") === (role === "witness"));
    const has_joined = machines.length >= (role === "node" ? 2 : 1);
    const silent = machines.filter(({ says }) => !says).map(machine_name);
    const joined = silent.length ? `No answer from ${list(silent)}` : `Joined: ${list(machines.map(machine_name))}`;
    const level = has_joined && !silent.length ? "ok" : "warn";
    fill(by(`join-${role}-state`), [
      el("span.mark", { "data-level": level }, el("span.dot"), has_joined ? joined : "Not added yet"),
    ]);
    fill(
      by(`join-${role}-machines`),
      machines.map((node) => el("div", {}, el("dt", {}, machine_name(node)), el("dd", {}, machine_place(node)))),
    );
    by(`join-${role}`).hidden = has_joined;
    if (has_joined) by(`join-${role}-result`).replaceChildren();
  }
  has_address = cluster.nodes.some(({ says }) => says?.service?.way_in?.address);
  by("balancer").toggleAttribute("data-has-address", has_address);
  if (by("balancer").checkVisibility()) read_balancer();
}

export function begin() {
  by("pair-address").append(address.element);
  by("authority-download").addEventListener("click", download_authority);
  by("balancer-result").before(names.element);
  for (const role of ROLES)
    by(`join-${role}`).addEventListener(
      "click",
      one_at_a_time(() => invite(role)),
    );
}
