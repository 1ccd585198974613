//! Numbers as people write them in an address book.

use crate::machine::dial_plan::DialPlan;
use crate::machine::tel::Tel;

/// The URI of "089 1234-5130" or "+1 (425) 555-0100 x5130", global if the dial plan can make it so. `None`: it is no
/// number.
pub fn uri_of_number(plan: &DialPlan, number: &str) -> Option<String> {
    if Tel::parse(number).is_ok_and(|tel| tel.is_global()) {
        return Tel::parse(number).ok().map(|tel| tel.shown());
    }
    let (number, rest) = number.split_at(number.find(char::is_alphabetic).unwrap_or(number.len()));
    let tel = Tel::parse(number).ok()?;
    let translated = Tel::parse(&plan.shown(&tel, "").number).ok()?;
    let ext: String = rest.chars().filter(char::is_ascii_digit).collect();
    Some(Tel { ext: Some(ext).filter(|ext| !ext.is_empty()).or(translated.ext), ..translated }.shown())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::DialPlan as Settings;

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
            ("see intranet", None),
            ("", None),
        ] {
            assert_eq!(uri_of_number(&plan, text).as_deref(), expected, "{text}");
        }
    }
}
