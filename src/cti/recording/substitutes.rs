//! Replaces each number and each word, except where it is known to belong to the protocol. So a vendor's unknown field
//! shows its form, and never its content.
//!
//! Substitutes are handed out in the order of appearance, so the original cannot be computed from one.

use std::collections::HashMap;

use serde_json::{Map, Value};

/// A field with one of these in its name has a secret or keyed digits, of which not even the length is kept.
const SECRET: &str = "authoriz characters cookie digit dtmf passw secret token";

/// The fields whose words are the protocol's own.
const OF_PROTOCOL: &str = "__type action allow application autooriginate bridgetechnology bridgetype cause cause-txt \
    channelstate channelstatedesc content-disposition content-type cseq definedendreason definederror destchannelstate \
    destchannelstatedesc desttype dialstatus eic_calldirection eic_calltype \
    eic_objecttype eic_state encoding errorid event eventlist \
    exceptionclass forwardingtype libraryevent localconnectioninfo localconnectionstate mediaclass method operation \
    performancemanagement privilege require response result security simplecallstate state stateincompatibility \
    subscribedresourceavailability supported systemresourceavailability systemresourceavailibility systemstatus \
    tlinkstatus type typeofnumber user-agent version";

/// Lync's headers that begin with the code of an error. The rest may name users and servers.
const DIAGNOSTICS: &str = "ms-client-diagnostics ms-diagnostics ms-diagnostics-public";

/// The words of addresses, channels and refusals. Their case counts, so that a person named Call is replaced.
const VOCABULARY: &str = "address Alive allowed amp anonymous answer apos blind branch brief busy call caller \
    CALLERID cannot CDATA channel conferences connected CONNECTEDLINE connection consult context Database denied \
    DEVICE device dialled digits disconnect does entry error events exist expired ext extension failed false for \
    forwarding found from gt has hold holder IAX2 interactions internal invalid join lent licence license list listed \
    Local login lr lt lyncpin messaging N name not null num number obeys own parking partition passed Permission \
    phone pickup ping PJSIP plain pres prohib queue queues quot refused request restricted s screen screened send \
    sent session SIP sip sips state station status subscriptions success such survey switch tag target TCP tcp tel \
    TLS tls transfer transport true trust unavailable unknown user voice";

/// A number is replaced in parts of this length from its end, so that its national and international forms stay alike.
const PART_DIGITS: usize = 4;

/// The replacements chosen so far, so that the same text always gets the same one.
#[derive(Default)]
pub(super) struct Substitutes {
    words: HashMap<String, usize>,
    /// For each length from 1.
    parts: [HashMap<Vec<u8>, usize>; PART_DIGITS],
}

fn is_among(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

fn is_number(run: &str) -> bool {
    !run.is_empty() && run.bytes().all(|byte| byte.is_ascii_digit())
}

/// Replaces each run of such characters. `substitute` gets the text before it, and the run.
fn replace_runs(text: &str, is_part: fn(char) -> bool, mut substitute: impl FnMut(&str, &str) -> String) -> String {
    let mut replaced = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(start) = rest.find(is_part) {
        let (before, from_run) = rest.split_at(start);
        let (run, after) = from_run.split_at(from_run.find(|c| !is_part(c)).unwrap_or(from_run.len()));
        replaced += before;
        replaced += &substitute(before, run);
        rest = after;
    }
    replaced + rest
}

impl Substitutes {
    /// The value of a field, whose name may have a namespace's prefix.
    pub fn in_field(&mut self, name: &str, value: &str) -> String {
        let local_name = name.rsplit(':').next().unwrap_or(name).to_ascii_lowercase();
        if value.trim().is_empty() || name.starts_with("xmlns") || local_name.ends_with("protocolversion") {
            value.to_owned()
        } else if SECRET.split(' ').any(|part| local_name.contains(part)) {
            "hidden".to_owned()
        } else if is_among(DIAGNOSTICS, &local_name) {
            let reason = value.trim_start_matches(|c: char| c.is_ascii_digit());
            let code = &value[..value.len() - reason.len()];
            format!("{code}{}", self.in_text(reason))
        } else if is_among(OF_PROTOCOL, &local_name) {
            self.in_protocol(value)
        } else {
            self.in_text(value)
        }
    }

    /// Keeps words, and codes of up to three digits.
    pub fn in_protocol(&mut self, text: &str) -> String {
        replace_runs(
            text,
            |c| c.is_ascii_digit(),
            |_, run| if run.len() > 3 { self.number(run) } else { run.to_owned() },
        )
    }

    pub fn in_text(&mut self, text: &str) -> String {
        replace_runs(text, |c| c.is_ascii_alphanumeric() || !c.is_ascii(), |before, run| self.word(before, run))
    }

    /// The substitute for a run of letters and digits. `before`: the text since the last run.
    fn word(&mut self, before: &str, run: &str) -> String {
        // A character reference of XML becomes that of an underscore.
        if before.ends_with("&#") {
            return "95".to_owned();
        }
        // The half of a Local channel at Asterisk, and the instance of a device at Avaya.
        if matches!((before, run), (";", "1" | "2") | ("::", "0")) {
            return run.to_owned();
        }
        if is_number(run) {
            return self.number(run);
        }
        if let Some(trunk) = run.strip_prefix('T')
            && is_number(trunk)
        {
            return format!("T{}", self.number(trunk));
        }
        if is_among(VOCABULARY, run) {
            return run.to_owned();
        }

        let next = self.words.len() + 1;
        format!("word{}", self.words.entry(run.to_owned()).or_insert(next))
    }

    /// It has the same length, and the same zeros in front, which show a prefix.
    fn number(&mut self, digits: &str) -> String {
        let zeros = digits.find(|digit| digit != '0').unwrap_or(0);
        let mut replaced = digits[..zeros].to_owned();
        for part in digits.as_bytes()[zeros..].rchunks(PART_DIGITS).rev() {
            let width = part.len();
            let count = 10_usize.pow(width as u32);
            let known = &mut self.parts[width - 1];
            let next = known.len();
            let nth = *known.entry(part.to_vec()).or_insert(next);
            replaced += &format!("{:0width$}", (count / 10 * 6 + nth) % count);
        }
        replaced
    }
}

// Finds the fields in each format. It accepts any text, because the messages that matter are those that no parser reads.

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
