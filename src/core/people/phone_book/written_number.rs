//! Numbers as people write them in an address book.

use crate::numbers::dial_plan::{By, DialPlan, Origin, Writer, is_uncertain, italian_mobile_reading};
use crate::numbers::party::{domain_of_extension, uncertain};
use crate::numbers::tel::Tel;
use crate::numbers::written_number::WrittenNumber;

/// The URI of "089 1234-5130" or "+1 (425) 555-0100 x5130", global if the dial plan can make it so. `None`: it is no
/// number. A PIN is left out, because everybody can read the phone book.
pub fn uri_of_number(plan: &DialPlan, number: &str) -> Option<String> {
    let tel = WrittenNumber::read(number).ok().filter(|written| !written.is_doubtful(plan, ""))?.tel;
    if tel.is_global() {
        return Some(tel.shown());
    }
    let translated = Tel::parse(&plan.shown_from(&tel, Origin::Written, "").number).ok()?;
    Some(Tel { ext: tel.ext.or(translated.ext), ..translated }.shown())
}

/// [`uri_of_number`] for a contact. It keeps what lets a click ask: the domain of `5102@example.net`, and the brackets
/// around an Italian zero that may be wrong, which RFC 3966 allows. Other doubtful digits become an uncertain party.
pub fn contact_uri(plan: &DialPlan, number: &str) -> Option<String> {
    let uri = uri_of_number(plan, number)?;
    if number.contains('@')
        && let Ok(tel) = Tel::parse(number)
        && let Some(domain) = domain_of_extension(&tel.number, number)
    {
        return Some(format!("tel:{};phone-context={domain}", tel.number));
    }
    let written = WrittenNumber::read(number).ok()?;
    if let Some(rest) = uri.strip_prefix("tel:+390")
        && italian_mobile_reading(plan, &written.tel, &written.text).is_some()
    {
        return Some(format!("tel:+39(0){rest}"));
    }
    if is_uncertain(number) || needs_choice(plan, &written) {
        // A global number has no context.
        return Some(uncertain(Tel { number: written.tel.number.replace('+', ""), ..written.tel }));
    }
    Some(uri)
}

/// Whether the page would ask about a `tel:` link with this text, which also has no outside line: it has several readings,
/// or is abroad only because a plus is assumed.
fn needs_choice(plan: &DialPlan, written: &WrittenNumber) -> bool {
    let tel = &written.tel;
    if written.before_postal_code(plan).is_some() {
        return true;
    }
    let Some(own_code) = plan.settings().country_code.as_deref().filter(|_| !tel.is_global()) else { return false };
    let translated = plan.shown_from(tel, Origin::Written, "");
    if matches!(translated.by, By::Rule(_) | By::AddressBook(_)) {
        return false;
    }
    let assumes_plus = translated.number.strip_prefix('+') == Some(tel.number.as_str());
    (assumes_plus && !tel.number.starts_with(own_code))
        || plan.typed_readings(tel, &written.text, Writer::Hyperlink, "").len() > 1
}

#[cfg(test)]
mod tests {
    use lyncpin_config::DialPlan as Settings;

    use super::*;

    #[test]
    fn a_contact_with_a_doubtful_italian_zero_keeps_both_readings() {
        let plan = DialPlan::default();
        for (text, uri, readings) in [
            ("+39 (0)346 1234567", "tel:+39(0)3461234567", 2),
            ("tel:+39(0)3461234567", "tel:+39(0)3461234567", 2),
            ("+39 0346 1234567", "tel:+3903461234567", 1),
            ("+39 (0)347 1234567", "tel:+393471234567", 1),
        ] {
            assert_eq!(contact_uri(&plan, text).as_deref(), Some(uri));
            let tel = Tel::parse(uri).expect("a number");
            assert_eq!(plan.typed_readings(&tel, uri, Writer::Person, "").len(), readings, "{text}");
        }
    }

    #[test]
    fn a_mistyped_national_number_does_not_become_one_abroad() {
        let new_york = crate::numbers::dial_plan::tests::plan("country_code = '1'\noutside_line = '9'");
        for (text, uri) in [
            ("(312) 555-01234", "tel:31255501234;phone-context=uncertain.invalid"),
            ("212-661-2345-10", "tel:212661234510;phone-context=uncertain.invalid"),
            ("44 20 7946 0123", "tel:442079460123;phone-context=uncertain.invalid"),
            ("442079460123", "tel:442079460123;phone-context=uncertain.invalid"),
            ("1 312 555 0123", "tel:+13125550123"),
        ] {
            assert_eq!(contact_uri(&new_york, text).as_deref(), Some(uri));
        }
    }

    #[test]
    fn a_contact_with_short_digits_keeps_its_domain() {
        for (text, uri) in [
            ("sip:5102@Example.net", "tel:5102;phone-context=example.net"),
            ("sip:5102@192.0.2.1", "tel:5102"),
            ("sip:+4930555012@example.net", "tel:+4930555012"),
        ] {
            assert_eq!(contact_uri(&DialPlan::default(), text).as_deref(), Some(uri));
        }
    }

    #[test]
    fn numbers_become_global_however_people_write_them() {
        let settings = Settings {
            country_code: Some("49".into()),
            area_code: Some("89".into()),
            company_number: Some("+49891234".into()),
            extension_digits: 4,
            ..Settings::default()
        };
        let plan = DialPlan::new(settings, Vec::new(), Vec::new());
        for (text, expected) in [
            ("+49 (89) 1234-5130", Some("tel:+498912345130")),
            ("089 1234-5130", Some("tel:+498912345130")),
            ("5130", Some("tel:+498912345130")),
            ("+1 (425) 555-0100 x5130", Some("tel:+14255550100;ext=5130")),
            ("+1 425 555 0100 ext. 51-30", Some("tel:+14255550100;ext=5130")),
            ("tel:+14255550100;ext=5130", Some("tel:+14255550100;ext=5130")),
            ("Tel.: 030 555012 (Zentrale)", Some("tel:+4930555012")),
            ("+49 69 5550,,820445#", Some("tel:+49695550")),
            ("089 1234-5130 / 089 1234-5131", None),
            ("1-800-FLOWERS", None),
            ("x112", None),
            ("112", Some("tel:112")),
            ("see intranet", None),
            ("", None),
        ] {
            assert_eq!(uri_of_number(&plan, text).as_deref(), expected, "{text}");
        }
    }
}
