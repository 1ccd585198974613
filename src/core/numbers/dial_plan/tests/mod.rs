mod doubts;
mod every_country;
mod model;

use lyncpin_config::{CalledNumbers, ProgramNumbers};

use super::*;
use crate::numbers::number::{Numbers, Source, verbatim};
use crate::people::user_index::{Appearance, UserIndex};

pub(crate) const MUNICH: &str =
    "country_code = \"49\"\narea_code = \"89\"\noutside_line = \"0\"\ncompany_number = \"+4989123\"";

fn tel(text: &str) -> Tel {
    Tel::parse(text).expect("a number")
}

pub(crate) fn plan(settings: &str) -> DialPlan {
    let config = lyncpin_config::examine(&format!("[dial_plan]\n{settings}")).config;
    let rules = config.dial_plan.rule.iter().zip(1..).map(|(rule, place)| Rule::new(place, rule).expect("a pattern"));
    let rules = rules.collect();
    DialPlan::from_config(&config, rules, Vec::new())
}

/// An empty text is a setting that is not made.
fn site(country: &str, area: &str, outside: &str) -> DialPlan {
    let [country_code, area_code, outside_line] =
        [country, area, outside].map(|text| Some(text.to_owned()).filter(|text| !text.is_empty()));
    let settings =
        lyncpin_config::DialPlan { country_code, area_code, outside_line, ..lyncpin_config::DialPlan::default() };
    DialPlan::new(settings, Vec::new(), Vec::new())
}

/// A site without users.
struct Office {
    user_index: UserIndex,
    plan: DialPlan,
}

impl Office {
    fn new(plan: DialPlan) -> Self {
        Self { user_index: UserIndex::default(), plan }
    }

    /// The same site, whose phone system reports called numbers in this form.
    fn reporting(&self, form: CalledNumbers) -> Self {
        let mut plan = self.plan.clone();
        plan.called_numbers.insert(String::new(), form);
        Self::new(plan)
    }

    fn with_callers(&self, form: CallerNumbers) -> Self {
        let mut plan = self.plan.clone();
        plan.settings.caller_numbers = form;
        Self::new(plan)
    }

    /// The digits of each reading, and a question mark if a person must choose. Empty: the text is refused.
    fn offered(&self, text: &str, source: Source) -> String {
        let Ok(readings) = self.numbers().readings(text, source) else { return String::new() };
        let digits = Vec::from_iter(readings.targets.into_iter().map(|target| target.digits));
        digits.join(" ") + if readings.needs_choice { "?" } else { "" }
    }

    fn numbers(&self) -> Numbers<'_> {
        Numbers { user_index: &self.user_index, plan: &self.plan, phone_context: "dialstring", link: "", system: None }
    }

    fn uri(&self, reported: &str, origin: Origin) -> String {
        self.numbers().shown_from(reported, origin)
    }

    fn shown(&self, reported: &str, origin: Origin) -> String {
        tel(&self.uri(reported, origin)).number
    }

    fn dialled(&self, text: &str) -> String {
        self.numbers().dialled(text).expect("a number")
    }
}

#[test]
fn a_number_is_read_by_its_origin_and_a_click_reaches_the_same_party() {
    use Origin::{Caller, Dialled, Written};
    let (munich, london, seattle) = (("49", "89", "0"), ("44", "20", "9"), ("1", "425", "9"));
    for ((country, area, outside), origin, reported, shown, clicked) in [
        (munich, Dialled, "0030555012", "+4930555012", "0030555012"),
        (munich, Dialled, "00305550123", "+49305550123", "00305550123"),
        (munich, Dialled, "0015123456789", "+4915123456789", "0015123456789"),
        (munich, Dialled, "030555012", "+498930555012", "008930555012"),
        (munich, Dialled, "00012065550199", "+12065550199", "00012065550199"),
        (munich, Dialled, "00442079460123", "+49442079460123", "00442079460123"),
        (munich, Caller, "030555012", "+4930555012", "0030555012"),
        (munich, Caller, "0012065550199", "+12065550199", "00012065550199"),
        (munich, Written, "7654321", "+49897654321", "00897654321"),
        (seattle, Dialled, "92065550123", "+12065550123", "912065550123"),
        (seattle, Dialled, "95550123", "+14255550123", "914255550123"),
        (("61", "2", "0"), Dialled, "00255501234", "+61255501234", "00255501234"),
        (("61", "2", "0"), Dialled, "01300123456", "+611300123456", "01300123456"),
        (("39", "02", "0"), Dialled, "03471234567", "+393471234567", "03471234567"),
        (("81", "3", "0"), Dialled, "00612345678", "+81612345678", "00612345678"),
        // The site has not stated these routes.
        (munich, Dialled, "01715550123", "01715550123", "01715550123"),
        (seattle, Dialled, "9145550199", "9145550199", "919145550199"),
        (("1", "425", ""), Dialled, "912065550123", "912065550123", "912065550123"),
        (("49", "89", ""), Dialled, "4930555012", "4930555012", "4930555012"),
        // The provider writes no plus.
        (london, Caller, "441614960123", "+441614960123", "901614960123"),
        (london, Caller, "12065550199", "+12065550199", "90012065550199"),
        (munich, Caller, "4930555012", "+4930555012", "0030555012"),
        (munich, Caller, "4930555", "+49894930555", "00894930555"),
        // The phone system names the type of number.
        (munich, Caller, "30555012;phone-context=national", "+4930555012", "0030555012"),
        (munich, Caller, "030555012;phone-context=national", "+4930555012", "0030555012"),
        (munich, Caller, "4930555012;phone-context=subscriber", "+49894930555012", "00894930555012"),
        (("49", "", "0"), Caller, "7654321;phone-context=subscriber", "7654321", "07654321"),
        // These are not certain.
        (("49", "89", "9"), Caller, "00999123456", "00999123456", "900999123456"),
        (munich, Dialled, "81123", "81123", "81123"),
        (("49", "", "0"), Dialled, "076543210", "076543210", "076543210"),
        // Without the outside line, these may be numbers of another office.
        (munich, Dialled, "815123", "815123", "815123"),
        (seattle, Dialled, "82125550123", "82125550123", "82125550123"),
        (seattle, Dialled, "8555123", "8555123", "8555123"),
        (seattle, Dialled, "9206555012", "9206555012", "919206555012"),
        (seattle, Dialled, "920655501234", "920655501234", "920655501234"),
        // Service numbers.
        (("49", "89", ""), Dialled, "116117", "116117", "116117"),
        (munich, Dialled, "0116117", "0116117", "0116117"),
        (munich, Caller, "11833", "11833", "11833"),
        (london, Dialled, "9116123", "9116123", "9116123"),
        (("61", "2", "0"), Dialled, "0131114", "0131114", "0131114"),
    ] {
        let office = Office::new(site(country, area, outside));
        let found = (office.shown(reported, origin), office.dialled(&office.uri(reported, origin)));
        assert_eq!(found, (shown.to_owned(), clicked.to_owned()), "+{country}: {origin:?} {reported}");
    }
}

#[test]
fn a_called_number_with_two_meanings_is_clicked_only_after_the_site_has_stated_its_form() {
    use CalledNumbers::{AsDialled, Unknown, WithoutOutsideLine};
    let munich = Office::new(plan(MUNICH));
    for (reported, clicked) in [
        ("030555012", [None, Some("008930555012"), Some("0030555012")]),
        ("0033123456789", [None, Some("0033123456789"), Some("00033123456789")]),
        ("7654321", [None, Some("7654321"), Some("00897654321")]),
        ("0030555012", [Some("0030555012"); 3]),
        ("01715550123", [Some("001715550123"), Some("01715550123"), Some("001715550123")]),
        ("30555012;phone-context=national", [Some("0030555012"); 3]),
        ("81234", [None, Some("81234"), None]),
        ("030555012#", [None, Some("030555012#"), None]),
        ("*31#030555012", [None, Some("*31#030555012"), None]),
        ("5102", [Some("5102"); 3]),
        ("0112", [Some("0112"); 3]),
    ] {
        for (form, clicked) in [Unknown, AsDialled, WithoutOutsideLine].into_iter().zip(clicked) {
            let office = munich.reporting(form);
            let shown = office.uri(reported, Origin::Called);
            assert_eq!(office.numbers().dialled(&shown).ok().as_deref(), clicked, "{form:?}: {reported} as {shown}");
        }
    }
}

#[test]
fn a_party_is_uncertain_if_its_origin_matters_and_is_unknown_or_if_it_fits_no_number() {
    use Origin::{Called, Caller, Unknown};
    let [munich, london, seattle] = [site("49", "89", "0"), site("44", "20", "9"), site("1", "425", "9")]
        .map(|plan| Office::new(plan).reporting(CalledNumbers::Unknown));
    for (office, origin, reported, clicked) in [
        (&munich, Unknown, "030555012", None),
        (&munich, Unknown, "0033123456789", None),
        (&munich, Unknown, "030555012;phone-context=caller.invalid", Some("0030555012")),
        (&munich, Unknown, "0030555012", Some("0030555012")),
        (&munich, Unknown, "01715550123", Some("001715550123")),
        (&london, Unknown, "01614960123", Some("901614960123")),
        (&london, Called, "01614960123", Some("901614960123")),
        (&munich, Caller, "43155501234", None),
        (&munich, Caller, "1123456789", None),
        (&seattle, Caller, "1123456", None),
        (&london, Caller, "9912345678", None),
        (&Office::new(site("54", "11", "9")), Caller, "91123017883", None),
    ] {
        let shown = office.uri(reported, origin);
        assert_eq!(office.numbers().dialled(&shown).ok().as_deref(), clicked, "{origin:?} {reported} as {shown}");
    }
}

#[test]
fn a_site_with_the_outside_line_0_is_asked_for_its_called_numbers_unless_they_are_known() {
    for (scheme, keys, form) in [
        ("csta", "", Some(CalledNumbers::Unknown)),
        ("csta", "called_numbers = \"without_outside_line\"", Some(CalledNumbers::WithoutOutsideLine)),
        ("csta", "callers_have_outside_line = true", Some(CalledNumbers::AsDialled)),
        ("ami", "called_numbers = \"without_outside_line\"", None),
    ] {
        let text = format!("[[cti]]\nname = \"pbx\"\naddress = \"{scheme}://pbx\"\n[dial_plan]\n{MUNICH}\n{keys}");
        let lyncpin_config::Checked { config, diagnostics, .. } = lyncpin_config::examine(&text);
        let is_asked = diagnostics.iter().any(|diagnostic| diagnostic.key == "dial_plan.called_numbers");
        assert_eq!(
            (config.called_numbers(&config.cti[0]), is_asked),
            (form, form == Some(CalledNumbers::Unknown)),
            "{text}"
        );
    }
}

#[test]
fn a_number_of_an_unknown_program_gets_the_outside_line_unless_it_has_one() {
    let munich = Office::new(plan(MUNICH));
    let short = Office::new(plan(&format!("{MUNICH}\nshort_local_calls = true")));
    let [seattle, milan] = [site("1", "425", "9"), site("39", "02", "0")].map(Office::new);
    for (office, typed, digits, shown) in [
        (&munich, "030 555012", "0030555012", "+4930555012"),
        (&munich, "01715550123", "001715550123", "+491715550123"),
        (&munich, "089 123-5102", "5102", "+49891235102"),
        (&munich, "004930555012", "0030555012", "+4930555012"),
        (&munich, "00491715550123", "001715550123", "+491715550123"),
        (&munich, "0012065550199", "00012065550199", "+12065550199"),
        (&munich, "0033 1 23 45 67 89", "00033123456789", "+33123456789"),
        (&munich, "+49 030 555012", "0030555012", "+4930555012"),
        (&short, "030 555012", "0030555012", "+4930555012"),
        (&seattle, "(206) 555-0123", "912065550123", "+12065550123"),
        (&seattle, "914 555 0199", "919145550199", "+19145550199"),
        (&seattle, "tel:2065550123;phone-context=dialstring", "912065550123", "+12065550123"),
        (&milan, "011 2345678", "00112345678", "+390112345678"),
        // These reach a party as they are.
        (&munich, "0030555012", "0030555012", "+4930555012"),
        (&munich, "0030 555012", "0030555012", "+4930555012"),
        (&munich, "0033123456789", "0033123456789", "+4933123456789"),
        (&munich, "076543210", "076543210", "+498976543210"),
        (&munich, "07654321", "07654321", "+49897654321"),
        (&munich, "0 30555012", "030555012", "+498930555012"),
        (&munich, "tel:030555012;phone-context=dialstring", "030555012", "+498930555012"),
        (&short, "030555012", "030555012", "+498930555012"),
        (&munich, "*72030555012", "*72030555012", "*72030555012"),
        (&munich, "0116117", "0116117", "0116117"),
        (&munich, "tel:112;phone-context=+49", "112", "112"),
        (&seattle, "9 206 555 0123", "92065550123", "+12065550123"),
        (&seattle, "011 44 (0)20 7946 0000", "9011442079460000", "+442079460000"),
        (&munich, "+49 116 117", "0116117", "0116117"),
        // These do not reach the party that they resemble.
        (&munich, "7654321", "7654321", "7654321"),
        (&munich, "49 30 555012", "4930555012", "4930555012"),
        (&munich, "tel:01715550123;phone-context=dialstring", "01715550123", "01715550123"),
        (&seattle, "736-1234", "7361234", "7361234"),
    ] {
        let target = office.numbers().target_for_lync(typed).expect("a number");
        assert_eq!(office.dialled(typed), digits, "{typed}");
        assert_eq!((target.digits.as_str(), tel(&target.shown).number.as_str()), (digits, shown), "{typed}");
    }
}

#[test]
fn a_person_chooses_between_two_valid_readings() {
    let munich = Office::new(plan(MUNICH));
    let short = Office::new(plan(&format!("{MUNICH}\nshort_local_calls = true")));
    let [seattle, sao_paulo] = [site("1", "206", "9"), site("55", "11", "9")].map(Office::new);
    for (office, typed, offered) in [
        (&munich, "030555012", "0030555012 030555012?"),
        (&munich, "(0 30) 55 50 12", "0030555012 030555012?"),
        (&munich, "0041445550123", "00041445550123 0041445550123?"),
        (&munich, "0040 3344556-12", "00040334455612 0040334455612?"),
        (&short, "01715550123", "001715550123 01715550123?"),
        (&munich, "+39 (0)346 1234567", "0003903461234567 000393461234567?"),
        (&munich, "+39-0-346-1234567", "0003903461234567 000393461234567?"),
        (&munich, "89 7654321", "0089897654321 00897654321?"),
        (&munich, "0\u{200b}30555012", "0030555012 030555012?"),
        (&munich, "030\u{2060}555012", "0030555012 030555012?"),
        // Only one reading is valid.
        (&munich, "+39 0346 1234567", "0003903461234567"),
        (&munich, "+39 (0)346 12345", "00039034612345"),
        (&munich, "01715550123", "001715550123"),
        (&munich, "0030555012", "0030555012"),
        (&munich, "0030 555012", "0030555012"),
        (&seattle, "9736-1234", "97361234"),
        // The blanks show the form.
        (&munich, "030 555012", "0030555012"),
        (&munich, "0 30555012", "030555012"),
        (&munich, "0049 171 5550123", "001715550123"),
        (&munich, "765 4321", "00897654321"),
        (&munich, "49 30 555012", "0030555012"),
        (&seattle, "736-1234", "912067361234"),
        (&sao_paulo, "98765-4321", "9011987654321"),
        (&sao_paulo, "9 3456-7890", "934567890"),
        (&munich, "tel:030555012;phone-context=dialstring", "030555012"),
        // These may be internal numbers.
        (&munich, "7654321", "7654321"),
        (&munich, "81 123", "81123"),
    ] {
        assert_eq!(office.offered(typed, Source::Person), offered, "{typed}");
    }
    let readings = munich.numbers().readings("0041445550123", Source::Person).expect("a number");
    assert_eq!(Vec::from_iter(readings.targets.iter().map(|target| target.region)), [Some("CH"), Some("DE")]);
}

#[test]
fn digits_that_begin_with_the_own_country_code_have_a_second_reading() {
    for (plan, text, offered) in [
        (site("43", "1", "0"), "43 1 588010", "001431588010 001588010?"),
        (site("352", "", "0"), "352 27 86 12 34", "035227861234 027861234?"),
    ] {
        let mut office = Office::new(plan);
        office.plan.settings.program_numbers = ProgramNumbers::WithoutOutsideLine;
        for (source, offered) in [(Source::Person, offered), (Source::Link, offered), (Source::Program, "")] {
            assert_eq!(office.offered(text, source), offered, "{source:?}: {text}");
        }
    }
}

#[test]
fn a_number_is_dialled_abroad_without_any_prefix_only_after_a_choice() {
    let new_york = Office::new(site("1", "212", "9"));
    for source in [Source::Person, Source::Link] {
        for (text, offered) in [
            ("(312) 555-01234", "901131255501234?"),
            ("212-661-2345-10", "9011212661234510?"),
            ("44 20 7946 0123", "9011442079460123?"),
            ("011 44 20 7946 0123", "9011442079460123"),
            ("+011 44 20 7946 0123", "9011442079460123"),
            ("1 206 555 0123", "912065550123"),
        ] {
            assert_eq!(new_york.offered(text, source), offered, "{source:?}: {text}");
            let chosen = new_york.numbers().readings(text, source).expect("a number").targets.remove(0);
            assert_eq!(new_york.offered(&chosen.number, source), chosen.digits, "{source:?}: {text}");
        }
    }
}

#[test]
fn a_program_is_read_in_its_stated_form_and_a_link_has_no_outside_line() {
    let mut office = Office::new(plan(MUNICH));
    for (text, as_dialled, without_line, in_link) in [
        ("030555012", "030555012", "0030555012", "0030555012"),
        ("030 555012", "030555012", "0030555012", "0030555012"),
        ("0040 3344556-12", "0040334455612", "00040334455612", "00040334455612"),
        ("tel:0041445550123", "0041445550123", "00041445550123", "00041445550123"),
        ("7654321", "7654321", "00897654321", "00897654321"),
        ("0030555012", "0030555012", "", "0030555012"),
        ("81123", "81123", "81123", "81123"),
        // Without its plus or its zero, a number is also a local one.
        ("1716783154", "1716783154", "", "001716783154"),
        ("89 7654321", "897654321", "", "0089897654321 00897654321?"),
        ("4930555012", "4930555012", "", "0030555012"),
        ("41445550123", "41445550123", "", "00041445550123 0041445550123?"),
        ("+39 (0)346 1234567", "", "", "0003903461234567 000393461234567?"),
        ("tel:030555012;phone-context=uncertain.invalid", "", "", "0030555012 008930555012?"),
    ] {
        for (form, digits) in
            [(ProgramNumbers::AsDialled, as_dialled), (ProgramNumbers::WithoutOutsideLine, without_line)]
        {
            office.plan.settings.program_numbers = form;
            assert_eq!(office.offered(text, Source::Program), digits, "{form:?}: {text}");
            assert_eq!(office.offered(text, Source::Link), in_link, "{text}");
        }
    }
}

#[test]
fn a_caller_is_read_only_in_the_stated_form() {
    use CallerFit::{Fits, Misfits, NoEvidence};
    use CallerNumbers::{National, Unknown, WithOutsideLine, WithoutNationalPrefix, WithoutPlus};
    let [munich, direct, milan] = [site("49", "89", "0"), site("49", "89", ""), site("39", "02", "0")].map(Office::new);
    let bare = vec![WithoutPlus, WithoutNationalPrefix];
    for (office, form, reported, offered, fit) in [
        (&munich, Unknown, "001715550123", "001715550123", Misfits(vec![WithOutsideLine])),
        (&munich, Unknown, "491715550123", "001715550123", Misfits(vec![WithoutPlus])),
        (&munich, Unknown, "0015125550123", "00015125550123", Fits),
        (&munich, National, "0015125550123", "00015125550123", Fits),
        (&munich, WithOutsideLine, "0015125550123", "0015125550123", Fits),
        (&munich, National, "001715550123", "001715550123?", Misfits(vec![WithOutsideLine])),
        (&munich, WithOutsideLine, "030555012", "0030555012 008930555012?", Misfits(vec![National])),
        (&munich, WithOutsideLine, "8155123", "8155123", NoEvidence),
        (&munich, WithoutPlus, "+4930555012", "0030555012", NoEvidence),
        (&munich, WithoutPlus, "5102", "5102", NoEvidence),
        (&direct, Unknown, "41445550123", "0041445550123 041445550123?", Misfits(bare)),
        (&direct, WithoutPlus, "41445550123", "0041445550123", Fits),
        (&direct, Unknown, "1123456789", "", Misfits(Vec::new())),
        (&milan, National, "03471234567", "003471234567", Fits),
        (&milan, Unknown, "03471234567", "003471234567", Fits),
    ] {
        let office = office.with_callers(form);
        let shown = office.uri(reported, Origin::Caller);
        assert_eq!(office.offered(&shown, Source::Person), offered, "{form:?}: {reported}");
        assert_eq!(office.plan.caller_fit(&tel(reported), ""), fit, "{form:?}: {reported}");
    }
}

#[test]
fn the_forms_come_from_the_configuration() {
    let released = format!("{MUNICH}\ncallers_have_outside_line = true");
    assert_eq!(plan(&released).caller_numbers(), CallerNumbers::WithOutsideLine);
    let keys = "caller_numbers = 'without_plus'\nprogram_numbers = 'as_dialled'\noutside_line_is_optional = true";
    let office = Office::new(plan(&format!("{released}\n{keys}")));
    assert_eq!(office.shown("41445550123", Origin::Caller), "+41445550123");
    assert_eq!(office.offered("030 555012", Source::Program), "030555012");
    assert_eq!(office.shown("01715550123", Origin::Dialled), "+491715550123");
    assert_eq!(office.numbers().shown("030555012"), "tel:+4930555012", "the trunk still routes this number");
}

#[test]
fn no_rule_applies_to_a_redial() {
    let office = Office::new(plan("[[dial_plan.rule]]\npattern = '\\d+'\ntranslation = '9$&'"));
    assert_eq!(office.dialled("92065550123"), "992065550123");
    assert_eq!(office.dialled(&verbatim("92065550123")), "92065550123");
}

#[test]
fn an_extension_that_begins_like_an_emergency_number_is_dialled_only_if_it_is_listed() {
    let mut munich = Office::new(plan(MUNICH));
    let seattle = Office::new(plan("country_code = \"1\"\noutside_line = \"9\"\ncompany_number = \"+1206555\""));
    assert_eq!(seattle.dialled("+1 206 555 9110"), "912065559110");
    assert_eq!(seattle.dialled("+11151"), "+11151", "not 911151");
    assert_eq!(munich.dialled("+49 89 123 1120"), "00891231120");
    assert_eq!(munich.dialled("1120"), "1120");
    let listed = Appearance::new("sip:eva@contoso.com", "tel:+49891230;ext=1120", "1120");
    munich.user_index = UserIndex::new([listed]).expect("a good entry");
    assert_eq!(munich.dialled("+49 89 123 1120"), "1120");
}

#[test]
fn without_a_stated_form_a_caller_is_the_same_party_as_in_a_contact_and_at_the_trunk() {
    let [munich, vienna, new_york] = [plan(MUNICH), site("43", "1", "0"), site("1", "212", "9")].map(Office::new);
    for (office, caller, party) in [
        // These are also valid after the outside line.
        (&munich, "0041445550123", "+41445550123"),
        (&munich, "030555012", "+4930555012"),
        (&munich, "0049030555012", "+4930555012"),
        (&vienna, "0033123456789", "+33123456789"),
        // This is also New Zealand without a plus.
        (&new_york, "6467891234", "+16467891234"),
        // These are also German numbers without the national prefix.
        (&munich, "491715550123", "+491715550123"),
        (&munich, "4921123456", "+4921123456"),
        (&munich, "442079460123", "+442079460123"),
        (&munich, "4312345", "+49894312345"),
    ] {
        for origin in [Origin::Caller, Origin::Written, Origin::Renamed] {
            assert_eq!(office.uri(caller, origin), format!("tel:{party}"), "{origin:?}");
        }
        assert_eq!(office.plan.shown(&tel(caller), "").number, party, "the trunk");
    }
}

#[test]
fn a_brazilian_carrier_code_is_dialled_only_before_an_area_code() {
    let office = Office::new(plan("country_code = '55'\noutside_line = '9'\nnational_prefix = '015'"));
    for (global, digits) in [
        ("+552123456789", "90152123456789"),
        ("+554330251234", "90154330251234"),
        ("+558001234567", "908001234567"),
        ("+553031234567", "903031234567"),
        ("+555001234567", "905001234567"),
        ("+5540041234", "940041234"),
    ] {
        assert_eq!(office.dialled(global), digits);
        assert_eq!(office.shown(digits, Origin::Dialled), global);
    }
    assert_eq!(office.offered("0800 123 4567", Source::Person), "908001234567");
}

#[test]
fn keys_carrier_codes_and_italian_zeros_do_not_hide_a_written_number() {
    let brazil = "country_code = '55'\noutside_line = '0'\nnational_prefix = '015'\ninternational_prefix = '0015'";
    let [munich, seattle, brazil] = [plan(MUNICH), site("1", "425", "9"), plan(brazil)].map(Office::new);
    for (office, text, offered) in [
        (&munich, "030 555012#", "0030555012"),
        (&munich, "030 555012 #22", ""),
        (&munich, "030555012*22", ""),
        (&seattle, "438-266-3913 * 9", ""),
        (&munich, "0030555012#22", "0030555012#22"),
        (&munich, "*21*030555012#", "*21*030555012#"),
        (&seattle, "72#2065550123", "72#2065550123"),
        (&brazil, "021 3456-7890", "00152134567890"),
        (&brazil, "021 31 3456-7890", "00153134567890"),
        (&brazil, "0021 47 2234 5678", "000154722345678 00214722345678?"),
    ] {
        for source in [Source::Person, Source::Link] {
            assert_eq!(office.offered(text, source), offered, "{source:?}: {text}");
        }
    }
    assert_eq!(munich.dialled("030 555012#"), "030555012#");
    for text in ["0039 (0)346 1234567", "0 0039 (0)346 1234567", "tel:0039%20(0)346%201234567"] {
        for source in [Source::Person, Source::Link] {
            assert!(munich.offered(text, source).ends_with(" 000393461234567?"), "{source:?}: {text}");
        }
    }
}

#[test]
fn a_renamed_party_is_uncertain_if_the_provider_may_mean_another_one() {
    let (new_york, munich) = (Office::new(site("1", "212", "9")), Office::new(plan(MUNICH)));
    for (office, digits) in [
        (new_york.with_callers(CallerNumbers::WithoutPlus), "6467891234"),
        (munich.with_callers(CallerNumbers::WithoutNationalPrefix), "4312345"),
    ] {
        assert!(is_uncertain(&office.uri(digits, Origin::Renamed)), "{digits}");
        assert!(!is_uncertain(&office.uri(digits, Origin::Written)), "the contact {digits}");
    }
    for (office, digits, party) in [
        (new_york.with_callers(CallerNumbers::National), "6467891234", "+16467891234"),
        (new_york.with_callers(CallerNumbers::WithoutPlus), "16467891234", "+16467891234"),
        (munich.with_callers(CallerNumbers::WithOutsideLine), "030555012", "+4930555012"),
    ] {
        assert_eq!(office.shown(digits, Origin::Renamed), party);
    }
}

#[test]
fn long_digits_that_only_begin_like_an_emergency_number_are_refused() {
    let (seattle, munich) = (Office::new(site("1", "425", "9")), Office::new(plan(MUNICH)));
    for (office, refused, dialled) in [
        (&munich, ["112345678", "0110 345678"], ["112", "0112", "1122", "112112"]),
        (&seattle, ["911234567", "9 911 5550"], ["911", "9911", "9111", "9911911"]),
    ] {
        for text in refused {
            assert_eq!(office.offered(text, Source::Person), "", "{text}");
        }
        assert_eq!(office.offered(refused[0], Source::Link), "");
        for digits in dialled {
            assert_eq!(office.offered(digits, Source::Person), digits);
        }
    }
}

#[test]
fn a_repeated_emergency_number_is_dialled_at_once_and_unchanged() {
    for (plan, keys) in [
        (site("1", "425", "9"), ["911", "9911", "112"]),
        (site("1", "", ""), ["911", "9111", "112"]),
        (site("44", "20", "9"), ["999", "9999", "112"]),
        (site("39", "", "0"), ["112", "118", "112113"]),
        (plan(MUNICH), ["112", "0112", "110112"]),
    ] {
        let office = Office::new(plan);
        for number in keys {
            let last_key = &number[number.len() - 1..];
            let mut texts = Vec::from_iter((1..12).map(|count| format!("{number}{}", last_key.repeat(count))));
            for count in 2..5 {
                texts.extend([number.repeat(count), vec![number; count].join(" ")]);
            }
            for text in texts {
                assert_eq!(office.offered(&text, Source::Person), text.replace(' ', ""), "{text}");
            }
        }
    }
    assert_eq!(Office::new(plan(MUNICH)).offered("112112113", Source::Person), "112112113");
    assert_eq!(Office::new(site("39", "", "0")).offered("011 2112112", Source::Person), "00112112112", "Turin");
}

#[test]
fn a_caller_with_a_misplaced_prefix_is_offered_as_its_true_number() {
    let [new_york, milan, munich] = [site("1", "212", "9"), site("39", "", "0"), plan(MUNICH)].map(Office::new);
    for (office, reported, party) in [
        (&new_york, "+3125550123", "+13125550123"),
        (&new_york, "+4155550123", "+14155550123"),
        (&new_york, "+011442079460123", "+442079460123"),
        (&new_york, "00442079460123", "+442079460123"),
        (&milan, "+3471234567", "+393471234567"),
        (&milan, "655501234", "+390655501234"),
        (&munich, "+030555012", "+4930555012"),
        (&munich, "49030555012", "+4930555012"),
    ] {
        let shown = office.uri(reported, Origin::Caller);
        let offered = office.offered(&shown, Source::Person);
        assert!(offered.ends_with('?') && offered.contains(&office.dialled(party)), "{reported}: {offered}");
        assert!(office.plan.uncertain_spellings(party).contains(&shown), "{reported}");
    }
    assert_eq!(munich.with_callers(CallerNumbers::National).shown("0049030555012", Origin::Caller), "+4930555012");
    assert_eq!(new_york.shown("+6467891234", Origin::Caller), "+6467891234");
}

#[test]
fn an_emergency_number_is_no_extension_and_no_local_number() {
    let office = Office::new(plan(&format!("{MUNICH}\nextension_digits = 3\nshort_local_calls = true")));
    assert_eq!(office.shown("112", Origin::Dialled), "112");
    assert_eq!(office.dialled("tel:112;phone-context=+4930555"), "112", "a session refuses none");
    assert_eq!(office.dialled("+4989123112"), "0123112");
    assert_eq!(office.dialled("+49891123456"), "00891123456");
    assert_eq!(office.dialled("+4989116117"), "0089116117");
    assert_eq!(Office::new(site("1", "", "9")).dialled("+11234"), "+11234", "not 911234");
    assert_eq!(Office::new(site("91", "11", "0")).offered("01123456789", Source::Link), "001123456789", "not 112…");
    let sydney = Office::new(site("61", "2", "0"));
    assert_eq!(sydney.dialled("+610255501234"), "00255501234", "not 000…");
    assert_eq!(sydney.dialled("+4930555012"), "000114930555012", "as at the desk phone: the provider gets 0011…");
}

#[test]
fn a_stored_number_that_may_be_invented_is_recognised() {
    use Origin::{Called, Caller};
    let (munich, seattle, london) = (plan(MUNICH), site("1", "425", "9"), site("44", "20", "9"));
    for (plan, origin, stored, is_doubtful) in [
        (&munich, Called, "+30555012", true),
        // It is a number in Texas, but was 0 0151 23456789.
        (&munich, Called, "+15123456789", true),
        (&munich, Called, "+497654321", true),
        (&munich, Caller, "+49894930555012", true),
        (&seattle, Called, "+142592065550123", true),
        // It may have been the internal number 5550123.
        (&seattle, Called, "+14255550123", true),
        (&london, Caller, "+4420441614960123", true),
        (&site("49", "89", ""), Called, "+4989116117", true),
        (&munich, Caller, "+15123456789", false),
        (&munich, Caller, "+4930555012", false),
        (&munich, Called, "+49891235102", false),
        (&munich, Called, "112", false),
        (&seattle, Called, "+12065550123", false),
        (&london, Called, "+4930555012", false),
        (&DialPlan::default(), Called, "+30555012", false),
    ] {
        assert_eq!(plan.may_be_invented(&tel(stored), origin), is_doubtful, "{origin:?} {stored}");
    }
}

#[test]
fn each_country_has_an_example_that_its_plan_translates() {
    for (code, regions) in countries() {
        let office = Office::new(site(code, "", "9"));
        let example = office.plan.example().expect("an example");
        assert_eq!(office.dialled(&example.global), example.dialled, "{regions:?}");
        if example.reported.len() > office.plan.settings.extension_digits {
            assert_eq!(office.shown(&example.reported, Origin::Caller), example.global, "{regions:?}");
        }
    }
    let Example { global, dialled, reported } = site("1", "", "9").example().expect("an example");
    assert_eq!([global, dialled, reported], ["+12015550123", "912015550123", "2015550123"]);
}

/// Each row: a global number, the number that a user at that site dials, and the setting that applies.
fn is_dialled(plan: &DialPlan, rows: &[(&str, &str, By)]) {
    for (global, dialled, by) in rows {
        let expected = Translated { number: (*dialled).to_owned(), by: *by };
        assert_eq!(plan.dialled(&tel(global), "cm1"), expected, "{global}");
    }
}

#[test]
fn without_settings_numbers_pass_unchanged() {
    let plan = DialPlan::default();
    for number in ["+498912345", "5102", "*72", "112"] {
        assert_eq!(plan.dialled(&tel(number), "cm1").number, number);
        assert_eq!(plan.shown(&tel(number), "cm1").number, number);
    }
}

#[test]
fn a_german_site_dials_with_zero_for_an_outside_line() {
    let settings = "country_code = \"49\"\narea_code = \"89\"\noutside_line = \"0\"\ncompany_number = \"+49897000\"";
    is_dialled(
        &plan(settings),
        &[
            ("+4930123456", "0030123456", By::NationalCall),
            ("+498912345", "008912345", By::NationalCall),
            ("+14255550199", "00014255550199", By::InternationalCall),
            ("+498970005102", "5102", By::CompanyNumber),
            // The switchboard is not an extension: dialling 0 would only get an outside line.
            ("+498970000", "008970000", By::NationalCall),
            ("5102", "5102", By::Unchanged),
            ("112", "112", By::Unchanged),
            ("*72", "*72", By::Unchanged),
        ],
    );
    let short = plan(&format!("{settings}\nshort_local_calls = true"));
    is_dialled(&short, &[("+498912345", "012345", By::LocalCall)]);
}

#[test]
fn a_dialled_number_is_shown_without_its_access_code() {
    let plan = plan("country_code = \"1\"\noutside_line = \"9\"");
    for (reported, shown) in [("914255550199", "+14255550199"), ("9011498912345", "+498912345")] {
        assert_eq!(plan.shown_from(&tel(reported), Origin::Dialled, "cm1").number, shown);
    }
}

#[test]
fn prefixes_are_those_of_the_country() {
    is_dialled(
        &plan("country_code = \"1\"\noutside_line = \"9\""),
        &[("+14255550199", "914255550199", By::NationalCall), ("+498912345", "9011498912345", By::InternationalCall)],
    );
    is_dialled(&plan("country_code = \"34\""), &[("+34912345678", "912345678", By::NationalCall)]);
    is_dialled(&plan("country_code = \"39\""), &[("+390612345678", "0612345678", By::NationalCall)]);
    is_dialled(
        &plan("country_code = \"44\"\nnational_prefix = \"none\""),
        &[("+442071234", "2071234", By::NationalCall)],
    );
}

#[test]
fn callers_are_shown_in_global_form() {
    let german = plan("country_code = \"49\"\narea_code = \"89\"\ncompany_number = \"+49897000\"");
    let american = plan("country_code = \"1\"\narea_code = \"425\"");
    let carried = plan("country_code = \"49\"\noutside_line = \"0\"\ncallers_have_outside_line = true");
    for (plan, reported, global) in [
        (&german, "030123456", "+4930123456"),
        (&german, "0014255550199", "+14255550199"),
        (&german, "123456", "+4989123456"),
        (&german, "5102", "+498970005102"),
        (&german, "110", "110"),
        (&german, "+4930123456", "+4930123456"),
        (&american, "4255550199", "+14255550199"),
        (&american, "14255550199", "+14255550199"),
        (&american, "5550199", "+14255550199"),
        (&american, "011498912345", "+498912345"),
        (&carried, "0030123456", "+4930123456"),
        (&carried, "00014255550199", "+14255550199"),
    ] {
        assert_eq!(plan.shown(&tel(reported), "cm1").number, global, "{reported}");
    }
}

#[test]
fn a_dialled_number_is_shown_as_it_was_entered() {
    let settings =
        "outside_line = \"0\"\ncallers_have_outside_line = true\ncompany_number = \"+49897000\"\ncountry_code = ";
    for country in ["49", "1", "34", "36", "44", "81", "420"] {
        let plan = plan(&format!("{settings}\"{country}\""));
        for number in ["+4930123456", "+14255550199", "+34912345678", "+3612345678", "+498970005102"] {
            let dialled = plan.dialled(&tel(number), "cm1").number;
            assert_eq!(plan.shown(&tel(&dialled), "cm1").number, number, "{country}: {dialled}");
        }
    }
}

#[test]
fn the_first_rule_that_matches_the_whole_number_decides() {
    let plan = plan(
        r#"country_code = "49"
        [[dial_plan.rule]]
        link = "cm2"
        pattern = '\+49(\d+)'
        translation = '8$1'
        [[dial_plan.rule]]
        pattern = '\+4989(\d{3})'
        translation = '7${1}0'
        [[dial_plan.rule]]
        direction = "shown"
        pattern = '7(\d{3})0'
        translation = '+4989$1;ext=$1'"#,
    );
    assert_eq!(plan.dialled(&tel("+4989123"), "cm1"), Translated { number: "71230".into(), by: By::Rule(2) });
    assert_eq!(plan.dialled(&tel("+4989123"), "cm2"), Translated { number: "889123".into(), by: By::Rule(1) });
    assert_eq!(plan.dialled(&tel("+49891234"), "cm1"), Translated { number: "0891234".into(), by: By::NationalCall });
    assert_eq!(plan.shown(&tel("71230"), "cm1").number, "+4989123;ext=123");
}

#[test]
fn translations_are_read_as_dot_net_reads_them() {
    let translate =
        |pattern, translation, number| Rule::of(1, pattern, translation).expect("a pattern").translate(number);
    assert_eq!(translate(r"(\d)(\d)", "$2$1", "12").as_deref(), Some("21"));
    assert_eq!(translate(r"(\d+)", "+1$1", "425").as_deref(), Some("+1425"));
    assert_eq!(translate(r"(\d)(\d+)", "$10$2", "425").as_deref(), Some("4025"), "there is no group 10");
    assert_eq!(translate(r"(\d+)x?(\d*)", "$1;ext=${2}$$", "425").as_deref(), Some("425;ext=$"));
    assert_eq!(translate(r"(?!0)\d+", "9", "0425"), None, "look-ahead, as the pool's rules use it");
    assert_eq!(translate(r"(?<ext>\d{4})", "+1425555${ext}", "5101").as_deref(), Some("+14255555101"));
    assert_eq!(translate(r"\d{4}", "+1$&;ext=$0$`$'", "5101").as_deref(), Some("+15101;ext=5101"));
    assert_eq!(translate(r"(?<area>\d)(\d)", "$1$2$+$_", "12").as_deref(), Some("21112"), "names come last");
    let unknown = |translation| Rule::of(1, r"(?<ext>\d)", translation).unwrap().unknown_group().map(str::to_owned);
    assert_eq!(
        ["$1$$2", "$2", "${Ext}", "$ext"].map(unknown).map(Option::unwrap_or_default),
        ["", "$2", "${Ext}", "$ext"]
    );
    assert!(Rule::of(1, "(", "").is_err());
}

#[test]
fn a_rule_that_takes_too_long_does_not_match() {
    let rule = Rule::of(1, r"(?:(\d+)\1?)+x", "1").expect("a pattern");
    assert_eq!(rule.translate(&"1".repeat(64)), None);
}

#[test]
fn a_prefix_in_a_global_number_is_dialled_only_if_it_belongs_there() {
    let munich = Office::new(plan(MUNICH));
    for (text, digits) in [
        ("+41 (044) 364 35 33", "00041443643533"),
        ("+7 (8) 495 1234567", "00074951234567"),
        ("+36 (06) 1 234 5678", "0003612345678"),
        ("+52 1 55 1234 5678", "000525512345678"),
        ("+0049 30 555012", "0030555012"),
        ("+39 39 02 94759500", "000390294759500"),
        ("+49 089 123 5102", "5102"),
        ("+225 (0)27 11 12 13 14", "0002252711121314"),
        ("+225 (0)7 11 12 13 14", "0002250711121314"),
        ("+7 812 1234567", "00078121234567"),
        ("+39 041 5550123", "000390415550123"),
        ("+41 044 364", "00041044364"),
    ] {
        assert_eq!(munich.dialled(text), digits, "{text}");
        assert_eq!(munich.offered(text, Source::Person), digits, "{text}");
    }
}

/// The digits are libphonenumber's national formats.
#[test]
fn an_argentine_mobile_is_dialled_with_15_after_its_area_code() {
    let office = Office::new(site("54", "11", "9"));
    for (global, digits) in [
        ("+5491166773399", "90111566773399"),
        ("+5493514567890", "90351154567890"),
        ("+5492202451234", "90220215451234"),
        ("+5492966421234", "90296615421234"),
        ("+5493434621234", "90343154621234"),
        ("+541143211234", "901143211234"),
    ] {
        assert_eq!(office.dialled(global), digits);
        assert_eq!(office.shown(digits, Origin::Dialled), global);
    }
    assert_eq!(office.shown("91566773399", Origin::Dialled), "+5491166773399");
}
