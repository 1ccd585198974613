//! Random valid numbers at sites with every form, and with right, missing and wrong settings.
//!
//! The judge is a model of a PBX and of the public network. It shares no code and no table with the dial plan.

use lyncpin_config::CallerNumbers::{self, National, Unknown, WithOutsideLine, WithoutNationalPrefix, WithoutPlus};
use lyncpin_config::ProgramNumbers;

use super::every_country::Draw;
use super::{CallerFit, Office, Origin, site, tel};
use crate::numbers::number::{Source, verbatim};

/// Country code, international prefix, national prefix, the site's area code, emergency number, mobiles, fixed lines.
/// `x` is any digit, and `n` one from 2 to 9.
const NETWORKS: &str = "\
49|00|0|89|112|151xxxxxxxx 1520xxxxxxx 171xxxxxxx 176xxxxxxxx|30nxxxxx 40nxxxxxxxx 89nxxxxxx 211nxxxxxx 4144nxxxx 331nxxxxxxx
1|011|1|425|911|206nxxxxxx 512nxxxxxx 917nxxxxxx|425nxxxxxx 212nxxxxxx 646nxxxxxx 914nxxxxxx 416nxxxxxx
44|00|0|20|999|7400xxxxxx 79n1xxxxxx|207xxxxxxx 1614xxxxxx 1132xxxxxx
33|00|0||112|61xxxxxxx 78xxxxxxx|14xxxxxxx 49xxxxxxx 32xxxxxxx
39|00||02|112|347xxxxxxx 333xxxxxxx 393xxxxxxx|02nxxxxxxx 011nxxxxxx 035nxxxxx
34|00|||112|6xxxxxxxx|91nxxxxxx 93nxxxxxx
41|00|0||112|79xxxxxxx 76xxxxxxx|44xxxxxxx 31xxxxxxx
43|00|0|1|112|664xxxxxxx 676xxxxxxx|1nxxxxxx 316nxxxxx
31|00|0|20|112|61xxxxxxx|20nxxxxxx 10nxxxxxx
61|0011|0|2|000|41xxxxxxx|29xxxxxxx 39xxxxxxx
81|010|0|3|110|90nxxxxxxx|3nxxxxxxx 6nxxxxxxx
91|00|0|11|112|98xxxxxxxx 91xxxxxxxx|112xxxxxxx 222xxxxxxx";

const FORMS: [CallerNumbers; 4] = [National, WithOutsideLine, WithoutPlus, WithoutNationalPrefix];

/// The public network of one country.
#[derive(Clone, Copy, Debug)]
struct Network {
    code: &'static str,
    international: &'static str,
    national: &'static str,
    area: &'static str,
    emergency: &'static str,
    mobiles: &'static str,
    fixed_lines: &'static str,
}

impl Network {
    fn all() -> Vec<Self> {
        let mut networks = Vec::new();
        for line in NETWORKS.lines() {
            let columns: [&str; 7] = Vec::from_iter(line.split('|')).try_into().expect("all columns");
            let [code, international, national, area, emergency, mobiles, fixed_lines] = columns;
            networks.push(Self { code, international, national, area, emergency, mobiles, fixed_lines });
        }
        networks
    }

    fn number(self, patterns: &str, draw: &mut Draw) -> String {
        let patterns = Vec::from_iter(patterns.split(' '));
        let mut number = format!("+{}", self.code);
        for place in patterns[draw.below(patterns.len())].chars() {
            match place {
                'x' => number += &draw.below(10).to_string(),
                'n' => number += &(2 + draw.below(8)).to_string(),
                digit => number.push(digit),
            }
        }
        number
    }

    /// A number of this country gets `prefix`, and any other the international prefix.
    fn write(self, number: &str, prefix: &str) -> String {
        match number[1..].strip_prefix(self.code) {
            Some(national) => format!("{prefix}{national}"),
            None => format!("{}{}", self.international, &number[1..]),
        }
    }

    fn is_prefix_optional(self) -> bool {
        ["1", "91"].contains(&self.code)
    }

    /// Like an exchange, it decides by the first digits.
    fn connect(self, digits: &str) -> String {
        assert!(!digits.starts_with(self.emergency), "{digits} is an emergency call in +{}", self.code);
        if let Some(rest) = digits.strip_prefix(self.international) {
            return format!("+{rest}");
        }
        match digits.strip_prefix(self.national) {
            // Some toll-free numbers of Japan begin with 00.
            Some(_) if self.code == "81" && digits.starts_with("00") => format!("+81{digits}"),
            Some(rest) => format!("+{}{rest}", self.code),
            None if self.is_prefix_optional() && digits.len() == 10 => format!("+{}{digits}", self.code),
            None => format!("+{}{}{digits}", self.code, self.area),
        }
    }
}

/// A PBX as it really works, whatever its site has stated.
#[derive(Debug)]
struct Pbx {
    network: Network,
    outside_line: &'static str,
}

impl Pbx {
    fn report(&self, caller: &str, form: CallerNumbers) -> String {
        let national = self.network.write(caller, self.network.national);
        match form {
            National | Unknown => national,
            WithOutsideLine => format!("{}{national}", self.outside_line),
            WithoutPlus => caller[1..].to_owned(),
            WithoutNationalPrefix => self.network.write(caller, ""),
        }
    }

    fn office(&self, callers: CallerNumbers) -> Office {
        let mut plan = site(self.network.code, self.network.area, self.outside_line);
        plan.settings.caller_numbers = callers;
        Office::new(plan)
    }

    /// The parties that are offered for a text, and whether the person is asked. Each one must be the party that is
    /// shown, also after its text has passed through a command and a session.
    fn click(&self, office: &Office, text: &str, source: Source) -> (Vec<String>, bool) {
        let readings = office.numbers().readings(text, source).unwrap_or_else(|_| panic!("{self:?} refuses {text}"));
        let mut parties = Vec::new();
        for target in &readings.targets {
            let public =
                target.digits.strip_prefix(self.outside_line).unwrap_or_else(|| panic!("{self:?}: {target:?}"));
            let party = self.network.connect(public);
            assert!([&party, &target.digits].contains(&&tel(&target.shown).number), "{self:?}: {text} {target:?}");
            assert_eq!(office.dialled(&target.number), target.digits, "{self:?}: {text}");
            for source in [Source::Person, Source::Program] {
                assert_eq!(office.offered(&target.number, source), target.digits, "{self:?}: {text}");
            }
            parties.push(party);
        }
        (parties, readings.needs_choice)
    }
}

/// Calls `check` at each PBX with mobiles and fixed lines, of its own country and of others.
fn with_random_numbers(mut check: impl FnMut(&Pbx, &str)) {
    let (networks, mut draw) = (Network::all(), Draw::new());
    let rounds = if std::env::var_os("LYNCPIN_LONG").is_some() { 30 } else { 2 };
    for &network in &networks {
        for outside_line in ["", "0", "9"] {
            let pbx = Pbx { network, outside_line };
            for _ in 0..rounds {
                for home in [network, networks[draw.below(networks.len())]] {
                    check(&pbx, &home.number(home.mobiles, &mut draw));
                    check(&pbx, &home.number(home.fixed_lines, &mut draw));
                }
            }
        }
    }
}

#[test]
fn with_the_right_setting_each_caller_is_certain_and_is_called_back() {
    with_random_numbers(|pbx, caller| {
        for form in FORMS {
            let (office, reported) = (pbx.office(form), pbx.report(caller, form));
            let shown = office.uri(&reported, Origin::Caller);
            assert_eq!(shown, format!("tel:{caller}"), "{pbx:?}: {form:?} {reported}");
            assert_eq!(pbx.click(&office, &shown, Source::Person), (vec![caller.to_owned()], false));
            assert_eq!(office.plan.caller_fit(&tel(&reported), ""), CallerFit::Fits);
        }
    });
}

#[test]
fn without_a_setting_each_caller_in_the_national_or_international_form_is_certain() {
    with_random_numbers(|pbx, caller| {
        let (office, network) = (pbx.office(Unknown), pbx.network);
        let mut spellings = vec![pbx.report(caller, National), format!("{}{}", network.international, &caller[1..])];
        if network.is_prefix_optional() {
            spellings.push(network.write(caller, ""));
        }
        for reported in spellings {
            assert_eq!(office.uri(&reported, Origin::Caller), format!("tel:{caller}"), "{pbx:?}: {reported}");
            assert_eq!(office.plan.caller_fit(&tel(&reported), ""), CallerFit::Fits, "{pbx:?}: {reported}");
        }
    });
}

/// Without a setting, a click reaches the party that the public network connects for the reported digits. Otherwise it
/// reaches the caller or asks, and the status check counts the caller.
fn assert_is_national_or_reaches_caller(pbx: &Pbx, caller: &str, form: CallerNumbers) {
    let (office, reported) = (pbx.office(Unknown), pbx.report(caller, form));
    let shown = office.uri(&reported, Origin::Caller);
    let (parties, asks) = pbx.click(&office, &shown, Source::Person);
    let is_right = match office.plan.caller_fit(&tel(&reported), "") {
        CallerFit::Fits => !asks && (parties == [caller] || parties == [pbx.network.connect(&reported)]),
        CallerFit::Misfits(_) => parties.iter().any(|party| party == caller) && (asks || parties.len() == 1),
        CallerFit::NoEvidence => false,
    };
    assert!(is_right, "{pbx:?}: {caller} as {reported} calls {parties:?}");
    assert_eq!(office.plan.uncertain_spellings(caller).contains(&shown), asks, "{pbx:?}: {shown}");
}

#[test]
fn without_a_setting_only_the_national_form_hides_a_caller() {
    with_random_numbers(|pbx, caller| {
        for form in FORMS {
            assert_is_national_or_reaches_caller(pbx, caller, form);
        }
    });
}

#[test]
fn without_a_setting_only_the_national_form_hides_a_caller_of_any_length() {
    let mut draw = Draw::new();
    // New Zealand, Singapore, Belgium and Andorra are as long as national numbers elsewhere.
    let mut callers = ["+6467891234", "+6562345678", "+3225551234", "+376712345"].map(str::to_owned).to_vec();
    for longest in ["+49442079460123", "+49492112345678", "+49431234567890"] {
        callers.extend((10..=longest.len()).map(|length| longest[..length].to_owned()));
    }
    for network in Network::all() {
        for caller in &callers {
            let outside_line = ["", "0", "9"][draw.below(3)];
            // Without its national prefix, `442079460123` is London, unless the site states that form.
            for form in [National, WithOutsideLine, WithoutPlus] {
                assert_is_national_or_reaches_caller(&Pbx { network, outside_line }, caller, form);
            }
        }
    }
}

#[test]
fn a_test_call_finds_the_form_and_fails_with_a_wrong_setting() {
    with_random_numbers(|pbx, caller| {
        for form in FORMS {
            let reported = pbx.report(caller, form);
            let found = pbx.office(Unknown).plan.forms_of_caller(&tel(&reported), &tel(caller));
            assert!(!found.is_empty(), "{pbx:?}: {caller} as {reported}");
            for stated in FORMS {
                let mut spellings = vec![pbx.report(caller, stated)];
                if pbx.network.is_prefix_optional() && [National, WithOutsideLine].contains(&stated) {
                    let outside_line = if stated == National { "" } else { pbx.outside_line };
                    spellings.push(format!("{outside_line}{}", pbx.network.write(caller, "")));
                }
                if !spellings.contains(&reported) {
                    let passes = pbx.office(stated).shown(&reported, Origin::Caller) == caller;
                    assert!(!passes && !found.contains(&stated), "{pbx:?}: {reported} passes as {stated:?}");
                }
            }
        }
    });
}

#[test]
fn a_typed_number_reaches_its_party_or_asks_and_a_stated_form_never_asks() {
    with_random_numbers(|pbx, party| {
        let mut office = pbx.office(Unknown);
        let reached = (vec![party.to_owned()], false);
        for (programs, form) in
            [(ProgramNumbers::WithoutOutsideLine, National), (ProgramNumbers::AsDialled, WithOutsideLine)]
        {
            office.plan.settings.program_numbers = programs;
            let digits = pbx.report(party, form);
            for text in [digits.clone(), format!("{} {}", &digits[..4], &digits[4..])] {
                assert_eq!(pbx.click(&office, &text, Source::Program), reached, "{pbx:?}: {text}");
                let (parties, asks) = pbx.click(&office, &text, Source::Person);
                assert!(parties.contains(&reached.0[0]) && asks == (parties.len() > 1), "{pbx:?}: {text} {parties:?}");
            }
        }
        assert_eq!(pbx.click(&office, &format!("tel:{}", pbx.report(party, National)), Source::Link), reached);
    });
}

#[test]
fn dialled_digits_are_shown_as_their_party_or_unchanged() {
    with_random_numbers(|pbx, party| {
        let (public, at_phone) = (pbx.report(party, National), pbx.report(party, WithOutsideLine));
        let mut office = pbx.office(Unknown);
        assert_eq!(office.shown(&at_phone, Origin::Dialled), party, "{pbx:?}");
        assert_eq!(office.dialled(&verbatim(&public)), public);
        if pbx.outside_line == "9" {
            // This PBX also has a route without the 9.
            assert_eq!(office.shown(&public, Origin::Dialled), public, "{pbx:?}");
            office.plan.settings.outside_line_is_optional = true;
            for digits in [&public, &at_phone] {
                assert_eq!(office.shown(digits, Origin::Dialled), party, "{pbx:?}");
            }
            let unstated = Pbx { outside_line: "", ..*pbx }.office(Unknown);
            assert_eq!(unstated.dialled(&unstated.uri(&at_phone, Origin::Dialled)), at_phone, "{pbx:?}");
        }
    });
}

#[test]
fn an_emergency_number_never_asks_and_never_changes() {
    for network in Network::all() {
        for outside_line in ["", "0", "9"] {
            let mut office = Pbx { network, outside_line }.office(WithoutPlus);
            office.plan.settings.program_numbers = ProgramNumbers::WithoutOutsideLine;
            office.plan.settings.extension_digits = 2;
            for digits in [network.emergency.to_owned(), format!("{outside_line}{}", network.emergency)] {
                for source in [Source::Person, Source::Link, Source::Program] {
                    assert_eq!(office.offered(&digits, source), digits);
                    assert_eq!(office.offered(&office.uri(&digits, Origin::Caller), source), digits);
                }
            }
        }
    }
}
