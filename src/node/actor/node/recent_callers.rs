//! Whether the latest outside callers of a link fit the callers' form of the dial plan.
//!
//! One misfit proves nothing, because a caller ID can be cut off or forged. So each number counts once, and only several
//! misfits are reported. No number is kept, so the privacy settings of the call lists need not apply.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{BuildHasher, RandomState};

use lyncpin_proto::config::CallerNumbers;
use lyncpin_proto::csta::{EventBody, LocalState};
use lyncpin_proto::machine::dial_plan::{CallerFit, Origin};
use lyncpin_proto::machine::party::Party;
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::machine::whole_call::Part;
use parking_lot::Mutex;

use super::Node;

const CALLERS_MAX: usize = 20;
/// A form is suggested if it fits this many misfits. In a wrong form, about half of the callers can be valid by chance.
const SUGGESTION_MISFITS_MIN: usize = 5;
/// Without a suggestion, this many misfits are reported.
const UNEXPLAINED_MISFITS_MIN: usize = 10;

/// The latest different callers of one link.
#[derive(Default)]
pub struct RecentCallers {
    hasher: RandomState,
    /// The newest first.
    callers: Mutex<VecDeque<Caller>>,
}

/// One caller, as judged when the phone rang.
struct Caller {
    /// Recognises a repeated caller, and is too short to identify a number.
    hash: u16,
    fit: CallerFit,
}

/// Callers keep failing to fit the dial plan.
#[derive(Debug, PartialEq, Eq)]
pub struct Misfits {
    pub count: usize,
    /// All callers that were judged, with those that fit.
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
        let rules = node.rules.load();
        let numbers = rules.numbers(link);
        if origin != Origin::Caller || numbers.directory.line_of_device(device, numbers.system).is_some() {
            return;
        }
        if let Ok(tel) = Tel::of_device(device) {
            // An E.164 number fits every form. It counts, so that the report ends if the provider changes to E.164.
            let fit = if tel.is_global() { CallerFit::Fits } else { numbers.plan.caller_fit(&tel, numbers.link) };
            self.add(Caller { hash: self.hasher.hash_one(&tel.number) as u16, fit });
        }
    }

    fn add(&self, caller: Caller) {
        if matches!(caller.fit, CallerFit::NoEvidence) {
            return;
        }
        let mut callers = self.callers.lock();
        callers.retain(|earlier| earlier.hash != caller.hash);
        callers.push_front(caller);
        callers.truncate(CALLERS_MAX);
    }

    /// `None`: too few callers misfit to blame the dial plan.
    pub fn misfits(&self) -> Option<Misfits> {
        let callers = self.callers.lock();
        let mut count = 0;
        let mut fits_by_form = BTreeMap::<CallerNumbers, usize>::new();
        for caller in callers.iter() {
            let CallerFit::Misfits(forms) = &caller.fit else { continue };
            count += 1;
            for form in forms {
                *fits_by_form.entry(*form).or_default() += 1;
            }
        }
        let best = fits_by_form.values().copied().max().unwrap_or_default();
        fits_by_form.retain(|_, fits| *fits == best && best >= SUGGESTION_MISFITS_MIN);
        if fits_by_form.is_empty() && count < UNEXPLAINED_MISFITS_MIN {
            return None;
        }
        Some(Misfits { count, total: callers.len(), suggested: fits_by_form.into_keys().collect() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn misfit(hash: u16, forms: &[CallerNumbers]) -> Caller {
        Caller { hash, fit: CallerFit::Misfits(forms.to_vec()) }
    }

    #[test]
    fn five_different_misfits_suggest_their_common_form_until_callers_fit_again() {
        let callers = RecentCallers::default();
        for hash in [1, 2, 3, 4, 4, 4] {
            callers.add(misfit(hash, &[CallerNumbers::WithOutsideLine, CallerNumbers::WithoutPlus]));
        }
        assert_eq!(callers.misfits(), None);
        callers.add(misfit(5, &[CallerNumbers::WithoutPlus]));
        for hash in 6..=20 {
            callers.add(Caller { hash, fit: CallerFit::Fits });
        }
        callers.add(Caller { hash: 21, fit: CallerFit::NoEvidence });
        let suggested = vec![CallerNumbers::WithoutPlus];
        assert_eq!(callers.misfits(), Some(Misfits { count: 5, total: 20, suggested }));
        callers.add(Caller { hash: 22, fit: CallerFit::Fits });
        assert_eq!(callers.misfits(), None);
    }

    #[test]
    fn callers_that_fit_no_form_are_reported_from_the_tenth() {
        let callers = RecentCallers::default();
        for hash in 1..=10 {
            assert_eq!(callers.misfits(), None);
            callers.add(misfit(hash, &[]));
        }
        assert_eq!(callers.misfits(), Some(Misfits { count: 10, total: 10, suggested: Vec::new() }));
    }
}
