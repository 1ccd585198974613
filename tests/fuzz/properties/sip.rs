//! SIP: the splitting of a stream, whole messages, and header values.

use bytes::Bytes;
use lyncpin_protocol::sip::stream::{Frame, FrameError, Framer, Limits};
use lyncpin_protocol::sip::{CSeq, Message, NameAddr, Uri, Via};

use super::{deliveries, lines};

/// Small, so that short inputs reach them.
const LIMITS: Limits = Limits { head_bytes_max: 2_048, headers_max: 24, body_bytes_max: 512 };

fn framed(pieces: &[&[u8]], limits: Limits) -> (Vec<Frame>, Option<FrameError>) {
    let mut framer = Framer::new(limits);
    let mut frames = Vec::new();
    for piece in pieces {
        framer.push(piece);
        loop {
            match framer.next_frame() {
                Ok(Some(frame)) => frames.push(frame),
                Ok(None) => break,
                Err(error) => {
                    assert!(framer.is_idle(), "a closed flow keeps nothing");
                    return (frames, Some(error));
                }
            }
        }
        let held_max = 2 * (limits.head_bytes_max + limits.body_bytes_max + piece.len());
        assert!(framer.buffer_bytes() <= held_max, "{} bytes are held", framer.buffer_bytes());
    }
    (frames, None)
}

/// The messages do not depend on how the stream is split, and everything that is written can be read.
pub fn stream(data: &[u8]) {
    for limits in [LIMITS, Limits::default()] {
        let [whole, others @ ..] = deliveries(data).map(|pieces| framed(&pieces, limits));
        for other in others {
            assert_eq!(whole, other, "the pieces change what is read");
        }
        let (frames, error) = whole;
        for frame in &frames {
            match frame {
                Frame::Message(message) => is_framed_again(message),
                Frame::Malformed { reply: Some(reply), .. } => is_read_again(reply),
                Frame::Malformed { reply: None, .. } | Frame::Ping => {}
            }
        }
        error.as_ref().and_then(FrameError::reply).into_iter().for_each(is_read_again);
    }
}

/// A refusal repeats fields of the refused message, even invalid ones.
fn is_read_again(message: &Message) {
    let bytes = message.to_bytes();
    let again = Message::parse(&bytes).expect("what is written can be read");
    assert_eq!((&again.start, &again.body, again.to_bytes()), (&message.start, &message.body, bytes));
}

/// A message with every field that a response needs passes through a stream unchanged.
fn is_framed_again(message: &Message) {
    let bytes = message.to_bytes();
    let limits = Limits { head_bytes_max: bytes.len(), headers_max: usize::MAX, body_bytes_max: bytes.len() };
    let (frames, error) = framed(&[&bytes], limits);
    assert_eq!(error, None, "{message:?}");
    let [Frame::Message(read)] = &frames[..] else { panic!("{frames:?} of {message:?}") };
    assert_eq!(read.to_bytes(), bytes);
    assert_eq!((&read.start, &read.body), (&message.start, &message.body));
}

/// A datagram, or a message that another node relays.
pub fn message(data: &[u8]) {
    let Ok(message) = Message::parse(&Bytes::copy_from_slice(data)) else { return };
    let headers = &message.headers;
    // No view panics, whatever the value is.
    let _ = (headers.contact(), headers.session_expires(), headers.min_se(), headers.is_content_type("a/b"));
    let is_sensible = message.check().is_ok();
    is_read_again(&message);
    let again = Message::parse(&message.to_bytes()).expect("what is written can be read");
    assert_eq!(again.check().is_ok(), is_sensible);
}

/// Each line is parsed as each kind of value. The text is preserved, and its parts come only from it.
pub fn values(data: &[u8]) {
    for line in lines(data) {
        if let Ok(uri) = Uri::parse(line) {
            assert_eq!(uri.text, line);
            assert!(line.contains(&uri.user) && line.contains(&uri.params));
            let _ = (uri.headers(), uri.param("user"), uri.user_name().len(), uri.address_of_record());
        }
        if let Ok(address) = NameAddr::parse(line) {
            assert_eq!(NameAddr::parse(&address.text).as_ref(), Ok(&address));
            assert_eq!(Uri::parse(&address.uri.text).as_ref(), Ok(&address.uri));
            assert!(address.tag().is_none_or(|tag| !tag.is_empty()));
        }
        if let Ok(via) = Via::parse(line) {
            assert_eq!(Via::parse(&via.text).as_ref(), Ok(&via));
            let _ = (via.transaction_branch(), via.param("received"));
        }
        if let Ok(cseq) = CSeq::parse(line) {
            assert_eq!(CSeq::parse(&format!("{} {}", cseq.number, cseq.method)), Ok(cseq));
        }
    }
}
