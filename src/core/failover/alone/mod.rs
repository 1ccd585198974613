//! Decisions of `without_quorum = "serve_alone"`: when a node serves alone, which records it may change, and which
//! sessions remain when the quorum returns.
//!
//! Invariants, which `chaos` checks:
//!
//! * I22: the last node takes users within 15 s, and idle clients see their calls by then.
//! * I23: a node that is alone is the last resort. It fails the ordinary health check.
//! * I24: it continues no replicated dialog.
//! * I25: it changes no replicated record.
//! * I26: after the quorum has returned, each client has exactly one session.
//! * I2: no command is carried out twice.

mod sign_ins;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::{Message, StartLine};

pub use self::sign_ins::{has_sign_ins, merge_sign_ins, move_new_sign_ins};
use crate::session::Session;

/// Time without a quorum before a node serves alone. An election or a takeover takes much less. The rest of 15 s is
/// left for the log-in to the phone system.
pub(crate) const ALONE_AFTER_MS: u64 = 5_000;
/// A quorum that is lost again within this time is unsteady.
const STEADY_AFTER_MS: u64 = 60_000;
/// An unsteady quorum must last this long before the node rejoins. Each further loss costs every user a dialog.
const UNSTEADY_HOLD_MS: u64 = 5_000;
/// A longer interval between two steps counts as this one: a node that was frozen has not observed the quorum.
const STEP_MAX_MS: u64 = 500;

/// Names the health check that a node passes if it takes users, with or without a quorum. It is the user of the
/// Request-URI of an OPTIONS, and the query of `/readyz`.
pub const LAST_RESORT: &str = "last-resort";

/// Which records a node of a pair serves from.
///
/// ```text
///           no quorum for 5 s
///   Paired ───────────────────▶ Alone
///          ◀───────────────────
///           a quorum; if it is unsteady, for 5 s
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// The replicated records.
    Paired,
    /// The node serves from its own copy.
    Alone,
}

/// Decides the mode from the state of the quorum over time. A node starts as [`Mode::Paired`].
#[derive(Clone, Debug)]
pub struct QuorumTimer {
    mode: Mode,
    last_step: Timestamp,
    /// For how long the quorum has contradicted the mode. `None`: it does not.
    contradicted_ms: Option<u64>,
    rejoined: Option<Timestamp>,
    is_unsteady: bool,
}

impl QuorumTimer {
    pub fn new(now: Timestamp) -> Self {
        Self { mode: Mode::Paired, last_step: now, contradicted_ms: None, rejoined: None, is_unsteady: false }
    }

    pub fn mode(&self) -> Mode {
        self.mode
    }

    /// Call it several times a second. Returns the mode from now on.
    pub fn step(&mut self, has_quorum: bool, now: Timestamp) -> Mode {
        let passed_ms = now.ms_from(self.last_step).min(STEP_MAX_MS);
        self.last_step = now;
        let is_contradicted = has_quorum == (self.mode == Mode::Alone);
        self.contradicted_ms = is_contradicted.then(|| self.contradicted_ms.map_or(0, |ms| ms + passed_ms));
        match (self.mode, self.contradicted_ms) {
            (Mode::Paired, Some(ms)) if ms >= ALONE_AFTER_MS && !mutant(Mutant::NeverAlone) => {
                self.is_unsteady = self.rejoined.is_some_and(|at| now.ms_from(at) < STEADY_AFTER_MS);
                (self.mode, self.contradicted_ms) = (Mode::Alone, None);
            }
            (Mode::Alone, Some(ms)) if !self.is_unsteady || ms >= UNSTEADY_HOLD_MS => {
                (self.mode, self.contradicted_ms, self.rejoined) = (Mode::Paired, None, Some(now));
            }
            _ => {}
        }
        self.mode
    }
}

/// Whether a node that is alone answers this request with 503: the health check of a load balancer that has not asked
/// for the last resort.
pub fn is_ordinary_health_check(request: &Message) -> bool {
    let StartLine::Request { uri, .. } = &request.start else { return false };
    let user = uri.split_once(':').and_then(|(_, rest)| rest.split_once('@')).map(|(user, _)| user);
    let is_in_dialog = request.headers.to().is_ok_and(|to| to.tag().is_some());
    let is_for_last_resort = user == Some(LAST_RESORT) || mutant(Mutant::AlonePassesHealthCheck);
    request.method() == Some("OPTIONS") && !is_in_dialog && !is_for_last_resort
}

/// Evidence, for a node that is alone, that no pair serves the replicated sessions.
#[derive(Clone, Copy, Debug, Default)]
pub struct Evidence {
    /// There are two voters, so the other one has no quorum either.
    pub is_needed_for_quorum: bool,
    /// A connection through the balancer has lasted longer than a health check. The balancer uses this node only if no
    /// node has a quorum.
    pub has_balanced_connection: bool,
    /// A client has signed in here, and a connection has lasted. This shows the same, for a balancer without the PROXY
    /// protocol. A sign-in alone is no proof: the other node may have failed a single health check.
    pub has_sign_in: bool,
}

/// Whether the node may end the replicated dialogs. `is_ready`: it has passed the balancer's health check for a while,
/// so the clients can sign in again.
pub fn may_recall(evidence: Evidence, is_ready: bool) -> bool {
    let is_in_use = evidence.has_balanced_connection || evidence.has_sign_in || mutant(Mutant::RecallsWhileCutOff);
    is_in_use || (evidence.is_needed_for_quorum && is_ready)
}

/// How a node that is alone treats a record.
///
/// | kind | in its copy | changed in the copy | when the quorum returns |
/// |---|---|---|---|
/// | `Session` | no, so the dialog gets 481 | new ones | written, unless [`superseded`] |
/// | `Call` | yes, so no 481 ends the call | new ones, and emergency calls in set-up | written |
/// | `SignIns` | yes | yes | written. If the pair has changed the record, see [`merge_sign_ins`] |
/// | `Imported` | yes | yes | dropped: the source is read again |
/// | `ReadOnly` | yes | no | |
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordKind {
    Session,
    /// A call of the trunk.
    Call,
    /// The sign-ins to the admin page and the phone page, a person's chosen phone, and the calls of all phones.
    SignIns,
    /// Users and contacts from files and from Active Directory.
    Imported,
    /// Includes the record that names the node for presence: two nodes must never synchronise it together.
    ReadOnly,
}

impl RecordKind {
    pub fn of(key: &str) -> Self {
        const PREFIXES: [(&str, RecordKind); 7] = [
            ("session/", RecordKind::Session),
            ("trunk/", RecordKind::Call),
            ("site/accounts/", RecordKind::SignIns),
            ("site/calls/", RecordKind::SignIns),
            ("site/phones/", RecordKind::SignIns),
            ("site/users/entered/", RecordKind::ReadOnly),
            ("site/users/", RecordKind::Imported),
        ];
        PREFIXES.iter().find(|(prefix, _)| key.starts_with(prefix)).map_or(Self::ReadOnly, |(_, kind)| *kind)
    }

    pub fn is_copied(self) -> bool {
        self != Self::Session
    }

    /// Whether the node may become the owner of a copied record, which it must be to change it.
    pub fn may_be_taken(self) -> bool {
        matches!(self, Self::SignIns | Self::Imported)
    }

    pub fn may_be_written(self) -> bool {
        self != Self::ReadOnly || mutant(Mutant::AloneEditsRecords)
    }

    /// Whether a change is written to the replicated store when the quorum returns.
    pub fn is_merged(self) -> bool {
        matches!(self, Self::Session | Self::Call | Self::SignIns)
    }
}

// Which sessions end when those of a node that was alone meet the replicated ones.

/// A session, and everything that it cannot share with another one.
#[derive(Clone, Debug)]
pub struct Contender {
    pub id: SessionId,
    pub began: Timestamp,
    /// Name and holder. Two sessions are rivals if a name has different holders.
    pub claims: Vec<(String, String)>,
}

impl Contender {
    pub fn of(session: &Session) -> Self {
        let mut claims = session.claims();
        if let Some(dialog) = session.client.as_ref().map(|client| &client.dialog) {
            // A client without an epid is recognised by its Contact.
            let client = dialog.epid.as_deref().unwrap_or(&dialog.target);
            let (user, device) = (session.appearance.sip.to_ascii_lowercase(), &session.appearance.device);
            claims.push((format!("endpoint/{user}\n{client}\n{device}"), session.id.to_string()));
        }
        Self { id: session.id.clone(), began: session.began, claims }
    }
}

/// Replicated sessions, for a comparison with those of a node that was alone. `former` were in its log before it began
/// to serve alone. So they come first, also if all machines have restarted since with other clocks.
pub fn in_order_of_log(replicated: &[Contender], former: &BTreeSet<SessionId>) -> Vec<Contender> {
    let mut ordered = replicated.to_vec();
    for session in ordered.iter_mut().filter(|session| former.contains(&session.id)) {
        session.began = Timestamp(0);
    }
    ordered
}

/// The superseded sessions. Of two rivals, that is the one that began first: a client signs in again only after it has
/// given up its dialog. A watch yields to a client, because its scheduler begins another one. Sessions of the same list are not compared, because they have existed together.
pub fn superseded(local: &[Contender], replicated: &[Contender]) -> BTreeSet<SessionId> {
    let mut holders: BTreeMap<&str, Vec<(&str, &Contender)>> = BTreeMap::new();
    for session in replicated {
        for (name, holder) in &session.claims {
            holders.entry(name).or_default().push((holder, session));
        }
    }
    let mut superseded = BTreeSet::new();
    for session in local {
        for (name, holder) in &session.claims {
            let rivals = holders.get(name.as_str()).into_iter().flatten().filter(|(other, _)| other != holder);
            for (_, rival) in rivals {
                // The id decides a tie, so two nodes that rejoin together choose the same session.
                let rank = |one: &Contender| (!one.id.is_watch(), one.began, one.id.clone());
                let is_first = rank(session) < rank(rival);
                superseded.insert(if is_first { session.id.clone() } else { rival.id.clone() });
            }
        }
    }
    superseded
}
