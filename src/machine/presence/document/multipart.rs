//! `multipart/related` (RFC 2046 §5.1, RFC 2387): several documents in one body.

use memchr::memmem;

use super::{DocumentError, RELATED_TYPE};
use crate::sip::Headers;

/// A body with more parts is refused.
const PARTS_MAX: usize = 5_000;

/// One document of the body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part<'a> {
    /// With its parameters.
    pub content_type: &'a str,
    pub id: &'a str,
    pub body: &'a [u8],
}

/// Separates the parts. `content_type`: the header of the whole body, which names the boundary.
pub fn parts<'a>(content_type: &str, body: &'a [u8]) -> Result<Vec<Part<'a>>, DocumentError> {
    let boundary = boundary_of(content_type).ok_or(DocumentError::Parts)?;
    let delimiter = format!("--{boundary}");
    let mut found = Vec::new();
    let mut rest = after_delimiter(body, &delimiter).ok_or(DocumentError::Parts)?;
    while !rest.starts_with(b"--") {
        // The rest of the delimiter's line may hold blanks.
        let head = rest.get(memchr::memchr(b'\n', rest).ok_or(DocumentError::Parts)? + 1..).unwrap_or_default();
        let next = after_delimiter(head, &delimiter).ok_or(DocumentError::Parts)?;
        let part = &head[..head.len() - next.len() - delimiter.len()];
        found.push(part_of(part.strip_suffix(b"\r\n").or_else(|| part.strip_suffix(b"\n")).unwrap_or(part))?);
        if found.len() > PARTS_MAX {
            return Err(DocumentError::Parts);
        }
        rest = next;
    }
    Ok(found)
}

/// The bytes after the next delimiter, which begins a line.
fn after_delimiter<'a>(body: &'a [u8], delimiter: &str) -> Option<&'a [u8]> {
    let mut found = memmem::find_iter(body, delimiter);
    let at = found.find(|at| *at == 0 || body[at - 1] == b'\n')?;
    Some(&body[at + delimiter.len()..])
}

fn part_of(part: &[u8]) -> Result<Part<'_>, DocumentError> {
    // A part without headers begins with the empty line.
    let (head, body) = match part.strip_prefix(b"\r\n") {
        Some(body) => (&b""[..], body),
        None => {
            let end = memmem::find(part, b"\r\n\r\n").ok_or(DocumentError::Parts)?;
            (&part[..end], &part[end + 4..])
        }
    };
    let head = std::str::from_utf8(head).map_err(|_| DocumentError::Parts)?;
    let field = |name: &str| {
        let fields = head.lines().filter_map(|line| line.split_once(':'));
        let mut value =
            fields.filter(|(found, _)| found.trim().eq_ignore_ascii_case(name)).map(|(_, value)| value.trim());
        value.next().unwrap_or_default()
    };
    Ok(Part { content_type: field("Content-Type"), id: field("Content-ID"), body })
}

fn boundary_of(content_type: &str) -> Option<String> {
    let params = content_type.split(';').skip(1).filter_map(|param| param.split_once('='));
    let (_, value) = params.map(|(name, value)| (name.trim(), value.trim())).find(|(name, _)| {
        // RFC 2045 §5.1: names of parameters compare without case.
        name.eq_ignore_ascii_case("boundary")
    })?;
    let value = value.trim_matches('"');
    let is_boundary =
        (1..=70).contains(&value.len()) && value.bytes().all(|byte| byte.is_ascii_graphic() || byte == b' ');
    is_boundary.then(|| value.to_owned())
}

/// Joins documents into one body. The first is the root. Sets Content-Type.
pub fn related(headers: &mut Headers, documents: &[(&str, String, Vec<u8>)]) -> Vec<u8> {
    // No XML document holds a line that begins with this.
    let boundary = "lyncpin-part";
    let (root_type, root_id) = documents.first().map_or(("", ""), |(kind, id, _)| (*kind, id));
    headers.set("Content-Type", format!("{RELATED_TYPE};type=\"{root_type}\";start={root_id};boundary={boundary}"));
    let mut out = Vec::new();
    for (content_type, id, document) in documents {
        let head = format!("--{boundary}\r\nContent-ID: {id}\r\nContent-Type: {content_type}\r\n\r\n");
        out.extend_from_slice(head.as_bytes());
        out.extend_from_slice(document);
        // Each document ends its own line. Clients that use GMime lose its last bytes otherwise.
        out.extend_from_slice(b"\r\n\r\n");
    }
    out.extend_from_slice(format!("--{boundary}--\r\n").as_bytes());
    out
}
