//! Digits that are known to be doubtful are not dialled without a choice.

use super::{CallerNumbers, MUNICH, Office, Origin, plan, site};
use crate::numbers::number::{NumberError, Source};

const SOURCES: [Source; 3] = [Source::Person, Source::Link, Source::Program];

fn doubting(office: &Office, suggested: &[CallerNumbers]) -> Office {
    Office::new(office.plan.with_doubted_callers([(String::new(), suggested.to_vec())].into()))
}

#[test]
fn while_callers_are_in_doubt_one_with_a_rival_reading_is_uncertain() {
    use CallerNumbers::{WithOutsideLine, WithoutPlus};
    let [munich, new_york] = [site("49", "89", "0"), site("1", "212", "9")].map(Office::new);
    for (office, suggested, reported, offered) in [
        (&munich, &[WithOutsideLine][..], "0015125550123", "00015125550123 0015125550123?"),
        (&munich, &[][..], "0015125550123", "00015125550123 0015125550123?"),
        (&new_york, &[WithoutPlus][..], "6467891234", "916467891234 90116467891234?"),
        // These have one reading in all forms.
        (&munich, &[WithOutsideLine][..], "001715550123", "001715550123"),
        (&munich, &[WithOutsideLine][..], "030555012", "0030555012"),
        (&munich, &[WithOutsideLine][..], "5102", "5102"),
        (&munich, &[WithOutsideLine][..], "112", "112"),
        (&munich, &[WithOutsideLine][..], "0112", "0112"),
    ] {
        let doubting = doubting(office, suggested);
        let (listed, shown) = (office.uri(reported, Origin::Caller), doubting.uri(reported, Origin::Caller));
        assert_eq!(doubting.offered(&shown, Source::Person), offered, "{reported}");
        assert_eq!(doubting.plan.caller_in_doubt(&listed, ""), offered.ends_with('?').then_some(shown), "{listed}");
        assert_eq!(doubting.plan.caller_in_doubt(&listed, "other link"), None);
    }
    assert_eq!(doubting(&munich, &[WithOutsideLine]).uri("+15125550123", Origin::Caller), "tel:+15125550123");
}

#[test]
fn only_the_settings_for_callers_change_their_hash() {
    let hash = |more: &str| plan(&format!("{MUNICH}\n{more}")).caller_settings_hash();
    let rule = "[[dial_plan.rule]]\npattern = '00(1.*)'\ntranslation = '+49$1'";
    assert_eq!([hash("program_numbers = 'as_dialled'"), hash(rule)], [hash(""); 2]);
    for changed in ["caller_numbers = 'national'", &format!("{rule}\ndirection = 'shown'")] {
        assert_ne!(hash(changed), hash(""), "{changed}");
    }
}

#[test]
fn a_program_without_a_stated_form_is_refused_unless_the_digits_have_one_reading() {
    let [munich, sao_paulo] = [plan(MUNICH), site("55", "11", "9")].map(Office::new);
    for (office, text, from_lync) in [
        (&munich, "030555012", "030555012"),
        (&munich, "0041445550123", "0041445550123"),
        (&munich, "0041 44 5550123", "00041445550123"),
        (&munich, "030 555012#", "030555012#"),
        (&munich, "112345678", "112345678"),
        (&munich, "+39 (0)346 1234567", "0003903461234567"),
        (&sao_paulo, "98765-4321", "987654321"),
    ] {
        assert_eq!(office.numbers().readings(text, Source::Program), Err(NumberError::Ambiguous), "{text}");
        assert_eq!(office.dialled(text), from_lync);
    }
    for (text, digits) in [
        ("+4930555012", "0030555012"),
        ("030 555012", "0030555012"),
        ("0030555012", "0030555012"),
        ("0030555012#22", "0030555012#22"),
        ("01715550123", "001715550123"),
        ("765 4321", "7654321"),
        ("5102", "5102"),
        ("*72030555012", "*72030555012"),
        ("112", "112"),
        ("0112", "0112"),
        ("1122222", "1122222"),
    ] {
        assert_eq!(munich.offered(text, Source::Program), digits, "{text}");
    }
}

#[test]
fn a_call_abroad_is_refused_until_the_carriers_prefix_is_stated() {
    const SEOUL: &str = "country_code = '82'\narea_code = '2'\noutside_line = '9'";
    let rule = "[[dial_plan.rule]]\npattern = '\\+1(\\d+)'\ntranslation = '900700$1'";
    let [seoul, stated, with_rule] =
        ["", "international_prefix = '001'", rule].map(|more| Office::new(plan(&format!("{SEOUL}\n{more}"))));
    assert_eq!(seoul.numbers().dialled("tel:+442079460123"), Err(NumberError::NoInternationalPrefix));
    assert_eq!(seoul.dialled("900442079460123"), "900442079460123", "Lync's own digits");
    assert!(seoul.numbers().dialled("tel:+119").is_ok());
    for source in SOURCES {
        for text in ["+442079460123", "0044 20 7946 0123", "900442079460123"] {
            assert_eq!(seoul.numbers().readings(text, source), Err(NumberError::NoInternationalPrefix), "{text}");
        }
        for (text, digits) in [("+82212345678", "90212345678"), ("119", "119"), ("9112", "9112")] {
            assert_eq!(seoul.offered(text, source), digits);
        }
        assert_eq!(stated.offered("+442079460123", source), "9001442079460123");
        assert_eq!(with_rule.offered("+12065550123", source), "9007002065550123");
    }
}

#[test]
fn a_national_prefix_before_the_own_area_code_is_ignored() {
    for (country, typed, area) in [
        ("49", "089", Some("89")),
        ("44", "020", Some("20")),
        ("36", "061", Some("1")),
        ("1", "1206", Some("206")),
        ("39", "02", Some("02")),
        ("7", "812", Some("812")),
        ("49", "0", None),
    ] {
        assert_eq!(site(country, typed, "").settings().area_code.as_deref(), area, "+{country} {typed}");
    }
    let office = Office::new(plan(&MUNICH.replace("89", "089")));
    assert_eq!(office.offered("765 4321", Source::Person), "00897654321");
    assert_eq!(office.dialled("+49891235102"), "5102");
}
