//! The keys that are sent after a call is answered, such as a meeting's PIN.

use std::fmt;

use super::{WHOLE_DIGITS_MIN, WrittenNumber, digit_count, normalised, words};
use crate::numbers::tel::{TEXT_BYTES_MAX, Tel};

/// Keys that every phone system sends at once.
const GROUP_KEYS_MAX: usize = 32;
/// Keys and pauses together.
const CHARS_MAX: usize = 64;
/// Digits of an access code, such as `81` or `*67`.
const CODE_DIGITS_MAX: usize = 2;

/// Digits, `*` and `#`, with a comma for each pause. It ends with a key. `Debug` hides it.
#[derive(Clone, PartialEq, Eq)]
pub struct Pin(String);

impl fmt::Debug for Pin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Pin(..)")
    }
}

impl Pin {
    /// Reads what a person pastes into a keypad: `820 445#`, `PIN: 820445`, or a meeting's whole number.
    pub fn read(text: &str) -> Option<Self> {
        if text.len() > TEXT_BYTES_MAX {
            return None;
        }
        let plain = normalised(text)?;
        let (label, keys, rest) = split_keys(plain.trim());
        let has_label = label.is_empty() || (words::announce_pin(label) && !label.contains('+'));
        let after_number = WrittenNumber::read(text).ok().filter(|number| is_outside(&number.tel) || !has_label);
        match after_number.and_then(|number| number.pin) {
            Some(pin) => Self::new(pin.0.trim_start_matches(',')),
            None if has_label && rest.is_empty() => Self::new(keys),
            None => None,
        }
    }

    /// The PIN at the beginning of `rest`, which follows this number, and the text after it. It begins with a pause.
    ///
    /// A comma or semicolon also separates the numbers of a list. So one of them alone is enough only before a few
    /// digits without a blank, or if the keys show that they are no number.
    pub(super) fn after_number<'t>(rest: &'t str, tel: &Tel) -> Option<(Self, &'t str)> {
        let (before, keys, after) = split_keys(rest);
        // In a modem's `9,,2065550123`, the number is an access code, and the keys are the number.
        let first = keys.split([',', ';']).next().unwrap_or_default();
        let is_number = digit_count(first) >= WHOLE_DIGITS_MIN && !first.contains(['#', '*']);
        if tel.number.len() == 1 || (is_number && digit_count(&tel.number) <= CODE_DIGITS_MAX) {
            return None;
        }
        if words::announce_pin(before) && !before.contains('+') {
            return Some((Self::new(&format!(",,{keys}"))?, after));
        }
        let pauses = before.trim_start_matches(')');
        let count = pauses.matches([',', ';']).count();
        let is_short = digit_count(keys) < WHOLE_DIGITS_MIN.min(digit_count(&tel.number));
        let is_joined = pauses.len() == 1 && !keys.contains([' ', '-']);
        let is_pin = count > 1 || keys.contains(['#', '*']) || (is_short && is_joined);
        if count == 0 || !is_pin || pauses.contains(|c| !",; ".contains(c)) {
            return None;
        }
        Some((Self::new(&format!("{pauses}{keys}"))?, after))
    }

    fn new(written: &str) -> Option<Self> {
        let keys = written.replace(';', ",").replace([' ', '-'], "");
        let fits = keys.len() <= CHARS_MAX && keys.split(',').all(|group| group.len() <= GROUP_KEYS_MAX);
        (fits && keys.ends_with(is_key)).then_some(Self(keys))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Each group of keys, after the number of pauses before it.
    pub fn groups(&self) -> Vec<(u32, &str)> {
        let (mut groups, mut pauses) = (Vec::new(), 0);
        for keys in self.0.split(',') {
            if !keys.is_empty() {
                groups.push((std::mem::take(&mut pauses), keys));
            }
            pauses += 1;
        }
        groups
    }
}

fn is_key(c: char) -> bool {
    c.is_ascii_digit() || c == '*' || c == '#'
}

fn is_outside(tel: &Tel) -> bool {
    digit_count(&tel.number) >= WHOLE_DIGITS_MIN && !tel.number.contains(['*', '#'])
}

/// The text before the first key, the keys with the pauses and separators between them, and the text after them.
fn split_keys(text: &str) -> (&str, &str, &str) {
    let (before, from_keys) = text.split_at(text.find(is_key).unwrap_or(text.len()));
    let end = from_keys.find(|c| !is_key(c) && !",; -".contains(c)).unwrap_or(from_keys.len());
    let (keys, after) = from_keys.split_at(from_keys[..end].trim_end_matches(|c| !is_key(c)).len());
    (before, keys, after)
}
