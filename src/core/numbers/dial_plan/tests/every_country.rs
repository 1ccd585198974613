//! Properties that hold in every country, with the outside line 0, 9 and none. `SEED=7` draws other numbers.
//! Without `LYNCPIN_FULL`, which `.ci/run` and `.ci/check` set, only the first 30 countries are checked.

use proptest::prelude::RngExt;
use proptest::test_runner::{RngAlgorithm, TestRng};

use super::super::country::{Country, Fit};
use super::{CalledNumbers, CallerNumbers, Office, Origin, site};

const ORIGINS: [Origin; 3] = [Origin::Dialled, Origin::Caller, Origin::Written];

/// A Canadian number without an area code, which no reading knows.
const WITHOUT_AREA: &str = "+13101234";
/// That one, and three that are also numbers abroad if the outside line is 0.
const UNCERTAIN: [&str; 4] = [WITHOUT_AREA, "+46254123456789", "+5718001234567", "+5719001234567"];

/// libphonenumber's examples.
struct Examples {
    country: &'static Country,
    national: Vec<&'static str>,
    services: Vec<&'static str>,
}

fn examples() -> Vec<Examples> {
    let read = |line: &'static str| {
        let [code, national, services] = line.split('|').collect::<Vec<_>>()[..] else { return None };
        let [national, services] = [national, services].map(|list| list.split_whitespace().collect::<Vec<_>>());
        Some(Examples { country: Country::with_code(code).expect("a country"), national, services })
    };
    include_str!("../examples.txt").lines().filter_map(read).collect()
}

pub(super) struct Draw(TestRng);

impl Draw {
    pub fn new() -> Self {
        let seed: u64 = std::env::var("SEED").map_or(1, |seed| seed.parse().expect("a number"));
        println!("SEED={seed}");
        Self(TestRng::from_seed(RngAlgorithm::ChaCha, &seed.to_le_bytes().repeat(4)))
    }

    pub fn below(&mut self, end: usize) -> usize {
        self.0.random_range(0..end)
    }

    fn digits(&mut self, count: usize) -> String {
        (0..count).map(|_| self.below(10).to_string()).collect()
    }
}

/// Checks each site, and lists all failures. A site has no area code, or the first two digits of the country's example.
fn at_each_site(mut check: impl FnMut(&Office, &Examples, &mut Vec<String>)) {
    let mut failures = Vec::new();
    let all = examples();
    // A service such as +800 has no sites.
    let homes: Vec<_> =
        all.iter().filter(|home| super::countries().any(|(code, _)| code == home.country.code)).collect();
    assert!(homes.len() > 200);
    let count = if std::env::var_os("LYNCPIN_FULL").is_some() { homes.len() } else { 30 };
    for home in homes.into_iter().take(count) {
        for (area, outside) in
            ["", &home.country.example[..2]].into_iter().flat_map(|area| ["0", "9", ""].map(|outside| (area, outside)))
        {
            let mut found = Vec::new();
            let mut plan = site(home.country.code, area, outside);
            if plan.lacks_international_prefix() {
                plan.settings.international_prefix = Some(home.country.international_prefix.to_owned());
            }
            check(&Office::new(plan), home, &mut found);
            failures.extend(
                found.iter().map(|text| format!("+{} {area}, outside line {outside:?}: {text}", home.country.code)),
            );
        }
    }
    assert!(failures.is_empty(), "{} failures:\n{}", failures.len(), failures.join("\n"));
}

#[test]
fn calling_a_recent_call_again_reaches_the_same_number_and_finds_the_same_contact() {
    let (all, mut draw) = (examples(), Draw::new());
    at_each_site(|office, home, failures| {
        let stated = office.with_callers(CallerNumbers::National);
        let outside = office.plan.outside_line();
        let [stripping, unknown] =
            [CalledNumbers::WithoutOutsideLine, CalledNumbers::Unknown].map(|form| office.reporting(form));
        // Each number in its global form, and as the provider takes it.
        let mut numbers = Vec::new();
        for national in &home.national {
            let prefix = if home.country.never_has_prefix(national) { "" } else { home.country.national_prefix };
            let global = format!("+{}{national}", home.country.code);
            let public = match global.strip_prefix("+54911") {
                Some(mobile_in_buenos_aires) => format!("01115{mobile_in_buenos_aires}"),
                None => format!("{prefix}{national}"),
            };
            numbers.push((global, public));
        }
        for _ in 0..4 {
            let abroad = &all[draw.below(all.len())];
            let digits = format!("{}{}", abroad.country.code, abroad.national[draw.below(abroad.national.len())]);
            if abroad.country.code != home.country.code {
                numbers.push((format!("+{digits}"), format!("{}{digits}", home.country.international_prefix)));
            }
        }
        for (global, public) in numbers {
            let unstated = office.shown(&public, Origin::Caller);
            if stated.shown(&public, Origin::Caller) == global && unstated != global {
                failures.push(format!("{global}: without a stated form, the caller {public} is shown as {unstated}"));
            }
            // A caller without a reading fits no stated form.
            let office = if global == WITHOUT_AREA { office } else { &stated };
            let at_phone = format!("{outside}{public}");
            let contact = office.shown(&public, Origin::Written);
            // A short number may be an extension or a service, so it may stay as it is.
            let is_short = public.len() <= 6 || home.country.is_service(&public);
            for origin in ORIGINS {
                let reported = if origin == Origin::Dialled { &at_phone } else { &public };
                let shown = office.shown(reported, origin);
                let again = office.dialled(&office.uri(reported, origin));
                let is_right = if is_short && shown == *reported {
                    again == *reported
                } else if UNCERTAIN.contains(&global.as_str()) {
                    [&global, reported].contains(&&shown) && again == at_phone
                } else {
                    shown == global
                        && again == at_phone
                        && (is_short || office.shown(&again, Origin::Dialled) == contact)
                };
                if !is_right {
                    failures.push(format!("{global}: {origin:?} {reported} is shown as {shown}, and dials {again}"));
                }
            }
            for (reporting, called, may_refuse) in
                [(&stripping, &public, false), (&unknown, &public, true), (&unknown, &at_phone, true)]
            {
                let again = reporting.numbers().dialled(&reporting.uri(called, Origin::Called));
                if !is_short && global != WITHOUT_AREA && !again.as_ref().map_or(may_refuse, |again| *again == at_phone)
                {
                    failures.push(format!("{global}: the called number {called} dials {again:?}"));
                }
            }
            if office.dialled(&at_phone) != at_phone {
                failures.push(format!("{global}: the typed {at_phone} dials {}", office.dialled(&at_phone)));
            }
        }
    });
}

#[test]
fn a_service_number_is_shown_and_dialled_unchanged() {
    at_each_site(|office, home, failures| {
        let outside = office.plan.outside_line();
        for service in &home.services {
            let with_line = format!("{outside}{service}");
            let cases = ORIGINS.map(|origin| (*service, origin)).into_iter().chain([(&*with_line, Origin::Dialled)]);
            for (digits, origin) in cases {
                let uri = office.uri(digits, origin);
                if [office.shown(digits, origin), office.dialled(&uri), office.dialled(digits)] != [digits; 3] {
                    failures.push(format!("{origin:?} {digits} is shown as {uri}, and dials {}", office.dialled(&uri)));
                }
            }
        }
    });
}

#[test]
fn no_translation_makes_an_emergency_number_or_a_service_number() {
    let mut draw = Draw::new();
    at_each_site(|office, home, failures| {
        let (country, outside) = (home.country, office.plan.outside_line());
        let is_service = |digits: &str| {
            country.is_service(digits) || digits.strip_prefix(outside).is_some_and(|rest| country.is_service(rest))
        };
        // The ends of service numbers become those numbers if a prefix stands before them.
        let ends = home.services.iter().flat_map(|service| (1..service.len()).map(|at| service[at..].to_owned()));
        let drawn: Vec<String> = (1..12).map(|count| draw.digits(count)).collect();
        for digits in ends.chain(drawn).filter(|digits| !is_service(digits)) {
            let clicked = ORIGINS.map(|origin| office.uri(&digits, origin));
            let global = (country.fit(&digits) < Fit::Assigned).then_some(format!("+{}{digits}", country.code));
            for text in clicked.iter().chain([&digits]).chain(&global) {
                let dialled = office.numbers().dialled(text).unwrap_or_default();
                if is_service(&dialled) {
                    failures.push(format!("{text} dials {dialled}"));
                }
            }
        }
    });
}
