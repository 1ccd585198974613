//! The characters in which keyboards, word processors and web sites write a number.

use super::WHOLE_DIGITS_MIN;
use crate::machine::tel::is_invisible;

/// The zeros of the Arabic, Persian, Devanagari, Bengali and Thai digits.
const ZEROS: [u32; 5] = [0x660, 0x6f0, 0x966, 0x9e6, 0xe50];
/// The distance between a full-width character and its ASCII form.
const FULL_WIDTH: u32 = 0xfee0;

/// The text with ASCII digits and signs, and without invisible marks. `None`: it has a mark that shows digits in
/// reverse order, so its reader has seen another number.
///
/// This is not Unicode's NFKC, which turns the footnote of `5550¹` into a digit.
pub(super) fn normalised(text: &str) -> Option<String> {
    let mut plain = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        match c {
            '\u{202e}' => return None,
            c if is_invisible(c) => {}
            '\u{2010}'..='\u{2015}' | '\u{2043}' | '\u{2212}' | '\u{fe58}' | '\u{fe63}' => plain.push('-'),
            // A Japanese keyboard types the mark for a long vowel instead of a dash.
            'ー' | 'ｰ' | '·' | '・' | '•' | '∙' => plain.push('-'),
            '[' | '［' => plain.push('('),
            ']' | '］' => plain.push(')'),
            '、' => plain.push(','),
            '。' => plain.push('.'),
            '℡' => plain.push_str("tel"),
            '\u{ff01}'..='\u{ff5e}' => plain.extend(char::from_u32(u32::from(c) - FULL_WIDTH)),
            '\n' | '\r' => plain.push(c),
            // Digits in a table's next cell do not continue a whole number, just as those on the next line do not.
            '\t' if separates_numbers(&plain, &text[at..]) => plain.push('\n'),
            c if c.is_whitespace() => plain.push(' '),
            c => plain.push(ascii_digit(c).unwrap_or(c)),
        }
    }
    Some(plain)
}

/// Whether a whole number ends here, and further digits follow.
fn separates_numbers(before: &str, after: &str) -> bool {
    digit_count(before) >= WHOLE_DIGITS_MIN
        && before.trim_end().ends_with(char::is_numeric)
        && after.trim_start().starts_with(char::is_numeric)
}

fn ascii_digit(c: char) -> Option<char> {
    ZEROS.iter().find_map(|zero| char::from_digit(u32::from(c).checked_sub(*zero)?, 10))
}

pub(super) fn digit_count(text: &str) -> usize {
    text.bytes().filter(u8::is_ascii_digit).count()
}
