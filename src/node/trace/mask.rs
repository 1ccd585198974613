//! Masks phone numbers for readers who did not request them. Lengths stay the same, so a masked message is
//! still a valid message. No reader gets a secret.

use bytes::Bytes;

/// Digits shown at the end of a number.
const UNMASKED: usize = 2;
/// A number with up to this many digits is an extension, and is not masked.
const SHORT: usize = 4;

/// Elements whose digits are not phone numbers.
const KEPT: &[&str] = &["callID", "monitorCrossRefID", "crossRefIdentifier", "correlatorData", "sessionID"];
/// Elements with the keys of a keypad, which may be a PIN.
const KEYS: &[&str] = &["charactersToSend", "digitGeneratedList"];

/// The texts that a secret follows, in lower case, and the bytes that end it: media keys (RFC 4568, RFC 4567, RFC 8866
/// §5.12), and the digest of a password (RFC 3261 §22.4).
const SECRETS: [(&str, &[u8]); 4] =
    [("inline:", b"|; \r\n"), ("key-mgmt:", b"\r\n"), ("\nk=", b"\r\n"), ("response=\"", b"\"\r\n")];

/// Overwrites the secrets in a SIP message.
pub(super) fn without_secrets(message: &[u8]) -> Bytes {
    let (lower, mut hidden) = (message.to_ascii_lowercase(), message.to_vec());
    for (before, ends) in SECRETS {
        for at in memchr::memmem::find_iter(&lower, before) {
            let secret = hidden[at + before.len()..].iter_mut().take_while(|byte| !ends.contains(byte));
            secret.for_each(|byte| *byte = b'x');
        }
    }
    hidden.into()
}

/// Masks all digits but the last two. A short number stays as it is.
pub fn masked(number: &str) -> String {
    hidden(number, SHORT)
}

/// Masks a number like [`masked`], even a short one: an extension names a colleague.
pub fn strictly_masked(number: &str) -> String {
    hidden(number, 0)
}

/// `short`: a number with up to this many digits stays as it is.
fn hidden(number: &str, short: usize) -> String {
    let digits = number.chars().filter(char::is_ascii_digit).count();
    let mut seen = 0;
    number
        .chars()
        .map(|c| {
            if !c.is_ascii_digit() {
                return c;
            }
            seen += 1;
            if digits > short && seen + UNMASKED <= digits { 'x' } else { c }
        })
        .collect()
}

fn is_of_number(c: char) -> bool {
    c.is_ascii_digit() || "+-.() ".contains(c)
}

/// The longest prefix of `text` that can be a number.
fn number_of(text: &str) -> &str {
    let end = text.find(|c| !is_of_number(c)).unwrap_or(text.len());
    text[..end].trim_end()
}

/// Masks the head of a SIP message: the numbers in URIs and display names. Addresses, tags and Call-IDs stay.
pub fn masked_head(head: &str) -> String {
    let mut out = String::with_capacity(head.len());
    let mut rest = head;
    while let Some(c) = rest.chars().next() {
        let after = ["tel:", "ext=", "phone-context=", "sips:", "sip:", "\""]
            .into_iter()
            .find(|word| rest.get(..word.len()).is_some_and(|found| found.eq_ignore_ascii_case(word)));
        let Some(word) = after else {
            out.push(c);
            rest = &rest[c.len_utf8()..];
            continue;
        };
        let (spelled, behind) = rest.split_at(word.len());
        let number = number_of(behind);
        let follows = &behind[number.len()..];
        let is_number = match word {
            // A host is not a number. There is a user only before an `@`.
            "sip:" | "sips:" => {
                let end = follows.find(|c: char| c.is_whitespace() || "<>,\"".contains(c)).unwrap_or(follows.len());
                follows[..end].contains('@')
            }
            "\"" => follows.starts_with('"'),
            _ => true,
        };
        out.push_str(spelled);
        rest = behind;
        if is_number {
            out.push_str(&hidden(number, SHORT));
            rest = follows;
        }
    }
    out
}

/// Masks a CSTA document: all digits between tags, except those of calls and monitors. It shows no key.
pub fn masked_xml(xml: &str) -> String {
    hidden_in_xml(xml, false)
}

/// Hides the keys of a keypad, and nothing else. A trace that shows numbers must not show a PIN.
pub(super) fn without_keys(text: &str) -> String {
    hidden_in_xml(text, true)
}

fn hidden_in_xml(xml: &str, shows_numbers: bool) -> String {
    let mut out = String::with_capacity(xml.len());
    let mut element = "";
    let mut is_in_tag = false;
    for piece in xml.split_inclusive(['<', '>']) {
        // `tag>` or `text<`. A text may contain `>`, and the last piece ends with neither.
        let tag = piece.strip_suffix('>').filter(|_| is_in_tag);
        is_in_tag = piece.ends_with('<');
        if let Some(tag) = tag {
            let name = tag.split([' ', '/', '\t', '\r', '\n']).next().unwrap_or_default();
            element = name.rsplit(':').next().unwrap_or_default();
            out.push_str(piece);
        } else if KEYS.contains(&element) {
            out.extend(piece.chars().map(|c| if c.is_ascii_alphanumeric() || "*#".contains(c) { 'x' } else { c }));
        } else if shows_numbers || KEPT.contains(&element) {
            out.push_str(piece);
        } else {
            put_masked(piece, &mut out);
        }
    }
    out
}

/// Masks each number of a text separately.
fn put_masked(text: &str, out: &mut String) {
    let mut rest = text;
    while let Some(start) = rest.find(|c: char| c.is_ascii_digit()) {
        out.push_str(&rest[..start]);
        let number = number_of(&rest[start..]);
        out.push_str(&masked(number));
        rest = &rest[start + number.len()..];
    }
    out.push_str(rest);
}

/// Masks a whole SIP message.
pub(super) fn masked_message(text: &str) -> String {
    match text.split_once("\r\n\r\n") {
        Some((head, body)) => format!("{}\r\n\r\n{}", masked_head(head), masked_xml(body)),
        None => masked_head(text),
    }
}
