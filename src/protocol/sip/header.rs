//! Headers: an ordered list whose values keep their bytes (RFC 3261 §7.3). The typed views are in `view.rs`.

use std::fmt;

use super::Malformed;
use super::text::{has_stray_control, is_token, is_token_byte, list, number, trim};

/// Names compare without case and in their compact forms (RFC 3261 §7.3.3); order and spelling stay as received, and so
/// do the blanks around the colon. One buffer holds all fields, so a message costs two allocations for its headers and
/// a look-up none.
#[derive(Clone, Default)]
pub struct Headers {
    /// Every field as `name: value`, one after the other; a removed field stays until the headers are dropped.
    text: String,
    fields: Vec<Field>,
}

/// Offsets into `Headers::text`: `start..name_end` is the name, `value..end` the trimmed value.
#[derive(Clone, Copy)]
struct Field {
    start: u32,
    name_end: u32,
    value: u32,
    end: u32,
}

/// The parser rejects longer headers, so that offsets fit. Every configured limit is far lower.
pub(super) const HEADERS_BYTES_MAX: usize = 64 * 1024 * 1024;

impl Headers {
    pub(super) fn with_capacity(bytes: usize) -> Self {
        // Most header lines of real traffic are 40 to 90 bytes long.
        Self { text: String::with_capacity(bytes), fields: Vec::with_capacity(bytes / 64 + 4) }
    }

    /// Appends one received field, already unfolded, keeping its spelling.
    pub(super) fn append_line(&mut self, text: &str, line: usize) -> Result<(), Malformed> {
        if has_stray_control(text.as_bytes()) {
            return Err(Malformed::Control { line });
        }
        let colon = text.find(':').ok_or(Malformed::HeaderName { line })?;
        let name = text[..colon].trim_end_matches([' ', '\t']);
        if !is_token(name) {
            return Err(Malformed::HeaderName { line });
        }
        let value = trim(&text[colon + 1..]);
        // Blanks after a value are removed. If the value is empty, they are kept.
        let text = if value.is_empty() { text } else { text.trim_end_matches([' ', '\t']) };
        let start = self.text.len();
        self.text.push_str(text);
        self.fields.push(self.field_from(start, name.len(), text.len() - value.len()));
        Ok(())
    }

    /// The field at the end of the text.
    fn field_from(&self, start: usize, name_bytes: usize, value_at: usize) -> Field {
        let offset = |at: usize| u32::try_from(at).expect("headers stay under HEADERS_BYTES_MAX");
        Field {
            start: offset(start),
            name_end: offset(start + name_bytes),
            value: offset(start + value_at),
            end: offset(self.text.len()),
        }
    }

    /// Makes a field of our own. Bytes that could end the line or the name are replaced, so that no value can
    /// add a header.
    fn written(&mut self, name: &str, value: &str) -> Field {
        let start = self.text.len();
        if is_token(name) {
            self.text.push_str(name);
        } else {
            self.text.extend(name.bytes().filter(|byte| is_token_byte(*byte)).map(char::from));
        }
        let (name_bytes, value) = (self.text.len() - start, trim(value));
        self.text.push_str(": ");
        if has_stray_control(value.as_bytes()) {
            self.text.extend(value.chars().map(|c| if c.is_ascii_control() { ' ' } else { c }));
        } else {
            self.text.push_str(value);
        }
        self.field_from(start, name_bytes, name_bytes + ": ".len())
    }

    /// Adds a field at the end.
    pub fn push(&mut self, name: impl AsRef<str>, value: impl AsRef<str>) {
        let field = self.written(name.as_ref(), value.as_ref());
        self.fields.push(field);
    }

    /// Adds a field before all others: a Via on top, a Route in front.
    pub fn insert_first(&mut self, name: impl AsRef<str>, value: impl AsRef<str>) {
        let field = self.written(name.as_ref(), value.as_ref());
        self.fields.insert(0, field);
    }

    /// Replaces the first field of this name and removes the others. Adds the field if there is none.
    pub fn set(&mut self, name: impl AsRef<str>, value: impl AsRef<str>) {
        let field = self.written(name.as_ref(), value.as_ref());
        match self.position(name.as_ref()) {
            Some(first) => {
                self.remove(name.as_ref());
                self.fields.insert(first, field);
            }
            None => self.fields.push(field),
        }
    }

    /// Removes every field of this name. Returns how many there were.
    pub fn remove(&mut self, name: &str) -> usize {
        let before = self.fields.len();
        let (text, name) = (&self.text, long_form(name));
        self.fields.retain(|field| !field.has_name(text, name));
        before - self.fields.len()
    }

    fn position(&self, name: &str) -> Option<usize> {
        let name = long_form(name);
        self.fields.iter().position(|field| field.has_name(&self.text, name))
    }

    pub(crate) fn len(&self) -> usize {
        self.fields.len()
    }

    pub fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }

    /// The first field of this name (long form, which also finds a compact one), unfolded and trimmed.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.position(name).map(|at| self.fields[at].value(&self.text))
    }

    /// Every value of this name in order: fields repeated and values joined by commas alike, split outside quotes and
    /// angle brackets. Only for headers that are lists; a Date or a Subject has commas of its own.
    pub fn values<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> + 'a {
        self.fields(name).flat_map(list)
    }

    /// Every field of this name in order, unsplit and verbatim: for copying Via and Record-Route.
    pub fn fields<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> + 'a {
        let name = long_form(name);
        self.fields.iter().filter(move |field| field.has_name(&self.text, name)).map(|field| field.value(&self.text))
    }

    /// All fields in order, (name as received, value).
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.fields.iter().map(|field| (field.name(&self.text), field.value(&self.text)))
    }

    /// Whether a list header of this name (Supported, Require, Allow) holds the token, compared without case.
    pub fn has_token(&self, name: &str, token: &str) -> bool {
        self.fields(name).flat_map(list).any(|value| value.eq_ignore_ascii_case(token))
    }

    /// Approximate length of the printed fields, to size the buffer.
    pub(super) fn printed_bytes(&self) -> usize {
        self.text.len() + 2 * self.fields.len() + 32
    }

    /// Prints the fields, each with CRLF. Content-Length keeps its place and spelling, and gets the correct
    /// value. A second one is not printed, and a missing one is added last.
    pub(super) fn print(&self, body_bytes: usize, out: &mut Vec<u8>) {
        let mut has_length = false;
        for field in &self.fields {
            if field.has_name(&self.text, "Content-Length") {
                if has_length {
                    continue;
                }
                has_length = true;
                let value = field.value(&self.text);
                if number(value, u32::MAX).is_none_or(|value| value as usize != body_bytes) {
                    out.extend_from_slice(&self.text.as_bytes()[field.start as usize..field.value as usize]);
                    out.extend_from_slice(body_bytes.to_string().as_bytes());
                    out.extend_from_slice(b"\r\n");
                    continue;
                }
            }
            out.extend_from_slice(&self.text.as_bytes()[field.start as usize..field.end as usize]);
            out.extend_from_slice(b"\r\n");
        }
        if !has_length {
            out.extend_from_slice(format!("Content-Length: {body_bytes}\r\n").as_bytes());
        }
    }
}

impl Field {
    /// The length alone rules out most fields.
    #[inline]
    fn has_name(self, text: &str, long_name: &str) -> bool {
        let bytes = (self.name_end - self.start) as usize;
        (bytes == long_name.len() || bytes == 1) && is_named(self.name(text), long_name)
    }

    fn name(self, text: &str) -> &str {
        &text[self.start as usize..self.name_end as usize]
    }

    fn value(self, text: &str) -> &str {
        &text[self.value as usize..self.end as usize]
    }
}

/// Equal when names (as spelled) and values are, in order.
impl PartialEq for Headers {
    fn eq(&self, other: &Self) -> bool {
        self.fields.len() == other.fields.len() && self.iter().eq(other.iter())
    }
}

impl Eq for Headers {}

impl fmt::Debug for Headers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

/// Whether a received name is this one: without case, either in its compact form.
pub(super) fn is_named(found: &str, expected: &str) -> bool {
    found == expected || long_form(found).eq_ignore_ascii_case(long_form(expected))
}

/// RFC 3261 §20, RFC 3515, 3841, 3892, 4028, 4474, 6665: the compact forms of IANA's registry.
pub fn long_form(name: &str) -> &str {
    let &[letter] = name.as_bytes() else { return name };
    match letter.to_ascii_lowercase() {
        b'a' => "Accept-Contact",
        b'b' => "Referred-By",
        b'c' => "Content-Type",
        b'd' => "Request-Disposition",
        b'e' => "Content-Encoding",
        b'f' => "From",
        b'i' => "Call-ID",
        b'j' => "Reject-Contact",
        b'k' => "Supported",
        b'l' => "Content-Length",
        b'm' => "Contact",
        b'n' => "Identity-Info",
        b'o' => "Event",
        b'r' => "Refer-To",
        b's' => "Subject",
        b't' => "To",
        b'u' => "Allow-Events",
        b'v' => "Via",
        b'x' => "Session-Expires",
        b'y' => "Identity",
        _ => name,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample() -> Headers {
        let mut headers = Headers::default();
        headers.push("v", "SIP/2.0/TCP a");
        headers.push("Supported", "timer, ms-x");
        headers.push("Via", "SIP/2.0/TCP b, SIP/2.0/TCP c");
        headers
    }

    #[test]
    fn a_compact_name_answers_to_the_long_one_and_back() {
        let headers = sample();
        assert_eq!(headers.get("VIA"), Some("SIP/2.0/TCP a"));
        assert_eq!(headers.values("v").collect::<Vec<_>>(), ["SIP/2.0/TCP a", "SIP/2.0/TCP b", "SIP/2.0/TCP c"]);
        assert_eq!(headers.fields("Via").count(), 2);
        assert!(headers.has_token("k", "Timer") && !headers.has_token("k", "tim"));
        assert_eq!(headers.get("w"), None);
    }

    #[test]
    fn set_keeps_the_place_of_the_first_and_drops_the_rest() {
        let mut headers = sample();
        headers.set("Via", "one");
        headers.set("Expires", "0");
        headers.insert_first("Route", "<sip:r;lr>");
        let all: Vec<_> = headers.iter().collect();
        assert_eq!(all, [("Route", "<sip:r;lr>"), ("Via", "one"), ("Supported", "timer, ms-x"), ("Expires", "0")]);
        assert_eq!(headers.remove("Via"), 1);
        assert_eq!(headers.len(), 3);
    }

    #[test]
    fn a_value_cannot_add_a_header() {
        let mut headers = Headers::default();
        headers.push("X: y\r\nA", "1\r\nContent-Length: 9\r\n\r\nINVITE\0");
        assert_eq!(headers.iter().collect::<Vec<_>>(), [("XyA", "1  Content-Length: 9    INVITE ")]);
    }
}
