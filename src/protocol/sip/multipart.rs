//! Separates the parts of a multipart body (RFC 2046 §5.1).

use memchr::memmem;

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
/// `None`: the body is malformed.
pub fn parts<'a>(content_type: &str, body: &'a [u8]) -> Option<Vec<Part<'a>>> {
    let boundary = boundary_of(content_type)?;
    let delimiter = format!("--{boundary}");
    let mut found = Vec::new();
    let mut rest = after_delimiter(body, &delimiter)?;
    while !rest.starts_with(b"--") {
        // The rest of the delimiter's line may hold blanks.
        let head = rest.get(memchr::memchr(b'\n', rest)? + 1..).unwrap_or_default();
        let next = after_delimiter(head, &delimiter)?;
        let part = &head[..head.len() - next.len() - delimiter.len()];
        found.push(part_of(part.strip_suffix(b"\r\n").or_else(|| part.strip_suffix(b"\n")).unwrap_or(part))?);
        if found.len() > PARTS_MAX {
            return None;
        }
        rest = next;
    }
    Some(found)
}

/// The bytes after the next delimiter, which begins a line.
fn after_delimiter<'a>(body: &'a [u8], delimiter: &str) -> Option<&'a [u8]> {
    let mut found = memmem::find_iter(body, delimiter);
    let at = found.find(|at| *at == 0 || body[at - 1] == b'\n')?;
    Some(&body[at + delimiter.len()..])
}

fn part_of(part: &[u8]) -> Option<Part<'_>> {
    // A part without headers begins with the empty line.
    let (head, body) = match part.strip_prefix(b"\r\n") {
        Some(body) => (&b""[..], body),
        None => {
            let end = memmem::find(part, b"\r\n\r\n")?;
            (&part[..end], &part[end + 4..])
        }
    };
    let head = std::str::from_utf8(head).ok()?;
    let field = |name: &str| {
        let fields = head.lines().filter_map(|line| line.split_once(':'));
        let mut value =
            fields.filter(|(found, _)| found.trim().eq_ignore_ascii_case(name)).map(|(_, value)| value.trim());
        value.next().unwrap_or_default()
    };
    Some(Part { content_type: field("Content-Type"), id: field("Content-ID"), body })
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
