//! Decides whether the digits that a PBX reports mean only one party. Otherwise they are uncertain: they are shown as
//! they are, and only a person who chooses one of their readings can call them.
//!
//! | origin | uncertain if |
//! |---|---|
//! | any | it has a plus, but is a number only without it |
//! | dialled | in no other case |
//! | written | it has two readings, or its digits would reach another party |
//! | renamed | it is uncertain as written, or is another party in the provider's stated form |
//! | caller | it has two readings, or does not fit the stated form, or its digits would reach another party |
//! | called | it is valid with and without the outside line, and `called_numbers` does not decide |
//! | unknown | it is one party if it was dialled, and another one as a caller; otherwise as for the origin that fits |
//!
//! While the callers of a link [are in doubt](DialPlan::with_doubted_callers), a caller is also uncertain if it is another
//! party in another form.

use std::collections::BTreeSet;

use lyncpin_config::{CalledNumbers, CallerNumbers, Direction};
use lyncpin_protocol::csta::{NATIONAL, SUBSCRIBER};

use super::country::without_stray_prefix;
use super::network::{Reading, SHORT_DIGITS_MAX, Site, after};
use super::reading::CALLER_FORMS;
use super::{By, DialPlan, Origin};
use crate::numbers::party::uncertain;
use crate::numbers::tel::Tel;

impl DialPlan {
    /// The digits and the origin with which a reported party is translated. `None`: it is uncertain.
    pub(crate) fn if_certain(&self, tel: &Tel, origin: Origin, link: &str) -> Option<(Tel, Origin)> {
        let Some(site) = self.site_that_reads(tel, link) else { return Some((tel.clone(), origin)) };
        let form = self.called_numbers(link);
        match origin {
            Origin::Dialled => Some((tel.clone(), origin)),
            Origin::Written if site.is_certain_as_written(tel) => Some((tel.clone(), origin)),
            Origin::Written => None,
            Origin::Renamed if site.differs_in_provider_form(tel) => None,
            Origin::Renamed => self.if_certain(tel, Origin::Written, link),
            Origin::Called => Some((site.as_dialled(tel, form)?, Origin::Dialled)),
            Origin::Unknown if self.depends_on_origin(tel, link) => None,
            Origin::Unknown if site.caller_readings(&tel.number).is_empty() && site.as_called(tel, form).is_some() => {
                self.if_certain(tel, Origin::Called, link)
            }
            Origin::Caller | Origin::Unknown if self.has_rival_in_doubt(site, &tel.number, link) => None,
            Origin::Caller | Origin::Unknown if site.is_certain_caller(tel) => Some((tel.clone(), Origin::Caller)),
            Origin::Caller | Origin::Unknown => None,
        }
    }

    /// Whether the callers of this link are in doubt, and another form reads this one as another party.
    fn has_rival_in_doubt(&self, site: Site<'_>, digits: &str, link: &str) -> bool {
        let Some(suggested) = self.doubted_callers.get(link) else { return false };
        let readings = site.caller_readings(digits);
        let [assumed] = readings.as_slice() else { return false };
        // In a form that many callers have shown, a reading is no coincidence.
        let in_suggested = suggested.iter().filter_map(|form| site.in_form(digits, *form));
        let mut rivals = in_suggested.chain(site.readings_in_any_form(digits));
        rivals.any(|rival| site.is_plausible(&rival) && rival.global != assumed.global)
    }

    /// A listed caller as it would be shown now, if that is uncertain: it has called before the doubt about this link's
    /// callers arose. Both are URIs.
    pub fn caller_in_doubt(&self, party: &str, link: &str) -> Option<String> {
        let listed = Tel::parse(party).ok()?;
        let reported = Tel { number: self.reported_as_caller(&listed.number)?, ..listed };
        let site = self.site_that_reads(&reported, link)?;
        self.has_rival_in_doubt(site, &reported.number, link).then(|| uncertain(reported))
    }

    /// The digits of a number to which a trunk has added a plus but no country code, such as `+4155550123` in New York.
    pub(crate) fn without_false_plus(&self, tel: &Tel, link: &str) -> Option<Tel> {
        let (site, digits) = (self.site()?, tel.number.strip_prefix('+')?);
        let is_e164 = site.e164(digits).is_some_and(|reading| reading.is_assigned());
        if is_e164 || digits.len() <= SHORT_DIGITS_MAX || !site.whole(digits)?.is_usual() {
            return None;
        }
        let has_route = without_stray_prefix(&tel.number).is_some()
            || self.extension_of(&tel.number).is_some()
            || self.has_rule(tel, link)
            || self.by_rules(&self.rules, tel, Direction::Dialled, link, By::Rule).is_some();
        if has_route { None } else { Some(Tel { number: digits.to_owned(), ..tel.clone() }) }
    }

    /// Whether the digits are one party if they were dialled, and another one as a caller.
    pub(crate) fn depends_on_origin(&self, tel: &Tel, link: &str) -> bool {
        let Some(site) = self.site_that_reads(tel, link) else { return false };
        let Some(called) = site.as_called(tel, self.called_numbers(link)) else { return false };
        site.caller_readings(&tel.number).iter().any(|caller| caller.global != called.global)
    }

    /// The numbers among which a person chooses for an uncertain party, each ready for [`Self::digits_for`].
    pub(crate) fn uncertain_readings(&self, tel: &Tel) -> Vec<Tel> {
        let Some(site) = self.site() else { return Vec::new() };
        let digits = tel.number.as_str();
        let mut readings = Vec::from_iter(CALLER_FORMS.into_iter().filter_map(|form| site.in_form(digits, form)));
        readings.extend(site.at_phone(digits));
        if !readings.iter().any(|reading| site.is_plausible(reading)) {
            readings.extend(site.in_foreign_form(digits));
        }
        let mut numbers = Vec::new();
        for reading in readings {
            if site.is_plausible(&reading) {
                let number = reading.global.unwrap_or_else(|| digits.to_owned());
                numbers.push(Tel { number, phone_context: None, ..tel.clone() });
            }
        }
        numbers
    }

    /// The uncertain parties that have this party among their readings. All are URIs, as clients get them.
    pub fn uncertain_spellings(&self, party: &str) -> BTreeSet<String> {
        let mut spellings = BTreeSet::new();
        let Ok(party) = Tel::parse(party) else { return spellings };
        let (Some(country), Some(digits)) = (self.country, party.number.strip_prefix('+')) else { return spellings };
        let mut public_forms =
            vec![digits.to_owned(), format!("{}{digits}", self.international_prefix), format!("00{digits}")];
        if let Some(national) = digits.strip_prefix(country.code) {
            let area = self.settings.area_code.as_deref().unwrap_or_default();
            public_forms.extend([national.to_owned(), format!("{}{national}", self.national_prefix)]);
            public_forms.extend(after(national, &[area]).map(str::to_owned));
            public_forms.extend(national.strip_prefix('0').map(str::to_owned));
            let with_both_prefixes = format!("{}{}{national}", country.code, self.national_prefix);
            public_forms.extend([format!("{}{with_both_prefixes}", self.international_prefix), with_both_prefixes]);
        }
        for public in public_forms {
            for number in [format!("{}{public}", self.outside_line()), public] {
                let reported = Tel { number, ..party.clone() };
                if self.uncertain_readings(&reported).iter().any(|reading| reading.number == party.number) {
                    spellings.insert(uncertain(reported));
                }
            }
        }
        spellings
    }

    /// Whether a rule of the site or of Lync's address book translates these reported digits.
    pub(super) fn has_rule(&self, tel: &Tel, link: &str) -> bool {
        self.by_rules(&self.rules, tel, Direction::Shown, link, By::Rule).is_some() || self.global(tel).is_some()
    }

    /// `None`: the number means the same in every form.
    fn site_that_reads(&self, tel: &Tel, link: &str) -> Option<Site<'_>> {
        let site = self.site()?;
        let is_decided = tel.is_global()
            || tel.number.len() <= self.settings.extension_digits
            || site.is_service(&tel.number)
            || site.by_type_of_number(tel).is_some()
            || self.has_rule(tel, link);
        if is_decided { None } else { Some(site) }
    }

    fn called_numbers(&self, link: &str) -> CalledNumbers {
        match self.called_numbers.get(link) {
            Some(form) if !self.outside_line().is_empty() => *form,
            _ => CalledNumbers::AsDialled,
        }
    }
}

impl Site<'_> {
    /// A foreign carrier may use its own conventions: it writes 00 in North America, or drops the zero of an Italian
    /// number. Such a reading is only offered, and never certain.
    fn in_foreign_form(self, digits: &str) -> Option<Reading> {
        let reading = match digits.strip_prefix("00") {
            Some(global) => self.e164(global),
            None => self.e164(&format!("{}0{digits}", self.country.code)),
        };
        reading.filter(Reading::is_usual)
    }

    /// The valid number that these digits are if a phone has called them.
    fn as_called(self, tel: &Tel, form: CalledNumbers) -> Option<Reading> {
        let reading = match form {
            CalledNumbers::WithoutOutsideLine => self.public(&tel.number),
            CalledNumbers::AsDialled | CalledNumbers::Unknown => self.read(tel, Origin::Dialled),
        };
        reading.filter(|reading| self.is_plausible(reading))
    }

    /// A called number with the outside line that the PBX may have removed. `None`: it is uncertain.
    fn as_dialled(self, called: &Tel, form: CalledNumbers) -> Option<Tel> {
        if form == CalledNumbers::AsDialled {
            return Some(called.clone());
        }
        let digits = called.number.as_str();
        let is_short = digits.len() <= SHORT_DIGITS_MAX;
        // A code hides where the outside line stood.
        if !is_short && digits.contains(['*', '#']) {
            return None;
        }
        let Some(stripped) = self.public(digits).filter(Reading::is_assigned) else { return Some(called.clone()) };
        // Where lengths vary, the outside line 9 and a whole number also fit a local number of a rare length.
        if stripped.is_local() && !stripped.is_usual() && self.at_phone(digits).is_some() {
            return Some(called.clone());
        }
        // A short number may also be one of another office.
        let is_stated = form == CalledNumbers::WithoutOutsideLine && !is_short;
        let reported = self.read(called, Origin::Called).and_then(|reading| reading.global);
        if is_stated || (reported.is_some() && reported == stripped.global) {
            return Some(Tel { number: [self.plan.outside_line(), digits].concat(), ..called.clone() });
        }
        None
    }

    fn is_certain_as_written(self, tel: &Tel) -> bool {
        match self.written_readings(&tel.number).len() {
            0 => self.can_call_back_unread(tel, Origin::Written),
            1 => true,
            _ => false,
        }
    }

    /// Whether the provider's stated form reads another valid party than a contact with these digits is.
    fn differs_in_provider_form(self, tel: &Tel) -> bool {
        let form = self.plan.caller_numbers();
        if !matches!(form, CallerNumbers::WithoutPlus | CallerNumbers::WithoutNationalPrefix) {
            return false;
        }
        let Some(stated) = self.in_form(&tel.number, form).filter(Reading::is_assigned) else { return false };
        self.written_readings(&tel.number).iter().any(|written| written.global != stated.global)
    }

    pub fn is_certain_caller(self, caller: &Tel) -> bool {
        match self.caller_readings(&caller.number).len() {
            0 => self.can_call_back_unread(caller, Origin::Caller),
            1 => true,
            _ => false,
        }
    }

    /// Whether a caller without a reading can be called with its own digits, as a phone of another office can.
    fn can_call_back_unread(self, caller: &Tel, origin: Origin) -> bool {
        let (digits, outside_line) = (caller.number.as_str(), self.plan.outside_line());
        if digits.len() <= SHORT_DIGITS_MAX || self.plan.is_internal(digits) || self.is_service(digits) {
            return true;
        }
        let form = if origin == Origin::Written { CallerNumbers::Unknown } else { self.plan.caller_numbers() };
        if self.lacks_outside_line(caller, origin) {
            let is_expected = form == CallerNumbers::Unknown || has_type_of_number(caller);
            return is_expected && !self.begins_with_emergency(&[outside_line, digits].concat());
        }
        let is_reported_as_dialled = match form {
            CallerNumbers::Unknown | CallerNumbers::National => outside_line.is_empty(),
            CallerNumbers::WithOutsideLine => true,
            CallerNumbers::WithoutPlus | CallerNumbers::WithoutNationalPrefix => false,
        };
        let fits_other_form = self.readings_in_any_form(digits).iter().any(|reading| !reading.is_local());
        let reaches_stranger = self.at_phone(digits).is_some_and(|reading| reading.global.is_some());
        is_reported_as_dialled && !fits_other_form && !reaches_stranger && !self.begins_with_emergency(digits)
    }

    /// Whether a number without a reading is an outside one, so that a call to it needs the outside line.
    pub fn lacks_outside_line(self, tel: &Tel, origin: Origin) -> bool {
        let (digits, plan) = (tel.number.as_str(), self.plan);
        let has_line = match origin {
            Origin::Dialled | Origin::Called => true,
            Origin::Caller | Origin::Unknown => plan.caller_numbers() == CallerNumbers::WithOutsideLine,
            Origin::Written | Origin::Renamed => false,
        };
        if has_line || plan.outside_line().is_empty() || self.is_service(digits) {
            return false;
        }
        let prefixes = [plan.outside_line(), &plan.national_prefix, &plan.international_prefix];
        has_type_of_number(tel) || (digits.len() > SHORT_DIGITS_MAX && after(digits, &prefixes).is_some())
    }

    /// The `phone-context` of a number that lacks the outside line: the country (RFC 3966 §5.1.5).
    pub fn outside_mark(self) -> String {
        format!("+{}", self.country.code)
    }

    pub fn is_marked_as_outside(self, tel: &Tel) -> bool {
        tel.phone_context.as_ref().is_some_and(|context| *context == self.outside_mark())
    }
}

fn has_type_of_number(tel: &Tel) -> bool {
    matches!(tel.phone_context.as_deref(), Some(NATIONAL | SUBSCRIBER))
}
