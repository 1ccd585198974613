//! Italy's fixed lines keep their zero after the country code, and its mobiles have none. People write `(0)` before both.

use super::DialPlan;
use super::country::{Country, Fit};
use crate::numbers::tel::Tel;

/// The mobile number that `+39 (0)346 1234567` or `0039 (0)346…` may also mean. `tel` is that text, with its zero.
pub fn mobile_reading(plan: &DialPlan, tel: &Tel, text: &str) -> Option<Tel> {
    let (prefix, mobile) = tel.number.split_once("390")?;
    let abroad = plan.international_prefix.as_str();
    if !["+", abroad, &plan.with_outside_line(abroad)].contains(&prefix) {
        return None;
    }
    let groups = Vec::from_iter(text.split(|c: char| !c.is_ascii_digit()).filter(|group| !group.is_empty()));
    let is_zero_set_apart = groups.array_windows().any(|[code, next]| code.ends_with("39") && *next == "0");
    if !is_zero_set_apart || !mobile.starts_with('3') || Country::with_code("39")?.fit(mobile) < Fit::Assigned {
        return None;
    }
    Some(Tel { number: format!("+39{mobile}"), ..tel.clone() })
}

/// Whether the digits of `rest` are a mobile number, and no fixed line with a zero before them. The table of countries is
/// too coarse for that: 0346 is an area code, and 0347 is none. The list has the gaps in libphonenumber's fixed lines.
pub fn is_only_italian_mobile(country_code: &str, rest: &str) -> bool {
    let prefix: String = rest.chars().filter(char::is_ascii_digit).take(3).collect();
    let is_no_area = matches!(
        prefix.parse::<u16>(),
        Ok(320 | 325..=330 | 333..=340 | 347..=349 | 360 | 361 | 366..=368 | 370 | 378..=380 | 387..=389 | 430)
    );
    country_code == "39" && is_no_area
}
