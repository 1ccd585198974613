//! Settings that decisions depend on: one value for the whole node, made from the configuration.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_protocol::csta::Features;

use crate::dialog::profile::Switches;
use crate::numbers::dial_plan::DialPlan;
use crate::numbers::number::Numbers;
use crate::people::appearance::{Appearance, split_phone};
use crate::people::user_index::UserIndex;

/// Immutable; a reload makes a new one.
#[derive(Clone, Debug)]
pub struct SessionConfig {
    /// Our Contact, e.g. `<sip:rccgw@rccgw.contoso.com:5065;transport=tls>`: the shared name of all nodes,
    /// never a node's own.
    pub contact: String,
    /// Via sent-by, e.g. `rccgw.contoso.com:5065`.
    pub sent_by: String,
    /// `TCP` or `TLS`, as written in our Via.
    pub via_transport: &'static str,
    /// Server and User-Agent.
    pub product: String,
    pub session_expires_s: u32,
    /// RFC 4028: a smaller Session-Expires is answered 422.
    pub min_se_s: u32,
    /// How long after Session-Expires a session is kept.
    pub session_grace_s: u32,
    /// If no Session-Expires is agreed, a session ends after this time without a refresh.
    pub idle_expires_s: u32,
    /// Keep-alive INFO on each session; 0 = off.
    pub keepalive_s: u32,
    /// How long an unanswered event INFO holds back the next one; pidgin-sipe never answers.
    pub event_wait_ms: u64,
    /// A service the PBX does not answer in this time fails.
    pub request_timeout_ms: u64,
    /// An INFO is answered before the client's Timer F (32 s), whatever the PBX does.
    pub info_timeout_ms: u64,
    /// Most open requests of one dialog. The next one gets [`crate::dialog::refusal::TryLater::TooManyOpen`].
    pub open_max: usize,
    /// OutOfServiceEvent is reported when the link has been down this long.
    pub out_of_service_after_ms: u64,
    /// A refresh reports `partiallyDisabled` when the link has been down this long.
    pub status_grace_ms: u64,
    /// Accept a CSeq lower than the last one seen (pidgin-sipe restarts at 1; several connections reorder).
    pub cseq_tolerant: bool,
    /// For numbers that cannot be made global: `tel:3000;phone-context=…`.
    pub phone_context: String,
    /// Features that the gateway offers. Those that the PBX does not report are left out.
    pub features: Arc<Features>,
    /// By prefix of the User-Agent; the longest match wins.
    pub switches: Vec<(String, Switches)>,
    pub user_index: Arc<UserIndex>,
    pub dial_plan: Arc<DialPlan>,
    /// Phone system by link name, for links to other systems than the default one.
    pub systems: BTreeMap<String, String>,
    /// Phone systems whose device ids may name a partition: Cisco CUCM. `None`: the default one.
    pub partitioned_systems: BTreeSet<Option<String>>,
}

impl SessionConfig {
    /// Number translation for this link.
    pub fn numbers<'r>(&'r self, link: &'r str) -> Numbers<'r> {
        let Self { user_index, dial_plan, phone_context, .. } = self;
        let system = self.systems.get(link).map(String::as_str);
        Numbers { user_index, plan: dial_plan, phone_context, link, system }
    }

    /// The device id of a user's phone, as its phone system expects it.
    pub fn device_id(&self, appearance: &Appearance) -> String {
        match self.partitioned_systems.contains(&appearance.system) {
            true => appearance.device_in_partition().into_owned(),
            false => split_phone(&appearance.device).0.to_owned(),
        }
    }

    pub fn switches(&self, user_agent: &str) -> Switches {
        let fitting = self.switches.iter().filter(|(prefix, _)| user_agent.starts_with(prefix.as_str()));
        fitting.max_by_key(|(prefix, _)| prefix.len()).map(|(_, switches)| *switches).unwrap_or_default()
    }
}

/// OutOfServiceEvent is reported when a link has been down this long; clients do not notice a shorter loss.
pub const OUT_OF_SERVICE_AFTER_MS: u64 = 2_000;
/// A refresh reports `partiallyDisabled` when the link has been down this long: pidgin-sipe then drops its features.
pub const STATUS_GRACE_MS: u64 = 120_000;
/// An INFO is answered before the client's Timer F runs out.
pub const INFO_TIMEOUT_MS: u64 = 28_000;
/// A session without session timer ends after this time without a refresh: the front end's route expires after
/// 12 to 24 h.
pub const IDLE_EXPIRES_S: u32 = 25 * 3600;

/// RFC 3261 timers (§17.1.1.1), milliseconds.
pub(crate) const T1_MS: u64 = 500;
pub(crate) const T2_MS: u64 = 4_000;
/// 64 × T1: Timer B, F, H.
pub const TIMER_F_MS: u64 = 32_000;
