//! Finds the fields in each format. It accepts any text, because the messages that matter are those that no parser reads.

use serde_json::{Map, Value};

use super::substitutes::Substitutes;

impl Substitutes {
    pub(super) fn in_xml(&mut self, xml: &str) -> String {
        let mut pieces = xml.split('<');
        let mut replaced = self.in_text(pieces.next().unwrap_or_default().trim_start_matches('\u{feff}'));
        let mut element = "";
        // The end of the CDATA section or comment that is open. Until then, a bracket begins no tag.
        let mut text_until = None;
        for piece in pieces {
            replaced.push('<');
            if text_until.is_none() && piece.starts_with("![CDATA[") {
                text_until = Some("]]>");
            } else if text_until.is_none() && piece.starts_with("!--") {
                text_until = Some("-->");
            }
            let is_tag =
                text_until.is_none() && piece.starts_with(|c: char| c.is_ascii_alphabetic() || "/?".contains(c));
            text_until.take_if(|end| piece.contains(*end));
            match piece.split_once('>') {
                Some((tag, text)) if is_tag => {
                    let is_closed = tag.starts_with('/') || tag.ends_with('/');
                    element = if is_closed { "" } else { tag.split_whitespace().next().unwrap_or_default() };
                    replaced += &format!("{}>{}", self.in_tag(tag), self.in_field(element, text));
                }
                // CDATA, a comment, or a bracket that is not escaped.
                _ => replaced += &self.in_field(element, piece),
            }
        }
        replaced
    }

    fn in_tag(&mut self, tag: &str) -> String {
        let mut replaced = String::new();
        let mut rest = tag;
        while let Some((before, after)) = rest.split_once('=') {
            replaced += &self.in_protocol(before);
            replaced.push('=');
            let attribute = before.split_whitespace().last().unwrap_or_default();
            let Some((quote, value, behind)) = split_quoted(after) else { return replaced + &self.in_text(after) };
            replaced += &format!("{quote}{}{quote}", self.in_field(attribute, value));
            rest = behind;
        }
        replaced + &self.in_protocol(rest)
    }

    /// Lines of the form `Name: value`, as in SIP and AMI.
    pub(super) fn in_headers(&mut self, lines: &str) -> String {
        let mut replaced = Vec::new();
        for line in lines.split("\r\n") {
            if let Some((name, value)) = line.split_once(": ")
                && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
            {
                replaced.push(format!("{}: {}", self.in_protocol(name), self.in_field(name, value)));
            } else {
                replaced.push(self.in_text(line));
            }
        }
        replaced.join("\r\n")
    }

    /// Only an XML body is kept. Others have the keys of media, or keyed digits.
    pub(super) fn in_sip(&mut self, message: &str) -> String {
        let (head, body) = message.split_once("\r\n\r\n").unwrap_or((message, ""));
        let (first, headers) = head.split_once("\r\n").unwrap_or((head, ""));
        let first = match Vec::from_iter(first.split(' '))[..] {
            ["SIP/2.0", status, ..] => format!("SIP/2.0 {}", self.in_protocol(status)),
            [method, target, "SIP/2.0"] => format!("{method} {} SIP/2.0", self.in_text(target)),
            _ => self.in_text(first),
        };
        let body = if body.contains("</") || body.contains("/>") { self.in_xml(body) } else { String::new() };
        format!("{first}\r\n{}\r\n\r\n{body}", self.in_headers(headers))
    }

    pub(super) fn in_json(&mut self, line: &str) -> String {
        match serde_json::from_str(line) {
            Ok(value) => format!("{}\n", self.in_value("", value)),
            Err(_) => self.in_text(line),
        }
    }

    fn in_value(&mut self, name: &str, value: Value) -> Value {
        match value {
            Value::String(text) => self.in_field(name, &text).into(),
            Value::Array(all) => all.into_iter().map(|one| self.in_value(name, one)).collect(),
            Value::Object(members) => {
                let mut replaced = Map::new();
                for (key, value) in members {
                    // The accounts are listed by their phones.
                    let shown = if name == "accounts" { self.in_text(&key) } else { self.in_protocol(&key) };
                    replaced.insert(shown, self.in_value(&key, value));
                }
                Value::Object(replaced)
            }
            Value::Number(number) if name != "id" => self.in_protocol(&number.to_string()).parse().unwrap_or_default(),
            other => other,
        }
    }
}

/// Splits a text that begins with a quoted value into the quote, the value and the rest.
fn split_quoted(text: &str) -> Option<(char, &str, &str)> {
    let text = text.trim_start();
    let quote = if text.starts_with('"') { '"' } else { '\'' };
    let (value, rest) = text.strip_prefix(quote)?.split_once(quote)?;
    Some((quote, value, rest))
}
