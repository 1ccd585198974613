//! Argentina's mobile numbers have a 9 before the area code in E.164, and a 15 after it within the country.
//!
//! So `+54 9 11 6677 3399` is dialled as `011 15 6677 3399`. An area code has two to four digits.

use std::sync::LazyLock;

use fancy_regex::Regex;

use super::country::Country;

const COUNTRY_CODE: &str = "54";
/// The digits of a mobile number after the country code, with its 9.
const MOBILE_DIGITS: usize = 11;

/// The mobile numbers whose area code has four digits, from libphonenumber.
static LONG_AREA: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = "^(?:9(?:2(?:[23]02|6(?:[25]|4(?:64|[78]))|9(?:[02356]|4(?:[0268]|5[2-6])|72|8[23]))|3(?:3[28]|4(?:[0\
        4679]|3(?:5(?:4[0-25689]|[56])|[78])|5(?:4[46]|8)|8[2379])|5(?:[2467]|3[237]|8(?:[23]|4(?:[45]|60)|5\
        (?:4[0-39]|5|64)))|7[1-578]|8(?:[2469]|3[278]|5(?:4(?:4|5[13-7]|6[89])|[56][46]|[78])|7[378]|8(?:6[3\
        -6]|[78]))))|92(?:2[24-9]|3[1-59]|47)|93(?:4(?:36|5[56])|8(?:[38]5|76))[4-6])";
    Regex::new(pattern).expect("the pattern is valid")
});

/// The digits after the national prefix. `None`: this is no Argentine mobile number.
pub(super) fn mobile_as_dialled(country: &Country, national: &str) -> Option<String> {
    if country.code != COUNTRY_CODE || national.len() != MOBILE_DIGITS {
        return None;
    }
    let area_digits = if national.starts_with("91") {
        2
    } else if LONG_AREA.is_match(national).ok()? {
        4
    } else {
        3
    };
    let (area, subscriber) = national.strip_prefix('9')?.split_at_checked(area_digits)?;
    Some(format!("{area}15{subscriber}"))
}

/// The reverse of [`mobile_as_dialled`].
pub(super) fn mobile_from_dialled(country: &Country, dialled: &str) -> Option<String> {
    if country.code != COUNTRY_CODE {
        return None;
    }
    for (at, _) in dialled.match_indices("15") {
        let national = format!("9{}{}", &dialled[..at], &dialled[at + 2..]);
        if mobile_as_dialled(country, &national).as_deref() == Some(dialled) {
            return Some(national);
        }
    }
    None
}
