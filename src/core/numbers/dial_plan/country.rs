//! libphonenumber's knowledge of each country: prefixes, lengths, and service numbers.
//!
//! `.ci/countries.py` generates the table. The crates of that library have no service numbers, and they compile regular
//! expressions at a country's first call, on the thread of a session.

use std::ops::RangeInclusive;
use std::sync::{LazyLock, OnceLock};

use super::network::after;

/// By country code, in the order of texts. A line is read when its country is first needed.
static TABLE: LazyLock<Vec<Line>> = LazyLock::new(|| {
    let lines = include_str!("countries.txt").lines().filter_map(|line| line.split_once('|'));
    lines.map(|(code, columns)| Line { code, columns, country: OnceLock::new() }).collect()
});

/// One country code's line in the table. Its columns are parsed on first use.
struct Line {
    code: &'static str,
    columns: &'static str,
    country: OnceLock<Country>,
}

/// The countries that share a country code. A *national number* is the part after that code.
#[derive(Debug)]
pub(super) struct Country {
    pub code: &'static str,
    region: Option<&'static str>,
    /// 00 if each carrier has its own, because many providers write that in a caller ID.
    pub international_prefix: &'static str,
    has_prefix_for_each_carrier: bool,
    pub national_prefix: &'static str,
    /// The national number of a fixed line.
    pub example: &'static str,
    /// The lengths between those of the examples for a fixed line and a mobile phone.
    pub usual_lengths: RangeInclusive<usize>,
    emergency: Vec<&'static str>,
    assigned: Ranges,
    prefix_is_optional: Ranges,
    prefix_is_wrong: Ranges,
    services: Ranges,
}

/// How well a national number fits its country, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fit {
    Impossible,
    /// Other numbers have this length. Its range may be newer than the table.
    Possible,
    /// Numbers with these first digits have this length.
    Assigned,
    /// It is assigned, and as long as most subscribers' numbers.
    Usual,
}

/// A set of numbers, by their first digits and their lengths.
#[derive(Debug)]
struct Ranges(Vec<Range>);

/// The numbers of certain lengths whose leading digits are from `first` to `last`, inclusive.
#[derive(Debug)]
struct Range {
    first: &'static str,
    last: &'static str,
    /// A bit for each length.
    lengths: u32,
}

/// Each country code with its regions (ISO 3166), of which the main one is first.
pub fn countries() -> impl Iterator<Item = (&'static str, Vec<&'static str>)> {
    let regions = |line: &Line| line.columns.split('|').next().unwrap_or_default().split_whitespace().collect();
    TABLE.iter().filter(|line| !line.columns.starts_with('|')).map(move |line| (line.code, regions(line)))
}

/// Whether a site with this country code must state its international prefix. In Singapore, `0081 3…` is the prefix 008
/// of one carrier, and a number in North America.
pub fn has_prefix_for_each_carrier(country_code: &str) -> bool {
    Country::with_code(country_code).is_some_and(|country| country.has_prefix_for_each_carrier)
}

/// The main region (ISO 3166) of an E.164 number's country code. A service such as +800 has none.
pub fn region_of(number: &str) -> Option<&'static str> {
    Country::split(number.strip_prefix('+')?)?.0.region
}

/// The E.164 form of a global number with a prefix that does not belong in it: `+41 044…`, `+0041 44…`, `+52 1 55…`,
/// `+39 39 02…`. `None`: the number is assigned as it is, or is not assigned without the prefix either.
pub(super) fn without_stray_prefix(number: &str) -> Option<String> {
    let digits = number.strip_prefix('+')?;
    let (country, mut national) = Country::split(digits.trim_prefix("00"))?;
    if country.fit(national) < Fit::Assigned {
        // Mexico's mobile numbers had a 1 until 2019, and many address books still have it.
        let prefix = if country.code == "52" { "1" } else { country.national_prefix };
        national = after(national, &[prefix, country.code])?;
    }
    let global = ["+", country.code, national].concat();
    (global != number && country.fit(national) >= Fit::Assigned).then_some(global)
}

/// Whether the digits of `rest` are a national number only with a zero before them, as mobiles in Côte d'Ivoire are.
pub fn needs_leading_zero(country_code: &str, rest: &str) -> bool {
    let Some(country) = Country::with_code(country_code) else { return false };
    let digits: String = rest.chars().filter(char::is_ascii_digit).collect();
    country.fit(&digits) < Fit::Assigned && country.fit(&format!("0{digits}")) == Fit::Usual
}

/// Whether the country of a global number, such as `+14255550101`, has numbers of this length.
pub fn has_possible_length(number: &str) -> bool {
    let parts = Country::split(number.trim_start_matches('+'));
    parts.is_some_and(|(country, national)| country.fit(national) >= Fit::Possible)
}

impl Country {
    pub fn with_code(code: &str) -> Option<&'static Self> {
        let line = &TABLE[TABLE.binary_search_by_key(&code, |line| line.code).ok()?];
        Some(line.country.get_or_init(|| Self::read(line.code, line.columns)))
    }

    /// Splits the digits of a global number into its country and its national number.
    pub fn split(digits: &str) -> Option<(&'static Self, &str)> {
        (1..=3).find_map(|length| {
            let (code, national) = digits.split_at_checked(length)?;
            Some((Self::with_code(code)?, national))
        })
    }

    fn read(code: &'static str, columns: &'static str) -> Self {
        let mut columns = columns.split('|');
        let mut next = || columns.next().expect("the table has all columns");
        let region = next().split_whitespace().next();
        let (international_prefix, national_prefix, examples) = (next(), next(), next());
        let lengths = || examples.split(' ').map(str::len);
        Self {
            code,
            region,
            international_prefix: if international_prefix.is_empty() { "00" } else { international_prefix },
            has_prefix_for_each_carrier: international_prefix.is_empty(),
            national_prefix,
            example: examples.split(' ').next().unwrap_or_default(),
            usual_lengths: lengths().min().unwrap_or_default()..=lengths().max().unwrap_or_default(),
            emergency: next().split_whitespace().collect(),
            assigned: Ranges::read(next()),
            prefix_is_optional: Ranges::read(next()),
            prefix_is_wrong: Ranges::read(next()),
            services: Ranges::read(next()),
        }
    }

    pub fn fit(&self, national: &str) -> Fit {
        if !self.assigned.contains(national) {
            let is_possible = !national.starts_with('0') && self.assigned.of_length(national).next().is_some();
            if is_possible { Fit::Possible } else { Fit::Impossible }
        } else if self.usual_lengths.contains(&national.len()) {
            Fit::Usual
        } else {
            Fit::Assigned
        }
    }

    /// Whether people write this national number without the national prefix, as all do in North America.
    pub fn may_lack_prefix(&self, national: &str) -> bool {
        self.prefix_is_optional.contains(national) || self.never_has_prefix(national)
    }

    /// Whether the national prefix must not be dialled, as before Australia's 1300.
    pub fn never_has_prefix(&self, national: &str) -> bool {
        self.prefix_is_wrong.contains(national)
    }

    /// The beginning of a national number, without a national prefix before it. An 8 stays, because area codes begin
    /// with it too, as Saint Petersburg's 812 does.
    pub fn without_national_prefix<'d>(&self, digits: &'d str) -> &'d str {
        let is_never_area_code = self.national_prefix.starts_with('0') || self.code == "1";
        if is_never_area_code { digits.trim_prefix(self.national_prefix) } else { digits }
    }

    /// Whether this is a short number such as 116117. Emergency numbers are among them.
    pub fn is_service(&self, digits: &str) -> bool {
        self.services.contains(digits)
    }

    pub fn is_emergency(&self, digits: &str) -> bool {
        self.emergency.contains(&digits)
    }

    /// Whether one of the emergency numbers has this digit.
    pub fn is_emergency_key(&self, key: char) -> bool {
        self.emergency.iter().any(|emergency| emergency.contains(key))
    }

    /// Whether the digits begin with the same emergency number twice.
    pub fn repeats_emergency(&self, digits: &str) -> bool {
        self.emergency.iter().any(|emergency| digits.starts_with(&emergency.repeat(2)))
    }

    /// An exchange connects an emergency call without waiting for further digits.
    pub fn begins_with_emergency(&self, digits: &str) -> bool {
        self.emergency.iter().any(|emergency| digits.starts_with(emergency))
    }
}

impl Ranges {
    /// Reads `13:7,10 20-29:6-15`.
    fn read(column: &'static str) -> Self {
        let ends = |run: &'static str| run.split_once('-').unwrap_or((run, run));
        let length = |text: &str| text.parse::<u32>().expect("the table has lengths here");
        let range = |(digits, lengths): (&'static str, &'static str)| {
            let (first, last) = ends(digits);
            let lengths = lengths.split(',').map(ends).flat_map(|(least, most)| length(least)..=length(most));
            Range { first, last, lengths: lengths.fold(0, |bits, length| bits | (1 << length)) }
        };
        Self(column.split(' ').filter_map(|range| range.split_once(':')).map(range).collect())
    }

    fn of_length(&self, number: &str) -> impl Iterator<Item = &Range> {
        let bit = u32::try_from(number.len()).ok().and_then(|length| 1_u32.checked_shl(length)).unwrap_or_default();
        self.0.iter().filter(move |range| range.lengths & bit != 0)
    }

    fn contains(&self, number: &str) -> bool {
        let has_it = |range: &Range| {
            number.get(..range.first.len()).is_some_and(|start| range.first <= start && start <= range.last)
        };
        self.of_length(number).any(has_it)
    }
}
