//! The number that some digits reach in the public network of the site's country.
//!
//! | digits in Munich | kind | function |
//! |---|---|---|
//! | `0041445550123` | international | [`Site::whole`] |
//! | `030555012` | national | [`Site::whole`] |
//! | `7654321` | local | [`Site::local`] |
//! | `112`, `116117`, `*72` | a service number or a code | none: it has no E.164 form |
//!
//! Each function reads one form. `reading.rs` and `typed.rs` decide which forms apply.

use super::country::{Country, Fit};
use super::{By, DialPlan, argentina};

/// Without a prefix, a number of up to this many digits may be a service number or an internal one.
pub(super) const SHORT_DIGITS_MAX: usize = 6;
/// Assumed for a site that has not entered its area code.
const AREA_DIGITS_MIN: usize = 2;

/// A dial plan with a known country.
#[derive(Clone, Copy)]
pub(super) struct Site<'p> {
    pub plan: &'p DialPlan,
    pub country: &'static Country,
}

/// One outside number that some digits may mean.
pub(super) struct Reading {
    /// In E.164. `None`: it is a local number, and the site has not entered its area code.
    pub global: Option<String>,
    pub by: By,
    pub fit: Fit,
    pub is_abroad: bool,
    /// It is longer than most numbers of its country.
    pub is_long: bool,
}

impl Reading {
    /// `None`: no number of the country has this length.
    pub fn new(country: &Country, national: &str, by: By) -> Option<Self> {
        let mobile = if by == By::InternationalCall { None } else { argentina::mobile_from_dialled(country, national) };
        let national = mobile.as_deref().unwrap_or(national);
        let fit = country.fit(national);
        if fit == Fit::Impossible {
            return None;
        }
        let is_long = national.len() > *country.usual_lengths.end();
        Some(Self { global: Some(["+", country.code, national].concat()), by, fit, is_abroad: false, is_long })
    }

    pub fn is_assigned(&self) -> bool {
        self.fit >= Fit::Assigned
    }

    pub fn is_usual(&self) -> bool {
        self.fit == Fit::Usual
    }

    pub fn is_local(&self) -> bool {
        self.by == By::LocalCall
    }

    /// Where lengths vary, almost any digits are such a number, so it is no evidence of their form.
    pub fn is_long_local(&self) -> bool {
        self.is_local() && self.is_long
    }
}

impl Site<'_> {
    /// Whether a reading of dialled digits counts beside another one: it is valid, and no unusually long local number.
    pub fn is_plausible(self, reading: &Reading) -> bool {
        reading.is_assigned() && (!reading.is_long_local() || self.plan.settings.short_local_calls)
    }

    /// Digits as a phone dials them: the outside line, and then a [public](Self::public) number.
    pub fn at_phone(self, digits: &str) -> Option<Reading> {
        self.public(digits.strip_prefix(self.plan.outside_line())?)
    }

    /// Digits as the public network takes them: a whole number or a local one.
    pub fn public(self, digits: &str) -> Option<Reading> {
        if let Some(whole) = self.whole(digits) {
            return Some(whole);
        }
        let local = self.local(digits);
        if self.plan.international_prefix.is_empty()
            && digits.len() > SHORT_DIGITS_MAX
            && local.as_ref().is_none_or(Reading::is_long_local)
        {
            return self.e164(digits).or(local);
        }
        if local.is_none() && self.lacks_area_code(digits) {
            return Some(Reading {
                global: None,
                by: By::LocalCall,
                fit: Fit::Usual,
                is_abroad: false,
                is_long: false,
            });
        }
        local
    }

    /// A number that means the same in the whole country.
    pub fn whole(self, digits: &str) -> Option<Reading> {
        if !self.is_subscriber(digits) {
            return None;
        }
        let prefixed = self.international(digits).or_else(|| self.national(digits));
        if prefixed.as_ref().is_some_and(Reading::is_assigned) {
            return prefixed;
        }
        let needs_no_prefix = self.plan.national_prefix.is_empty() || self.country.may_lack_prefix(digits);
        if needs_no_prefix
            && let Some(plain) = Reading::new(self.country, digits, By::NationalCall)
            && (plain.is_usual() || (plain.is_assigned() && digits.len() > SHORT_DIGITS_MAX))
        {
            return Some(plain);
        }
        prefixed
    }

    /// Digits with the international prefix.
    pub fn international(self, digits: &str) -> Option<Reading> {
        self.e164(after(digits, &[&self.plan.international_prefix, self.country.international_prefix])?)
    }

    /// Digits that begin with a country code.
    pub fn e164(self, digits: &str) -> Option<Reading> {
        if !self.is_subscriber(digits) {
            return None;
        }
        let (country, national) = Country::split(digits)?;
        let reading = Reading::new(country, national, By::InternationalCall)?;
        Some(Reading { is_abroad: country.code != self.country.code, ..reading })
    }

    /// Digits with the national prefix.
    pub fn national(self, digits: &str) -> Option<Reading> {
        let national = after(digits, &[&self.plan.national_prefix, self.country.national_prefix])?;
        let reading = Reading::new(self.country, national, By::NationalCall)?;
        let is_short = self.country.never_has_prefix(national) && national.len() <= SHORT_DIGITS_MAX;
        // India has a few numbers that begin with 00, but `000 33…` is the outside line and France.
        let is_abroad = self.international(national).is_some_and(|abroad| abroad.is_assigned());
        if !reading.is_usual() && (is_short || is_abroad || self.country.is_service(national)) {
            return None;
        }
        Some(reading)
    }

    /// A number of the site's own area, without the area code.
    pub fn local(self, digits: &str) -> Option<Reading> {
        let area = self.plan.settings.area_code.as_deref()?;
        if !self.is_local_form(digits) {
            return None;
        }
        Reading::new(self.country, &[area, digits].concat(), By::LocalCall).filter(Reading::is_assigned)
    }

    /// Whether the digits may be a local number that the site's settings cannot complete.
    pub fn lacks_area_code(self, digits: &str) -> bool {
        let is_short_enough = digits.len() + AREA_DIGITS_MIN <= *self.country.usual_lengths.end();
        if self.plan.settings.area_code.is_none() && is_short_enough && self.is_local_form(digits) {
            return true;
        }
        self.plan.national_prefix.is_empty() && self.is_subscriber(digits) && self.country.fit(digits) == Fit::Assigned
    }

    /// Whether the public network takes these digits for a number of the own area.
    pub fn is_local_form(self, digits: &str) -> bool {
        let plan = self.plan;
        let has_areas = !plan.national_prefix.is_empty() || plan.settings.short_local_calls;
        let has_prefix = after(digits, &["0", &plan.national_prefix, &plan.international_prefix]).is_some();
        has_areas && !has_prefix && self.is_subscriber(digits) && !self.country.begins_with_emergency(digits)
    }

    /// Whether the digits are neither a code nor a service number.
    pub fn is_subscriber(self, digits: &str) -> bool {
        !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()) && !self.country.is_service(digits)
    }

    /// With or without the outside line.
    pub fn is_service(self, digits: &str) -> bool {
        self.country.is_service(digits) || self.is_service_after_outside_line(digits)
    }

    /// Whether an exchange connects these digits to a service or to the emergency service.
    pub fn reaches_service(self, digits: &str) -> bool {
        self.is_service(digits) || self.begins_with_emergency(digits)
    }

    pub fn is_service_after_outside_line(self, digits: &str) -> bool {
        self.after_outside_line(digits).is_some_and(|rest| self.country.is_service(rest))
    }

    /// With or without the outside line.
    pub fn begins_with_emergency(self, digits: &str) -> bool {
        self.country.begins_with_emergency(digits)
            || self.after_outside_line(digits).is_some_and(|rest| self.country.begins_with_emergency(rest))
    }

    /// `None`: the digits lack the outside line, or the site has none.
    pub fn after_outside_line(self, digits: &str) -> Option<&str> {
        after(digits, &[self.plan.outside_line()])
    }
}

/// The digits after the first of these prefixes that they have. An empty prefix is none.
pub(super) fn after<'d>(digits: &'d str, prefixes: &[&str]) -> Option<&'d str> {
    prefixes.iter().filter(|prefix| !prefix.is_empty()).find_map(|prefix| digits.strip_prefix(*prefix))
}
