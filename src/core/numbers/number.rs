//! Number translation in both directions: the number to dial, and the number to show to a client.

use lyncpin_config::ProgramNumbers;
use lyncpin_protocol::csta::{NATIONAL, SUBSCRIBER};

use super::device::plain;
use super::dial_plan::{By, DialPlan, Origin, Writer, region_of};
use super::party::{Party, UNCERTAIN, split_external_host, uncertain};
pub use super::tel::NumberError;
use super::tel::Tel;
use crate::people::user_index::UserIndex;

/// The `phone-context` of digits that the phone system gets as they are.
const VERBATIM: &str = "verbatim.invalid";

/// Translates between the numbers of one phone system and those of its Lync users.
#[derive(Clone, Copy, Debug)]
pub struct Numbers<'r> {
    pub user_index: &'r UserIndex,
    pub plan: &'r DialPlan,
    /// The `phone-context` of numbers that cannot be made global.
    pub phone_context: &'r str,
    /// The CTI link; dial-plan rules may apply to one link only.
    pub link: &'r str,
    /// The phone system behind the link. Only its own devices can be dialled by device id.
    pub system: Option<&'r str>,
}

/// A call before it is made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    /// The digits that the phone system gets.
    pub digits: String,
    /// The URI of the party that these digits reach.
    pub shown: String,
    /// The text for a command. It has only this reading, whatever its source.
    pub number: String,
    /// The main region (ISO 3166) of the party's country code. `None`: the party has no E.164 number.
    pub region: Option<&'static str>,
    /// The setting that has made the digits. `None`: they are a colleague's phone.
    pub by: Option<By>,
}

/// Where a text to dial comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// It was typed, pasted or clicked on the phone page.
    Person,
    /// A `tel:` link, which has no outside line.
    Link,
    /// A CRM or a script. `program_numbers` states its form.
    Program,
}

/// The calls that a text may mean.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Readings {
    /// At least one. A program gets exactly one.
    pub targets: Vec<Target>,
    /// A person must choose, because there are several targets, or because the party is uncertain or assumed.
    pub needs_choice: bool,
}

/// One reading of a text, and its digits as in [`Target`].
struct Route {
    tel: Tel,
    digits: String,
    by: Option<By>,
}

/// The text that dials exactly these digits, as a redial does. No rule applies to it.
pub fn verbatim(digits: &str) -> String {
    format!("tel:{digits};phone-context={VERBATIM}")
}

impl Numbers<'_> {
    /// The number to dial for a target that a client names. If the user list has the number and its device
    /// can be dialled, it is the device; else the number by the dial plan (`+14255550199` → `914255550199`;
    /// `5102`, `*21#`). A user's SIP address stands for that user's only line. A colleague at another phone
    /// system is dialled by number.
    pub fn dialled(&self, text: &str) -> Result<String, NumberError> {
        let route = self.routes(text, Writer::LYNC)?.pop().ok_or(NumberError::NotANumber)?;
        Ok(route.digits)
    }

    /// [`Self::dialled`], with the party and the deciding setting.
    pub fn target_for_lync(&self, text: &str) -> Result<Target, NumberError> {
        let route = self.routes(text, Writer::LYNC)?.pop().ok_or(NumberError::NotANumber)?;
        Ok(self.target(text, route))
    }

    /// All valid readings of a text, for a preview and for a command alike. `dial_plan/typed.rs` has the rules.
    pub fn readings(&self, text: &str, source: Source) -> Result<Readings, NumberError> {
        let writer = match source {
            Source::Person => Writer::Person,
            Source::Link => Writer::Hyperlink,
            Source::Program => Writer::Program(self.plan.program_numbers()),
        };
        let mut targets: Vec<Target> = Vec::new();
        for route in self.routes(text, writer)? {
            if targets.iter().all(|target| target.digits != route.digits) {
                targets.push(self.target(text, route));
            }
        }
        if targets.is_empty() {
            return Err(NumberError::NotANumber);
        }
        if writer == Writer::Program(ProgramNumbers::Unknown) {
            self.check_only_reading(text, &targets[0])?;
        }
        if source != Source::Program && self.has_foreign_scope(text) {
            for target in &mut targets {
                target.number = verbatim(&target.digits);
            }
            return Ok(Readings { needs_choice: true, targets });
        }
        let is_uncertain = Tel::parse(text).is_ok_and(|tel| tel.phone_context.as_deref() == Some(UNCERTAIN));
        let is_guessed = source != Source::Program && self.assumes_plus(text, &targets[0]);
        Ok(Readings { needs_choice: is_uncertain || is_guessed || targets.len() > 1, targets })
    }

    /// Refuses the target of a program without a stated form if a person would be asked, be refused, or reach another
    /// party. Digits without the outside line reach no stranger, and may be a number of another office.
    fn check_only_reading(&self, text: &str, target: &Target) -> Result<(), NumberError> {
        let by_person = match self.readings(text, Source::Person) {
            Err(NumberError::NotANumber) => return Err(NumberError::Ambiguous),
            readings => readings?,
        };
        let reaches_another =
            by_person.targets[0].shown != target.shown && target.digits.starts_with(self.plan.outside_line());
        if by_person.needs_choice || reaches_another { Err(NumberError::Ambiguous) } else { Ok(()) }
    }

    /// Whether the target is abroad only because a plus is assumed before the text. Many mistyped national numbers have
    /// such a reading: with one digit too many, `(312) 555-01234` is a number in the Netherlands.
    fn assumes_plus(&self, text: &str, target: &Target) -> bool {
        let (Ok(written), Ok(party)) = (Tel::parse(text), Tel::parse(&target.shown)) else { return false };
        let is_dialled_as_written = target.digits.strip_prefix(self.plan.outside_line()) == Some(&written.number);
        target.by == Some(By::InternationalCall)
            && party.number.strip_prefix('+') == Some(&written.number)
            && !is_dialled_as_written
    }

    /// Whether the digits are valid only in a domain or `phone-context` that the site is not known to use, as in
    /// `sip:5102@example.net`. That may still be a name of the PBX, so a person is asked and not refused.
    fn has_foreign_scope(&self, text: &str) -> bool {
        let Ok(tel) = Tel::parse(text) else { return false };
        if tel.is_global() || self.plan.is_emergency(&tel.number) {
            return false;
        }
        let Some(scope) = tel.phone_context.as_deref().or(host(text)) else { return false };
        if scope == "dialstring" || scope.ends_with(".invalid") || scope.eq_ignore_ascii_case(self.phone_context) {
            return false;
        }
        if scope.starts_with('+') && !self.plan.is_foreign_prefix(scope) {
            return false;
        }
        for entry in self.user_index.iter() {
            let mut contexts = entry.line.split(';').filter_map(|parameter| parameter.strip_prefix("phone-context="));
            let is_user_domain = host(entry.sip).is_some_and(|domain| domain.eq_ignore_ascii_case(scope));
            if is_user_domain || contexts.any(|context| context.eq_ignore_ascii_case(scope)) {
                return false;
            }
        }
        true
    }

    /// A program gets at most one route.
    fn routes(&self, text: &str, mut writer: Writer) -> Result<Vec<Route>, NumberError> {
        let tel = match Tel::parse(text) {
            Err(NumberError::NotANumber) => {
                let appearance = self.user_index.appearance(text, None).map_err(|_| NumberError::NotANumber)?;
                if appearance.system.as_deref() == self.system
                    && let Ok(tel) = Tel::parse(&appearance.device)
                {
                    return Ok(vec![Route { digits: tel.number.clone(), tel, by: None }]);
                }
                writer = Writer::LYNC;
                Tel::parse(&appearance.line).map_err(|_| NumberError::NotANumber)?
            }
            parsed => parsed?,
        };
        let readings = match tel.phone_context.as_deref() {
            Some(VERBATIM) => return Ok(vec![Route { digits: tel.number.clone(), tel, by: Some(By::Unchanged) }]),
            Some(UNCERTAIN) if matches!(writer, Writer::Program(_)) => Vec::new(),
            Some(UNCERTAIN) => {
                // The person chooses in any case, so a reading that cannot be dialled does not hide the others.
                let readings = self.plan.uncertain_readings(&tel).into_iter();
                return Ok(readings.filter_map(|tel| self.route(tel, writer).ok()).collect());
            }
            _ if self.station(&tel).is_some() => vec![tel],
            _ => self.plan.typed_readings(&tel, text, writer, self.link),
        };
        readings.into_iter().map(|tel| self.route(tel, writer)).collect()
    }

    fn route(&self, tel: Tel, writer: Writer) -> Result<Route, NumberError> {
        if let Some(digits) = self.station(&tel) {
            return Ok(Route { tel, digits, by: None });
        }
        let translated = self.plan.digits_for(&tel, self.link);
        if self.plan.assumes_international_prefix(&tel, &translated, writer) {
            return Err(NumberError::NoInternationalPrefix);
        }
        // The plan avoids an extension that begins like an emergency number. A listed phone is known to exist.
        if !matches!(translated.by, By::Rule(_))
            && let Some(extension) = self.plan.extension_of(&tel.number)
            && self.is_listed(extension)
        {
            return Ok(Route { digits: extension.to_owned(), tel, by: Some(By::CompanyNumber) });
        }
        Ok(Route { tel, digits: Tel::parse(&translated.number)?.number, by: Some(translated.by) })
    }

    fn target(&self, text: &str, Route { tel, digits, by }: Route) -> Target {
        // The digits that a rule makes may have any form, so they are not read again.
        let is_by_rule = tel.is_global() && matches!(by, Some(By::Rule(_))) && !self.is_listed(&digits);
        let shown = if is_by_rule { tel.shown() } else { self.shown_from(&digits, Origin::Dialled) };
        let number = if self.always_dials(text, &digits) {
            text.to_owned()
        } else if tel.is_global() {
            tel.shown()
        } else {
            Tel { number: digits.clone(), phone_context: Some(VERBATIM.to_owned()), ..tel }.shown()
        };
        let region = shown.strip_prefix("tel:").and_then(region_of);
        Target { digits, shown, number, region, by }
    }

    /// Whether every source of this text dials these digits, and no others.
    fn always_dials(&self, text: &str, digits: &str) -> bool {
        [Writer::Person, Writer::Hyperlink, Writer::Program(self.plan.program_numbers()), Writer::LYNC]
            .into_iter()
            .all(|writer| matches!(self.routes(text, writer).as_deref(), Ok([route]) if route.digits == digits))
    }

    /// Whether a host, in lower case, is a user's SIP domain or below one, as those of Lync and of tie lines are.
    fn is_under_user_domain(&self, name: &str) -> bool {
        for entry in self.user_index.iter() {
            if let Some(domain) = host(entry.sip)
                && let Some(subdomain) = name.strip_suffix(domain.to_ascii_lowercase().as_str())
                && (subdomain.is_empty() || subdomain.ends_with('.'))
            {
                return true;
            }
        }
        false
    }

    fn is_listed(&self, device: &str) -> bool {
        self.user_index.line_of_device(device, self.system).is_some()
    }

    /// The device of a colleague. A local number is also looked up as translated by Lync's address book.
    pub fn station(&self, tel: &Tel) -> Option<String> {
        let station = |tel: &Tel| self.user_index.device_of(tel, self.system).and_then(dialable);
        station(tel).or_else(|| station(&Tel::parse(&self.plan.global(tel)?.number).ok()?))
    }

    /// The URI to show to a client for a device or number, in any form that the phone system uses: the Line URI
    /// of a known device, `tel:+E164` for a number that is global or that the dial plan makes global, else
    /// `tel:3000;phone-context=<context>`. A text without a number (a trunk's name) is shown as it is. The digits
    /// are read as [`DialPlan::shown`] reads them, so they are never uncertain.
    pub fn shown(&self, device: &str) -> String {
        self.shown_by(device, |tel| {
            let origin = self.plan.origin_for_routing(&tel);
            self.translated(tel, origin)
        })
    }

    /// [`Self::shown`] for digits of this origin, unless the link has marked another one. Digits that may mean two
    /// parties get the context [`UNCERTAIN`].
    pub fn shown_from(&self, device: &str, origin: Origin) -> String {
        let Party { device, origin } = Party::parse(device, origin);
        if let Some((digits, host)) = split_external_host(device)
            && !self.is_under_user_domain(host)
        {
            return format!("tel:{digits};phone-context={host}");
        }
        self.shown_by(device, |tel| {
            if let Some(digits) = self.plan.without_false_plus(&tel, self.link) {
                return uncertain(digits);
            }
            match self.plan.if_certain(&tel, origin, self.link) {
                Some((tel, origin)) => self.translated(tel, origin),
                None => uncertain(tel),
            }
        })
    }

    /// Whether this device is one outside party if it was dialled, and another one as a caller.
    pub fn depends_on_origin(&self, device: &str) -> bool {
        device.len() > self.plan.settings().extension_digits
            && Tel::of_device(device).is_ok_and(|tel| self.plan.depends_on_origin(&tel, self.link))
            && !self.is_listed(device)
    }

    /// `translate` gets a number that is no known device.
    fn shown_by(&self, device: &str, translate: impl FnOnce(Tel) -> String) -> String {
        if let Some(line) = self.user_index.line_of_device(device, self.system).and_then(|line| Tel::parse(line).ok()) {
            return line.shown();
        }
        Tel::of_device(device).map_or_else(|_| plain(device).to_owned(), translate)
    }

    fn translated(&self, mut tel: Tel, origin: Origin) -> String {
        let translated = self.plan.shown_from(&tel, origin, self.link);
        match translated.by {
            By::Unchanged => {}
            By::Rule(_) | By::AddressBook(_) => tel = Tel::parse(&translated.number).unwrap_or(tel),
            _ => return format!("tel:{}", translated.number),
        }
        if !tel.is_global() && matches!(tel.phone_context.as_deref(), None | Some(NATIONAL | SUBSCRIBER)) {
            let outside = if translated.by == By::Unchanged { self.plan.outside_context(&tel, origin) } else { None };
            tel.phone_context = Some(outside.unwrap_or_else(|| self.phone_context.to_owned()));
        }
        tel.shown()
    }
}

/// The host of a SIP address.
fn host(address: &str) -> Option<&str> {
    address.trim().split_once('@')?.1.split([':', ';']).next()
}

/// The digits that a PBX can dial; `None` for a device name such as `SEP001122334455`.
fn dialable(device: &str) -> Option<String> {
    Tel::parse(device).ok().map(|tel| tel.number)
}

#[cfg(test)]
mod tests {
    use super::super::dial_plan::Rule;
    use super::*;
    use crate::people::user_index::Appearance;

    fn user_list() -> UserIndex {
        UserIndex::new([
            Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "5101"),
            Appearance::new("sip:bob@contoso.com", "tel:+14255550102", "5102"),
            Appearance::new("sip:carol@contoso.com", "tel:73124;phone-context=dialstring", "SEP001122334455"),
            Appearance::new("sip:dave@contoso.com", "tel:+14255550100;ext=5104", "5104"),
            Appearance::new("sip:erin@contoso.com", "tel:+14255550100;ext=5105", "5105"),
        ])
        .expect("good entries")
    }

    fn numbers<'r>(user_list: &'r UserIndex, plan: &'r DialPlan) -> Numbers<'r> {
        Numbers { user_index: user_list, plan, phone_context: "contoso.com", link: "cm1", system: None }
    }

    #[test]
    fn known_numbers_dial_their_device_and_others_themselves() {
        let (user_list, plan) = (user_list(), DialPlan::default());
        let numbers = numbers(&user_list, &plan);
        let dial = |text: &str| numbers.dialled(text).unwrap_or_else(|error| panic!("{text}: {error}"));
        assert_eq!(dial("tel:+1-425-555-0102"), "5102");
        assert_eq!(dial("tel:+14255550101"), "5101", "the only line of that number");
        assert_eq!(dial("tel:+14255550101;ext=5101"), "5101");
        assert_eq!(dial("tel:+14255550100;ext=5105"), "5105");
        assert_eq!(dial("tel:+14255550100"), "+14255550100", "two lines share it: the PBX decides");
        assert_eq!(dial("tel:5102;phone-context=dialstring"), "5102");
        assert_eq!(dial("tel:73124;phone-context=dialstring"), "73124", "a device name cannot be dialled");
        assert_eq!(dial("sip:+14255550199@contoso.com;user=phone"), "+14255550199");
        assert_eq!(dial("9 (425) 555-0199"), "94255550199");
        assert_eq!(dial("sip:Bob@CONTOSO.com"), "5102");
        assert_eq!(dial("sip:carol@contoso.com"), "73124");
        assert_eq!(dial("tel:*72"), "*72");
    }

    #[test]
    fn a_colleague_at_another_phone_system_is_called_and_shown_by_number() {
        let at_plant = |entry: Appearance| Appearance { system: Some("plant".to_owned()), ..entry };
        let user_list = UserIndex::new([
            Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "5101"),
            at_plant(Appearance::new("sip:paul@contoso.com", "tel:+15035550101;ext=5101", "5101")),
            at_plant(Appearance::new("sip:pia@contoso.com", "tel:+15035550102;ext=5102", "5102")),
        ])
        .expect("good entries");
        let config = lyncpin_config::examine("[dial_plan]\ncountry_code = \"1\"\noutside_line = \"9\"").config;
        let plan = DialPlan::new(config.dial_plan, Vec::new(), Vec::new());
        let office = numbers(&user_list, &plan);
        let plant = Numbers { system: Some("plant"), ..office };
        for asked in ["tel:+15035550101;ext=5101", "sip:paul@contoso.com"] {
            assert_eq!(office.dialled(asked).as_deref(), Ok("915035550101"), "{asked}");
            assert_eq!(plant.dialled(asked).as_deref(), Ok("5101"), "{asked}");
        }
        assert_eq!(office.shown("5101"), "tel:+14255550101;ext=5101");
        assert_eq!(plant.shown("5101"), "tel:+15035550101;ext=5101");
        assert_eq!(office.shown("5102"), "tel:5102;phone-context=contoso.com", "a phone of the office without a user");
    }

    #[test]
    fn digits_of_a_foreign_domain_are_dialled_only_after_a_choice() {
        let (user_list, plan) = (user_list(), DialPlan::default());
        let numbers = Numbers { phone_context: "pbx", ..numbers(&user_list, &plan) };
        for (is_foreign, texts) in [
            (true, "sip:5102@example.net 5102@example.net tel:5102;phone-context=example.net"),
            (true, "tel:555012;phone-context=030 tel:12;phone-context=+4930555"),
            (false, "sip:5102@Contoso.com;user=phone tel:5102;phone-context=pbx tel:5102;phone-context=dialstring"),
            (false, "sip:+14255550102@example.net sip:112@example.net"),
        ] {
            for text in texts.split(' ') {
                for source in [Source::Person, Source::Link] {
                    let readings = numbers.readings(text, source).expect("a number");
                    assert_eq!(readings.needs_choice, is_foreign, "{text}");
                    assert!(!numbers.readings(&readings.targets[0].number, source).expect("a number").needs_choice);
                }
                let refusal = numbers.readings(text, Source::Program).err();
                assert_eq!(refusal, is_foreign.then_some(NumberError::Ambiguous), "{text}");
                assert!(numbers.dialled(text).is_ok(), "Lync cannot be asked: {text}");
            }
        }
    }

    #[test]
    fn an_external_caller_of_a_foreign_host_is_no_colleague() {
        let (user_list, plan) = (user_list(), DialPlan::default());
        let numbers = numbers(&user_list, &plan);
        for (host, shown, needs_choice) in [
            ("example.net", "tel:5102;phone-context=example.net", true),
            ("notcontoso.com", "tel:5102;phone-context=notcontoso.com", true),
            ("lync.contoso.com", "tel:+14255550102", false),
        ] {
            assert_eq!(numbers.shown_from(&format!("5102;external-host={host}"), Origin::Caller), shown);
            assert_eq!(numbers.readings(shown, Source::Person).expect("a number").needs_choice, needs_choice);
        }
    }

    #[test]
    fn vanity_numbers_and_strangers_are_refused() {
        let (user_list, plan) = (user_list(), DialPlan::default());
        let dialled = |text: &str| numbers(&user_list, &plan).dialled(text);
        assert_eq!(dialled("tel:+1-800-flowers"), Err(NumberError::Letter { letter: 'f', at: 12 }));
        assert_eq!(dialled("sip:mallory@contoso.com"), Err(NumberError::NotANumber));
        assert_eq!(dialled(""), Err(NumberError::Empty));
    }

    #[test]
    fn clients_are_shown_numbers_they_can_look_up() {
        let (user_list, plan) = (user_list(), DialPlan::default());
        let show = |text: &str| numbers(&user_list, &plan).shown(text);
        assert_eq!(show("5101"), "tel:+14255550101;ext=5101");
        assert_eq!(show("5102"), "tel:+14255550102");
        assert_eq!(show("sep001122334455"), "tel:73124;phone-context=dialstring");
        assert_eq!(show("+1 425 555 0199"), "tel:+14255550199");
        assert_eq!(show("3000"), "tel:3000;phone-context=contoso.com");
        assert_eq!(show("tel:3000;phone-context=cdp.nortel.com"), "tel:3000;phone-context=cdp.nortel.com");
        assert_eq!(show("T1/7"), "T1/7");
    }

    /// ECMA-269 clause 10.
    #[test]
    fn a_device_is_shown_alike_in_each_form_a_phone_system_writes_it_in() {
        let (user_list, plan) = (user_list(), DialPlan::default());
        let show = |text: &str| numbers(&user_list, &plan).shown(text);
        for bob in ["5102", "N<5102>Bob", "N<+14255550100/5102>", "N<5102>;displayNumber=+14255550102;noa=nk"] {
            assert_eq!(show(bob), "tel:+14255550102", "{bob}");
        }
        assert_eq!(show("N<+14255550199>;displayNumber=0199;noa=nk"), "tel:+14255550199");
        assert_eq!(show("N<3000>Reception"), "tel:3000;phone-context=contoso.com");
        assert_eq!(show("N<Trunk 7>"), "Trunk 7");
    }

    #[test]
    fn a_colleague_whose_device_is_chosen_by_name_is_shown_by_line() {
        let frank = Appearance::new("sip:frank@contoso.com", "tel:+14255550106", "5106;device=SEP0006");
        let grace = Appearance::new("sip:grace@contoso.com", "tel:+14255550107", "5106;device=SEP0007");
        let (user_list, plan) = (UserIndex::new([frank, grace]).expect("good entries"), DialPlan::default());
        let show = |text: &str| numbers(&user_list, &plan).shown(text);
        assert_eq!(show("5106"), "tel:+14255550106", "the first of two that share the number");
        assert_eq!(show("5106;device=SEP0006"), "tel:+14255550106");
        assert_eq!(show("N<5106>;device=sep0007"), "tel:+14255550107");
        assert_eq!(numbers(&user_list, &plan).dialled("tel:+14255550107").as_deref(), Ok("5106"));
    }

    #[test]
    fn strangers_are_dialled_and_shown_by_the_dial_plan() {
        let config = lyncpin_config::examine("[dial_plan]\ncountry_code = \"1\"\noutside_line = \"9\"").config;
        let address_book = vec![Rule::of(5, r"(01\d\d)", "+1425555$1").expect("a pattern")];
        let (user_list, plan) = (user_list(), DialPlan::new(config.dial_plan, Vec::new(), address_book));
        let numbers = numbers(&user_list, &plan);
        assert_eq!(numbers.dialled("tel:+14255550102"), Ok("5102".into()), "a colleague");
        assert_eq!(
            numbers.dialled("tel:0102;phone-context=dialstring"),
            Ok("5102".into()),
            "by the address book's rules"
        );
        assert_eq!(numbers.dialled("tel:+14255550199"), Ok("914255550199".into()));
        assert_eq!(numbers.shown("4255550199"), "tel:+14255550199");
        assert_eq!(numbers.shown("0199"), "tel:+14255550199");
        assert_eq!(numbers.shown("300"), "tel:300;phone-context=contoso.com");
    }
}
