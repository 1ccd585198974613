//! Alerts, and the table that declares each kind once.
//!
//! A feature raises an [`Alert`] with a message and a remedy. Everything else follows from the row of its kind in the
//! table at the end of this file. No code reads the texts.

use std::fmt;

use lyncpin_protocol::text::counted;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Warn this long before a certificate expires. An authority may need some days to renew it.
pub const EXPIRES_SOON_S: i64 = 14 * 86_400;

/// A problem that a node or a pair works around until an administrator has fixed it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = TroubleView)]
pub struct Alert {
    /// A stable name, e.g. `users_file` or `users_differ`.
    #[serde(rename = "what")]
    #[schema(value_type = String)]
    pub id: AlertId,
    #[serde(rename = "says")]
    pub message: String,
    /// How to fix it.
    pub remedy: String,
    /// The machines that it affects, or the section of a certificate, if the id does not name them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(ignore)]
    pub concerns: Vec<String>,
    /// The message and the remedy for the health status, if they name the witness.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(ignore)]
    pub labelled: Option<[String; 2]>,
    /// The machine that reports it about itself. The health status sets it.
    #[serde(skip)]
    pub reporter: Option<String>,
    /// Whether no other node or link makes up for it. The health status sets it.
    #[serde(skip)]
    pub is_outage: bool,
}

impl Alert {
    pub fn new(id: impl Into<AlertId>, message: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { id: id.into(), message: message.into(), remedy: remedy.into(), ..Self::default() }
    }

    /// For a message and a remedy that name machines. A report has the witness's name, and the health status its label.
    pub fn naming(id: impl Into<AlertId>, witness: Option<&str>, texts: impl Fn(Labels<'_>) -> [String; 2]) -> Self {
        let named = texts(Labels { witness: None });
        let labelled = Some(texts(Labels { witness })).filter(|labelled| *labelled != named);
        let [message, remedy] = named;
        Self { labelled, ..Self::new(id, message, remedy) }
    }

    /// For the section of a certificate and the seconds until it expires. `None`: that is not soon.
    pub fn for_expiry((section, left_s): (&str, i64)) -> Option<Self> {
        let (kind, when) = match left_s {
            ..0 => (AlertKind::CertificateExpired, "has expired".to_owned()),
            0..EXPIRES_SOON_S => {
                (AlertKind::CertificateExpires, format!("expires within {}", counted(left_s / 86_400 + 1, "day")))
            }
            _ => return None,
        };
        let remedy = "replace its files, then run `lyncpin ctl reload`";
        Some(Self::new(kind, format!("the certificate of [{section}] {when}"), remedy).concerning([section]))
    }

    #[must_use]
    pub fn concerning(self, names: impl IntoIterator<Item: Into<String>>) -> Self {
        Self { concerns: names.into_iter().map(Into::into).collect(), ..self }
    }

    pub fn is(&self, kind: AlertKind) -> bool {
        self.id.kind == kind
    }

    pub fn has(&self, tag: Tag) -> bool {
        self.id.kind.tags().contains(&tag)
    }

    pub fn is_about(&self, name: &str) -> bool {
        self.id.subject.iter().chain(&self.concerns).any(|concerned| concerned == name)
    }

    /// The message and the remedy, as the health status shows them.
    pub fn texts(&self) -> [&str; 2] {
        self.labelled.as_ref().map_or([&self.message, &self.remedy], <[String; 2]>::each_ref).map(String::as_str)
    }
}

/// How a text names machines.
#[derive(Clone, Copy)]
pub struct Labels<'a> {
    witness: Option<&'a str>,
}

impl Labels<'_> {
    pub fn of(self, name: &str) -> &str {
        if self.witness == Some(name) { "the witness" } else { name }
    }

    pub fn without_article(self, name: &str) -> &str {
        if self.witness == Some(name) { "witness" } else { name }
    }
}

/// A kind and its subject, written as `link_down/pbx1`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct AlertId {
    pub kind: AlertKind,
    /// For [`AlertKind::Unknown`], the whole id.
    pub subject: Option<String>,
}

impl From<AlertKind> for AlertId {
    fn from(kind: AlertKind) -> Self {
        Self { kind, subject: None }
    }
}

impl From<String> for AlertId {
    fn from(id: String) -> Self {
        let (code, subject) = id.split_once('/').map_or((id.as_str(), None), |(code, subject)| (code, Some(subject)));
        match AlertKind::ALL.iter().find(|kind| kind.code() == code) {
            Some(&kind) => Self { kind, subject: subject.map(str::to_owned) },
            None => AlertKind::Unknown.of(id),
        }
    }
}

impl From<AlertId> for String {
    fn from(id: AlertId) -> Self {
        id.to_string()
    }
}

impl fmt::Display for AlertId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.kind, &self.subject) {
            (AlertKind::Unknown, Some(id)) => f.write_str(id),
            (kind, Some(subject)) => write!(f, "{}/{subject}", kind.code()),
            (kind, None) => f.write_str(kind.code()),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    /// It is no problem, and only adds a sentence to the summary.
    Note,
    Warning,
    /// A warning while another node or link makes up for it.
    CriticalInOutage,
    Critical,
}

/// What a kind of alert means for the metrics, for a failover and for the stop of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tag {
    /// It is a label of `lyncpin_input_broken`. docs/operate/runbook.md describes each.
    Input,
    /// A step of a user's way fails at a node, so after a failover some users could not telephone.
    UserStep,
    /// A node with it serves users worse than a node without it.
    WorseService,
    /// A machine with it works only with what its process has in memory.
    LostByRestart,
    /// A machine may fail while another one is stopped, or may be unable to rejoin.
    EndangersQuorum,
    /// Any machine may report it about its subject, which was reverted or replaced.
    Revert,
    /// Its subject cannot vote or serve.
    KeepsOut,
}

macro_rules! alert_kinds {
    ($(
        $kind:ident = $code:literal, $severity:ident
        $(, [$($tag:ident),*])? $(, see $runbook:expr)? $(, caused_by $causes:expr)?;
    )*) => {
        /// Kinds are ordered as in the table.
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
        pub enum AlertKind {
            $($kind,)*
            /// A node of a later version has reported it.
            #[default]
            Unknown,
        }

        impl AlertKind {
            pub const ALL: &[Self] = &[$(Self::$kind,)*];

            /// Nodes, metrics and the API use it, so it never changes.
            pub const fn code(self) -> &'static str {
                match self {
                    $(Self::$kind => $code,)*
                    Self::Unknown => "unknown",
                }
            }

            pub fn severity(self) -> Severity {
                match self {
                    $(Self::$kind => Severity::$severity,)*
                    Self::Unknown => Severity::Warning,
                }
            }

            pub fn tags(self) -> &'static [Tag] {
                match self {
                    $($(Self::$kind => &[$(Tag::$tag),*],)?)*
                    _ => &[],
                }
            }

            /// The place in the manual that has further steps.
            pub fn runbook(self) -> Option<&'static str> {
                match self {
                    $($(Self::$kind => Some($runbook),)?)*
                    _ => None,
                }
            }

            /// The health status shows such a cause instead of this alert, if both are about the same machine.
            pub fn caused_by(self, other: Self) -> bool {
                match self {
                    $($(Self::$kind => ($causes).contains(&other),)?)*
                    _ => false,
                }
            }

            pub fn of(self, subject: impl Into<String>) -> AlertId {
                AlertId { kind: self, subject: Some(subject.into()) }
            }
        }
    };
}

const SOURCES: &str = "docs/operate/runbook.md#a-file-or-another-source-cannot-be-used";
const QUORUM: &str = "docs/operate/runbook.md#a-machine-does-not-reach-a-quorum";
const EXPIRY: &str = "docs/operate/runbook.md#a-certificate-expires-or-has-expired";

alert_kinds! {
    // Why a machine is out. An earlier row may be the cause of a later one.
    Replaced = "replaced", CriticalInOutage, [Revert, KeepsOut];
    OtherData = "other_data", CriticalInOutage, [Revert, KeepsOut];
    OlderData = "older_data", CriticalInOutage, [Revert, KeepsOut];
    LostData = "lost_data", CriticalInOutage, [Revert, KeepsOut];
    VoterTls = "voter_tls", CriticalInOutage, [Input, EndangersQuorum], see SOURCES;
    VoterVersion = "voter_version", CriticalInOutage, [Input];
    CannotStore = "cannot_store", Critical, [EndangersQuorum], see QUORUM;
    WitnessCannotStore = "witness_cannot_store", CriticalInOutage, [EndangersQuorum], see QUORUM;
    VotersApart = "voters_apart", CriticalInOutage, [EndangersQuorum], see QUORUM;
    VotersFar = "voters_far", CriticalInOutage, [EndangersQuorum];

    // Machines
    NoService = "no_service", Critical, see "docs/operate/runbook.md#lyncpinnobodyserves";
    NoAnswer = "no_answer", Warning, see "docs/operate/runbook.md#lyncpinnodedown",
        caused_by Self::Replaced..=Self::VotersFar;
    NoQuorum = "no_quorum", CriticalInOutage, see QUORUM, caused_by Self::Replaced..=Self::VotersFar;
    NoSpare = "no_spare", Warning, see "docs/operate/runbook.md#one-machine-is-far-behind-the-others",
        caused_by Self::Replaced..=Self::VotersFar;
    PairIncomplete = "no_spare", Warning;
    Starting = "starting", CriticalInOutage, caused_by Self::Replaced..=Self::LostData;
    ServesAlone = "serves_alone", CriticalInOutage, see "docs/operate/runbook.md#a-node-serves-alone",
        caused_by Self::Replaced..=Self::LostData;
    NotReady = "not_ready", CriticalInOutage, caused_by Self::Replaced..=Self::LostData;
    Drained = "drained", Warning, caused_by Self::Replaced..=Self::LostData;
    ReplacedIsRunning = "replaced_is_running", Warning, [Revert];
    LostChanges = "lost_changes", Warning, [Revert];
    Turn = "turn", Warning;
    Clock = "clock", CriticalInOutage, [Input], see SOURCES;
    DiskFull = "disk_full", Warning, [EndangersQuorum];
    StoreMissing = "store_missing", Warning, [EndangersQuorum];
    FileWithoutCopy = "file_without_copy", Warning, [LostByRestart];
    FileUnanswered = "file_unanswered", Warning, [Input], see SOURCES;
    NameServers = "name_servers", Warning, [Input, LostByRestart], see SOURCES;
    Restarts = "restarts", Warning;
    StatusStale = "status_stale", Warning;
    History = "history", Warning, [Input], see SOURCES;
    Backup = "backup", Warning, [Input], see SOURCES;
    SettingsDiffer = "settings_differ", Warning, [Input], see SOURCES;
    SettingsUnusable = "settings_unusable", Warning, [Input], see SOURCES;
    RestartNeeded = "restart_needed", Warning, [Input], see SOURCES;

    // A user's way. People who are signed in can still telephone while sign-ins fail.
    PairAddress = "pair_address", CriticalInOutage, [UserStep, WorseService];
    WayIn = "way_in", CriticalInOutage, [UserStep];
    AddressInUse = "address_in_use", Warning, [UserStep];
    NameOfOneNode = "name_of_one_node", Warning, [UserStep];
    EventsUndelivered = "events_undelivered", Warning, [UserStep];
    PortClosed = "port_closed", Warning, [UserStep];
    Rehearsal = "rehearsal", Warning, [UserStep, WorseService];
    PhonePage = "phone_page", CriticalInOutage, [Input, UserStep, WorseService], see SOURCES;
    DomainControllers = "domain_controllers", Warning, [Input, UserStep, WorseService], see SOURCES;
    DialContext = "dial_context", CriticalInOutage, [Input, UserStep, WorseService], see SOURCES;
    SignInsFail = "sign_ins_fail", Warning, [Input, UserStep], see SOURCES;
    CallsFail = "calls_fail", CriticalInOutage, [Input, UserStep], see SOURCES;
    AddressTwice = "address_twice", Warning;
    NotBalanced = "not_balanced", Warning;
    EventsRefused = "events_refused", Warning;

    // Phone systems
    NoPhoneSystem = "no_phone_system", Critical;
    SystemUnlinked = "system_unlinked", Warning;
    NoLink = "no_link", CriticalInOutage, see "docs/operate/runbook.md#a-node-reaches-no-phone-system";
    LinkMissing = "link_missing", Warning;
    LinkDown = "link_down", CriticalInOutage, see "docs/operate/runbook.md#a-link-is-down";
    LinkSilent = "link_silent", Warning, see "docs/operate/runbook.md#a-link-is-down";
    LinkPassword = "link_password", Warning, [Input], see SOURCES;
    PhonesUnmonitored = "phones_unmonitored", Warning, see "docs/operate/runbook.md#phones-are-not-monitored";
    PhonesUnwatched = "phones_unwatched", Warning, [Input], see SOURCES;
    PhoneRefused = "phone_refused", Warning;
    PhonesRefused = "phones_refused", Warning;
    MonitorsUnanswered = "monitors_unanswered", Warning, [Input, WorseService], see SOURCES;
    StandbyMonitors = "standby_monitors", Warning, [Input], see SOURCES;
    SnapshotsRefused = "snapshots_refused", Warning;
    ServerStops = "server_stops", Warning;
    QueuesMissing = "queues_missing", Warning;
    CallerNumbers = "caller_numbers", Warning;
    AccountsFile = "accounts_file", Warning, [Input, LostByRestart], see SOURCES;
    CentreStatusList = "centre_status_list", Warning;
    CentreStatuses = "centre_statuses", Warning;
    CallListsShortened = "call_lists_shortened", Note;
    StandbyEnded = "standby_ended", Note;

    // Certificates and secrets
    CertificateExpires = "certificate_expires", Warning, see EXPIRY;
    CertificateExpired = "certificate_expired", Critical, see EXPIRY;
    CertificatePurpose = "certificate_purpose", Warning;
    SipCertificate = "sip_certificate", Warning, [Input, LostByRestart], see SOURCES;
    VoterCertificate = "voter_certificate", Warning, [Input, EndangersQuorum], see SOURCES;
    AdminCertificate = "admin_certificate", Warning, [Input, LostByRestart], see SOURCES;
    AdminSecret = "admin_secret", Warning, [Input], see SOURCES;
    PageCertificate = "page_certificate", Warning;

    // People
    UsersFile = "users_file", Warning, [Input], see SOURCES;
    UsersDiffer = "users_differ", Warning, see "docs/operate/runbook.md#the-nodes-have-different-users";
    ActiveDirectory = "active_directory", Warning, [Input], see SOURCES;
    AttributeFile = "attribute_file", Warning, [Input], see SOURCES;
    ContactsFile = "contacts_file", Warning, [Input], see SOURCES;
    AddressBookRules = "address_book_rules", Warning, [Input], see SOURCES;
    DomainSignIns = "domain_sign_ins", Warning, [Input], see SOURCES;
    SignOn = "sign_on", Warning;
    PeopleInDoubt = "people_in_doubt", Warning;
    PersonUnknown = "person_unknown", Warning;

    // Presence, the trunk and integrations
    PresenceRules = "presence_rules", Warning, [Input], see SOURCES;
    PresencePool = "presence_pool", Warning;
    PresencePerson = "presence_person", Warning;
    PresenceDelayed = "presence_delayed", Warning;
    TrunkPeer = "trunk_peer", Warning;
    Teams = "teams", Warning, [Input], see SOURCES;
    TeamsCertificate = "teams_certificate", Warning;
    Webhook = "webhook", Warning, see "docs/operate/runbook.md#a-webhook-fails";
    WebhookDropped = "webhook_dropped", Warning, see "docs/operate/runbook.md#a-webhook-fails";
    Mail = "mail", Warning;
    MessageRefused = "message_refused", Warning;
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_runbook_describes_each_input() {
        let runbook =
            std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/operate/runbook.md")).unwrap();
        for kind in AlertKind::ALL.iter().filter(|kind| kind.tags().contains(&Tag::Input)) {
            assert!(runbook.contains(&format!("`{}`", kind.code())), "{kind:?}");
        }
    }

    #[test]
    fn an_alert_of_another_version_is_read_and_written_unchanged() {
        for (what, id) in [
            ("users_file", AlertKind::UsersFile.into()),
            ("older_data/node2", AlertKind::OlderData.of("node2")),
            ("of_a_later_version/node2", AlertKind::Unknown.of("of_a_later_version/node2")),
        ] {
            let sent = json!({ "what": what, "says": "it fails", "remedy": "fix it" });
            let alert: Alert = serde_json::from_value(sent.clone()).unwrap();
            assert_eq!(alert, Alert::new(id, "it fails", "fix it"));
            assert_eq!(json!(alert), sent);
        }
    }

    #[test]
    fn a_report_keeps_the_name_of_the_witness_beside_its_label() {
        let about = |name: &str| {
            let texts = |labels: Labels<'_>| [format!("TLS with {} fails", labels.of(name)), "fix it".to_owned()];
            json!(Alert::naming(AlertKind::VoterTls, Some("node3"), texts))
        };
        assert_eq!(about("node2"), json!({ "what": "voter_tls", "says": "TLS with node2 fails", "remedy": "fix it" }));
        let alert: Alert = serde_json::from_value(about("node3")).unwrap();
        assert_eq!((alert.message.as_str(), alert.texts()[0]), ("TLS with node3 fails", "TLS with the witness fails"));
    }
}
