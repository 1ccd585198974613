//! Whether the latest outside callers of a phone system fit the callers' form of the dial plan. While they do not, each
//! node [doubts](DialPlan::with_doubted_callers) that form, so a call-back asks which number is meant.
//!
//! One misfit proves nothing, because a caller ID can be cut off or forged. So each number counts once, and only several
//! misfits count. They are in one record, so both nodes agree, also after a failover. A site without misfits writes nothing.
//! No number is kept, so the privacy settings of the call lists need not apply.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use lyncpin_config::CallerNumbers;
use lyncpin_core::call_records::whole_call::Part;
use lyncpin_core::numbers::dial_plan::{CALLER_FORMS, CallerFit, DialPlan, Origin};
use lyncpin_core::numbers::party::Party;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::session::config::SessionConfig;
use lyncpin_protocol::csta::{EventBody, LocalState};
use lyncpin_protocol::sip::transaction::fingerprint;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tracing::debug;

use super::Node;
use crate::store::RecordBody;
use crate::store::kinds::RecordType;
use crate::store::site::Edit;

const KEY: &str = RecordType::RecentCallers.prefix();
const CALLERS_MAX: usize = 20;
/// Callers that wait for the record. Further ones are not counted.
const UNSTORED_MAX: usize = 256;
/// A form is suggested if it fits this many misfits. In a wrong form, about half of the callers can be valid by chance.
const SUGGESTION_MISFITS_MIN: usize = 5;
/// Without a suggestion, this many misfits are reported.
const UNEXPLAINED_MISFITS_MIN: usize = 10;

/// This node's part in the check.
#[derive(Default)]
pub struct RecentCallers {
    /// Each with its phone system, oldest first.
    unstored: Mutex<Vec<(String, Caller)>>,
    has_unstored: Notify,
    /// By phone system. The node's rules already doubt these callers.
    misfits: Mutex<BTreeMap<String, Misfits>>,
}

/// The record with the latest different callers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Samples {
    /// [`DialPlan::caller_settings_hash`] of the plan that has judged them.
    settings_hash: u64,
    /// The default phone system has an empty name. The newest caller is first, and the last one is a misfit.
    by_system: BTreeMap<String, VecDeque<Caller>>,
}

impl RecordBody for Samples {
    const KIND: u8 = RecordType::RecentCallers as u8;
}

/// One caller, as judged when the phone rang.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Caller {
    /// Recognises a repeated caller, and is too short to confirm a guessed number.
    hash: u8,
    /// The values of `caller_numbers` that fit it instead. `None`: it fits the dial plan.
    other_forms: Option<Vec<String>>,
}

/// Callers keep failing to fit the dial plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Misfits {
    pub count: usize,
    /// All callers since the oldest misfit, with those that fit.
    pub total: usize,
    /// The forms that fit the most misfits. Empty: no form fits enough of them.
    pub suggested: Vec<CallerNumbers>,
}

/// The caller for whom the monitored phone begins to ring. A transferred party is left out, because it may have been dialled.
pub fn ringing_caller(event: &EventBody) -> Option<&str> {
    match event {
        EventBody::Delivered { calling, local: Some(LocalState::Alerting) | None, .. }
        | EventBody::Offered { calling, local: Some(LocalState::Alerting) | None, .. }
            if !event.is_handed_on() =>
        {
            calling.as_device()
        }
        _ => None,
    }
}

impl RecentCallers {
    /// Notes the callers of a whole call, whose phones may have no monitor.
    pub(crate) fn note_parts(&self, node: &Node, link: &str, parts: &[Part]) {
        for Part { other, is_outgoing, .. } in parts {
            // The dial plan of the PBX may still change a caller ID that no phone has shown.
            if !is_outgoing && !other.is_as_arrived {
                self.note(node, link, Party { device: &other.number, origin: other.origin });
            }
        }
    }

    pub(crate) fn note(&self, node: &Node, link: &str, Party { device, origin }: Party<'_>) {
        let config = node.session_config.load();
        let numbers = config.numbers(link);
        if origin != Origin::Caller || numbers.user_index.line_of_device(device, numbers.system).is_some() {
            return;
        }
        let Ok(tel) = Tel::of_device(device) else { return };
        // An E.164 number fits every form. It counts, so that the doubt ends if the provider changes to E.164.
        let fit = if tel.is_global() { CallerFit::Fits } else { numbers.plan.caller_fit(&tel, numbers.link) };
        let other_forms = match fit {
            CallerFit::NoEvidence => return,
            CallerFit::Fits => None,
            CallerFit::Misfits(forms) => Some(forms.into_iter().map(|form| form.keyword().to_owned()).collect()),
        };
        let caller = Caller { hash: fingerprint(tel.number.as_bytes()) as u8, other_forms };
        let mut unstored = self.unstored.lock();
        if unstored.len() < UNSTORED_MAX {
            unstored.push((numbers.system.unwrap_or_default().to_owned(), caller));
            self.has_unstored.notify_one();
        }
    }

    /// `None`: too few callers of this phone system misfit to blame the dial plan.
    pub fn misfits(&self, system: Option<&str>) -> Option<Misfits> {
        self.misfits.lock().get(system.unwrap_or_default()).cloned()
    }

    /// Stores this node's callers, and applies the record to its rules. Returns when the store is closed.
    pub async fn follow(node: Arc<Node>) {
        let callers = &node.recent_callers;
        let mut changes = node.records.follow(KEY);
        callers.apply(&node);
        loop {
            tokio::select! {
                biased;
                change = changes.next() => match change {
                    Some(_) => callers.apply(&node),
                    None => return,
                },
                () = callers.has_unstored.notified() => callers.store(&node).await,
            }
        }
    }

    async fn store(&self, node: &Node) {
        let callers = std::mem::take(&mut *self.unstored.lock());
        let plan = node.session_config.load().dial_plan.clone();
        let with_callers = |stored: Option<&Samples>| {
            let mut samples = Samples::judged_by(&plan, stored);
            callers.iter().for_each(|(system, caller)| samples.add(system, caller));
            Some(samples).filter(|samples| !samples.by_system.is_empty())
        };
        // An edit would cost a round trip to the leader for each call.
        let stored = Samples::load(node);
        if with_callers(stored.as_ref()) == stored {
            return;
        }
        let decide = |stored: Option<&Samples>| Ok::<_, !>(with_callers(stored).map_or(Edit::Remove, Edit::Put));
        if let Err(error) = node.records.edit(KEY, decide).await {
            debug!(reason = %error, "some callers are not counted in the check of their form");
        }
    }

    fn apply(&self, node: &Node) {
        let plan = node.session_config.load().dial_plan.clone();
        let misfits = Samples::judged_by(&plan, Samples::load(node).as_ref()).misfits(plan.caller_numbers());
        let mut doubted = BTreeMap::new();
        for link in node.links.iter() {
            if let Some(found) = misfits.get(link.system.as_deref().unwrap_or_default()) {
                doubted.insert(link.name.clone(), found.suggested.clone());
            }
        }
        if *plan.doubted_callers() != doubted {
            let dial_plan = Arc::new(plan.with_doubted_callers(doubted));
            node.session_config
                .rcu(|config| Arc::new(SessionConfig { dial_plan: dial_plan.clone(), ..(**config).clone() }));
        }
        *self.misfits.lock() = misfits;
    }
}

impl Samples {
    fn load(node: &Node) -> Option<Self> {
        Some(node.records.load::<Self>(KEY).ok()??.value)
    }

    /// Callers that other settings have judged prove nothing about this plan.
    fn judged_by(plan: &DialPlan, stored: Option<&Self>) -> Self {
        let settings_hash = plan.caller_settings_hash();
        match stored {
            Some(stored) if stored.settings_hash == settings_hash => stored.clone(),
            _ => Self { settings_hash, by_system: BTreeMap::new() },
        }
    }

    /// A repeated caller changes nothing, because both nodes may report a call, and each several times.
    fn add(&mut self, system: &str, caller: &Caller) {
        let callers = self.by_system.entry(system.to_owned()).or_default();
        if !callers.contains(caller) {
            callers.push_front(caller.clone());
            callers.truncate(CALLERS_MAX);
        }
        while callers.pop_back_if(|oldest| oldest.other_forms.is_none()).is_some() {}
        self.by_system.retain(|_, callers| !callers.is_empty());
    }

    fn misfits(&self, stated: CallerNumbers) -> BTreeMap<String, Misfits> {
        let found = |(system, callers): (&String, _)| Some((system.clone(), Misfits::among(callers, stated)?));
        self.by_system.iter().filter_map(found).collect()
    }
}

impl Misfits {
    fn among(callers: &VecDeque<Caller>, stated: CallerNumbers) -> Option<Self> {
        let misfits = Vec::from_iter(callers.iter().filter_map(|caller| caller.other_forms.as_ref()));
        let fits = |form: CallerNumbers| {
            misfits.iter().filter(|keywords| keywords.iter().any(|keyword| keyword == form.keyword())).count()
        };
        let best = CALLER_FORMS.into_iter().map(fits).fold(SUGGESTION_MISFITS_MIN, usize::max);
        let suggested = Vec::from_iter(CALLER_FORMS.into_iter().filter(|form| fits(*form) == best));
        // If no form is stated and none fits, no answer would help the site.
        let is_unexplained = misfits.len() >= UNEXPLAINED_MISFITS_MIN && stated != CallerNumbers::Unknown;
        if suggested.is_empty() && !is_unexplained {
            return None;
        }
        Some(Self { count: misfits.len(), total: callers.len(), suggested })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn misfit(hash: u8, forms: &[&str]) -> Caller {
        Caller { hash, other_forms: Some(forms.iter().map(|form| (*form).to_owned()).collect()) }
    }

    fn fitting(hash: u8) -> Caller {
        Caller { hash, other_forms: None }
    }

    #[test]
    fn five_different_misfits_suggest_their_common_form_until_callers_fit_again() {
        let mut samples = Samples::default();
        for hash in [1, 2, 3, 4, 4, 4] {
            samples.add("", &misfit(hash, &["with_outside_line", "without_plus"]));
        }
        samples.add("plant", &misfit(5, &["without_plus"]));
        assert_eq!(samples.misfits(CallerNumbers::Unknown), BTreeMap::new());
        samples.add("", &misfit(5, &["without_plus"]));
        (6..=20).for_each(|hash| samples.add("", &fitting(hash)));
        let misfits = Misfits { count: 5, total: 20, suggested: vec![CallerNumbers::WithoutPlus] };
        assert_eq!(samples.misfits(CallerNumbers::Unknown), BTreeMap::from([(String::new(), misfits)]));
        samples.add("", &fitting(21));
        assert_eq!(samples.misfits(CallerNumbers::Unknown), BTreeMap::new());
    }

    #[test]
    fn callers_that_fit_no_form_count_from_the_tenth_if_a_form_is_stated() {
        let mut samples = Samples::default();
        for hash in 1..=10 {
            assert_eq!(samples.misfits(CallerNumbers::National), BTreeMap::new());
            samples.add("", &misfit(hash, &[]));
        }
        let misfits = Misfits { count: 10, total: 10, suggested: Vec::new() };
        assert_eq!(samples.misfits(CallerNumbers::National), BTreeMap::from([(String::new(), misfits)]));
        assert_eq!(samples.misfits(CallerNumbers::Unknown), BTreeMap::new());
    }

    #[test]
    fn nothing_is_stored_without_a_misfit_among_the_last_callers() {
        let mut samples = Samples::default();
        samples.add("", &fitting(0));
        assert_eq!(samples, Samples::default());
        samples.add("", &misfit(0, &[]));
        (1..=20).for_each(|hash| samples.add("", &fitting(hash)));
        assert_eq!(samples, Samples::default());
    }
}
