//! `[[cti]]`: the links to call managers, in order of priority.

use std::path::PathBuf;

use super::address::{CtiAddress, Host};
use super::astdb::AstDb;
use super::reader::settings;
use super::secret::SecretSource;
use super::text::Encoding;
use super::value::choice;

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
