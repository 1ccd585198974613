//! Number translation between Lync (`+498912345`) and a phone system (`0 089 12345`, `2345`).
//!
//! The configured rules apply first, then the Lync pool's address-book rules, then country, area and access code.
//! A number that is not certain stays unchanged.

mod argentina;
mod brazil;
mod certainty;
mod country;
mod forms;
mod italy;
mod network;
mod reading;
#[cfg(test)]
pub(crate) mod tests;
mod translation;
mod typed;

use std::collections::BTreeMap;
use std::fmt;

use fancy_regex::{Regex, RegexBuilder};
use lyncpin_config::{CallerNumbers, Direction};

use self::country::{Country, Fit, without_stray_prefix};
pub use self::country::{countries, has_possible_length, has_prefix_for_each_carrier};
pub(crate) use self::country::{needs_leading_zero, region_of};
pub use self::forms::CallerFit;
pub(crate) use self::italy::{is_only_italian_mobile, mobile_reading as italian_mobile_reading};
use self::network::{Site, after};
pub use self::reading::CALLER_FORMS;
use self::translation::Translation;
pub(crate) use self::typed::Writer;
pub use super::party::is_uncertain;
use super::tel::Tel;

/// Steps a regular expression may take over one number; a rule that needs more does not match.
const BACKTRACK_MAX: usize = 10_000;

/// The emergency numbers of a site without a country (3GPP TS 22.101 §10.1.1).
const EMERGENCY_ANYWHERE: [&str; 2] = ["112", "911"];

/// Where the digits of a number come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// They were dialled as at a phone, so they have the outside line.
    Dialled,
    /// The phone system reports them for a call from one of its phones. It may have removed the outside line.
    Called,
    /// The phone system has them from a provider. `caller_numbers` states their form.
    Caller,
    /// A person has written them down, as in a contact. They have no outside line.
    Written,
    /// The far side has sent them during a call. They have no outside line, but may be in the provider's form.
    Renamed,
    /// A party has joined a call, or was handed on. It may have called, or have been called.
    Unknown,
}

/// One number of the site's country in each of its forms.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Example {
    pub global: String,
    /// The digits that the phone system gets for it.
    pub dialled: String,
    /// As the phone system reports it for a caller.
    pub reported: String,
}

/// How numbers are translated. The default changes nothing.
#[derive(Clone, Debug, Default)]
pub struct DialPlan {
    settings: lyncpin_config::DialPlan,
    /// `None`: the site has no country code, or one that does not exist.
    country: Option<&'static Country>,
    international_prefix: String,
    national_prefix: String,
    rules: Vec<Rule>,
    address_book: Vec<Rule>,
    /// For each link whose driver does not see the dialled digits itself.
    called_numbers: BTreeMap<String, lyncpin_config::CalledNumbers>,
    /// The links whose callers keep failing to fit `caller_numbers`, each with the forms that they seem to have.
    doubted_callers: BTreeMap<String, Vec<CallerNumbers>>,
}

/// A regular expression for the whole number, and what the number becomes.
#[derive(Clone, Debug)]
pub struct Rule {
    /// Where an administrator finds it: position from 1 in the configuration, or line of the address-book file.
    pub place: usize,
    direction: Option<Direction>,
    link: Option<String>,
    pattern: Regex,
    translation: Translation,
}

/// The pattern is not a regular expression.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct BadPattern(pub String);

/// A translated number, and which setting produced it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Translated {
    pub number: String,
    pub by: By,
}

/// The rule or setting that has translated a number, if any.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum By {
    Unchanged,
    /// `[[dial_plan.rule]]`, counted from 1.
    Rule(usize),
    /// The address-book rule on this line.
    AddressBook(usize),
    CompanyNumber,
    LocalCall,
    NationalCall,
    InternationalCall,
}

impl fmt::Display for By {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unchanged => f.write_str("no setting applies"),
            Self::Rule(place) => write!(f, "[[dial_plan.rule]] number {place}"),
            Self::AddressBook(line) => write!(f, "address-book rule on line {line}"),
            Self::CompanyNumber => f.write_str("company_number: an extension"),
            Self::LocalCall => f.write_str("area_code: a local call"),
            Self::NationalCall => f.write_str("country_code: a call within the country"),
            Self::InternationalCall => f.write_str("international_prefix: a call to another country"),
        }
    }
}

impl Rule {
    /// A rule of the configuration; `place` counts from 1.
    pub fn new(place: usize, rule: &lyncpin_config::DialRule) -> Result<Self, BadPattern> {
        let made = Self::of(place, &rule.pattern, &rule.translation)?;
        Ok(Self { direction: Some(rule.direction), link: rule.link.clone(), ..made })
    }

    /// A pattern and translation as .NET and Lync's address book write them. The pattern must match the whole number.
    pub fn of(place: usize, pattern: &str, translation: &str) -> Result<Self, BadPattern> {
        let pattern = RegexBuilder::new(&format!("^(?:{pattern})$"))
            .backtrack_limit(BACKTRACK_MAX)
            .build()
            .map_err(|error| BadPattern(error.to_string()))?;
        Ok(Self { place, direction: None, link: None, translation: Translation::new(translation, &pattern), pattern })
    }

    /// The first `$name` of the translation for which the pattern has no group.
    pub fn unknown_group(&self) -> Option<&str> {
        self.translation.unknown.as_deref()
    }

    fn applies(&self, direction: Direction, link: &str) -> bool {
        self.direction.is_none_or(|configured| configured == direction)
            && self.link.as_deref().is_none_or(|configured| configured == link)
    }

    /// `None`: the number does not match.
    fn translate(&self, number: &str) -> Option<String> {
        // Err: more than `BACKTRACK_MAX` steps.
        let groups = self.pattern.captures(number).ok().flatten()?;
        Some(self.translation.expand(&groups))
    }
}

impl DialPlan {
    pub fn new(mut settings: lyncpin_config::DialPlan, rules: Vec<Rule>, address_book: Vec<Rule>) -> Self {
        let country = settings.country_code.as_deref().and_then(Country::with_code);
        if let Some(country) = country {
            remove_national_prefixes(&mut settings, country);
        }
        let (international, national) =
            country.map_or(("00", "0"), |country| (country.international_prefix, country.national_prefix));
        let chosen = |specific: &Option<String>, usual: &str| match specific.as_deref() {
            Some("none") => String::new(),
            specific => specific.unwrap_or(usual).to_owned(),
        };
        Self {
            international_prefix: chosen(&settings.international_prefix, international),
            national_prefix: chosen(&settings.national_prefix, national),
            settings,
            country,
            rules,
            address_book,
            called_numbers: BTreeMap::new(),
            doubted_callers: BTreeMap::new(),
        }
    }

    /// The rules of the configuration, and those of the address book.
    pub fn rules(&self) -> (&[Rule], &[Rule]) {
        (&self.rules, &self.address_book)
    }

    pub fn settings(&self) -> &lyncpin_config::DialPlan {
        &self.settings
    }

    /// The access code for an outside line. Empty: there is none.
    pub fn outside_line(&self) -> &str {
        self.settings.outside_line.as_deref().unwrap_or_default()
    }

    /// Translates a number that a person dials into the form that this phone system expects. A number in the national
    /// form gets the outside line. Other local numbers (`5102`, `*72`, `112`) change only by the configured rules.
    pub fn dialled(&self, tel: &Tel, link: &str) -> Translated {
        self.digits_for(self.typed_readings(tel, "", Writer::LYNC, link).first().unwrap_or(tel), link)
    }

    /// [`Self::dialled`] for a number that is complete.
    pub(crate) fn digits_for(&self, tel: &Tel, link: &str) -> Translated {
        if let Some(translated) = self.by_rules(&self.rules, tel, Direction::Dialled, link, By::Rule) {
            return translated;
        }
        if self.country.is_some()
            && let Some(number) = without_stray_prefix(&tel.number)
        {
            return self.digits_for(&Tel { number, ..tel.clone() }, link);
        }
        // The phone system may lack this extension, and take 9110 for 911.
        if let Some(extension) = self.extension_of(&tel.number)
            && !self.site().is_some_and(|site| site.begins_with_emergency(extension))
        {
            return Translated { number: extension.to_owned(), by: By::CompanyNumber };
        }
        match self.public_digits(tel) {
            Some((digits, by)) => Translated { number: self.with_outside_line(&digits), by },
            None => unchanged(tel),
        }
    }

    /// Whether each carrier of the country has its own international prefix, and the site has not stated its one.
    pub fn lacks_international_prefix(&self) -> bool {
        self.settings.international_prefix.is_none()
            && self.settings.country_code.as_deref().is_some_and(has_prefix_for_each_carrier)
    }

    /// Whether these digits are a call abroad only with the assumed prefix 00. In Singapore, `0081 3…` is meant for
    /// Tokyo, and reaches North America. Unchanged digits of Lync pass, because its own rules may have made them.
    pub(crate) fn assumes_international_prefix(&self, tel: &Tel, dialled: &Translated, writer: Writer) -> bool {
        if !self.lacks_international_prefix() {
            return false;
        }
        match dialled.by {
            // Lync's dial plans put a plus before an emergency number.
            By::InternationalCall => !self.is_emergency(tel.number.trim_prefix('+')),
            By::Unchanged if writer != Writer::LYNC => {
                let reading = self.site().and_then(|site| site.at_phone(&dialled.number));
                reading.is_some_and(|reading| reading.is_abroad && reading.is_assigned())
            }
            _ => false,
        }
    }

    /// The digits after the outside line. `None`: the number is dialled as it is.
    fn public_digits(&self, tel: &Tel) -> Option<(String, By)> {
        let Some(digits) = tel.number.strip_prefix('+') else {
            let site = self.site()?;
            if !site.is_marked_as_outside(tel) || site.is_service(&tel.number) || self.is_internal(&tel.number) {
                return None;
            }
            return Some((tel.number.clone(), By::NationalCall));
        };
        // No country code begins with 0, so `+011 44…` has the site's international prefix after its plus.
        let digits = match digits.strip_prefix(self.international_prefix.as_str()) {
            Some(global) if digits.starts_with('0') => global,
            _ => digits,
        };
        let Some(national) = digits.strip_prefix(self.settings.country_code.as_deref()?) else {
            return Some((format!("{}{digits}", self.international_prefix), By::InternationalCall));
        };
        let Some(site @ Site { country, .. }) = self.site() else {
            return Some((format!("{}{national}", self.national_prefix), By::NationalCall));
        };
        let is_assigned = country.fit(national) >= Fit::Assigned;

        // +49 116117: a service number has no prefix.
        if country.is_service(national)
            && !is_assigned
            && !site.begins_with_emergency(&self.with_outside_line(national))
        {
            return Some((national.to_owned(), By::NationalCall));
        }
        let mobile = argentina::mobile_as_dialled(country, national);
        let dialled = mobile.as_deref().unwrap_or(national);
        if self.settings.short_local_calls
            && let Some(area) = self.settings.area_code.as_deref()
            && let Some(local) = dialled.strip_prefix(area)
            && site.is_local_form(local)
            && !site.reaches_service(&self.with_outside_line(local))
        {
            return Some((local.to_owned(), By::LocalCall));
        }

        let digits = format!("{}{dialled}", self.prefix_before(country, national));
        // +39 112 is an emergency number already: Lync's dial plans write it so.
        if !is_assigned && !country.is_emergency(national) && site.reaches_service(&self.with_outside_line(&digits)) {
            return None;
        }
        Some((digits, By::NationalCall))
    }

    /// The national prefix that is dialled before this number of the site's country.
    fn prefix_before(&self, country: &Country, national: &str) -> &str {
        // Brazil's carrier code, as in 015, stands only before an area code. Unlike 800 and 4004, none has a zero.
        let has_carrier_code = country.code == brazil::COUNTRY_CODE && self.national_prefix.len() == 3;
        let is_non_geographic = national.get(1..2) == Some("0") || country.never_has_prefix(national);
        if self.settings.national_prefix.is_some() && !(has_carrier_code && is_non_geographic) {
            return &self.national_prefix;
        }
        if country.never_has_prefix(national) { "" } else { country.national_prefix }
    }

    fn with_outside_line(&self, digits: &str) -> String {
        [self.outside_line(), digits].concat()
    }

    /// Translates a number of the phone system into its global form, with `;ext=` if a rule adds one. It is read as a
    /// caller if that is certain, and otherwise as a written number, because the trunk also routes calls by it.
    pub fn shown(&self, tel: &Tel, link: &str) -> Translated {
        self.shown_from(tel, self.origin_for_routing(tel), link)
    }

    pub(crate) fn origin_for_routing(&self, tel: &Tel) -> Origin {
        match self.site() {
            Some(site) if !self.is_internal(&tel.number) && !site.is_certain_caller(tel) => Origin::Written,
            _ => Origin::Caller,
        }
    }

    /// Translates a number of this origin into its global form, if that is certain.
    pub fn shown_from(&self, tel: &Tel, origin: Origin, link: &str) -> Translated {
        if let Some(translated) = self.by_rules(&self.rules, tel, Direction::Shown, link, By::Rule) {
            return translated;
        }
        if tel.is_global() {
            return unchanged(tel);
        }
        let number = tel.number.as_str();
        let is_digits = number.bytes().all(|byte| byte.is_ascii_digit());
        if is_digits && let Some(translated) = self.global(tel) {
            return translated;
        }
        if let Some(company) = &self.settings.company_number
            && is_digits
            && self.is_extension(number)
        {
            return Translated { number: format!("{company}{number}"), by: By::CompanyNumber };
        }
        if number.len() > self.settings.extension_digits
            && let Some(site) = self.site()
            && let Some(reading) = site.read(tel, origin)
            && let Some(global) = reading.global
        {
            return Translated { number: global, by: reading.by };
        }
        unchanged(tel)
    }

    /// With or without the outside line.
    pub fn is_emergency(&self, digits: &str) -> bool {
        let is_listed = |digits: &str| {
            self.country.map_or(EMERGENCY_ANYWHERE.contains(&digits), |country| country.is_emergency(digits))
        };
        is_listed(digits) || digits.strip_prefix(self.outside_line()).is_some_and(is_listed)
    }

    /// Whether this is a national or international number of the usual length.
    pub(crate) fn is_usual_number(&self, number: &str) -> bool {
        self.fit(number) == Fit::Usual
    }

    /// Whether this is a valid national or international number of a rare length.
    pub(crate) fn is_unusual_number(&self, number: &str) -> bool {
        self.fit(number) == Fit::Assigned
    }

    /// Whether the first digits of `number` can be called by themselves.
    pub(crate) fn may_end_after(&self, first_digits: &str, number: &str) -> bool {
        if self.fit(first_digits) >= Fit::Assigned {
            return true;
        }
        let Some(country) = self.country else { return false };
        // `fit` knows no number of six digits that may lack its prefix, such as Australia's 13 11 14.
        let national = first_digits.trim_prefix(country.national_prefix);
        // In North America, the first six digits of every number are also a short code.
        let is_service =
            country.is_service(first_digits) && !country.is_emergency(first_digits) && !self.is_usual_number(number);
        is_service || country.never_has_prefix(national)
    }

    /// How well a national or international number fits its country, with or without the outside line.
    fn fit(&self, number: &str) -> Fit {
        if let Some(digits) = number.strip_prefix('+') {
            return Country::split(digits).map_or(Fit::Impossible, |(country, national)| country.fit(national));
        }
        let Some(site) = self.site() else { return Fit::Impossible };
        let at_phone = site.after_outside_line(number).and_then(|public| site.whole(public));
        site.whole(number).iter().chain(&at_phone).map(|reading| reading.fit).max().unwrap_or(Fit::Impossible)
    }

    /// Whether a `phone-context` is the beginning of other people's numbers. A country is not, and neither is the site's
    /// own area or company number.
    pub(crate) fn is_foreign_prefix(&self, context: &str) -> bool {
        let Some(prefix) = Tel::parse(context).ok().filter(Tel::is_global).map(|tel| tel.number) else { return false };
        let lyncpin_config::DialPlan { country_code, area_code, company_number, .. } = &self.settings;
        let area = country_code.as_ref().zip(area_code.as_ref()).map(|(country, area)| format!("+{country}{area}"));
        Country::with_code(&prefix[1..]).is_none() && ![&area, company_number].contains(&&Some(prefix))
    }

    /// The context of an unchanged number that must be dialled with the outside line: `+49`.
    pub(crate) fn outside_context(&self, tel: &Tel, origin: Origin) -> Option<String> {
        let site = self.site()?;
        if self.is_internal(&tel.number) || !site.lacks_outside_line(tel, origin) {
            return None;
        }
        Some(site.outside_mark())
    }

    /// Whether a translation that reads all digits as a caller's may have made this global number from digits that mean
    /// another party. A stored call without its origin has such a number.
    pub fn may_be_invented(&self, tel: &Tel, origin: Origin) -> bool {
        let Some((site, digits)) = self.site().zip(tel.number.strip_prefix('+')) else { return false };
        if self.extension_of(&tel.number).is_some() {
            return false;
        }
        if Country::split(digits).is_none_or(|(country, national)| country.fit(national) == Fit::Impossible) {
            return true;
        }

        // The digits from which that translation makes such a number.
        let mut sources = vec![format!("{}{digits}", self.international_prefix)];
        if let Some(national) = digits.strip_prefix(site.country.code) {
            sources.push(format!("{}{national}", self.national_prefix));
            if !self.national_prefix.is_empty()
                && let Some(area) = self.settings.area_code.as_deref()
                && let Some(local) = national.strip_prefix(area)
            {
                sources.push(local.to_owned());
            }
        }
        for number in sources {
            let means_another =
                match site.read(&Tel { number, ..tel.clone() }, origin).and_then(|reading| reading.global) {
                    Some(global) => global != tel.number,
                    None => origin == Origin::Called,
                };
            if means_another {
                return true;
            }
        }
        false
    }

    /// `None`: the site has no country.
    pub fn example(&self) -> Option<Example> {
        let country = self.country?;
        let global = format!("+{}{}", country.code, country.example);
        let dialled = self.dialled(&Tel::parse(&global).ok()?, "").number;
        let reported = self.reported_as_caller(&global)?;
        Some(Example { global, dialled, reported })
    }

    /// The digits of an E.164 number in the callers' form. `None`: it is none, or the site has no country.
    fn reported_as_caller(&self, global: &str) -> Option<String> {
        let (country, digits) = (self.country?, global.strip_prefix('+')?);
        let form = self.caller_numbers();
        let public = match digits.strip_prefix(country.code) {
            _ if form == CallerNumbers::WithoutPlus => digits.to_owned(),
            Some(national) if form == CallerNumbers::WithoutNationalPrefix || country.may_lack_prefix(national) => {
                national.to_owned()
            }
            Some(national) => [self.national_prefix.as_str(), national].concat(),
            None => [self.international_prefix.as_str(), digits].concat(),
        };
        Some(if form == CallerNumbers::WithOutsideLine { self.with_outside_line(&public) } else { public })
    }

    fn site(&self) -> Option<Site<'_>> {
        Some(Site { plan: self, country: self.country? })
    }

    /// Translates a local number with the rules of Lync's address book, as Lync's clients do.
    pub fn global(&self, tel: &Tel) -> Option<Translated> {
        if tel.is_global() {
            return None;
        }
        self.by_rules(&self.address_book, tel, Direction::Shown, "", By::AddressBook)
    }

    pub(crate) fn extension_of<'n>(&self, number: &'n str) -> Option<&'n str> {
        let extension = number.strip_prefix(self.settings.company_number.as_deref()?)?;
        self.is_extension(extension).then_some(extension)
    }

    /// An extension hides a service number with the same digits, as it does at a phone, but no emergency number.
    pub fn is_extension(&self, digits: &str) -> bool {
        let is_public =
            |site: Site<'_>| site.country.is_emergency(digits) || site.is_service_after_outside_line(digits);
        digits.len() == self.settings.extension_digits && !self.site().is_some_and(is_public)
    }

    /// Whether this is a code, or no longer than an extension.
    fn is_internal(&self, number: &str) -> bool {
        number.len() <= self.settings.extension_digits || !number.bytes().all(|byte| byte.is_ascii_digit())
    }

    /// Tries the number with its extension first, for rules that match the extension.
    fn by_rules(
        &self,
        rules: &[Rule],
        tel: &Tel,
        direction: Direction,
        link: &str,
        by: fn(usize) -> By,
    ) -> Option<Translated> {
        let whole = tel.ext.as_ref().map(|ext| format!("{};ext={ext}", tel.number));
        for rule in rules.iter().filter(|rule| rule.applies(direction, link)) {
            for text in whole.iter().chain([&tel.number]) {
                if let Some(number) = rule.translate(text) {
                    return Some(Translated { number, by: by(rule.place) });
                }
            }
        }
        None
    }
}

/// People write their area code as they dial it: `089`, or `+49089123` for the company.
fn remove_national_prefixes(settings: &mut lyncpin_config::DialPlan, country: &Country) {
    if let Some(area) = &mut settings.area_code {
        *area = country.without_national_prefix(area).to_owned();
    }
    settings.area_code.take_if(|area| area.is_empty());
    if let Some(company) = &mut settings.company_number
        && let Some(national) = after(company, &[&format!("+{}", country.code)])
    {
        *company = ["+", country.code, country.without_national_prefix(national)].concat();
    }
}

fn unchanged(tel: &Tel) -> Translated {
    Translated { number: tel.number.clone(), by: By::Unchanged }
}
