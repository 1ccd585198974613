//! A live caller whose usual reading has a rival is certain only if the link's recent callers decide between the two.
//!
//! The *usual* reading is the only one that `reading.rs` keeps. A *rival* is a valid one that it drops as a coincidence.
//!
//! In New York, `6467891234` is a national number, and also New Zealand without a plus. If the site states no form:
//!
//! | recent callers | are valid | `6467891234` is |
//! |---|---|---|
//! | none, or `12065550123` | in both forms | uncertain |
//! | `2065550123` | only in the usual form | New York |
//! | `442079460123`, also among others | only in the rival form | uncertain |
//!
//! In Munich, `030555012` is Berlin, and also the outside line 0 with a local number. Most national callers have such a
//! reading, so it is a rival only after a caller such as `0030555012` has shown that the PBX adds the outside line.
//!
//! A plan that serves no running link gives the usual reading.

use std::collections::BTreeSet;

use super::DialPlan;
use super::network::{Reading, Site};
use super::reading::CALLER_FORMS;
use crate::config::CallerNumbers;
use crate::machine::tel::Tel;

/// For each recent caller of a link, the forms in which it is a valid number.
pub type CallerEvidence = BTreeSet<Vec<CallerNumbers>>;

/// The forms in which a caller with one usual reading is valid.
#[derive(Default)]
struct Contest {
    usual: Vec<CallerNumbers>,
    /// In these, it is another party.
    rivals: Vec<CallerNumbers>,
}

impl DialPlan {
    /// The plan for a running link with these recent callers. `None`: this plan needs no change.
    #[doc(hidden)]
    pub fn with_evidence(&self, link: &str, evidence: &CallerEvidence) -> Option<Self> {
        let is_needed = self.country.is_some() && self.caller_numbers() == CallerNumbers::Unknown;
        if !is_needed || self.evidence.get(link) == Some(evidence) {
            return None;
        }
        let mut plan = self.clone();
        plan.evidence.insert(link.to_owned(), evidence.clone());
        Some(plan)
    }

    /// One entry of [`CallerEvidence`].
    #[doc(hidden)]
    pub fn valid_forms(&self, caller: &Tel) -> Vec<CallerNumbers> {
        let Some(site) = self.site() else { return Vec::new() };
        let mut forms = CALLER_FORMS.to_vec();
        forms.retain(|form| site.in_form(&caller.number, *form).as_ref().is_some_and(Reading::is_assigned));
        // A national number of a new range also fits a local one, so it is no evidence of the outside line.
        if site.whole(&caller.number).is_some() && site.is_local_after_outside_line(&caller.number) {
            forms.retain(|form| *form != CallerNumbers::WithOutsideLine);
        }
        forms
    }

    /// Whether other callers can make this one certain or uncertain.
    pub(in crate::machine) fn has_rival(&self, caller: &Tel) -> bool {
        self.site().is_some_and(|site| !site.contest(&caller.number).rivals.is_empty())
    }
}

impl Site<'_> {
    /// Whether a caller has a rival reading that the link's recent callers have not ruled out.
    pub fn is_contested(self, digits: &str, link: &str) -> bool {
        let Some(evidence) = self.plan.evidence.get(link) else { return false };
        let contest = self.contest(digits);
        contest.rivals.iter().any(|rival| !contest.rules_out(*rival, evidence))
    }

    /// Whether a caller may be a local one, because the PBX has added the outside line to a recent caller of the link.
    pub fn has_local_rival(self, digits: &str, link: &str) -> bool {
        let Some(evidence) = self.plan.evidence.get(link) else { return false };
        if !self.is_local_after_outside_line(digits) {
            return false;
        }
        let contest = self.contest(digits);
        if contest.usual.is_empty() {
            return false;
        }
        evidence.iter().any(|forms| forms.contains(&CallerNumbers::WithOutsideLine) && !contest.fits_usual(forms))
    }

    fn is_local_after_outside_line(self, digits: &str) -> bool {
        let Some(public) = self.after_outside_line(digits) else { return false };
        self.public(public).is_some_and(|reading| reading.is_local() && self.is_plausible(&reading))
    }

    fn contest(self, digits: &str) -> Contest {
        let mut contest = Contest::default();
        if self.plan.caller_numbers() != CallerNumbers::Unknown {
            return contest;
        }
        let readings = self.readings_in_any_form(digits);
        let [usual] = readings.as_slice() else { return contest };
        for form in CALLER_FORMS {
            let Some(reading) = self.in_form(digits, form) else { continue };
            // No caller could rule out a local number, because almost all digits are one. See `has_local_rival`.
            if reading.global == usual.global {
                contest.usual.push(form);
            } else if reading.is_assigned() && !reading.is_local() {
                contest.rivals.push(form);
            }
        }
        contest
    }
}

impl Contest {
    fn fits_usual(&self, forms: &[CallerNumbers]) -> bool {
        self.usual.iter().any(|usual| forms.contains(usual))
    }

    /// Whether a recent caller fits a usual form but not the rival one, and no caller does the opposite.
    fn rules_out(&self, rival: CallerNumbers, evidence: &CallerEvidence) -> bool {
        let mut is_usual_shown = false;
        for forms in evidence {
            match (self.fits_usual(forms), forms.contains(&rival)) {
                (true, false) => is_usual_shown = true,
                (false, true) => return false,
                _ => {}
            }
        }
        is_usual_shown
    }
}
