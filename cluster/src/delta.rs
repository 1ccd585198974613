//! A record's new body as a delta: an LZ4 block whose dictionary is the old body. A session's record has 2.5 KB and
//! more; a request changes some hundred bytes of it.

use std::fmt;

use lz4_flex::block::{compress_with_dict, decompress_with_dict};
use serde::{Deserialize, Serialize};

use crate::body::Body;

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
