//! The compressed form of a record's body: `[2][length u32, big endian][LZ4 block]`. The block holds a body of the
//! first form, see [`envelope`](crate::envelope).
//!
//! Records of one type share most of their text. So the type names a dictionary, and the block refers to it. A
//! dictionary belongs to its feature level and never changes: stored records could not be read with another one.

use std::borrow::Cow;

use lz4_flex::block::{compress_with_dict, decompress_with_dict};

use crate::envelope::EnvelopeError;
use crate::record::Limit;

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
}
