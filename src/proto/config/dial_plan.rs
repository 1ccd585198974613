//! `[dial_plan]`: how numbers are written on the Lync side and on the phone system's side.

use std::path::PathBuf;

use super::reader::settings;
use super::value::choice;

/// Most rules in a file.
pub const DIAL_RULES_MAX: usize = 1_000;

settings! {
    /// Number translation. Lync writes numbers as +498912345, a phone system usually expects 0 089 12345 or an
    /// extension. Without country_code, numbers are not changed. `lyncpin dial-plan test +498912345` shows the
    /// result and its rule.
    pub struct DialPlan {
        /// Country code of the site, without +: "49", "1".
        country_code: Option<String> = None;
        /// Area code of the site, as written after the country code: "89". For calls that the phone system
        /// reports without an area code.
        area_code: Option<String> = None;
        /// Whether numbers of the own area are dialled without the area code.
        short_local_calls: bool = false;
        /// Access code for an outside line, dialled before every outside number: "0", "9".
        outside_line: Option<String> = None;
        /// Whether the phone system reports callers with the access code in front.
        callers_have_outside_line: bool = false;
        /// Prefix for another area of the country, or "none". By default that of the country: 0, in North America 1.
        national_prefix: Option<String> = None;
        /// Prefix for another country. By default that of the country: 00, in North America 011.
        international_prefix: Option<String> = None;
        /// The company's number without extension: "+4989123". The digits after it are dialled as an extension.
        company_number: Option<String> = None;
        /// Digits of an extension.
        extension_digits: usize = 4, 1 to 10;
        /// Address-book rules of the Lync pool, unchanged: Company_Phone_Number_Normalization_Rules.txt.
        address_book_rules: Option<PathBuf> = None;
        rule: Vec<DialRule> = Vec::new();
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
    /// A rule for numbers that the settings above do not cover. The first rule that matches the whole number applies.
    pub struct DialRule {
        /// dialled: from Lync to the phone system; shown: from the phone system to Lync.
        direction: Direction = Direction::Dialled;
        /// Only for this [[cti]] link, or for this phone system of [[trunk.peers]].
        link: Option<String> = None;
        /// A regular expression for the whole number: '\+4989(\d+)'.
        pattern: String;
        /// The translated number. $1 is the first group: '0$1'.
        translation: String;
    }
}
