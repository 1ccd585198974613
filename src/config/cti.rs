//! `[[cti]]`: the links to call managers, in order of priority.

use std::collections::HashMap;
use std::path::PathBuf;

use crate::address::Host;
use crate::astdb::AstDb;
use crate::diagnostic::Diagnostic;
use crate::phone_system::Facts;
use crate::reader::{Lines, settings};
use crate::secret::SecretSource;
use crate::text::Encoding;
use crate::value::choice;
use crate::{Config, CtiAddress};

/// Most CTI links of a node.
pub const LINKS_MAX: usize = 8;
/// The value of `dial_context` with which each phone's own context applies.
const AUTO_CONTEXT: &str = "auto";

choice! {
    /// Whether a link opens an application session (ECMA-354).
    pub enum ApplicationSession {
        Auto = "auto",
        None = "none",
    }
}

choice! {
    /// Whether phones answer, hold and resume on a NOTIFY with `Event: talk` or `Event: hold` in the call.
    pub enum TalkEvents {
        Auto = "auto",
        Always = "always",
        Never = "never",
    }
}

choice! {
    /// The channel on which Asterisk runs its dial plan for a call from a client.
    pub enum DialChannel {
        Auto = "auto",
        /// A Local channel, which is answered when the called party answers.
        Local = "local",
        /// The phone's channel, which is answered before anything is dialled.
        Phone = "phone",
    }
}

choice! {
    /// A function that changes call records or queue logs when Asterisk does it for the client.
    pub enum SideEffect {
        /// Answer at a phone without remote control, by a second call to it.
        Answer = "answer",
        /// Resume a call that such a phone holds itself, by a second call to it.
        Resume = "resume",
        /// Redirect a call from a queue that calls the phone directly.
        Redirect = "redirect",
        /// Join a call whose queue entry or recording ends with the user's own channel, or resume such a recorded one.
        Transfer = "transfer",
    }
}

settings! {
    /// A link to one call-manager node. Up to eight, in order of priority. New sessions are distributed round
    /// robin over the links that are up.
    pub struct Cti {
        /// Name of the link in logs, metrics and commands.
        name: String;
        /// Type and address of the phone system. Without a port, the default port of that type is used.
        address: CtiAddress;
        /// Name of the phone system, if there are several: "office". Links with the same name lead to nodes of
        /// the same system. A user's sessions only use links to the user's system (`system` of [[user]] and of
        /// the users file).
        system: Option<String> = None;
        /// User to log in with (dmcc, ami and icws).
        user: Option<String> = None;
        /// The switch whose phones are controlled, by its name in the AES (dmcc only).
        switch_name: Option<String> = None;
        /// A file whose first line is the password.
        password_file: Option<PathBuf> = None;
        /// An environment variable that holds the password.
        password_env: Option<String> = None;
        /// A CSV file with the account of each phone's user (icws only): device, user, password, and if needed
        /// station or remote_number.
        accounts_file: Option<PathBuf> = None;
        /// The encoding of `accounts_file`, unless that is UTF-8 or has a byte-order mark (icws only).
        accounts_encoding: Option<Encoding> = None;
        /// With TLS: a PEM file with the phone system's certificate, or with the authorities that signed it.
        tls_ca: Option<PathBuf> = None;
        /// With TLS: the name in the phone system's certificate, if it is not the host of the address.
        tls_name: Option<Host> = None;
        /// With TLS: our certificate, if the phone system requires one (PEM, followed by its intermediates).
        tls_cert: Option<PathBuf> = None;
        /// With TLS: the key of that certificate (PEM).
        tls_key: Option<PathBuf> = None;
        /// With TLS: use OpenSSL, for phone systems with TLS 1.0, 1.1 or old cipher suites.
        tls_legacy: bool = false;
        /// Time without a message from the phone system after which a heartbeat is sent.
        /// The status sends one of its own after a quarter of this time, which never takes the link down.
        heartbeat_s: u32 = 10, 1 to 600;
        /// Unanswered heartbeats after which the link is down.
        heartbeat_misses_max: u32 = 3, 1 to 10;
        /// Time-out for connecting.
        connect_timeout_ms: u64 = 5_000, 100 to 120000;
        /// Time-out for the answer to a service.
        request_timeout_ms: u64 = 5_000, 100 to 60000;
        /// First delay before the link connects again. It doubles each time, with jitter.
        backoff_min_ms: u64 = 250, 10 to 60000;
        /// Longest delay before the link connects again.
        backoff_max_ms: u64 = 15_000, 10 to 600000;
        /// How long the link may be down or silent before its sessions move to another link of the same phone system;
        /// 0: they stay.
        leave_after_s: u32 = 1, 0 to 86400;
        /// Most unanswered services at a time. The next one is refused.
        outstanding_max: usize = 1_000, 1 to 5000;
        /// The link adapts the number of its open monitor and snapshot requests to the phone system's delay. A value
        /// below the default is a fixed upper limit. Otherwise this limit grows with the phone system's distance.
        recovery_window: usize = 64, 1 to 1000;
        /// Each node also monitors the phones of the other node's users, so that a call is shown at once after a
        /// failover (csta and dmcc only). That takes two monitors for each phone, and ends by itself if the phone system
        /// reaches a limit of monitors. With ami it is always done, because Asterisk sends all events to both nodes anyway.
        standby_monitors: bool = true;
        /// auto: log in. If the phone system does not answer but reports its status on its own, it is used
        /// without an application session. none: do not log in (csta only).
        application_session: ApplicationSession = ApplicationSession::Auto;
        /// Requested duration of the application session. It is renewed after half of this time.
        session_duration_s: u32 = 180, 10 to 86400;
        /// How long the call manager keeps a lost session's monitors (dmcc only). The link never uses them again.
        cleanup_delay_s: u32 = 0, 0 to 7200;
        /// Dial-plan context in which clients dial, transfer and forward (ami only). auto: each in the context of
        /// its own phone. Any other context gives its rights to all users.
        dial_context: String = AUTO_CONTEXT.to_owned();
        /// The channel on which the dial plan runs for a call from a client (ami only). local: ring time is not
        /// billed, but the dial plan cannot read the phone's endpoint or variables. phone: it can, but ring time is
        /// billed. auto: local at FreePBX, else phone.
        dial_channel: DialChannel = DialChannel::Auto;
        /// Whether phones answer, hold and resume on a NOTIFY with Event talk or hold (ami only). auto: phones
        /// that report it, and known models.
        talk_events: TalkEvents = TalkEvents::Auto;
        /// Where the dial plan stores forwarding and do-not-disturb (ami only): none, freepbx, or the names of
        /// its database families. auto: freepbx for the phones that FreePBX manages, else none.
        astdb: AstDb = AstDb::auto();
        /// Whose clients may forward to other numbers than colleagues' (ami only): the contexts of phones that may
        /// call every number, or "all", or "none". Empty: only FreePBX's phones in from-internal that can dial *72.
        forward_outside: Vec<String> = Vec::new();
        /// Which phone a client uses if several are registered at one endpoint (ami only): parts of their user
        /// agents or addresses, the preferred one first. Known desk phones follow.
        desk_phones: Vec<String> = Vec::new();
        /// Functions that are carried out although they change call records or queue logs (ami only).
        /// docs/reference/asterisk.md#functions-with-side-effects lists what each changes.
        side_effects: Vec<SideEffect> = vec![SideEffect::Answer, SideEffect::Resume];
        /// Read the caller ID of every phone once an hour, for the phone book (ami only).
        read_names: bool = true;
        /// For the phone page: what a phone dials before a colleague's extension to pick up that call. FreePBX: "**".
        pickup_code: Option<String> = None;
        /// The same to reach a colleague's mailbox. FreePBX: "*".
        mailbox_code: Option<String> = None;
        /// The number of one's own mailbox. FreePBX: "*97".
        own_mailbox_number: Option<String> = None;
        /// The number to which a call is transferred to park it. FreePBX: "70".
        park_number: Option<String> = None;
        /// The queues that the phone page shows, by their names in Asterisk (ami only). They are read every second.
        queues: Vec<String> = Vec::new();
        /// What a phone dials before a queue's name to log in or out (ami only). FreePBX: "*45".
        queue_log_in_code: Option<String> = None;
        /// The same to begin or end a pause (ami only). FreePBX: "*46".
        queue_pause_code: Option<String> = None;
    }
}

impl Cti {
    /// The user for the log-in, from `user` or from the address.
    pub fn user(&self) -> Option<&str> {
        self.user.as_deref().or(self.address.user.as_deref())
    }

    /// The context that replaces those of the phones.
    pub fn context_for_all(&self) -> Option<&str> {
        Some(self.dial_context.as_str()).filter(|context| *context != AUTO_CONTEXT)
    }

    /// Whether its driver answers GetCSTAFeatures for a single phone.
    pub fn has_features_by_phone(&self) -> bool {
        self.address.system.facts().has_features_by_phone
    }

    /// Whether its driver follows all calls without monitors. It then also has the parked calls and the queues.
    pub fn has_whole_calls(&self) -> bool {
        self.address.system.facts().has_whole_calls
    }

    /// Whether a node also monitors the phones of the other node's users. A driver that follows all calls needs no
    /// monitor at the phone system for that, so the site need not allow it. At a contact centre, it would log the user on.
    pub fn has_standby_monitors(&self) -> bool {
        (self.standby_monitors && !self.address.system.facts().is_contact_centre) || self.has_whole_calls()
    }

    /// The address with the user, for status and logs.
    pub fn address_shown(&self) -> String {
        CtiAddress { user: self.user().map(str::to_owned), ..self.address.clone() }.to_string()
    }

    /// Where the password is stored; `None`: the link has none.
    pub fn password(&self) -> Option<SecretSource> {
        let file = self.password_file.clone().map(SecretSource::File);
        file.or_else(|| self.password_env.clone().map(SecretSource::Environment))
    }
}

// Checks the keys of the front desk, which stand in `[[cti]]` and in `[phone_page]`.

const QUEUES_MAX: usize = 32;
/// In `callers_shown_to` and `front_desk_numbers`.
pub const EVERYONE: &str = "all";

pub(super) fn check_front_desk(config: &Config, found: &mut Vec<Diagnostic>) {
    for (n, link) in config.cti.iter().enumerate() {
        let codes = [
            ("pickup_code", &link.pickup_code),
            ("mailbox_code", &link.mailbox_code),
            ("own_mailbox_number", &link.own_mailbox_number),
            ("park_number", &link.park_number),
            ("queue_log_in_code", &link.queue_log_in_code),
            ("queue_pause_code", &link.queue_pause_code),
        ];
        for (key, code) in codes {
            if code.as_deref().is_none_or(is_dialable) {
                continue;
            }
            let diagnostic =
                Diagnostic::fault("form", format!("cti[{n}].{key}")).allowed("it has only digits, * and #");
            found.push(diagnostic.remedy("enter what a person dials at the phone"));
        }
        let is_name = |name: &String| !name.is_empty() && !name.contains(char::is_control);
        if link.queues.len() > QUEUES_MAX || !link.queues.iter().all(is_name) {
            let diagnostic = Diagnostic::fault("form", format!("cti[{n}].queues"));
            let diagnostic = diagnostic.allowed(format!("at most {QUEUES_MAX} names, each on one line"));
            found.push(diagnostic.remedy("enter names that `queue show` lists in Asterisk"));
        }
    }
    if !config.phone_page.callers_shown_to.iter().all(|user| user == EVERYONE || user.contains('@')) {
        let diagnostic = Diagnostic::fault("form", "phone_page.callers_shown_to")
            .allowed("mail addresses, SIP addresses, or \"all\"");
        found.push(diagnostic.remedy("enter one such as \"alice@contoso.com\""));
    }
    let is_number = |number: &String| number == EVERYONE || is_dialable(number.trim_prefix('+'));
    if !config.phone_page.front_desk_numbers.iter().all(is_number) {
        let diagnostic = Diagnostic::fault("form", "phone_page.front_desk_numbers");
        let diagnostic = diagnostic.allowed("E.164 numbers or extensions without spaces, or \"all\"");
        found.push(diagnostic.remedy("enter one such as \"+14255550100\""));
    }
}

pub fn is_dialable(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|key| key.is_ascii_digit() || "*#".contains(key))
}

/// Longest name of a link.
const NAME_BYTES_MAX: usize = 64;

pub(super) fn check(config: &Config, lines: &Lines, found: &mut Vec<Diagnostic>) {
    if config.cti.is_empty() && !config.lab.embedded_pbx && !config.is_witness() && !config.node.stored_settings {
        found.extend(no_link(config));
    }
    let mut by_name: HashMap<String, usize> = HashMap::new();
    let mut by_address: HashMap<String, usize> = HashMap::new();
    for (n, link) in config.cti.iter().enumerate() {
        let key = |name: &str| format!("cti[{n}].{name}");
        if n >= LINKS_MAX {
            found.push(
                Diagnostic::fault("too_many_links", key("name"))
                    .value(format!("{:?}", link.name))
                    .allowed(format!("at most {LINKS_MAX} CTI links are held, this is number {}", n + 1))
                    .remedy("remove this [[cti]] table or another one"),
            );
        }
        if link.name.len() > NAME_BYTES_MAX || link.name.chars().any(char::is_control) {
            found.push(
                Diagnostic::fault("form", key("name"))
                    .value(format!("{:?}", link.name))
                    .allowed(format!("a name has at most {NAME_BYTES_MAX} bytes and no control characters"))
                    .remedy("shorten it"),
            );
        }
        let first = *by_name.entry(link.name.to_lowercase()).or_insert(n);
        if first < n && !link.name.is_empty() {
            found.push(
                Diagnostic::fault("link_name_twice", key("name"))
                    .value(format!("{:?}", link.name))
                    .allowed(format!("cti[{first}] has this name already"))
                    .remedy("give each link a name of its own"),
            );
        }
        let first = *by_address.entry(link.address.to_string()).or_insert(n);
        if first < n && link.address != CtiAddress::default() {
            found.push(
                Diagnostic::warning("link_address_twice", key("address"))
                    .value(format!("{:?}", link.address.to_string()))
                    .allowed(format!("cti[{first}] goes there already"))
                    .remedy("a second link to one address adds no redundancy; name another call-manager node"),
            );
        }
        credentials(link, key, lines, found);
        tls(link, key, lines, found);
        if link.backoff_min_ms > link.backoff_max_ms {
            found.push(
                Diagnostic::fault("backoff", key("backoff_min_ms"))
                    .value(link.backoff_min_ms.to_string())
                    .allowed(format!("the first pause cannot be longer than backoff_max_ms = {}", link.backoff_max_ms))
                    .remedy("lower it, or raise backoff_max_ms"),
            );
        }
    }
}

/// A site with only a trunk needs no link.
fn no_link(config: &Config) -> Option<Diagnostic> {
    let has_users = config.users.file.is_some() || !config.user.is_empty() || config.active_directory.is_used();
    let diagnostic = match (config.trunk.is_on(), has_users) {
        (false, _) => Diagnostic::fault("no_link", "cti"),
        (true, true) => Diagnostic::warning("no_link", "cti"),
        (true, false) => return None,
    };
    Some(
        diagnostic
            .allowed("without a CTI link, no user can be served")
            .remedy("add a [[cti]] table with name and address, or set embedded_pbx = true in [lab] to try out"),
    )
}

fn credentials(link: &Cti, key: impl Fn(&str) -> String, lines: &Lines, found: &mut Vec<Diagnostic>) {
    if link.password_file.is_some() && link.password_env.is_some() {
        found.push(
            Diagnostic::fault("two_passwords", key("password_env"))
                .value(format!("{:?}", link.password_env.as_deref().unwrap_or_default()))
                .allowed("the password is in a file or in the environment, not both")
                .remedy("remove password_file or password_env"),
        );
    }
    let facts = link.address.system.facts();
    let is_given = |name: &str| match name {
        "user" => link.user().is_some(),
        "password_file" => link.password().is_some(),
        name => lines.has(&key(name)),
    };
    for (name, reason) in facts.needs.iter().filter(|(name, _)| !is_given(name)) {
        found.push(
            Diagnostic::fault("no_credentials", key(name))
                .allowed(format!("{} {reason}", link.address))
                .remedy(format!("add a line `{name} = ...`")),
        );
    }
    for name in link.address.system.ignores().iter().filter(|name| lines.has(&key(name))) {
        found.push(
            Diagnostic::warning("no_effect", key(name))
                .allowed(format!("a {}:// link does not use this key", facts.scheme))
                .remedy("remove it, or check the address"),
        );
    }
}

/// The keys of a link with TLS.
const TLS_KEYS: [&str; 5] = ["tls_ca", "tls_name", "tls_cert", "tls_key", "tls_legacy"];

fn tls(link: &Cti, key: impl Fn(&str) -> String, lines: &Lines, found: &mut Vec<Diagnostic>) {
    let Facts { scheme, tls_port, uses, .. } = link.address.system.facts();
    if !link.address.secure {
        let sends_password = link.password().is_some() && uses.contains(&"password_file");
        if sends_password && !link.address.is_loopback() {
            let address = CtiAddress { secure: true, port: tls_port, ..link.address.clone() };
            found.push(
                Diagnostic::warning("password_in_clear", key("address"))
                    .value(format!("{:?}", link.address.to_string()))
                    .allowed("the password crosses the network unencrypted")
                    .remedy(format!("use TLS: address = \"{address}\", and tls_ca with the phone system's authority")),
            );
        }
        for name in TLS_KEYS.iter().filter(|name| lines.has(&key(name))) {
            found.push(
                Diagnostic::warning("no_effect", key(name))
                    .allowed(format!("{} is not encrypted, so this key is not used", link.address))
                    .remedy(match link.address.socket {
                        None => format!("write {scheme}s:// in the address, or remove it"),
                        Some(_) => "remove it".to_owned(),
                    }),
            );
        }
        return;
    }
    if link.tls_ca.is_none() {
        found.push(
            Diagnostic::fault("no_certificate", key("tls_ca"))
                .allowed(format!(
                    "{} uses TLS, so the certificate of the phone system needs an authority",
                    link.address
                ))
                .remedy("name a PEM file with the authority of its certificate, or with the certificate itself"),
        );
    }
    for (name, other, is_alone) in [
        ("tls_key", "tls_cert", link.tls_cert.is_some() && link.tls_key.is_none()),
        ("tls_cert", "tls_key", link.tls_key.is_some() && link.tls_cert.is_none()),
    ] {
        if is_alone {
            found.push(
                Diagnostic::fault("no_certificate", key(name))
                    .allowed(format!("{other} cannot be used alone"))
                    .remedy(format!("name the PEM file: {name} = \"...\", or remove {other}")),
            );
        }
    }
    if link.tls_legacy && !cfg!(feature = "legacy-tls") {
        found.push(
            Diagnostic::fault("no_legacy_build", key("tls_legacy"))
                .value("true")
                .allowed("this program was built without OpenSSL")
                .remedy("use a build with the feature legacy-tls, or set tls_legacy = false"),
        );
    }
}
