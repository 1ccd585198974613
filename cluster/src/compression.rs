//! The compressed form of a record's body: `[2][length u32, big endian][LZ4 block]`. The block holds a body of the
//! first form, see [`envelope`](crate::envelope).
//!
//! Records of one type share most of their text. So the type names a dictionary, and the block refers to it. A
//! dictionary belongs to its feature level and never changes: stored records could not be read with another one.

use std::borrow::Cow;
use std::fmt;

use lz4_flex::block::{compress_with_dict, decompress_with_dict};
use serde::{Deserialize, Serialize};

use crate::envelope::EnvelopeError;
use crate::record::{Body, Limit};

const FORM: u8 = 2;

/// A body that is too long for the store stays as it is, so that the store refuses it.
pub fn compress(body: Vec<u8>, dictionary: &[u8]) -> Vec<u8> {
    match u32::try_from(body.len()) {
        Ok(length) if body.len() <= Limit::BodyBytesMax.value() => {
            [&[FORM][..], &length.to_be_bytes(), &compress_with_dict(&body, dictionary)].concat()
        }
        _ => body,
    }
}

/// The body in its first form, whichever form it has.
pub fn expand<'b>(body: &'b [u8], dictionary: &[u8]) -> Result<Cow<'b, [u8]>, EnvelopeError> {
    let [FORM, rest @ ..] = body else { return Ok(Cow::Borrowed(body)) };
    let (length, block) = rest.split_first_chunk().ok_or(EnvelopeError::Short { bytes: body.len() })?;
    let length = u32::from_be_bytes(*length) as usize;
    if length > Limit::BodyBytesMax.value() {
        return Err(EnvelopeError::Compressed);
    }
    let expanded = decompress_with_dict(block, length, dictionary).ok().filter(|bytes| bytes.len() == length);
    expanded.map(Cow::Owned).ok_or(EnvelopeError::Compressed)
}

// A record's new body as a delta: an LZ4 block whose dictionary is the old body. A session's record has 2.5 KB and
// more; a request changes some hundred bytes of it.

/// Shorter bodies are sent whole.
const BODY_BYTES_MIN: usize = 256;

/// Valid only together with the body it was made from.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delta {
    /// Bytes of the new body.
    length: u32,
    block: Body,
}

impl Delta {
    /// `None`: the body is short, or the delta would be more than half as long.
    pub(crate) fn between(old: &[u8], new: &[u8]) -> Option<Self> {
        if new.len() < BODY_BYTES_MIN {
            return None;
        }
        let block = compress_with_dict(new, old);
        let length = u32::try_from(new.len()).ok()?;
        (block.len() < new.len() / 2).then(|| Self { length, block: block.into() })
    }

    /// The delta's own size.
    pub(crate) fn bytes(&self) -> usize {
        self.block.len()
    }

    /// The new body. `None`: the delta was made from another body.
    pub(crate) fn onto(&self, old: &[u8]) -> Option<Body> {
        let new = decompress_with_dict(&self.block, self.length as usize, old).ok()?;
        (new.len() == self.length as usize).then(|| new.into())
    }
}

impl fmt::Debug for Delta {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Delta({} of {} bytes)", self.block.len(), self.length)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DICTIONARY: &[u8] = br#"{"name":"","state":"connected","device":"tel:+","calls":{},"monitors":[]}"#;
    const BODY: &[u8] = b"\x01\x07{\"name\":\"alice\",\"state\":\"connected\",\"device\":\"tel:+1\",\"calls\":{}}";

    #[test]
    fn both_forms_expand_to_the_first_one() {
        let compressed = compress(BODY.to_vec(), DICTIONARY);
        assert!(compressed.len() < BODY.len() * 2 / 3, "{} of {} bytes", compressed.len(), BODY.len());
        assert_eq!(expand(&compressed, DICTIONARY).unwrap(), BODY);
        assert_eq!(expand(BODY, DICTIONARY).unwrap(), BODY);
    }

    #[test]
    fn a_block_that_is_cut_or_claims_another_length_is_refused() {
        let compressed = compress(BODY.to_vec(), DICTIONARY);
        for end in 1..compressed.len() {
            assert!(expand(&compressed[..end], DICTIONARY).is_err(), "cut at {end}");
        }
        for at in 1..5 {
            let mut longer = compressed.clone();
            longer[at] += 1;
            assert!(matches!(expand(&longer, DICTIONARY), Err(EnvelopeError::Compressed)), "byte {at}");
        }
        assert!(expand(&compressed, b"").is_err(), "without the dictionary");
    }

    #[test]
    fn compression_does_not_lift_the_limit_of_a_body() {
        let long = vec![1; Limit::BodyBytesMax.value() + 1];
        assert_eq!(compress(long.clone(), DICTIONARY), long);
    }

    #[test]
    fn a_delta_applies_only_to_its_base() {
        let text = |word: &str| {
            (0..200).map(|n| format!("{{\"cseq\":{n},\"is\":\"{word}\"}}")).collect::<String>().into_bytes()
        };
        let (old, new) = (text("ringing"), text("connected"));
        let delta = Delta::between(&old, &new).unwrap();
        assert_eq!(delta.onto(&old).as_deref(), Some(&new[..]));
        assert_eq!(delta.onto(b""), None);
        assert!(delta.onto(&old[1000..]).is_none_or(|other| *other != new[..]));
    }

    #[test]
    fn one_change_in_a_long_body_takes_few_bytes() {
        let old: Vec<u8> = (0..4_000_u32).flat_map(|n| n.wrapping_mul(2_654_435_761).to_be_bytes()).collect();
        let mut new = old.clone();
        new[9_000] ^= 1;
        new.splice(100..100, *b"more");
        let delta = Delta::between(&old, &new).unwrap();
        assert!(delta.block.len() < 200, "{delta:?}");
        assert_eq!(delta.onto(&old).as_deref(), Some(&new[..]));
    }

    #[test]
    fn a_delta_that_saves_little_is_not_used() {
        assert_eq!(Delta::between(&[7; 100], &[7; 100]), None, "it is short");
        let unlike: Vec<u8> = (0..250_u32).flat_map(|n| n.wrapping_mul(2_654_435_761).to_be_bytes()).collect();
        assert_eq!(Delta::between(&[7; 1000], &unlike), None);
    }
}
