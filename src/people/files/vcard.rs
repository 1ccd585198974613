//! Reads contacts from vCard 2.1, 3.0 (RFC 2426) and 4.0 (RFC 6350).

use std::cmp::Reverse;
use std::iter::{Peekable, Zip};
use std::ops::RangeFrom;
use std::str::Lines;

use lyncpin_config::{Diagnostic, Encoding, NotText, decode};

use super::Decoding;
use super::contacts::reader::{Entry, Number};
use super::person::{short, whole_name, with_company};
use super::spreadsheet::plain_value;

const BEGIN: &str = "BEGIN:VCARD";
/// Bytes that are kept of a property. Only pictures and notes are longer.
const PROPERTY_BYTES_MAX: usize = 4096;
/// Numbers that are read of one card.
const NUMBERS_MAX: usize = 32;

/// Whether a file begins with a card, in any encoding.
pub(super) fn is_vcard(bytes: &[u8]) -> bool {
    let start = bytes.iter().filter(|byte| byte.is_ascii_graphic()).take(BEGIN.len());
    start.map(u8::to_ascii_uppercase).eq(BEGIN.bytes())
}

/// Converts each property to UTF-8 from its `CHARSET`, or else from the stated encoding. A file that was saved as Unicode
/// overrules both. Bytes that do not fit stay, and the caller reports their line.
pub(super) fn with_declared_charsets(bytes: Vec<u8>, stated: Option<Encoding>) -> Vec<u8> {
    if str::from_utf8(&bytes).is_ok() || bytes.contains(&0) || bytes.starts_with("\u{feff}".as_bytes()) {
        return bytes;
    }
    let mut converted = Vec::new();
    let mut declared = None;
    for line in bytes.split_inclusive(|byte| b"\r\n".contains(byte)) {
        if !line[0].is_ascii_whitespace() {
            declared = Property::new(0, &String::from_utf8_lossy(line)).charset();
        }
        let text = declared.or(stated).and_then(|encoding| encoding.decode(line));
        converted.extend(text.as_deref().map_or(line, str::as_bytes));
    }
    converted
}

/// A card while it is read.
#[derive(Default)]
struct Card {
    entry: Entry,
    company: String,
    /// Without those of fax machines. They are ranked by whether they are at the desk, and then preferred.
    numbers: Vec<((bool, bool), Number)>,
}

impl Card {
    fn add(&mut self, property: &Property, stated: Option<Encoding>) -> Result<(), NotText> {
        let decoded = || property.decoded(stated);
        let person = &mut self.entry.person;
        match property.name.as_str() {
            "FN" if !property.value.is_empty() => person.name = unescaped(&decoded()?),
            "N" if person.name.is_empty() => {
                let [last, first] = components(&decoded()?);
                person.name = short(&whole_name(&first, &last));
            }
            "ORG" => [self.company, person.department] = components(&decoded()?),
            "UID" => self.entry.uid = unescaped(&decoded()?).to_lowercase().replace("urn:uuid:", ""),
            "TITLE" => person.title = unescaped(&decoded()?),
            "EMAIL" if person.mail.is_empty() => person.mail = unescaped(&decoded()?),
            "TEL" if !property.is_only_fax() && !property.value.is_empty() && self.numbers.len() < NUMBERS_MAX => {
                let is_at_desk = property.has("WORK") && !property.has("CELL");
                let is_preferred = property.parameter("PREF").map_or(property.has("PREF"), |rank| rank == "1");
                let number = Number { text: unescaped(&decoded()?), line: property.line, column: None };
                self.numbers.push(((is_at_desk, is_preferred), number));
            }
            _ => {}
        }
        Ok(())
    }

    fn finished(mut self, line: usize) -> Entry {
        self.numbers.sort_by_key(|(rank, _)| Reverse(*rank));
        let numbers = self.numbers.into_iter().map(|(_, number)| number).collect();
        Entry { line, numbers, person: with_company(self.entry.person, &self.company), ..self.entry }
    }
}

/// A line such as `item1.TEL;TYPE=work:+49 89 5550101`.
struct Property {
    line: usize,
    /// In upper case, without its group.
    name: String,
    /// In upper case.
    parameters: String,
    value: String,
}

impl Property {
    /// A line without a colon has no value.
    fn new(line: usize, text: &str) -> Self {
        let mut is_quoted = false;
        let ends_head = |c: char| {
            is_quoted ^= c == '"';
            c == ':' && !is_quoted
        };
        let (head, value) = text.split_once(ends_head).unwrap_or((text, ""));
        let (name, parameters) = head.split_once(';').unwrap_or((head, ""));
        // Files that were joined keep their byte order marks.
        let name = plain_value(name.rsplit('.').next().unwrap_or_default()).to_ascii_uppercase();
        Self { line, name, parameters: parameters.to_ascii_uppercase(), value: value.trim_ascii().to_owned() }
    }

    fn has(&self, word: &str) -> bool {
        self.parameters.contains(word)
    }

    fn is_only_fax(&self) -> bool {
        self.has("FAX") && !self.has("VOICE") && !self.has("CELL")
    }

    fn is_quoted_printable(&self) -> bool {
        self.has("QUOTED-PRINTABLE")
    }

    fn parameter(&self, name: &str) -> Option<&str> {
        for pair in self.parameters.split(';') {
            if let Some((key, value)) = pair.split_once('=')
                && key.trim() == name
            {
                return Some(value.trim_matches(['"', ' ']));
            }
        }
        None
    }

    fn charset(&self) -> Option<Encoding> {
        self.parameter("CHARSET")?.parse().ok()
    }

    /// The value, with its quoted bytes in the declared character set, or else in that of the file.
    fn decoded(&self, stated: Option<Encoding>) -> Result<String, NotText> {
        if !self.is_quoted_printable() || !self.value.contains('=') {
            return Ok(self.value.clone());
        }
        let bytes = from_quoted_printable(&self.value);
        if let Some(text) = self.charset().and_then(|declared| declared.decode(&bytes)) {
            return Ok(text.into_owned());
        }
        let encoding = stated.unwrap_or_default();
        decode(bytes, stated).map_err(|_| NotText::Invalid { line: self.line, encoding })
    }
}

/// The cards of a text. A card without an end is a fault, because the file may have been cut off.
pub(super) struct Cards<'t> {
    lines: Peekable<Zip<RangeFrom<usize>, Lines<'t>>>,
    decoding: Decoding,
}

impl<'t> Cards<'t> {
    pub fn new(text: &'t str, decoding: Decoding) -> Self {
        Self { lines: (1..).zip(text.lines()).peekable(), decoding }
    }

    /// Joins the lines of a property: one that begins with a blank (RFC 6350 §3.2), and one after a soft line break
    /// (RFC 2045 §6.7).
    fn next_property(&mut self) -> Option<Property> {
        let (line, mut part) = self.lines.find(|(_, text)| !text.trim().is_empty())?;
        let has_soft_breaks = part.trim_end().ends_with('=') && Property::new(line, part).is_quoted_printable();
        let mut text = String::new();
        loop {
            let before_break = if has_soft_breaks { part.trim_end().strip_suffix('=') } else { None };
            let room = PROPERTY_BYTES_MAX.saturating_sub(text.len());
            text.extend(before_break.unwrap_or(part).chars().take(room));
            part = match self.lines.next_if(|(_, next)| before_break.is_some() || next.starts_with([' ', '\t'])) {
                Some((_, next)) if before_break.is_some() => next,
                Some((_, next)) => &next[1..],
                None => return Some(Property::new(line, &text)),
            };
        }
    }
}

impl Iterator for Cards<'_> {
    type Item = Result<Entry, Diagnostic>;

    fn next(&mut self) -> Option<Self::Item> {
        let line = std::iter::from_fn(|| self.next_property()).find(|property| property.name == "BEGIN")?.line;
        let mut card = Card::default();
        // In version 2.1, a card may contain that of an assistant.
        let mut depth = 0_usize;
        while let Some(property) = self.next_property() {
            match property.name.as_str() {
                "BEGIN" => depth += 1,
                "END" if !property.value.eq_ignore_ascii_case("VCARD") => break,
                "END" if depth == 0 => return Some(Ok(card.finished(line))),
                "END" => depth -= 1,
                _ if depth == 0
                    && let Err(error) = card.add(&property, self.decoding.stated) =>
                {
                    return Some(Err(self.decoding.fault(error, false)));
                }
                _ => {}
            }
        }
        let fault = Diagnostic::fault("vcard_end", "entry").at(Some(line)).allowed("this card has no line END:VCARD");
        Some(Err(fault.remedy("add it, or export the contacts again")))
    }
}

fn from_quoted_printable(value: &str) -> Vec<u8> {
    let mut parts = value.split('=');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        if let Some((hex, rest)) = part.split_at_checked(2)
            && let Ok(byte) = u8::from_str_radix(hex, 16)
        {
            bytes.push(byte);
            bytes.extend(rest.bytes());
        } else {
            bytes.push(b'=');
            bytes.extend(part.bytes());
        }
    }
    bytes
}

/// The first two components of a value such as `Lang;Eve;;Dr.;`.
fn components(value: &str) -> [String; 2] {
    let mut is_escaped = false;
    let mut parts = value.split(|c: char| {
        let is_separator = c == ';' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        is_separator
    });
    std::array::from_fn(|_| unescaped(parts.next().unwrap_or_default()))
}

/// A value as one short line, without the backslashes of RFC 6350 §3.4.
fn unescaped(value: &str) -> String {
    let mut chars = value.chars();
    let mut text = String::new();
    while let Some(c) = chars.next() {
        text.push(match c {
            '\\' => chars.next().filter(|next| !matches!(next, 'n' | 'N')).unwrap_or(' '),
            c => c,
        });
    }
    short(&plain_value(&text.replace(char::is_control, " ")))
}
