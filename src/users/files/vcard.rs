//! Reads contacts from vCard 2.1, 3.0 (RFC 2426) and 4.0 (RFC 6350).

use std::cmp::Reverse;
use std::iter::{Peekable, Zip};
use std::ops::RangeFrom;
use std::str::Lines;

use lyncpin_proto::config::{Problem, Text};
use lyncpin_proto::text::charset;

use super::contacts::reader::{Entry, Number};
use super::person::{short, whole_name, with_company};
use super::spreadsheet::plain_value;

const BEGIN: &str = "BEGIN:VCARD";
/// Bytes that are kept of a property. Only pictures and notes are longer.
const PROPERTY_BYTES_MAX: usize = 4096;
/// Numbers that are read of one card.
const NUMBERS_MAX: usize = 32;

pub(super) fn is_vcard(text: &str) -> bool {
    text.trim_start().get(..BEGIN.len()).is_some_and(|start| start.eq_ignore_ascii_case(BEGIN))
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
    fn add(&mut self, property: &Property, is_file_guessed: bool) {
        let mut decoded = || {
            let value = property.decoded(is_file_guessed);
            self.entry.is_guess |= value.is_guess;
            value.text
        };
        let person = &mut self.entry.person;
        match property.name.as_str() {
            "FN" if !property.value.is_empty() => person.name = unescaped(&decoded()),
            "N" if person.name.is_empty() => {
                let [last, first] = components(&decoded());
                person.name = short(&whole_name(&first, &last));
            }
            "ORG" => [self.company, person.department] = components(&decoded()),
            "UID" => self.entry.uid = unescaped(&decoded()).to_lowercase().replace("urn:uuid:", ""),
            "TITLE" => person.title = unescaped(&decoded()),
            "EMAIL" if person.mail.is_empty() => person.mail = unescaped(&decoded()),
            "TEL" if !property.is_only_fax() && !property.value.is_empty() && self.numbers.len() < NUMBERS_MAX => {
                let is_at_desk = property.has("WORK") && !property.has("CELL");
                let is_preferred = property.parameter("PREF").map_or(property.has("PREF"), |rank| rank == "1");
                let number = Number { text: unescaped(&decoded()), line: property.line, column: None };
                self.numbers.push(((is_at_desk, is_preferred), number));
            }
            _ => {}
        }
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

    /// The value in its declared character set. A file that was saved as Unicode overrules that for unescaped letters.
    fn decoded(&self, is_file_guessed: bool) -> Text {
        let as_written = |is_guess| Text { text: self.value.clone(), is_guess };
        let bytes = if self.is_quoted_printable() && self.value.contains('=') {
            from_quoted_printable(&self.value)
        } else if !is_file_guessed {
            return as_written(false);
        } else if let Some(bytes) = charset::bytes_of_guess(&self.value) {
            bytes
        } else {
            return as_written(true);
        };
        match self.parameter("CHARSET").and_then(|name| charset::decode(name, &bytes)) {
            Some(text) => Text { text, is_guess: false },
            None => Text::of(&bytes).unwrap_or_else(|_| as_written(true)),
        }
    }
}

/// The cards of a text. A card without an end is a fault, because the file may have been cut off.
pub(super) struct Cards<'t> {
    lines: Peekable<Zip<RangeFrom<usize>, Lines<'t>>>,
    is_guess: bool,
}

impl<'t> Cards<'t> {
    pub fn new(text: &'t Text) -> Self {
        Self { lines: (1..).zip(text.text.lines()).peekable(), is_guess: text.is_guess }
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
    type Item = Result<Entry, Problem>;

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
                _ if depth == 0 => card.add(&property, self.is_guess),
                _ => {}
            }
        }
        let fault = Problem::fault("vcard_end", "entry").at(Some(line)).allowed("this card has no line END:VCARD");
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
