//! Italy's fixed lines keep their zero after the country code, and its mobiles have none. People write `(0)` before both.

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
