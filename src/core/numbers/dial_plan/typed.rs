//! Reads a number that a person or a program wants to call.
//!
//! Digits have up to two readings: as at a phone, with the outside line, and as written on a letterhead, without it. In
//! Munich, with the outside line 0:
//!
//! | text | person | hyperlink, or `"without_outside_line"` | `"as_dialled"` | Lync |
//! |---|---|---|---|---|
//! | `030555012` | chooses | Berlin | Munich | Munich |
//! | `030 555012` | Berlin | Berlin | Munich | Berlin |
//! | `0 30555012` | Munich | Berlin | Munich | Munich |
//! | `0041445550123` | chooses | Zurich | +49 4144… | +49 4144… |
//! | `0041 44 5550123` | chooses | Zurich | +49 4144… | Zurich |
//! | `765 4321` | Munich | Munich | unchanged | unchanged |
//! | `89 7654321` | chooses | a person chooses; a program is refused | unchanged | unchanged |
//!
//! If a number abroad has neither a plus nor the international prefix, a person must confirm it. A program with `"unknown"`
//! gets Lync's reading, and is refused if a person would be asked: see `number.rs`.
//!
//! The quoted words are those of `program_numbers`. An E.164 number, an extension, a code, a service number, and digits
//! that match a rule of the site have one reading for all. `italy.rs` has the only exception.

use lyncpin_config::{CallerNumbers, Direction, ProgramNumbers};

use super::country::Country;
use super::network::{Reading, SHORT_DIGITS_MAX, Site};
use super::{By, DialPlan, brazil, italy};
use crate::numbers::tel::{Tel, is_invisible, unescape};

/// Shorter digits are an everyday local number, whichever digits they begin with.
const WITH_OWN_CODE_DIGITS_MIN: usize = 9;

/// Who has written a text: the columns of the table above.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Writer {
    Person,
    Hyperlink,
    Program(ProgramNumbers),
}

impl Writer {
    /// A client of a session, or a peer of the trunk.
    pub const LYNC: Self = Self::Program(ProgramNumbers::Unknown);
}

/// What the blanks of a text show about the outside line.
enum Spelling {
    /// `0 7654321`, or a dial string of Lync.
    AsAtPhone,
    /// `030 555012`, with its first group.
    Grouped(String),
    Plain,
}

/// Digits that may be an outside number.
struct Typed<'t> {
    site: Site<'t>,
    tel: &'t Tel,
    spelling: Spelling,
}

impl DialPlan {
    /// The numbers that a text may mean, each ready for [`Self::digits_for`]. `tel` is the parsed `text`. The list is
    /// empty if the digits would reach a party that the writer cannot mean, such as the emergency service.
    pub(crate) fn typed_readings(&self, tel: &Tel, text: &str, writer: Writer, link: &str) -> Vec<Tel> {
        let mut readings = self.readings_at_site(tel, text, writer, link);
        if writer == Writer::LYNC {
            return readings;
        }
        if let Some(mobile) = italy::mobile_reading(self, tel, &unescape(text)) {
            match writer {
                Writer::Person | Writer::Hyperlink => readings.push(mobile),
                // A program cannot choose.
                Writer::Program(_) => readings.clear(),
            }
        }
        readings
    }

    /// Reads `030 555012 #22`. `digits` stand before the first `*` or `#`. If the PBX needs other digits for that number,
    /// a final `#` is dropped. Any other keys are refused then, because they may be an extension, a PIN or a code.
    fn readings_before_keys(&self, tel: &Tel, digits: &str, text: &str, writer: Writer, link: &str) -> Vec<Tel> {
        let number = Tel { number: digits.to_owned(), ..tel.clone() };
        let text = unescape(text);
        let readings = self.readings_at_site(&number, text.split(['*', '#']).next().unwrap_or_default(), writer, link);
        if readings == [number] {
            return vec![tel.clone()];
        }
        if tel.number.strip_suffix('#') == Some(digits) { readings } else { Vec::new() }
    }

    fn readings_at_site(&self, tel: &Tel, text: &str, writer: Writer, link: &str) -> Vec<Tel> {
        let Some(site) = self.site() else { return vec![tel.clone()] };
        if tel.is_global() || self.by_rules(&self.rules, tel, Direction::Dialled, link, By::Rule).is_some() {
            return vec![tel.clone()];
        }
        // A number with a context was written by Lync or by Lyncpin, even if a person or a script sends it.
        let writer = if tel.phone_context.is_some() { Writer::LYNC } else { writer };
        if writer != Writer::LYNC
            && let Some((digits, _)) = tel.number.split_once(['*', '#'])
            && digits.len() > SHORT_DIGITS_MAX
        {
            return self.readings_before_keys(tel, digits, text, writer, link);
        }
        if self.is_internal(&tel.number) || site.is_service(&tel.number) {
            return vec![tel.clone()];
        }

        let typed = Typed { site, tel, spelling: Spelling::new(tel, text, self.outside_line()) };
        match writer {
            Writer::Person if typed.is_repeated_emergency() => typed.in_emergency(),
            Writer::Person => typed.without_false_emergency(typed.with_any_carrier(typed.by_person())),
            Writer::Hyperlink => typed.without_false_emergency(typed.with_any_carrier(typed.in_hyperlink())),
            Writer::Program(ProgramNumbers::AsDialled) => typed.unchanged(),
            Writer::Program(ProgramNumbers::WithoutOutsideLine) => typed.by_program_without_line(),
            Writer::Program(ProgramNumbers::Unknown) => typed.by_lync(),
        }
    }
}

impl Typed<'_> {
    fn by_person(&self) -> Vec<Tel> {
        if self.is_short() {
            return self.unchanged();
        }
        let digits = self.tel.number.as_str();
        let mut written = Vec::from_iter(self.site.whole(digits).filter(Reading::is_assigned));
        // Without a prefix and without blanks, the digits may be a number of another office.
        if written.is_empty() && matches!(self.spelling, Spelling::Grouped(_)) {
            written = self.site.written_readings(digits);
            written.retain(Reading::is_usual);
        }
        if let [only] = written.as_slice() {
            written.extend(self.rival_with_own_code(only));
        }
        let Some(first) = written.first() else { return self.unchanged() };
        let mut numbers = self.numbers(&written);
        let Some(at_phone) = self.site.at_phone(digits).filter(Reading::is_assigned) else { return numbers };
        let is_only_written = match &self.spelling {
            Spelling::AsAtPhone => return self.unchanged(),
            Spelling::Grouped(_) if first.is_abroad => false,
            Spelling::Grouped(group) => first.is_usual() && (at_phone.is_local() || self.is_country_code(group)),
            Spelling::Plain => false,
        };
        let is_another = written.iter().all(|reading| reading.global != at_phone.global);
        if !is_only_written && is_another && self.site.is_plausible(&at_phone) {
            numbers.push(self.tel.clone());
        }
        numbers
    }

    /// Digits that begin with the site's own area code or country code may have lost the prefix before it. That counts
    /// if they are otherwise a local number, as `89 7654321` is in Munich, or an unusually long one.
    fn rival_with_own_code(&self, reading: &Reading) -> Option<Reading> {
        let (site, digits) = (self.site, self.tel.number.as_str());
        if (!reading.is_local() && !reading.is_long) || digits.len() < WITH_OWN_CODE_DIGITS_MIN {
            return None;
        }
        let rival = match &self.spelling {
            Spelling::Grouped(group) if site.plan.settings.area_code.as_ref() == Some(group) => {
                site.in_form(digits, CallerNumbers::WithoutNationalPrefix)?
            }
            _ => site.e164(digits)?,
        };
        let is_another = rival.is_assigned() && !rival.is_abroad && rival.global != reading.global;
        is_another.then_some(rival)
    }

    /// Adds the number that is written with a Brazilian carrier code, and without the outside line.
    fn with_any_carrier(&self, mut numbers: Vec<Tel>) -> Vec<Tel> {
        let (site, digits) = (self.site, self.tel.number.as_str());
        let Some(written) = brazil::with_any_carrier(site, digits) else { return numbers };
        if site.plan.outside_line().is_empty() {
            return numbers;
        }
        let is_valid_at_phone = site.at_phone(digits).is_some_and(|reading| reading.is_assigned())
            || site.after_outside_line(digits).is_some_and(|rest| brazil::with_any_carrier(site, rest).is_some());
        if !is_valid_at_phone {
            numbers.retain(|number| number != self.tel);
        }
        numbers.insert(0, self.number(&written));
        numbers
    }

    /// Whether a person in panic may have repeated an emergency number or its keys: `911911911`, `1122222`, `112110112`.
    fn is_repeated_emergency(&self) -> bool {
        let (site, digits) = (self.site, self.tel.number.as_str());
        if !site.begins_with_emergency(digits) {
            return false;
        }
        site.country.repeats_emergency(digits)
            || site.after_outside_line(digits).is_some_and(|rest| site.country.repeats_emergency(rest))
            || digits.chars().all(|key| site.country.is_emergency_key(key) || site.plan.outside_line().contains(key))
    }

    /// The PBX gets the digits as from a desk phone, unless they are a subscriber's number, as `011 2112112` is in Turin.
    fn in_emergency(&self) -> Vec<Tel> {
        // North America has no area code 911, but the table of countries is too coarse to show that.
        let is_subscriber = self.site.country.code != "1"
            && self.site.public(&self.tel.number).is_some_and(|reading| reading.is_assigned());
        if is_subscriber { self.by_person() } else { self.unchanged() }
    }

    fn in_hyperlink(&self) -> Vec<Tel> {
        let mut written = self.site.written_readings(&self.tel.number);
        written.retain(|reading| !self.may_be_internal(reading));
        if let [only] = written.as_slice() {
            written.extend(self.rival_with_own_code(only));
        }
        if written.is_empty() { self.unchanged() } else { self.numbers(&written) }
    }

    /// An exchange connects `112 345678` to the emergency service, so such digits are dialled only if they are a number.
    /// Short ones, such as `9111` or `112112`, may be typed in an emergency, and always pass.
    fn without_false_emergency(&self, mut numbers: Vec<Tel>) -> Vec<Tel> {
        let (site, digits) = (self.site, self.tel.number.as_str());
        let is_long = site.after_outside_line(digits).unwrap_or(digits).len() > SHORT_DIGITS_MAX;
        if is_long && site.begins_with_emergency(digits) && site.at_phone(digits).is_none() {
            numbers.retain(|number| number != self.tel);
        }
        numbers
    }

    fn by_program_without_line(&self) -> Vec<Tel> {
        match self.site.public(&self.tel.number) {
            Some(reading) if self.may_be_internal(&reading) => self.unchanged(),
            // Such digits have probably lost a plus or a zero, and a program cannot choose.
            Some(reading) if reading.is_long_local() || self.rival_with_own_code(&reading).is_some() => Vec::new(),
            Some(reading) => self.numbers(&[reading]),
            // The PBX would take the first digit for the outside line.
            None if self.site.after_outside_line(&self.tel.number).is_some() => Vec::new(),
            None => self.unchanged(),
        }
    }

    /// Lync cannot be asked, and its users rely on this choice. So it must not change.
    fn by_lync(&self) -> Vec<Tel> {
        let (site, digits) = (self.site, self.tel.number.as_str());
        if self.is_short() || site.plan.outside_line().is_empty() {
            return self.unchanged();
        }
        let Some(written) = site.whole(digits).filter(Reading::is_assigned) else { return self.unchanged() };
        let is_written = match site.at_phone(digits) {
            Some(at_phone) if at_phone.is_assigned() && !site.is_marked_as_outside(self.tel) => {
                let fits_better = written.fit > at_phone.fit;
                let is_international = written.by == By::InternationalCall;
                match &self.spelling {
                    Spelling::AsAtPhone => false,
                    Spelling::Grouped(group) if is_international && self.is_country_code(group) => true,
                    _ if is_international => fits_better && !written.is_abroad,
                    Spelling::Grouped(_) => fits_better || at_phone.is_local(),
                    Spelling::Plain => fits_better && at_phone.is_local() && !site.plan.settings.short_local_calls,
                }
            }
            _ => true,
        };
        if is_written { vec![self.number(&written)] } else { self.unchanged() }
    }

    fn unchanged(&self) -> Vec<Tel> {
        vec![self.tel.clone()]
    }

    /// A reading that the digits reach as they are keeps these digits, unless they begin like an emergency number, as
    /// `0 11 2345 6789` in Delhi does.
    fn numbers(&self, readings: &[Reading]) -> Vec<Tel> {
        let reached = self.site.at_phone(&self.tel.number).and_then(|at_phone| at_phone.global);
        // Brazilians write an area code without the prefix and the carrier code, but must dial both.
        let needs_prefix = self.site.country.code == brazil::COUNTRY_CODE
            && (!self.site.plan.outside_line().is_empty() || self.site.plan.settings.national_prefix.is_some());
        let is_safe = !needs_prefix && !self.site.begins_with_emergency(&self.tel.number);
        let mut numbers = Vec::new();
        for reading in readings {
            let is_reached = reached.is_some() && reading.global == reached;
            numbers.push(if is_reached && is_safe { self.tel.clone() } else { self.number(reading) });
        }
        numbers
    }

    fn number(&self, reading: &Reading) -> Tel {
        match &reading.global {
            Some(global) => Tel { number: global.clone(), phone_context: None, ..self.tel.clone() },
            None => Tel { phone_context: Some(self.site.outside_mark()), ..self.tel.clone() },
        }
    }

    fn is_short(&self) -> bool {
        self.tel.number.len() <= SHORT_DIGITS_MAX
    }

    fn may_be_internal(&self, reading: &Reading) -> bool {
        self.is_short() && (reading.is_local() || !reading.is_assigned())
    }

    /// Whether a group of digits is the international prefix, alone or with a country code.
    fn is_country_code(&self, group: &str) -> bool {
        let code = group.strip_prefix(self.site.plan.international_prefix.as_str());
        code.is_some_and(|code| code.is_empty() || Country::with_code(code).is_some())
    }
}

impl Spelling {
    fn new(tel: &Tel, text: &str, outside_line: &str) -> Self {
        if tel.phone_context.is_some() {
            return Self::AsAtPhone;
        }
        let number = text.split([';', '@']).next().unwrap_or_default();
        // The writer has not seen an invisible character, so it separates no groups.
        let visible = number.replace(is_invisible, "");
        let mut groups = visible.split(|c: char| !c.is_ascii_digit()).filter(|group| !group.is_empty());
        match (groups.next(), groups.count()) {
            // `(0)30555012` and `0 30 55 50 12` are national forms.
            (Some(first), 1) if first == outside_line && !number.contains('(') => Self::AsAtPhone,
            (Some(first), 1..) if first.len() > outside_line.len() => Self::Grouped(first.to_owned()),
            _ => Self::Plain,
        }
    }
}
