//! Reads the digits that a PBX reports. Their origin and the site's settings choose the form. If the site has stated a
//! form, the digits get no reading in another one.
//!
//! | origin | setting | a party in Berlin and one in Zurich, at a site in Munich with the outside line 0 |
//! |---|---|---|
//! | any, with a type of number | | `30555012`, national |
//! | dialled | | `0030555012`, `00041445550123` |
//! | dialled | `outside_line_is_optional` | also without the outside line, unless the digits are valid with it |
//! | called | | as dialled with an optional outside line |
//! | caller | `caller_numbers = "national"` | `030555012`, `0041445550123` |
//! | caller | `"with_outside_line"` | `0030555012`, `00041445550123` |
//! | caller | `"without_plus"` | `4930555012`, `41445550123` |
//! | caller | `"without_national_prefix"` | `30555012`, `0041445550123` |
//! | caller | `"unknown"` | as written |
//! | unknown | | as a caller |
//! | written, renamed | | the national form if the digits are valid in it, and otherwise each form in which they are |
//!
//! A *reading* is a number that the digits may mean. It is *valid* if numbers with its first digits have its length
//! ([`Reading::is_assigned`]).
//!
//! The same digits always have the same readings: earlier calls can only make them uncertain. A caller with several
//! readings is uncertain, and `certainty.rs` decides about one without any. If every form is tried, these coincidences do not count:
//!
//! | digits | are not |
//! |---|---|
//! | `030555012` in Munich | the outside line and a local number |
//! | `6467891234` in New York, a national number of the usual length | New Zealand without a plus |
//! | `4312345`, fewer than eight digits | Vienna without a plus, or Kiel without the national prefix |
//! | `4921123456`, which is valid after the own country code | Emden without the national prefix |
//! | `442079460123`, longer than most German numbers | a German number without the national prefix |

use lyncpin_config::CallerNumbers;
use lyncpin_protocol::csta::{NATIONAL, SUBSCRIBER};

use super::network::{Reading, SHORT_DIGITS_MAX, Site, after};
use super::{By, Origin};
use crate::numbers::tel::Tel;

/// Few numbers with a country code or an area code are shorter, but many local numbers are.
const WHOLE_DIGITS_MIN: usize = 8;

/// The forms that a site can state for its callers. The most common one is first.
pub const CALLER_FORMS: [CallerNumbers; 4] = [
    CallerNumbers::National,
    CallerNumbers::WithOutsideLine,
    CallerNumbers::WithoutPlus,
    CallerNumbers::WithoutNationalPrefix,
];

impl Site<'_> {
    /// `None`: the digits have no reading, or more than one.
    pub fn read(self, tel: &Tel, origin: Origin) -> Option<Reading> {
        if let Some(reading) = self.by_type_of_number(tel) {
            return Some(reading);
        }
        let digits = tel.number.as_str();
        match origin {
            Origin::Dialled => self.dialled(digits, self.plan.settings.outside_line_is_optional),
            Origin::Called => self.dialled(digits, true),
            Origin::Caller | Origin::Unknown => only(self.caller_readings(digits)),
            Origin::Written | Origin::Renamed => only(self.written_readings(digits)),
        }
    }

    /// Some PBXs leave the national prefix in a national number.
    pub fn by_type_of_number(self, tel: &Tel) -> Option<Reading> {
        let (digits, context) = (tel.number.as_str(), tel.phone_context.as_deref()?);
        if !self.is_subscriber(digits) {
            return None;
        }
        match context {
            NATIONAL => Reading::new(self.country, digits, By::NationalCall).or_else(|| self.national(digits)),
            SUBSCRIBER => self.local(digits),
            _ => None,
        }
    }

    /// Digits that were dialled at a phone.
    fn dialled(self, digits: &str, may_lack_outside_line: bool) -> Option<Reading> {
        if self.is_service(digits) {
            return None;
        }
        let at_phone = self.at_phone(digits);
        if at_phone.as_ref().is_some_and(|reading| self.is_plausible(reading)) {
            return at_phone;
        }
        if may_lack_outside_line && let Some(whole) = self.whole(digits).filter(Reading::is_assigned) {
            return Some(whole);
        }
        // The PBX may have a route for another form that the site has not stated. Such digits stay unchanged.
        let fits_other_form = self.readings_in_any_form(digits).iter().any(Reading::is_assigned);
        let may_have_line =
            self.plan.outside_line().is_empty() && at_phone.as_ref().is_some_and(Reading::is_long_local);
        if fits_other_form || may_have_line { None } else { at_phone }
    }

    /// The numbers that a caller may have at this site.
    pub fn caller_readings(self, digits: &str) -> Vec<Reading> {
        match self.plan.caller_numbers() {
            CallerNumbers::Unknown => self.written_readings(digits),
            stated => Vec::from_iter(self.in_form(digits, stated)),
        }
    }

    /// The numbers that a contact or a hyperlink may mean. The national form wins, as in libphonenumber.
    pub fn written_readings(self, digits: &str) -> Vec<Reading> {
        match self.in_national_form(digits) {
            Some(national) if national.is_assigned() => vec![national],
            _ => self.readings_in_any_form(digits),
        }
    }

    /// Reads a caller in one form.
    pub fn in_form(self, digits: &str, form: CallerNumbers) -> Option<Reading> {
        match form {
            CallerNumbers::Unknown => None,
            CallerNumbers::National => self.in_national_form(digits),
            CallerNumbers::WithOutsideLine => {
                let reading = self.in_national_form(self.after_outside_line(digits)?)?;
                // `030555012` may also be a caller from Berlin to which the PBX has not added the outside line.
                let is_ambiguous = reading.is_local() && self.whole(digits).is_some_and(|whole| whole.is_usual());
                if is_ambiguous || self.is_service(digits) { None } else { Some(reading) }
            }
            _ if digits.len() <= SHORT_DIGITS_MAX || !self.is_subscriber(digits) => None,
            CallerNumbers::WithoutPlus => self.e164(digits).or_else(|| self.with_both_prefixes(digits)),
            CallerNumbers::WithoutNationalPrefix => {
                self.international(digits).or_else(|| self.without_national_prefix(digits))
            }
        }
    }

    /// Japan and India have long toll-free numbers that begin with 00. In a caller ID, such zeros are prefixes.
    fn without_national_prefix(self, digits: &str) -> Option<Reading> {
        let reading = Reading::new(self.country, digits, By::NationalCall)?;
        if reading.is_long && digits.starts_with("00") { None } else { Some(reading) }
    }

    fn in_national_form(self, digits: &str) -> Option<Reading> {
        match self.public(digits) {
            Some(reading) if reading.global.is_none() || reading.is_long_local() => None,
            Some(reading) => Some(reading),
            None => self.with_both_prefixes(after(digits, &[&self.plan.international_prefix])?),
        }
    }

    /// Some trunks add the own country code, and leave the national prefix 0 after it: `49 030555012`.
    fn with_both_prefixes(self, digits: &str) -> Option<Reading> {
        let national = digits.strip_prefix(self.country.code)?;
        if !national.starts_with('0') || !self.is_subscriber(national) {
            return None;
        }
        self.national(national).filter(Reading::is_usual)
    }

    /// Each number once, in the order of [`CALLER_FORMS`].
    pub fn readings_in_any_form(self, digits: &str) -> Vec<Reading> {
        let mut readings: Vec<Reading> = Vec::new();
        for form in CALLER_FORMS {
            let Some(reading) = self.valid_in_form(digits, form) else { continue };
            if readings.iter().all(|earlier| earlier.global != reading.global) {
                readings.push(reading);
            }
        }
        if readings.is_empty() {
            // The number's range may be newer than the table of countries.
            readings.extend(self.in_national_form(digits));
        }
        readings
    }

    /// `None`: the digits are not valid in this form, or only by coincidence.
    pub fn valid_in_form(self, digits: &str, form: CallerNumbers) -> Option<Reading> {
        self.in_form(digits, form)
            .filter(|reading| reading.is_assigned() && !self.is_coincidence(digits, form, reading))
    }

    /// The second table of this module.
    fn is_coincidence(self, digits: &str, form: CallerNumbers, reading: &Reading) -> bool {
        match form {
            CallerNumbers::Unknown | CallerNumbers::National => false,
            CallerNumbers::WithOutsideLine => reading.is_local(),
            _ if digits.len() < WHOLE_DIGITS_MIN => true,
            CallerNumbers::WithoutPlus => self.whole(digits).is_some_and(|whole| whole.is_usual()),
            CallerNumbers::WithoutNationalPrefix => {
                reading.is_long || self.e164(digits).is_some_and(|own| own.is_usual() && !own.is_abroad)
            }
        }
    }
}

fn only(mut readings: Vec<Reading>) -> Option<Reading> {
    if readings.len() == 1 { readings.pop() } else { None }
}
