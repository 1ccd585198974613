//! The forms of numbers that a site has stated, and whether real callers fit them.

use std::collections::BTreeMap;

use lyncpin_config::{CallerNumbers, Config, Direction, ProgramNumbers};
use lyncpin_protocol::csta::{NATIONAL, SUBSCRIBER};
use lyncpin_protocol::sip::transaction::fingerprint;

use super::network::SHORT_DIGITS_MAX;
use super::reading::CALLER_FORMS;
use super::{DialPlan, Origin, Rule};
use crate::numbers::tel::Tel;

/// What one caller shows about `caller_numbers`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallerFit {
    /// The setting does not apply: the number is short, has a plus or a type of number, or matches a rule.
    NoEvidence,
    Fits,
    /// The caller is not in the stated form, or not in the national one if none is stated. It is a valid number in these
    /// forms, of which there may be none.
    Misfits(Vec<CallerNumbers>),
}

impl DialPlan {
    /// The site's dial plan. Unlike [`Self::new`], it has the form in which each link reports called numbers.
    pub fn from_config(config: &Config, rules: Vec<Rule>, address_book: Vec<Rule>) -> Self {
        let called = config.cti.iter().filter_map(|link| Some((link.name.clone(), config.called_numbers(link)?)));
        Self { called_numbers: called.collect(), ..Self::new(config.dial_plan.clone(), rules, address_book) }
    }

    /// The same plan, for a site at which the callers of these links keep failing to fit. Each link has the forms that
    /// its callers seem to have, of which there may be none.
    pub fn with_doubted_callers(&self, doubted_callers: BTreeMap<String, Vec<CallerNumbers>>) -> Self {
        Self { doubted_callers, ..self.clone() }
    }

    pub fn doubted_callers(&self) -> &BTreeMap<String, Vec<CallerNumbers>> {
        &self.doubted_callers
    }

    /// Changes with the settings on which [`Self::caller_fit`] depends. It is stored, so each node computes the same one.
    pub fn caller_settings_hash(&self) -> u64 {
        let settings = &self.settings;
        let extension_digits = settings.extension_digits.to_string();
        let mut texts = vec![
            settings.country_code.as_deref().unwrap_or_default(),
            settings.area_code.as_deref().unwrap_or_default(),
            self.outside_line(),
            self.national_prefix.as_str(),
            self.international_prefix.as_str(),
            extension_digits.as_str(),
            self.caller_numbers().keyword(),
        ];
        let for_callers = self.rules.iter().filter(|rule| rule.direction == Some(Direction::Shown));
        texts.extend(for_callers.chain(&self.address_book).map(|rule| rule.pattern.as_str()));
        fingerprint(texts.join("\n").as_bytes())
    }

    /// The form in which callers are read.
    pub fn caller_numbers(&self) -> CallerNumbers {
        let has_line = !self.outside_line().is_empty();
        match self.settings.caller_numbers {
            CallerNumbers::Unknown if has_line && self.settings.callers_have_outside_line => {
                CallerNumbers::WithOutsideLine
            }
            CallerNumbers::WithOutsideLine if !has_line => CallerNumbers::National,
            stated => stated,
        }
    }

    pub fn program_numbers(&self) -> ProgramNumbers {
        self.settings.program_numbers
    }

    /// The forms in which a reported caller is `true_number`, which is in E.164 or in the national form. If there are
    /// several, this call cannot distinguish them.
    pub fn forms_of_caller(&self, reported: &Tel, true_number: &Tel) -> Vec<CallerNumbers> {
        let Some(site) = self.site() else { return Vec::new() };
        let expected = if true_number.is_global() {
            Some(true_number.number.clone())
        } else {
            site.read(true_number, Origin::Written).and_then(|reading| reading.global)
        };
        let in_every_form = if reported.is_global() {
            Some(reported.number.clone())
        } else {
            site.by_type_of_number(reported).and_then(|reading| reading.global)
        };
        let mut forms = Vec::new();
        for form in self.distinct_forms() {
            let found = in_every_form.clone().or_else(|| site.in_form(&reported.number, form)?.global);
            if found.is_some() && found == expected {
                forms.push(form);
            }
        }
        forms
    }

    /// Judges a caller whose true number is not known.
    pub fn caller_fit(&self, reported: &Tel, link: &str) -> CallerFit {
        let Some(site) = self.site() else { return CallerFit::NoEvidence };
        let digits = reported.number.as_str();
        let has_type = matches!(reported.phone_context.as_deref(), Some(NATIONAL | SUBSCRIBER));
        if has_type || digits.len() <= SHORT_DIGITS_MAX || self.is_internal(digits) || self.has_rule(reported, link) {
            return CallerFit::NoEvidence;
        }
        let mut forms = self.distinct_forms();
        forms.retain(|form| site.valid_in_form(digits, *form).is_some());
        if !site.is_certain_caller(reported) {
            return CallerFit::Misfits(forms);
        }
        if site.caller_readings(digits).is_empty() {
            return CallerFit::NoEvidence;
        }
        // This caller is read correctly, but the next one in its form may be a national number by chance.
        let needs_other_form = !forms.is_empty() && !forms.contains(&CallerNumbers::National);
        if needs_other_form && self.caller_numbers() == CallerNumbers::Unknown {
            return CallerFit::Misfits(forms);
        }
        CallerFit::Fits
    }

    /// The forms of callers, without those that are the national form at this site.
    fn distinct_forms(&self) -> Vec<CallerNumbers> {
        let is_prefix_optional = self.country.is_some_and(|country| country.may_lack_prefix(country.example));
        let mut forms = CALLER_FORMS.to_vec();
        forms.retain(|form| match form {
            CallerNumbers::WithOutsideLine => !self.outside_line().is_empty(),
            CallerNumbers::WithoutNationalPrefix => !self.national_prefix.is_empty() && !is_prefix_optional,
            _ => true,
        });
        forms
    }
}
