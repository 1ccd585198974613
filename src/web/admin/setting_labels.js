// Titles and labels for the site's settings. The node's schema has the keys; one without a label here is still shown.

/**
 * @typedef {object} Section
 * @property {string} title
 * @property {string} about
 * @property {string} guide its place in the manual
 */

/** @type {Record<string, Section>} */
export const SECTIONS = {
  cti: {
    title: "Phone systems",
    about: "Add one link for each server of a phone system. New sessions are spread over the links that are up.",
    guide: "docs/phone-systems/overview.md",
  },
  dial_plan: {
    title: "Dial plan",
    about: "Translates between numbers such as +498912345 and the digits that your phone system expects.",
    guide: "docs/phone-systems/dial-plan.md",
  },
  trunk: {
    title: "Trunk",
    about: "Connects calls between Lync's Mediation Servers and the phone systems.",
    guide: "docs/features/trunk.md",
  },
  active_directory: {
    title: "Active Directory",
    about: "Reads people and their phones from the domain. They sign in with their domain accounts.",
    guide: "docs/features/active-directory.md",
  },
  phone_page: {
    title: "Phone page",
    about: "The page on which people control their desk phones without Lync.",
    guide: "docs/features/phone-page.md",
  },
  front_desk: {
    title: "Front desk",
    about: "The people who answer for the company, and the codes with which the phone page parks and picks up calls.",
    guide: "docs/features/front-desk.md",
  },
  sign_on: {
    title: "Single sign-on",
    about: "People sign in to both pages with the company's account, by OpenID Connect.",
    guide: "docs/operate/sign-on.md",
  },
  calls: {
    title: "Calls",
    about: "Watches phones for recent calls, webhooks and Teams.",
    guide: "docs/features/recent-calls.md",
  },
  sip: { title: "Front ends", about: "How Lync's front ends connect to Lyncpin.", guide: "docs/features/lync.md" },
  presence: {
    title: "Presence",
    about: "Shows calls and statuses of the contact centre as presence in Lync.",
    guide: "docs/features/presence.md",
  },
  teams: {
    title: "Microsoft Teams",
    about: 'Shows people as "In a call" in Teams while they use their desk phone.',
    guide: "docs/features/teams.md",
  },
  profile: {
    title: "Client profiles",
    about: "Adjusts the events for one kind of client. Most sites need no profile.",
    guide: "docs/reference/configuration.md#profile",
  },
  webhooks: {
    title: "Webhooks",
    about: "Notifies a CRM of ringing, answered and ended calls.",
    guide: "docs/features/webhooks.md",
  },
  web_services: {
    title: "Proxy",
    about: "The way to webhook receivers, Teams, single sign-on and Microsoft 365.",
    guide: "docs/reference/configuration.md#web_services",
  },
  mail: {
    title: "Mail",
    about: "Sends callers' messages to colleagues, and an alert when a problem begins and when it ends.",
    guide: "docs/operate/monitoring.md#alerts-by-mail",
  },
  history: {
    title: "History",
    about: "Each node records sign-ins, calls, failovers and changes.",
    guide: "docs/operate/monitoring.md#history",
  },
  trace: {
    title: "Traces",
    about: "Copies of SIP messages, for troubleshooting.",
    guide: "docs/reference/configuration.md#trace",
  },
};

/**
 * The keys that the form of the front desk has instead of their section's own form.
 * @type {Record<string, string[]>}
 */
export const FRONT_DESK = {
  phone_page: ["callers_shown_to", "front_desk_numbers", "callers_shown_in_department"],
  cti: [
    "park_number",
    "pickup_code",
    "mailbox_code",
    "own_mailbox_number",
    "queue_log_in_code",
    "queue_pause_code",
    "queues",
  ],
};

/**
 * The fields that most sites need, in the order shown. All others are under "Advanced". A key is written without the
 * numbers of list entries. Without a hint, the schema's description is shown.
 * @type {Record<string, [label: string, hint?: string]>}
 */
const USUAL = {
  "cti.address": ["Address"],
  "cti.user": ["User", "The account that Lyncpin logs in with."],
  "cti.password_file": ["Password"],
  "cti.switch_name": ["Switch", "The name of the switch connection in the AES."],
  "cti.accounts_file": ["Accounts of the users"],
  "cti.accounts_encoding": ["Encoding of the accounts", "Needed only if that file is not saved as UTF-8."],
  "cti.tls_ca": ["Certificate authority", "The phone system's certificate, or the authority that signed it (PEM)."],
  "cti.astdb": ["Forwarding and do not disturb", "FreePBX is recognised. With `none`, users cannot set them."],
  "cti.name": ["Name of the link", "Shown in the status, the history and the log."],
  "cti.pickup_code": ["Pickup code", "Dialled before the extension that rings. FreePBX: `**`."],
  "cti.mailbox_code": ["Mailbox code", "Dialled before a colleague's extension. FreePBX: `*`."],
  "dial_plan.country_code": ["Country code", "Without +, such as 49 or 1. If empty, numbers are not changed."],
  "dial_plan.outside_line": [
    "Outside line",
    "What people dial before every outside number, such as 0 or 9, if anything.",
  ],
  "dial_plan.outside_line_is_optional": [
    "The outside line is optional",
    "Phones also reach outside numbers without it.",
  ],
  "dial_plan.caller_numbers": ["Callers are reported", "The set-up guide finds this with a call from your mobile."],
  "dial_plan.called_numbers": [
    "Called numbers are reported",
    "Asterisk needs no answer. Elsewhere, some recent calls are uncertain without it.",
  ],
  "dial_plan.program_numbers": ["Programs write numbers", "For scripts and CRMs. A number with + needs no answer."],
  "dial_plan.area_code": ["Area code", "Such as 89 or 089. For local numbers without one."],
  "dial_plan.company_number": ["Company number", "Without an extension, such as +4989123."],
  "dial_plan.extension_digits": ["Digits of an extension", ""],
  "dial_plan.rule": ["Rules", "For numbers that the settings above do not cover. The first rule that matches applies."],
  "dial_plan.rule.pattern": ["Pattern"],
  "dial_plan.rule.translation": ["Translation"],
  "dial_plan.rule.direction": ["Applies to", ""],
  "dial_plan.rule.link": ["Only for this link", "The name of a link or a trunk peer. If empty, for all."],
  "active_directory.servers": ["Domain controllers", "Such as `dc1.contoso.com`, the preferred one first."],
  "active_directory.authorities": [
    "Certificate authority",
    "The authority of the domain controllers (PEM). Not needed if the nodes trust it.",
  ],
  "active_directory.user": ["Account", "Such as `lyncpin@contoso.com`. It only needs to read."],
  "active_directory.password_file": ["Password"],
  "active_directory.lync": [
    "This site has Lync or Skype for Business",
    "With Lync, the users are the accounts that are enabled for remote call control.",
  ],
  "active_directory.line": [
    "Attribute with the number",
    "Such as `telephoneNumber`. If empty, each account with a phone is a user.",
  ],
  "active_directory.device": [
    "Attribute with the phone",
    "Such as `ipPhone`. With `extension`, the phone is the extension of the number.",
  ],
  "active_directory.base": [
    "Only this container",
    "Such as `OU=Berlin,DC=contoso,DC=com`. If empty, the whole domain.",
  ],
  "phone_page.listen": [
    "Listen on",
    "Such as `tls://0.0.0.0:8443`. If empty, the page is off. Open pages do not follow to another port.",
  ],
  "phone_page.trusted_peers": ["Allowed networks", "Addresses and networks that may open the page."],
  "phone_page.crm_url": [
    "Link to the CRM",
    "The full address of a search, with `{number}` for the caller. Also `{digits}`, `{name}` and `{user}`.",
  ],
  "phone_page.callers_shown_to": [
    "People of the front desk",
    "They see who calls their colleagues, and call back the lost callers of groups and queues.",
  ],
  "phone_page.front_desk_numbers": [
    "Numbers of the front desk",
    "It calls back the lost callers of these numbers, such as +14255550100, or `all`.",
  ],
  "phone_page.cert": ["Certificate", "With its chain (PEM). Without one, that of the admin page is used."],
  "phone_page.key": ["Private key"],
  "pair_address.ip": ["Address", "A free one in the network of both nodes, outside the range of DHCP."],
  "pair_address.rehearsal_day": ["Weekly failover test", "Its day, in UTC."],
  "pair_address.rehearsal_hour_utc": ["Its hour, in UTC", "Choose a quiet one."],
  "sip.fqdn": ["Host name of the pair", "Its name in DNS. Browsers and Lync's static route use it."],
  "sip.listen": ["Listen on", "Such as `mtls://0.0.0.0:5061` or `tcp://0.0.0.0:5060`."],
  "sip.trusted_peers": ["Addresses of the front ends", "Addresses or networks. All others are refused."],
  "sip.peer_names": ["Names of the front ends", "With `mtls://`, a front end's certificate must contain one of them."],
  "sip.balancers": ["Addresses of the balancers", "From which they connect, with PROXY protocol v2."],
  "sip.tls": ["Certificates"],
  "sip.tls.cert": ["Certificate"],
  "sip.tls.key": ["Private key"],
  "sip.tls.ca": ["Certificate authority"],
  "presence.rules": ["Rules", "An XML file. Without one, the built-in rules apply."],
  "presence.pools": ["Lync pools", "Each pool must have Lyncpin as a trusted application."],
  "presence.pools.name": ["Name"],
  "presence.pools.domain": ["SIP domain", "Such as `contoso.com`."],
  "presence.pools.address": ["Front ends", "Such as `tls://pool01.contoso.com:5061`. If empty, they are found in DNS."],
  "profile.user_agent": ["User agent"],
  "profile.extra_clear_after_transfer": ["Clear the call after a transfer"],
  "profile.service_initiated": ["Report a lifted handset"],
  "profile.catch_up_events": ["Report existing calls at sign-in"],
  "sign_on.provider": ["Provider", "It selects the usual scopes and claims."],
  "sign_on.issuer": [
    "Issuer",
    "The provider's address. With Entra ID, it ends with `/TENANT_GUID/v2.0`. If empty, single sign-on is off.",
  ],
  "sign_on.client_id": ["Client ID", ""],
  "sign_on.password_file": ["Client secret", "Its value, not its ID."],
  "sign_on.passwords": [
    "People may also sign in with a password",
    "A password is a way around the provider's second factor.",
  ],
  "teams.tenant": ["Directory (tenant) ID", "From the registration in Entra ID. If empty, Teams shows no calls."],
  "teams.client_id": ["Application (client) ID", ""],
  "teams.password_file": ["Client secret", "Its value, not its ID. Leave it empty if you use a certificate."],
  "teams.cert": ["Certificate"],
  "teams.key": ["Private key"],
  "trunk.listen": ["Listen on", "Such as `tcp://0.0.0.0:5066`. If empty, the trunk is off."],
  "trunk.emergency_numbers": ["Emergency numbers"],
  "trunk.fqdn": ["Name in the Lync topology", "If empty, the host name of the pair."],
  "trunk.peers": ["Peers", "Mediation Servers and trunks of phone systems. Only these may connect."],
  "trunk.peers.name": ["Name"],
  "trunk.peers.side": ["Kind", ""],
  "trunk.peers.address": ["Address"],
  "webhooks.receivers": ["Receivers", "Each gets the names and numbers of all calls."],
  "webhooks.receivers.name": ["Name", "Such as `crm`."],
  "webhooks.receivers.url": ["URL", "Where the events are posted, preferably by HTTPS."],
  "webhooks.receivers.password_file": ["Secret"],
  "webhooks.receivers.events": ["Events", ""],
  "web_services.proxy": ["Proxy", "Its address, with the scheme `http` and the port."],
  "web_services.proxy_user": ["Account", "Only if the proxy requires one."],
  "web_services.proxy_password_file": ["Password"],
  "web_services.no_proxy": ["Reached directly", "Hosts and domains, such as `contoso.com`."],
  "mail.server": ["Mail server", "Such as `mail.contoso.com`. If empty, no mail is sent."],
  "mail.port": ["Port", "If empty, the usual one for the encryption."],
  "mail.security": ["Encryption", ""],
  "mail.user": ["Account", "Only if the server requires one."],
  "mail.password_file": ["Password"],
  "mail.from": ["Sender", "Such as `lyncpin@contoso.com`."],
  "mail.to": ["Recipients", "They get the alerts. A message goes to the colleague's address under Users."],
  "mail.missed_calls": [
    "Mail missed calls",
    "A person gets a mail if an outside caller's call-back is still open after five minutes.",
  ],
  "mail.tenant": ["Directory (tenant) ID", "Only for Microsoft 365. The password is then the client secret."],
  "mail.client_id": ["Application (client) ID", "Only for Microsoft 365."],
  "calls.watch": [
    "Watch all phones",
    "By default, a phone is watched if a webhook, Teams, a CRM's token, the mail about missed calls or its own person needs its calls. No: only people who are signed in have calls. The front desk needs Yes for the call-backs of groups, and to settle a message when any colleague calls back.",
  ],
  "calls.watch_contact_centre": ["Also at PureConnect", "This logs its users in, so they may get ACD calls."],
  "calls.list": [
    "People's recent calls",
    "Redialling needs unmasked numbers. Open call-backs have them. Turning this off stops new call-backs, and keeps the open ones. By default as in the history.",
  ],
  "calls.days_max": ["Days to keep", ""],
  "history.days_max": ["Days to keep", "With 0, nothing is recorded."],
  "history.calls": ["Calls", "Viewers always see masked numbers."],
  "trace.hep": ["Homer collector"],
  "trace.hep_shows_numbers": ["Send complete phone numbers", ""],
};

/**
 * The labels of advanced fields, by the last part of their keys.
 * @type {Record<string, string>}
 */
const ADVANCED = {
  authorization_password_file: "Authorization header",
  address_book_rules: "Address-book rules of Lync",
  all_people: "All people in the phone book",
  answer_timeout_ms: "Time-out until ringing",
  attribute_file: "Attributes for the phone book",
  authorities: "Certificate authority",
  backoff_max_ms: "Longest retry delay",
  backoff_min_ms: "First retry delay",
  body_bytes_max: "Largest body",
  bytes_max: "Disk space",
  ca: "Certificate authority",
  callers_have_outside_line: "Callers have the outside line (older setting)",
  cert: "Certificate",
  code: "Response codes",
  cseq_tolerant: "Accept a lower CSeq",
  dial_channel: "Channel for calls from clients",
  dialog_transactions_max: "Most open requests of a dialog",
  dns_servers: "DNS servers",
  event_wait_ms: "Time-out of an event",
  filter: "LDAP filter",
  line_server: "Host of the Line Server URI",
  proxy_authorities: "Certificate authority of the proxy",
  proxy_password_file: "Proxy password",
  flows_max: "Most connections",
  flows_per_peer_max: "Most connections from one address",
  forward_outside: "Contexts that may forward to outside numbers",
  graph_url: "Address of Microsoft Graph",
  head_bytes_max: "Largest header section",
  head_timeout_s: "Time-out of a message",
  heartbeat_misses_max: "Most missed heartbeats",
  keep_hours: "Hours to retry",
  keepalive_s: "Keep-alive interval",
  key: "Private key",
  leave_after_s: "Leave a lost link after",
  legacy: "Allow old TLS versions",
  licensed_attribute: "Attribute that allows sign-in",
  licensed_group: "Group that may sign in",
  min_se_s: "Shortest session timer",
  min_version: "Oldest TLS version",
  nodes: "Addresses at each node",
  options_s: "Check peers every",
  outstanding_max: "Most open requests",
  password_env: "Password from the environment",
  password_file: "Password",
  password_without_tls: "Send the password unencrypted",
  poll_s: "Read changes every",
  read_names: "Read names for the phone book",
  recovery_window: "Most requests at once for a recovery",
  reload_s: "Check files every",
  require_client_eku: "Require client authentication usage",
  same_call_ms: "Recognise calls answered in Lync",
  second_password_file: "Second secret",
  session_expires_s: "Session timer",
  side_effects: "Allowed side effects",
  sign_in_grace_s: "Sign-ins without a domain controller last",
  sign_in_url: "Address of the sign-in service",
  standby_monitors: "Monitor each phone from both nodes",
  system: "Name of the phone system",
  talk_events: "Remote control of phones",
  test_name: "Test the pair's name",
  test_ports: "Test the other node's ports",
  tls_cert: "Client certificate",
  tls_key: "Private key",
  tls_legacy: "Allow old TLS versions",
  tls_name: "Name in the certificate",
  trying_timeout_ms: "Time-out of the first answer",
  watcher: "SIP address of the application",
  weak_certificates: "Accept weak certificates",
};

/** @type {Record<string, string>} */
const ENTRIES = { cti: "link", pools: "pool", peers: "peer", receivers: "receiver" };

/** @type {Record<string, Record<string, string>>} */
const CHOICES = {
  rehearsal_day: {
    "": "Never",
    monday: "Monday",
    tuesday: "Tuesday",
    wednesday: "Wednesday",
    thursday: "Thursday",
    friday: "Friday",
    saturday: "Saturday",
    sunday: "Sunday",
  },
  provider: { entra: "Microsoft Entra ID", adfs: "AD FS", keycloak: "Keycloak", other: "Another one" },
  caller_numbers: {
    unknown: "Not known yet",
    national: "In national format",
    with_outside_line: "With the outside line",
    without_plus: "In E.164 without the plus",
    without_national_prefix: "Without the national prefix",
  },
  program_numbers: {
    unknown: "Not known yet",
    as_dialled: "With the outside line",
    without_outside_line: "Without the outside line",
  },
  called_numbers: {
    unknown: "Not known yet",
    as_dialled: "With the outside line",
    without_outside_line: "Without the outside line",
  },
  direction: { dialled: "Numbers that users dial", shown: "Numbers that users see" },
  security: { starttls: "STARTTLS", tls: "TLS", plain: "None" },
  side: { lync: "Mediation Server", phones: "Phone system" },
  calls: { off: "Do not record", masked: "Record with masked numbers", full: "Record names and numbers" },
};

/** @param {string} key such as `cti[0].name` */
const without_entries = (key) => key.replace(/\[[^\]]*\]/g, "");
/** @param {string} key */
const last_part = (key) => without_entries(key).replace(/.*\./, "");

/** @param {string} key */
export function is_of_front_desk(key) {
  const [section, name] = without_entries(key).split(".");
  return FRONT_DESK[section]?.includes(name) ?? false;
}

/**
 * The position among the usual fields; -1: it is advanced.
 * @param {string} key
 */
export const rank_of = (key) => Object.keys(USUAL).indexOf(without_entries(key));

/** @param {string} key */
export function label_of(key) {
  const name = last_part(key);
  const words = name
    .replace(/_m?s$/, "")
    .replace(/(.*)_max$/, "most $1")
    .replace("timeout", "time-out")
    .replaceAll("_", " ");
  const known = SECTIONS[without_entries(key)]?.title ?? USUAL[without_entries(key)]?.[0] ?? ADVANCED[name];
  return known ?? words.charAt(0).toUpperCase() + words.slice(1);
}

/**
 * A message about Active Directory, with the form's label for each key between backticks.
 * @param {string} text
 */
export const with_directory_labels = (text) =>
  text.replace(" in [active_directory]", "").replace(/`(\w+)( = false)?`/g, (marked, name, is_off) => {
    const key = `active_directory.${name}`;
    const is_usual = rank_of(key) >= 0;
    if (!is_usual && !Object.hasOwn(ADVANCED, name)) return marked;
    return `"${label_of(key)}"${is_usual ? "" : " (under Advanced)"}${is_off ? " to off" : ""}`;
  });

/**
 * "Phone systems › link 1 › Password".
 * @param {string} key
 */
export function path_of(key) {
  const parts = key.match(/[^.[]+(\[[^\]]*\])?/g) ?? [];
  const labels = parts.flatMap((part, at) => {
    const own = parts.slice(0, at + 1).join(".");
    const entry = /\[(.*)\]/.exec(part)?.[1];
    if (entry === undefined) return [label_of(own)];
    return [label_of(own), /^\d+$/.test(entry) ? `${entry_word(own)} ${Number(entry) + 1}` : entry];
  });
  if (is_of_front_desk(key)) labels[0] = SECTIONS.front_desk.title;
  return labels.join(" › ");
}

/** @param {string} key */
export function unit_of(key) {
  if (key.endsWith("bytes_max")) return "bytes";
  return key.endsWith("_ms") ? "milliseconds" : key.endsWith("_s") ? "seconds" : "";
}

/**
 * @param {string} key
 * @param {string} doc the schema's description, which is written for the file
 */
export const hint_of = (key, doc) =>
  USUAL[without_entries(key)]?.[1] ??
  doc
    .replace(/\s+/g, " ")
    .replace(/ \(\w+ only\)|\[\[cti\]\] (?=link)/g, "")
    .replace(/\[?"([^"]+)"\]?|(?<= )'([^']+)'/g, "`$1$2`")
    .replace("[[cti]]", "the links")
    .replace("[sip.tls]", "Front ends");

/**
 * The word for one entry of a list of tables.
 * @param {string} key
 */
export const entry_word = (key) => ENTRIES[last_part(key)] ?? last_part(key);

/** @type {(key: string, choice: string) => string} */
export const choice_label = (key, choice) => CHOICES[last_part(key)]?.[choice] ?? choice;
