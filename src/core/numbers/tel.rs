//! Telephone numbers as clients, administrators and PBXs write them (RFC 3966, RFC 3261 §19.1.6).

use std::borrow::Cow;

use super::dial_plan::{is_only_italian_mobile, needs_leading_zero};

/// Digits a number may hold. E.164 stops at 15; dial strings with service codes and account numbers are longer.
pub const DIGITS_MAX: usize = 64;
/// Longest text accepted; a longer one is rejected unread.
pub const TEXT_BYTES_MAX: usize = 1024;
/// The parameters that are read.
const PARAMETERS: [&str; 4] = ["ext", "phone-context", "device", "partition"];

/// Why a text is no number. The session answers a command with `operation/invalidCalledDeviceID`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NumberError {
    #[error("holds no digit")]
    Empty,
    /// A vanity number: which digit a letter stands for differs from country to country, so nothing is guessed.
    #[error("holds the letter `{letter}` at character {at}; only digits, `*` and `#` can be dialled")]
    Letter { letter: char, at: usize },
    #[error("holds `{found}` at character {at}; only digits, `*`, `#`, a leading `+` and the separators `- . ( )` fit")]
    NotADigit { found: char, at: usize },
    #[error("has {digits} digits; at most {} are dialled", DIGITS_MAX)]
    TooManyDigits { digits: usize },
    #[error("is {bytes} bytes long; at most {} are read", TEXT_BYTES_MAX)]
    TooLong { bytes: usize },
    #[error("is a SIP address that holds no number")]
    NotANumber,
    /// A program cannot choose among the readings.
    #[error("is ambiguous; write it with + and its country code, or set dial_plan.program_numbers")]
    Ambiguous,
    #[error("is abroad, and each carrier of this country has its own prefix; set dial_plan.international_prefix")]
    NoInternationalPrefix,
}

/// A number and the parameters that distinguish lines. Separators are removed; the rest is as written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tel {
    /// Digits, `*` and `#`; a global number begins with `+` and holds digits only.
    pub number: String,
    pub ext: Option<String>,
    /// In lower case. `None` for a global number, whose meaning needs no context.
    pub phone_context: Option<String>,
    /// Cisco's choice of an appearance: the device name.
    pub device: Option<String>,
    /// Cisco's choice of an appearance: the route partition.
    pub partition: Option<String>,
}

impl Tel {
    /// Reads `tel:`, `sip:` and `sips:` URIs and bare digits. Cuts the `v:` tail of old address books, undoes percent
    /// escapes, drops visual separators (RFC 3966 §5.1.1), blanks and invisible direction marks.
    pub fn parse(text: &str) -> Result<Self, NumberError> {
        if text.len() > TEXT_BYTES_MAX {
            return Err(NumberError::TooLong { bytes: text.len() });
        }
        let text = text.trim();
        let (scheme, rest) = split_scheme(text);
        let (subscriber, in_sip) = match (scheme, rest.split_once('@')) {
            (Some("tel"), _) | (None, None) => (rest, false),
            (_, Some((user, _))) => (user, true),
            (Some(_), None) => return Err(NumberError::NotANumber),
        };
        let (number, params) = subscriber.split_once(';').unwrap_or((subscriber, ""));
        let offset = text.len() - rest.len();
        let number = digits(cut_v_tail(&unescape(number)), offset).map_err(|error| match error {
            NumberError::Letter { .. } | NumberError::NotADigit { .. } if in_sip => NumberError::NotANumber,
            other => other,
        })?;
        let mut tel = Self { number, ext: None, phone_context: None, device: None, partition: None };
        for param in params.split(';') {
            let (name, value) = param.split_once('=').unwrap_or((param, ""));
            let value = unescape(value.trim());
            let known = PARAMETERS.into_iter().find(|known| known.eq_ignore_ascii_case(name.trim()));
            let slot = match known.unwrap_or_default() {
                "ext" => {
                    tel.ext = Some(value.chars().filter(|&c| !is_separator(c)).collect());
                    continue;
                }
                "phone-context" if tel.is_global() => continue,
                "phone-context" => {
                    tel.phone_context = Some(value.to_ascii_lowercase());
                    continue;
                }
                "device" => &mut tel.device,
                "partition" => &mut tel.partition,
                _ => continue,
            };
            *slot = Some(value.into_owned());
        }
        for slot in [&mut tel.ext, &mut tel.phone_context, &mut tel.device, &mut tel.partition] {
            if slot.as_deref() == Some("") {
                *slot = None;
            }
        }
        Ok(tel)
    }

    /// Reads the number in a device id of a phone system, in any of the three forms of ECMA-269 clause 10.
    pub fn of_device(text: &str) -> Result<Self, NumberError> {
        let Some((inner, params)) = representation(text) else { return Self::parse(text) };
        let inner = inner.trim_start_matches('/');
        // A leading `*` is a digit.
        let end = inner.char_indices().skip(1).find(|(_, c)| "*&/%".contains(*c)).map_or(inner.len(), |(at, _)| at);
        let mut tel = Self::parse(&format!("{}{params}", &inner[..end]))?;
        let ext = inner[end..].split_once('/').and_then(|(_, rest)| rest.split(['*', '&', '%']).next());
        if let Some(ext) = ext.filter(|ext| !ext.is_empty()) {
            tel.ext = Some(ext.to_owned());
        }
        Ok(tel)
    }

    /// Whether the number means the same everywhere.
    pub fn is_global(&self) -> bool {
        self.number.starts_with('+')
    }

    /// Whether both are the same line: number, extension and context. They may be different appearances of it.
    pub fn is_same_line(&self, other: &Self) -> bool {
        self.number == other.number && self.ext == other.ext && self.phone_context == other.phone_context
    }

    /// The URI shown to other parties: number, extension and context, without the parameters that select an
    /// appearance.
    pub fn shown(&self) -> String {
        let mut uri = format!("tel:{}", self.number);
        for (name, value) in [("ext", &self.ext), ("phone-context", &self.phone_context)] {
            if let Some(value) = value {
                uri.push_str(&format!(";{name}={value}"));
            }
        }
        uri
    }
}

/// Splits a switching function representation, `N<DN*SA&CA/EXT%AID>NM` (ECMA-269 10.1.2), into the text in the
/// angle brackets and the parameters that vendors add. The parts are number, sub-address, call appearance,
/// extension, agent, and the name. Without a name, the angle brackets may be missing. `None`: another form.
pub(crate) fn representation(text: &str) -> Option<(&str, &str)> {
    let rest = text.trim().strip_prefix('N')?;
    let Some(inside) = rest.strip_prefix('<') else {
        let end = rest.find(';').unwrap_or(rest.len());
        let is_number = rest.starts_with(|c: char| c.is_ascii_digit() || c == '+')
            && rest[..end].chars().all(|c| c.is_ascii_digit() || "+*#&/%".contains(c));
        return is_number.then(|| rest.split_at(end));
    };
    let (inner, tail) = inside.split_once('>').unwrap_or((inside, ""));
    Some((inner.trim(), tail.find(';').map_or("", |at| &tail[at..])))
}

/// The scheme in lower case, if it is supported, and the text after it.
fn split_scheme(text: &str) -> (Option<&'static str>, &str) {
    for scheme in ["tel", "sips", "sip"] {
        if let Some((head, rest)) = text.split_once(':')
            && head.eq_ignore_ascii_case(scheme)
        {
            return (Some(scheme), rest);
        }
    }
    (None, text)
}

/// `5555551234v:41234`: the part after `v:` is an address book's private note.
fn cut_v_tail(number: &str) -> &str {
    match number.as_bytes().windows(2).position(|two| two.eq_ignore_ascii_case(b"v:")) {
        Some(at) => &number[..at],
        None => number,
    }
}

/// Includes the dashes that word processors write instead of `-`.
pub(crate) fn is_separator(c: char) -> bool {
    matches!(c, '-' | '.' | '/' | '(' | ')' | '\u{2010}'..='\u{2015}' | '\u{2212}')
        || c.is_whitespace()
        || is_invisible(c)
}

/// A soft hyphen, a direction mark, a joiner, a variation selector or a byte order mark.
pub(crate) fn is_invisible(c: char) -> bool {
    matches!(c, '\u{ad}' | '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}')
        || matches!(c, '\u{fe00}'..='\u{fe0f}' | '\u{feff}')
}

/// Country codes whose national numbers keep their leading zero when dialled from abroad: Italy, San Marino.
const ZERO_IS_DIALLED: [&str; 2] = ["39", "378"];
/// What people write before a country code.
const ABROAD: [&str; 6] = ["+", "00", "011", "0011", "010", "810"];

/// Position of the `0` in `+49 (0)89 123`, which is only dialled within the country. `+49 89 123-(0)` is a
/// switchboard.
pub(crate) fn trunk_zero(text: &str) -> Option<usize> {
    // The country code may have brackets too.
    let (open, _) = text.match_indices('(').find(|(at, _)| text[..*at].contains(|c: char| c.is_ascii_digit()))?;
    let (before, rest) = text.split_at(open);
    let (inside, after) = rest[1..].split_once(')')?;
    let before: String = before.chars().filter(|&c| !is_separator(c)).collect();
    let is_country = |country: &str| {
        (1..=3).contains(&country.len())
            && !country.starts_with('0')
            && country.bytes().all(|b| b.is_ascii_digit())
            && (!ZERO_IS_DIALLED.contains(&country)
                || after.trim_start().starts_with('0')
                || is_only_italian_mobile(country, after))
            && !needs_leading_zero(country, after)
    };
    let has_country = |start: &str| ABROAD.iter().any(|prefix| start.strip_prefix(prefix).is_some_and(is_country));
    // An outside line may stand before the prefix.
    let follows_country = has_country(&before) || before.strip_prefix(['0', '9']).is_some_and(has_country);
    (follows_country && inside.trim() == "0" && after.contains(|c: char| c.is_ascii_digit()))
        .then(|| open + 1 + inside.len() - inside.trim_start().len())
}

/// `at` in errors counts characters of the text from 1, `offset` characters stand before the number.
fn digits(text: &str, offset: usize) -> Result<String, NumberError> {
    let mut number = String::with_capacity(text.len());
    let left_out = trunk_zero(text);
    for (at, (byte, found)) in text.char_indices().enumerate().map(|(at, c)| (offset + at + 1, c)) {
        match found {
            '0' if left_out == Some(byte) => {}
            '0'..='9' => number.push(found),
            '*' | '#' if !number.starts_with('+') => number.push(found),
            '+' if number.is_empty() => number.push(found),
            c if is_separator(c) => {}
            letter if letter.is_alphabetic() => return Err(NumberError::Letter { letter, at }),
            found => return Err(NumberError::NotADigit { found, at }),
        }
    }
    match number.trim_start_matches('+').len() {
        0 => Err(NumberError::Empty),
        digits if digits > DIGITS_MAX => Err(NumberError::TooManyDigits { digits }),
        _ => Ok(number),
    }
}

/// Decodes percent escapes (RFC 3986 §2.1). A text with an invalid escape or invalid UTF-8 stays as written.
pub(crate) fn unescape(text: &str) -> Cow<'_, str> {
    if !text.as_bytes().contains(&b'%') {
        return Cow::Borrowed(text);
    }
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.as_bytes();
    while let [first, tail @ ..] = rest {
        let escape = match tail {
            [high, low, ..] if *first == b'%' => hex(*high).zip(hex(*low)),
            _ => None,
        };
        match escape {
            Some((high, low)) => {
                bytes.push(high << 4 | low);
                rest = &tail[2..];
            }
            None => {
                bytes.push(*first);
                rest = tail;
            }
        }
    }
    String::from_utf8(bytes).map_or(Cow::Borrowed(text), Cow::Owned)
}

fn hex(digit: u8) -> Option<u8> {
    char::from(digit).to_digit(16).and_then(|value| u8::try_from(value).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tel(text: &str) -> Tel {
        Tel::parse(text).unwrap_or_else(|error| panic!("{text}: {error}"))
    }

    fn number(text: &str) -> String {
        tel(text).number
    }

    #[test]
    fn every_spelling_a_client_sends_is_read() {
        // RFC 3966 §3 and what Lync, Communicator and old address books are known to send.
        for text in [
            "tel:+14255550101",
            "TEL:+1-425-555-0101",
            "tel:+1 (425) 555.0101",
            "+14255550101",
            "sip:+14255550101@contoso.com;user=phone",
            "sips:%2B14255550101@contoso.com:5061;user=phone",
            "sip:+1-425-555-0101;ext=5101@contoso.com;user=phone",
            "tel:+14255550101;phone-context=dialstring",
            "tel:+14255550101;isub=12;ext=5101",
            "tel:+14255550101v:41234",
            "  tel:\u{202a}+14255550101\u{202c} ",
            "tel:+1\u{2011}425\u{2013}555\u{2013}0101",
        ] {
            assert_eq!(number(text), "+14255550101", "{text}");
        }
        assert_eq!(number("tel:*21*5102%23;phone-context=dialstring"), "*21*5102#");
        assert_eq!(number("5102"), "5102");
        assert_eq!(number("5102@contoso.com"), "5102");
    }

    #[test]
    fn the_zero_in_brackets_after_a_country_code_is_not_dialled() {
        for text in
            ["+49 (0)89 123", "+49(0)89123", "tel:+49-(0)-89-123", "+49 ( 0 ) 89 123", "sip:%2B49(0)89123@contoso.com"]
        {
            assert_eq!(number(text), "+4989123", "{text}");
        }
        assert_eq!(number("+44 (0) 20 7946 0000"), "+442079460000");
        assert_eq!(number("0049 (0)89 123"), "004989123");
        assert_eq!(number("011 44 (0)20 7946 0000"), "011442079460000");
        assert_eq!(number("9 011 44 (0)20 7946 0000"), "9011442079460000");
        assert_eq!(number("0011 39 (0)6 1234"), "001139061234");
        assert_eq!(number("011 555-(0)"), "0115550", "a switchboard in Turin");
        assert_eq!(number("(+49) (0)89 123"), "+4989123");
        assert_eq!(number("+39 (0)6 1234"), "+39061234", "Italian numbers keep their zero");
        assert_eq!(number("+39 (0)346 123456"), "+390346123456");
        assert_eq!(number("+39 (0)347 1234567"), "+393471234567", "but mobiles have none");
        assert_eq!(number("+39 (0)06 55501234"), "+390655501234");
        assert_eq!(number("+39 (0)430 1234567"), "+394301234567");
        assert_eq!(number("(0)89 123"), "089123", "dialled inside the country");
        assert_eq!(number("0 (0)89 123"), "0089123", "behind the digit for an outside line");
        assert_eq!(number("+49 89 123-(0)"), "+49891230", "the switchboard");
        assert_eq!(number("+1 (425) 555-0100"), "+14255550100");
    }

    #[test]
    fn parameters_that_distinguish_lines_are_kept() {
        let line = tel("tel:73124;Phone-Context=DialString;DEVICE=SEP001122334455;partition=BE_BRS_INT");
        assert_eq!(line.phone_context.as_deref(), Some("dialstring"));
        assert_eq!(line.device.as_deref(), Some("SEP001122334455"));
        assert_eq!(line.partition.as_deref(), Some("BE_BRS_INT"));
        assert_eq!(line.shown(), "tel:73124;phone-context=dialstring");
        assert_eq!(tel("tel:+14255550101;ext=51-01;device=").shown(), "tel:+14255550101;ext=5101");
    }

    #[test]
    fn an_invalid_number_is_refused_with_its_position() {
        assert_eq!(Tel::parse("tel:1-800-FLOWERS"), Err(NumberError::Letter { letter: 'F', at: 11 }));
        assert_eq!(Tel::parse("1+2"), Err(NumberError::NotADigit { found: '+', at: 2 }));
        assert_eq!(Tel::parse("tel:+1425*"), Err(NumberError::NotADigit { found: '*', at: 10 }));
        assert_eq!(Tel::parse("tel:"), Err(NumberError::Empty));
        assert_eq!(Tel::parse("tel:+"), Err(NumberError::Empty));
        assert_eq!(Tel::parse("tel:()-"), Err(NumberError::Empty));
        assert_eq!(Tel::parse("sip:alice@contoso.com"), Err(NumberError::NotANumber));
        assert_eq!(Tel::parse("sip:contoso.com"), Err(NumberError::NotANumber));
        assert_eq!(Tel::parse(&"1".repeat(65)), Err(NumberError::TooManyDigits { digits: 65 }));
        assert_eq!(Tel::parse(&"1".repeat(64)).map(|tel| tel.number.len()), Ok(64));
        assert_eq!(Tel::parse(&"-".repeat(2000)), Err(NumberError::TooLong { bytes: 2000 }));
        assert!(matches!(Tel::parse("tel:٤٢٥"), Err(NumberError::NotADigit { .. })));
    }

    proptest::proptest! {
        #[test]
        fn any_text_is_read_or_refused_and_reading_twice_changes_nothing(text in "(tel:|sip:|)[-+0-9a-z.()@;=% *#é]{0,40}") {
            if let Ok(first) = Tel::parse(&text) {
                let again = Tel::parse(&first.number).expect("digits are a number");
                proptest::prop_assert_eq!(again.number, first.number);
            }
        }
    }
}
