//! Finds the phone numbers in a text, and masks all their digits but the last two.
//!
//! Any three digits count as a number, because extensions are that short. A number may be written in groups.

use std::net::IpAddr;
use std::ops::Range;

/// Digits shown at the end of a number.
const VISIBLE_DIGITS: usize = 2;
/// Characters between the groups of a number, and how many of them may follow each other.
const SEPARATORS: &str = " -./()\u{a0}\u{2011}\u{2013}\u{202f}";
const SEPARATORS_MAX: usize = 3;
/// In an address that has letters before its `@`, a shorter number belongs to the person's name: `u10234@contoso.com`.
const IN_ADDRESS_DIGITS_MIN: usize = 7;
/// In a message, the figure before one of these words is a quantity.
const UNITS: &[&str] =
    &["ms", "s", "MB", "bytes", "days", "sessions", "users", "accounts", "entries", "entered", "rows"];

pub(crate) fn masked_text(text: &str) -> String {
    masked(text, |_| false)
}

/// Masks the numbers in a message of the node. Unlike [`masked_text`], it keeps figures.
pub(crate) fn masked_message(text: &str) -> String {
    masked(text, |number| is_figure(text, number))
}

fn masked(text: &str, is_kept: impl Fn(Range<usize>) -> bool) -> String {
    let (mut out, mut at) = (String::with_capacity(text.len()), 0);
    while let Some(number) = next_number(text, at) {
        let written = &text[number.clone()];
        let digits = written.chars().filter(|c| c.is_numeric()).count();
        let stays = (digits < IN_ADDRESS_DIGITS_MIN && is_in_name(text, number.clone())) || is_kept(number.clone());
        let mut hidden = if stays { 0 } else { digits.saturating_sub(VISIBLE_DIGITS) };
        out.push_str(&text[at..number.start]);
        for c in written.chars() {
            let is_hidden = hidden > 0 && c.is_numeric();
            hidden -= usize::from(is_hidden);
            out.push(if is_hidden { 'x' } else { c });
        }
        at = number.end;
    }
    out + &text[at..]
}

/// From its first digit to its last one.
fn next_number(text: &str, from: usize) -> Option<Range<usize>> {
    let start = from + text[from..].find(char::is_numeric)?;
    let (mut end, mut separators) = (start, 0);
    for (at, c) in text[start..].char_indices() {
        if c.is_numeric() {
            (end, separators) = (start + at + c.len_utf8(), 0);
        } else if SEPARATORS.contains(c) && separators < SEPARATORS_MAX {
            separators += 1;
        } else {
            break;
        }
    }
    Some(start..end)
}

/// Whether it is part of an address whose user has letters, or of the host of any address.
fn is_in_name(text: &str, number: Range<usize>) -> bool {
    let is_of_name = |c: char| c.is_alphanumeric() || "._-".contains(c);
    let (before, after) = (&text[..number.start], &text[number.end..]);
    let (outside_before, outside_after) = (before.trim_end_matches(is_of_name), after.trim_start_matches(is_of_name));
    let word = &text[outside_before.len()..text.len() - outside_after.len()];
    let is_user = outside_after.starts_with('@') && word.contains(char::is_alphabetic) && !word.contains(' ');
    is_user || (outside_before.ends_with('@') && word.contains('.') && !word.contains(' '))
}

/// Whether it is a quantity, a version, a date, or part of a network address.
fn is_figure(text: &str, number: Range<usize>) -> bool {
    let (before, written, after) = (&text[..number.start], &text[number.clone()], &text[number.end..]);
    let next_word = after.strip_prefix(' ').and_then(|rest| rest.split(|c: char| !c.is_alphabetic()).next());
    let is_quantity = next_word.is_some_and(|word| UNITS.contains(&word)) && written.parse::<u32>().is_ok();
    let shape: String = written.chars().map(|c| if c.is_ascii_digit() { '9' } else { c }).collect();
    let is_date = written.starts_with("20") && ["9999-99-99", "9999-99-99 99"].contains(&shape.as_str());
    let host = before.strip_suffix(':').and_then(|rest| rest.rsplit(|c: char| !c.is_ascii_digit() && c != '.').next());
    let is_address = [Some(written), host].into_iter().flatten().any(|text| text.parse::<IpAddr>().is_ok());
    is_quantity || is_date || is_address || before.ends_with("version ")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn numbers_are_found_however_they_are_written() {
        for (text, masked) in [
            ("tel:5104;phone-context=dialstring;device=5104", "tel:xx04;phone-context=dialstring;device=xx04"),
            ("sip:+14255550106@contoso.com", "sip:+xxxxxxxxx06@contoso.com"),
            ("sip:5102;phone-context=x@o365.contoso.com", "sip:xx02;phone-context=x@o365.contoso.com"),
            ("fax4255550106@contoso.com", "faxxxxxxxxx06@contoso.com"),
            ("sip:u10234@contoso.com", "sip:u10234@contoso.com"),
            ("Phone 5103, PJSIP/512", "Phone xx03, PJSIP/x12"),
            ("Desk (425) 555 - 0103 or 01.23.45.67", "Desk (xxx) xxx - xx03 or xx.xx.xx.67"),
            ("内線５１０３ on floor 12", "内線xx０３ on floor 12"),
        ] {
            assert_eq!(masked_text(text), masked);
        }
    }

    #[test]
    fn a_message_keeps_its_figures() {
        let kept = "node2 took 1200 sessions in 412 ms at 2026-03-01 12:30:00, version 0.9.0; 10.0.0.9:5038 is down";
        assert_eq!(masked_message(kept), kept);
        assert_eq!(masked_message("anna has \"5101\" at SEP5102 too"), "anna has \"xx01\" at SEPxx02 too");
    }

    proptest! {
        #[test]
        fn only_digits_change(text in "[0-9５a@:. ()\u{a0}-]{0,40}|\\PC{0,40}") {
            for masked in [masked_text(&text), masked_message(&text)] {
                prop_assert_eq!(masked.chars().count(), text.chars().count());
                prop_assert!(text.chars().zip(masked.chars()).all(|(was, is)| was == is || (was.is_numeric() && is == 'x')));
            }
        }
    }
}
