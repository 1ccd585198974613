// The address of a link as kind, host, port and TLS, and the fields that each kind of phone system uses.

import { el, help_address } from "./dom.js";
import { checkbox, labelled, text_control } from "./setting_fields.js";

/** @import { Setting } from "./setting_fields.js" */
/** @import { Table } from "./setting_values.js" */

const LOGIN = ["user", "password_file", "password_env"];
const CSTA = ["application_session", "session_duration_s", "standby_monitors"];

/**
 * By scheme: the default ports without and with TLS, and the keys that not every kind has. A test compares them with
 * the drivers. A kind without ports is reached through a Unix socket.
 * @type {Record<string, { title: string, guide: string, ports: number[], uses: string[] }>}
 */
export const KINDS = {
  ami: {
    title: "Asterisk or FreePBX",
    guide: "docs/phone-systems/asterisk.md#1-create-the-manager-user",
    ports: [5038, 5039],
    uses: [
      ...LOGIN,
      "dial_context",
      "dial_channel",
      "talk_events",
      "astdb",
      "forward_outside",
      "desk_phones",
      "side_effects",
      "read_names",
      "queues",
      "queue_log_in_code",
      "queue_pause_code",
    ],
  },
  "csta+unix": { title: "Cisco CUCM", guide: "docs/phone-systems/cisco.md", ports: [], uses: CSTA },
  dmcc: {
    title: "Avaya Aura with AES",
    guide: "docs/phone-systems/avaya.md",
    ports: [4721, 4722],
    uses: [...LOGIN, "switch_name", "session_duration_s", "cleanup_delay_s", "standby_monitors"],
  },
  icws: {
    title: "Genesys PureConnect",
    guide: "docs/phone-systems/genesys.md",
    ports: [8018, 8019],
    uses: [...LOGIN, "accounts_file", "accounts_encoding"],
  },
  csta: {
    title: "Other system with CSTA",
    guide: "docs/phone-systems/csta.md",
    ports: [8800, 8800],
    uses: [...LOGIN, ...CSTA],
  },
};

/** @typedef {{ kind: string, has_tls: boolean, user: string, host: string, port: string }} Address */

/**
 * @param {Table} link
 * @returns {Address | null} null: this page has no form for its kind
 */
export function address_of(link) {
  const [, scheme = "", rest = ""] = /^(.*?):\/\/(.*)/.exec(`${link.address ?? "ami://"}`) ?? [];
  const kind = Object.keys(KINDS).find((kind) => scheme === kind || scheme === `${kind}s`);
  if (!kind) return null;
  if (!KINDS[kind].ports.length) return { kind, has_tls: false, user: "", host: rest, port: "" };
  const [, user = "", host, port = ""] = /^(?:(.*)@)?(.*?)(?::(\w*))?$/.exec(rest) ?? [];
  return { kind, has_tls: scheme !== kind, user, host: host.replace(/^\[(.*)\]$/, "$1"), port };
}

/** @param {Address} address */
function written({ kind, has_tls, user, host, port }) {
  if (!KINDS[kind].ports.length) return `${kind}://${host}`;
  const is_ipv6 = /^[\da-f]*:[\da-f]*:[\da-f:.]*$/i.test(host);
  return `${kind}${has_tls ? "s" : ""}://${user && `${user}@`}${is_ipv6 ? `[${host}]` : host}${port && `:${port}`}`;
}

/**
 * Whether a key has an effect on this link.
 * @param {Table} link
 * @param {string} name
 */
export function link_uses(link, name) {
  const address = address_of(link);
  if (!address) return true;
  if (name.startsWith("tls_")) return address.has_tls;
  return KINDS[address.kind].uses.includes(name) || !Object.values(KINDS).some(({ uses }) => uses.includes(name));
}

/**
 * The field for a user who is written in the address: `ami://lyncpin@pbx1`.
 * @param {Setting} setting
 * @param {Address} address
 */
function user_field({ form, key, table }, address) {
  const id = form.id_of(key.replace(/address$/, "user"));
  const input = text_control("input", { id }, address.user, (typed) => {
    address.user = "";
    Object.assign(table, { address: written(address), user: typed.trim() || undefined });
  });
  return labelled({ id, label: "User" }, input);
}

/**
 * @param {Setting} setting
 * @param {Address} address
 */
export function address_fields(setting, address) {
  const { form, key, table } = setting;
  const { guide, ports } = KINDS[address.kind];
  const [kind, host, port, tls] = ["kind", "host", "port", "tls"].map((part) =>
    form.id_of(key.replace(/address$/, part)),
  );
  const usual_port = `${ports[Number(address.has_tls)]}`;
  /** @param {Partial<Address>} parts */
  const change = (parts) => (table.address = written(Object.assign(address, parts)));
  /** @param {Partial<Address>} parts */
  const change_fields = (parts) => {
    change({ ...parts, port: address.port === usual_port ? "" : address.port });
    for (const name of Object.keys(table)) if (!link_uses(table, name)) delete table[name];
    form.redraw();
  };
  const kinds = text_control(
    "select",
    { id: kind },
    address.kind,
    (kind) => change_fields({ kind, user: KINDS[kind].uses.includes("user") ? address.user : "" }),
    Object.entries(KINDS).map(([scheme, { title }]) => [scheme, title]),
  );
  const kind_field = labelled({ id: kind, label: "Kind of phone system" }, kinds);
  kind_field.querySelector(".hint")?.append(el("a", { href: help_address(guide) }, "How to prepare it"));
  const host_input = text_control("input", { id: host, "aria-required": "true" }, address.host, (typed) =>
    change({ host: typed.trim() }),
  );
  if (!ports.length) {
    const hint = "Of the Cisco connector on each node, such as `/run/lyncpin-cisco/cm1.sock`.";
    return [kind_field, labelled({ id: host, key, label: "Socket", hint }, host_input)];
  }
  const port_input = text_control(
    "input",
    { id: port, inputmode: "numeric", placeholder: usual_port },
    address.port,
    (typed) => change({ port: typed.trim() }),
  );
  return [
    kind_field,
    el(
      "div.host-and-port",
      {},
      labelled({ id: host, key, label: "Host", hint: "Its name or IP address." }, host_input),
      labelled({ id: port, label: "Port" }, port_input),
    ),
    labelled(
      { id: tls, label: "Encrypt the connection with TLS" },
      checkbox(tls, address.has_tls, (has_tls) => change_fields({ has_tls })),
    ),
    ...(address.user && table.user === undefined ? [user_field(setting, address)] : []),
  ];
}
