//! Detects how spreadsheets damage telephone numbers and phone names, so that a message can name the cause.

use lyncpin_protocol::text::formula_starts;

/// Removes the blanks, marks and formula signs around a value. `="5105"` and `'+4930…` are ways to stop a
/// spreadsheet from converting a text to a number or a formula.
pub(super) fn plain_value(field: &str) -> String {
    let field = visible(field);
    let mut value = field.trim_matches(is_blank);
    if let Some(text) = value.strip_circumfix("=\"", '"') {
        value = text.trim_matches(is_blank);
    }
    if has_figure_guard(value) {
        value = &value[1..];
    }
    if value.is_ascii() && !value.contains('\'') {
        return value.to_owned();
    }
    let mut text = String::new();
    for (c, guards) in formula_starts(value) {
        let is_guard = c == '\'' && guards;
        if !is_guard {
            text.push(plain(c));
        }
    }
    text
}

/// Whether apostrophes stand before a figure or a remark. The first one is then no part of the text.
fn has_figure_guard(text: &str) -> bool {
    text.starts_with('\'') && text.trim_start_matches('\'').starts_with(|c: char| c.is_ascii_digit() || c == '#')
}

/// The text for the cell of an export, from which [`plain_value`] gets `'99 Design` back. A CSV cell guards the formulas.
pub(crate) fn guarded(text: &str) -> String {
    if has_figure_guard(text) { format!("'{text}") } else { text.to_owned() }
}

/// The same for a workbook. Its cells are texts, so a formula is guarded only where [`plain_value`] would change it.
pub(crate) fn guarded_in_workbook(text: &str) -> String {
    let mut cell = String::new();
    for (c, is_formula) in formula_starts(text) {
        if is_formula && (c == '\'' || (cell.is_empty() && text.starts_with("=\""))) {
            cell.push('\'');
        }
        cell.push(c);
    }
    guarded(&cell)
}

fn is_blank(c: char) -> bool {
    c.is_whitespace() || c.is_control() || matches!(c, '\u{200c}' | '\u{200d}')
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Removes the invisible marks that pasted text can have, such as those for the direction of writing. The joiners stay,
/// because Persian and Indic names need them.
pub(crate) fn visible(text: &str) -> String {
    let is_mark = |c: char| matches!(c, '\u{ad}' | '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}');
    text.replace(is_mark, "")
}

/// Replaces blanks of other widths (from web pages) and full-width characters such as `５１０１` (from a Japanese
/// keyboard).
fn plain(c: char) -> char {
    match c {
        '\u{a0}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{3000}' => ' ',
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(c) - 0xfee0).unwrap_or(c),
        c => c,
    }
}

/// `#N/A`, `#DIV/0!`, German `#NV`, `#####`: a cell shows these instead of a value.
pub(super) fn is_error_value(text: &str) -> bool {
    let Some(name) = text.strip_prefix('#').filter(|name| !name.is_empty()) else { return false };
    let is_name = |c: char| !c.is_whitespace() && !c.is_lowercase() && !c.is_ascii_digit();
    let is_marked = name.ends_with(['!', '?', '#']) || name.contains('/') || matches!(name, "NV" | "YOK" | "HIÁNYZIK");
    name == "DIV/0!" || (is_marked && name.chars().all(is_name))
}

/// How a value was damaged. Each kind has its remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Damage {
    #[error("the spreadsheet had no value here: a formula or a look-up has failed")]
    ErrorValue,
    #[error("this stands for a value that is missing")]
    Placeholder,
    #[error("the spreadsheet shortened a long number to this, and its last digits are lost")]
    Exponent,
    #[error("the spreadsheet made a number with decimals of it; zeros in front may be lost, too")]
    Decimals,
    #[error("the spreadsheet put separators between the thousands of a number; zeros in front may be lost, too")]
    Thousands,
    #[error("the spreadsheet made a date of it")]
    Date,
    #[error("the spreadsheet took the number for a subtraction")]
    Difference,
}

impl Damage {
    pub fn rule(self) -> &'static str {
        match self {
            Self::ErrorValue | Self::Placeholder => "no_value",
            Self::Exponent | Self::Decimals | Self::Thousands | Self::Date | Self::Difference => "number_changed",
        }
    }

    pub fn remedy(self) -> &'static str {
        match self {
            Self::ErrorValue | Self::Placeholder => "fill the value in, or remove the row",
            Self::Exponent | Self::Decimals | Self::Thousands | Self::Date | Self::Difference => {
                "format the column as text in the spreadsheet, enter the value again, then save"
            }
        }
    }

    /// Checks the name of a phone.
    pub fn find_in_device(device: &str) -> Option<Self> {
        if let Some(damage) = Self::find_in_text(device) {
            return Some(damage);
        }
        if are_thousands(device) {
            return Some(Self::Thousands);
        }
        // A cell with decimal places turns 5103 into `5103.00`.
        let (whole, part) = device.split_once(['.', ','])?;
        let has_zero_decimals = is_digits(whole) && is_digits(part) && part.bytes().all(|b| b == b'0');
        has_zero_decimals.then_some(Self::Decimals)
    }

    /// Checks a telephone number. People write dots in one, but never a minus before it.
    pub fn find_in_number(number: &str) -> Option<Self> {
        let is_figure = |text: &str| !text.starts_with(['0', '+']) && text.parse::<u64>().is_ok();
        match number.split_once(['.', ',', '-']) {
            Some(("", rest)) if is_figure(rest) => Some(Self::Difference),
            Some((whole, "0" | "00")) if is_figure(whole) && !number.contains('-') => Some(Self::Decimals),
            _ => Self::find_in_text(number),
        }
    }

    /// Checks any text.
    pub fn find_in_text(text: &str) -> Option<Self> {
        const PLACEHOLDERS: [&str; 9] = ["n/a", "nan", "null", "none", "nil", "undefined", "unknown", "-", "?"];
        if is_error_value(text) {
            return Some(Self::ErrorValue);
        }
        if PLACEHOLDERS.iter().any(|word| text.eq_ignore_ascii_case(word)) {
            return Some(Self::Placeholder);
        }
        if is_exponent(text) {
            return Some(Self::Exponent);
        }
        is_date(text).then_some(Self::Date)
    }
}

/// `4.93012E+11`. Many countries write a comma for the point. The sign is always present.
fn is_exponent(text: &str) -> bool {
    let Some((number, power)) = text.split_once(['E', 'e']) else { return false };
    let power = power.strip_prefix('+').unwrap_or_default();
    let (whole, part) = number.split_once(['.', ',']).unwrap_or((number, "0"));
    is_digits(power) && is_digits(whole) && is_digits(part)
}

/// `2026-05-10`, `10.05.2026`, `5/10/2026`.
fn is_date(text: &str) -> bool {
    if text.len() > 10 {
        return false;
    }
    let Some(separator) = text.chars().find(|c| "-./".contains(*c)) else { return false };
    let parts: Option<Vec<u16>> = text.split(separator).map(|part| part.parse().ok()).collect();
    matches!(parts.as_deref(), Some([1900..=2099, 1..=12, 1..=31] | [1..=31, 1..=31, 1900..=2099]))
}

/// Whether letters beyond ASCII were lost before the file was saved: `J?rg`, `J\u{fffd}rg`, or `JÃ¶rg`.
pub(super) fn has_lost_letters(text: &str) -> bool {
    let is_lost = |(one, next): (char, char)| match one {
        '?' => next == '?' || next == '@' || next.is_alphabetic(),
        'Ã' => ('\u{80}'..='\u{bf}').contains(&next),
        _ => false,
    };
    text.contains('\u{fffd}') || text.chars().zip(text.chars().skip(1)).any(is_lost)
}

/// `5,103`, `5 103`, `5'103`, or `5.103` unless the text is an IP address.
fn are_thousands(text: &str) -> bool {
    let Some(separator) = text.chars().find(|c| !c.is_ascii_digit()) else { return false };
    let mut groups = text.split(separator);
    let first = groups.next().unwrap_or_default();
    matches!(separator, ',' | '.' | '\'' | '’' | ' ' | '\u{a0}' | '\u{202f}')
        && (1..=3).contains(&first.len())
        && groups.all(|group| group.len() == 3 && is_digits(group))
        && text.parse::<std::net::Ipv4Addr>().is_err()
}

/// Whether the device is the extension of its line without the leading zeros: `0512` became `512`.
pub(super) fn has_lost_zeros(device: &str, ext: &str) -> bool {
    ext.len() > device.len() && !device.is_empty() && ext.trim_start_matches('0') == device
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_kept_from_becoming_a_number_is_the_text() {
        for field in ["5105", " 5105\u{a0}", "=\"5105\"", "'5105", "５１０５", "\u{200e}5105\0"] {
            assert_eq!(plain_value(field), "5105", "{field:?}");
        }
        assert_eq!(plain_value("'+4989123"), "+4989123");
        assert_eq!(plain_value("'s-Hertogenbosch"), "'s-Hertogenbosch");
        assert_eq!(plain_value("=A1"), "=A1");
        assert_eq!(plain_value("Sales\u{a0}phones"), "Sales phones");
    }

    #[test]
    fn a_guarded_text_is_read_as_it_was() {
        for text in ["'99 Design", "''99", "'#1", "'=Lager", "=Lager", "=\"x\"", "a; '-b", "O'Neil", "'s-Hertogenbosch"]
        {
            let in_csv = lyncpin_protocol::text::csv_cell(&guarded(text));
            assert_eq!(plain_value(&in_csv[1..in_csv.len() - 1].replace("\"\"", "\"")), text);
            assert_eq!(plain_value(&guarded_in_workbook(text)), text);
        }
    }

    #[test]
    fn damage_is_reported_by_its_cause() {
        use Damage::{Date, Decimals, ErrorValue, Exponent, Placeholder, Thousands};
        for (device, damage) in [
            ("#N/A", ErrorValue),
            ("#NV", ErrorValue),
            ("#ИМЯ?", ErrorValue),
            ("#DIV/0!", ErrorValue),
            ("########", ErrorValue),
            ("NaN", Placeholder),
            ("4.93012E+11", Exponent),
            ("4,93012E+11", Exponent),
            ("5102.0", Decimals),
            ("5102,00", Decimals),
            ("5102.000", Decimals),
            ("2026-05-10", Date),
            ("10.05.2026", Date),
            ("5,103", Thousands),
            ("4.930.123", Thousands),
            ("5\u{202f}103", Thousands),
        ] {
            assert_eq!(Damage::find_in_device(device), Some(damage), "{device}");
        }
        assert!(
            !is_error_value("#TYPE") && !is_error_value("#USERS") && !is_error_value("#") && !is_error_value("# a/b")
        );
        let good =
            "5101 +493012345101 SEP001122334455 00112233E455 5102.1 10.100.200.100 SIP/5101 #21# 5101,5102 1.5101";
        for device in good.split(' ') {
            assert_eq!(Damage::find_in_device(device), None, "{device}");
        }
    }

    #[test]
    fn zeros_are_missed_where_the_line_has_them() {
        assert!(has_lost_zeros("512", "0512") && has_lost_zeros("7", "007"));
        assert!(!has_lost_zeros("0512", "0512") && !has_lost_zeros("512", "1512") && !has_lost_zeros("", "00"));
    }
}
