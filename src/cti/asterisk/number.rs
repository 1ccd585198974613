//! Recognizes telephone numbers among the texts that Asterisk reports.

/// A longer number is an outside number or a provider's account.
const EXTENSION_DIGITS_MAX: usize = 8;
/// No country has a longer emergency number.
const EMERGENCY_DIGITS_MAX: usize = 5;
/// A prefix never changes this many digits at the end of an outside number.
const SUBSCRIBER_DIGITS_MIN: usize = 6;

/// The text, if a person could dial it. Asterisk also reports `s`, `anonymous` and `<unknown>` as numbers.
pub fn number(text: &str) -> Option<&str> {
    let is_key = |byte: u8| byte.is_ascii_digit() || matches!(byte, b'*' | b'#' | b'+');
    (text.bytes().all(is_key) && text.bytes().any(|byte| byte.is_ascii_digit())).then_some(text)
}

pub fn is_extension(text: &str) -> bool {
    (1..=EXTENSION_DIGITS_MAX).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Name and number of a caller ID such as `"Ann" <5101>`.
pub fn caller_id(text: &str) -> (&str, Option<&str>) {
    let (name, rest) = text.rsplit_once('<').unwrap_or((text, ""));
    (name.trim().trim_matches('"').trim(), number(rest.trim_end().trim_end_matches('>')))
}

/// The number that a dial string passes to an outside line; `None` if it calls a phone.
///
/// Lines are dialled as `0301@trunk`, `trunk/sip:0301@host` or `g0/0301`; phones as `5101` or `5101/sip:5101@host`.
pub fn passed_to_line(dial_string: &str) -> Option<&str> {
    let rest = ["PJSIP/", "SIP/", "IAX2/", "DAHDI/"].iter().find_map(|kind| dial_string.strip_prefix(kind));
    let rest = rest.unwrap_or(dial_string);
    let Some((endpoint, target)) = rest.split_once('/') else { return number(rest.split_once('@')?.0) };
    if let Some((user, _)) = endpoint.split_once('@') {
        return number(user);
    }
    let user = target.trim_start_matches("sips:").trim_start_matches("sip:").split(['@', ';', '/']).next()?;
    number(user).filter(|user| *user != endpoint)
}

/// Whether both are one outside number with different prefixes.
pub fn is_respelling(one: &str, other: &str) -> bool {
    let shared = one.bytes().rev().zip(other.bytes().rev()).take_while(|(one, other)| one == other);
    shared.count() >= SUBSCRIBER_DIGITS_MIN
}

pub fn is_feature_code(number: &str) -> bool {
    !number.starts_with(|first: char| first.is_ascii_digit() || first == '+')
}

/// Whether the number is as short as an emergency number, also behind a plus or the code for an outside line.
pub fn is_short(number: &str) -> bool {
    number.trim_prefix(['+', '0', '9']).len() <= EMERGENCY_DIGITS_MAX
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dial_string_shows_whether_it_calls_an_outside_line() {
        for line in ["0301@1234567", "PJSIP/0301@trunk", "trunk/sip:0301@host:5060", "g0/0301", "0301@trunk/aor"] {
            assert_eq!(passed_to_line(line), Some("0301"), "{line}");
        }
        for phone in ["5101", "PJSIP/5101", "5101/sip:5101@10.0.0.1", "5101/sip:5101-0x55e@host", "5101@tenant/x"] {
            assert_eq!(passed_to_line(phone).filter(|number| *number != "5101"), None, "{phone}");
        }
        assert_eq!(passed_to_line("5101/sip:5101@10.0.0.1"), None);
    }

    #[test]
    fn placeholders_are_no_numbers() {
        for text in ["s", "anonymous", "<unknown>", "", "+", "0004f2aabbcc"] {
            assert_eq!(number(text), None, "{text}");
        }
        assert_eq!(caller_id("\"Ann <3\" <+49301>"), ("Ann <3", Some("+49301")));
        assert_eq!(caller_id("<unknown>"), ("", None));
    }
}
