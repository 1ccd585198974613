//! `[dial_plan]`: how numbers are written on the Lync side and on the phone system's side.

use std::path::PathBuf;

use crate::diagnostic::Diagnostic;
use crate::reader::settings;
use crate::value::choice;
use crate::{Config, Cti};

/// Most rules in a file.
pub const DIAL_RULES_MAX: usize = 1_000;

settings! {
    /// Number translation. Lync writes numbers as +498912345, a phone system usually expects 0 089 12345 or an
    /// extension. Without country_code, numbers are not changed. `lyncpin dial-plan test +498912345` shows the
    /// result and its rule.
    pub struct DialPlan {
        /// Country code of the site, without +: "49", "1".
        country_code: Option<String> = None;
        /// Area code of the site: "89" or "089". For calls that the phone system
        /// reports without an area code.
        area_code: Option<String> = None;
        /// Whether numbers of the own area are dialled without the area code.
        short_local_calls: bool = false;
        /// Access code for an outside line, dialled before every outside number: "0", "9".
        outside_line: Option<String> = None;
        /// Whether the phone system reports callers with the access code in front. A stated caller_numbers replaces it.
        callers_have_outside_line: bool = false;
        /// Prefix for another area of the country, or "none". By default that of the country: 0, in North America 1.
        national_prefix: Option<String> = None;
        /// Prefix for another country. By default that of the country: 00, in North America 011. If each carrier has its
        /// own, as in Brazil, Korea or Singapore, calls abroad are refused until it is stated.
        international_prefix: Option<String> = None;
        /// The company's number without extension: "+4989123". The digits after it are dialled as an extension.
        company_number: Option<String> = None;
        /// Digits of an extension.
        extension_digits: usize = 4, 1 to 10;
        /// Address-book rules of the Lync pool, unchanged: Company_Phone_Number_Normalization_Rules.txt.
        address_book_rules: Option<PathBuf> = None;
        /// How the phone system reports a number that was dialled at a phone. While that is unknown, digits with
        /// two meanings are shown unchanged, and a click offers both. Asterisk needs no answer.
        called_numbers: CalledNumbers = CalledNumbers::Unknown;
        /// How the phone system reports a caller that has no plus. For +4930555012, national is 030555012,
        /// with_outside_line 0030555012, without_plus 4930555012, and without_national_prefix 30555012. While that is
        /// unknown, the national form applies if the digits are valid in it, and otherwise the other forms are tried.
        caller_numbers: CallerNumbers = CallerNumbers::Unknown;
        /// How a CRM or a script writes a number that has no plus: as it is dialled at a phone, or without the outside
        /// line. While that is unknown, a number with two readings is refused.
        program_numbers: ProgramNumbers = ProgramNumbers::Unknown;
        /// Whether phones reach national and international numbers also without the outside line.
        outside_line_is_optional: bool = false;
        rule: Vec<DialRule> = Vec::new();
    }
}

choice! {
    /// The form in which a phone system reports an outside caller.
    pub enum CallerNumbers {
        Unknown = "unknown",
        National = "national",
        WithOutsideLine = "with_outside_line",
        WithoutPlus = "without_plus",
        WithoutNationalPrefix = "without_national_prefix",
    }
}

choice! {
    /// The form in which programs write the numbers that they dial.
    pub enum ProgramNumbers {
        Unknown = "unknown",
        AsDialled = "as_dialled",
        WithoutOutsideLine = "without_outside_line",
    }
}

choice! {
    /// The form in which a phone system reports the called party of an outgoing call.
    pub enum CalledNumbers {
        Unknown = "unknown",
        AsDialled = "as_dialled",
        WithoutOutsideLine = "without_outside_line",
    }
}

choice! {
    /// The direction of a translation.
    pub enum Direction {
        Dialled = "dialled",
        Shown = "shown",
    }
}

settings! {
    /// A rule for numbers that the settings above do not cover. The first rule that matches the entire number applies.
    pub struct DialRule {
        /// dialled: from Lync to the phone system; shown: from the phone system to Lync.
        direction: Direction = Direction::Dialled;
        /// Only for this [[cti]] link, or for this phone system of [[trunk.peers]].
        link: Option<String> = None;
        /// A regular expression for the entire number: '\+4989(\d+)'.
        pattern: String;
        /// The translated number. $1 is the first group: '0$1'.
        translation: String;
    }
}

impl Config {
    /// `None`: the link's driver follows whole calls, so it sees all digits as they are dialled.
    pub fn called_numbers(&self, link: &Cti) -> Option<CalledNumbers> {
        let callers_have_outside_line = match self.dial_plan.caller_numbers {
            CallerNumbers::Unknown => self.dial_plan.callers_have_outside_line,
            stated => stated == CallerNumbers::WithOutsideLine,
        };
        let form = match self.dial_plan.called_numbers {
            // Such a phone system reports numbers so that they can be dialled.
            CalledNumbers::Unknown if callers_have_outside_line => CalledNumbers::AsDialled,
            stated => stated,
        };
        (!link.has_whole_calls()).then_some(form)
    }
}

/// Only the outside line 0 makes everyday numbers uncertain, because most countries' prefixes begin with it.
pub(super) fn check(config: &Config, found: &mut Vec<Diagnostic>) {
    let is_unknown = |link| config.called_numbers(link) == Some(CalledNumbers::Unknown);
    if config.dial_plan.outside_line.as_deref() == Some("0") && config.cti.iter().any(is_unknown) {
        found.push(
            Diagnostic::warning("called_numbers", "dial_plan.called_numbers")
                .allowed(
                    "it is unknown whether called numbers have the outside line, so some recent calls are uncertain",
                )
                .remedy("state how the phone system reports them: see docs/phone-systems/dial-plan.md#called-numbers"),
        );
    }
}
