//! `multipart/related` (RFC 2046 §5.1, RFC 2387): several documents in one body.

use lyncpin_protocol::sip::Headers;
use lyncpin_protocol::sip::multipart::Part;

use super::{DocumentError, RELATED_TYPE};

/// Separates the parts. `content_type`: the header of the whole body, which names the boundary.
pub fn parts<'a>(content_type: &str, body: &'a [u8]) -> Result<Vec<Part<'a>>, DocumentError> {
    lyncpin_protocol::sip::multipart::parts(content_type, body).ok_or(DocumentError::Parts)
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
