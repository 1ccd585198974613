//! Heads that are not UTF-8. Many phone systems write names in ISO 8859-1, against RFC 3261 §7.

use std::borrow::Cow;

use super::{Malformed, Message};

/// The head in UTF-8. Each byte that is not UTF-8 is read as ISO 8859-1; a control character becomes U+FFFD.
pub(super) fn latin1_to_utf8(head: &[u8]) -> Cow<'_, str> {
    if let Ok(text) = std::str::from_utf8(head) {
        return Cow::Borrowed(text);
    }
    let printable = |byte: &u8| Some(char::from(*byte)).filter(|c| !c.is_control()).unwrap_or('\u{fffd}');
    head.utf8_chunks().flat_map(|chunk| chunk.valid().chars().chain(chunk.invalid().iter().map(printable))).collect()
}

/// Rejects a converted message if the conversion may have changed a value that the peer compares byte for byte.
pub(super) fn check_identifiers(message: &Message) -> Result<(), Malformed> {
    let headers = &message.headers;
    let (from, to) = (headers.from()?, headers.to()?);
    let identifiers = [message.request_uri(), headers.get("Call-ID"), from.tag(), to.tag()];
    let is_unchanged = identifiers.into_iter().flatten().chain(headers.fields("Via")).all(str::is_ascii);
    if is_unchanged { Ok(()) } else { Err(Malformed::NotUtf8) }
}

#[cfg(test)]
mod tests {
    use crate::sip::Malformed;
    use crate::sip::stream::{Frame, Framer};

    /// The frame of a response in which `^` stands for these bytes.
    fn framed(text: &str, replacement: &str, bytes: &[u8]) -> Frame {
        let response = "SIP/2.0 200 OK\r\nVia: SIP/2.0/TCP a;branch=z9hG4bK1\r\nFrom: <sip:a>;tag=1\r\n\
                        To: \"Bob\" <sip:b>;tag=2\r\nCall-ID: c\r\nCSeq: 1 INVITE\r\nl: 0\r\n\r\n";
        let response = response.replace(text, replacement);
        let mut framer = Framer::default();
        framer.push(&response.split('^').map(str::as_bytes).collect::<Vec<_>>().join(bytes));
        framer.next_frame().expect("its end is known").expect("it is complete")
    }

    #[test]
    fn a_name_in_iso_8859_1_is_converted() {
        for (bytes, name) in [(&b"\xfc"[..], "Müller"), (b"\xc3\xa9\xfc", "Méüller"), (b"\x85", "M\u{fffd}ller")] {
            let Frame::Message(message) = framed("Bob", "M^ller", bytes) else { panic!("{name} is dropped") };
            assert_eq!(message.headers.get("To"), Some(format!("\"{name}\" <sip:b>;tag=2").as_str()));
        }
        assert!(matches!(framed("OK", "Gespr^ch", b"\xe4"), Frame::Message(_)));
    }

    #[test]
    fn an_identifier_is_never_converted() {
        for (text, replacement) in [("Call-ID: c", "Call-ID: ^"), ("tag=2", "tag=\"^\""), ("bK1", "bK1;x=\"^\"")] {
            let malformed = Frame::Malformed { error: Malformed::NotUtf8, reply: None };
            assert_eq!(framed(text, replacement, b"\xfc"), malformed, "{replacement}");
        }
    }
}
