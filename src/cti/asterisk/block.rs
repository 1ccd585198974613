//! The manager interface on the wire: lines `Key: Value`. An empty line ends a block.
//!
//! ```text
//! Asterisk Call Manager/11.0.0        the banner, a line of its own, once a connection
//! Response: Success                   the answer to an action, matched by its ActionID
//! ActionID: 7.1
//!                                     (an empty line)
//! Event: Newchannel                   an event, or one row of a list that an action requested
//! ```

use std::ops::Range;

use memchr::memmem;

/// Longest accepted block. The longest seen, the details of an endpoint, has 6 kB.
pub(crate) const BLOCK_BYTES_MAX: usize = 64 * 1024;

/// Lines of most events.
const FIELDS_USUAL: usize = 32;

const BANNER: &str = "Asterisk Call Manager/";

/// The stream is not that of a manager interface. The caller must close the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BlockError {
    #[error("this port does not greet as Asterisk's manager interface does")]
    Banner,
    #[error("a message of more than {BLOCK_BYTES_MAX} bytes")]
    TooLong,
}

/// One block: its lines as received. A key may occur several times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Block {
    text: String,
    /// For each line, the byte ranges of its key and its value.
    fields: Vec<(Range<usize>, Range<usize>)>,
}

impl Block {
    pub(super) fn new(text: String) -> Self {
        let mut fields = Vec::with_capacity(FIELDS_USUAL);
        let mut from = 0;
        for line in text.split_inclusive('\n') {
            let end = from + line.trim_end_matches(['\r', '\n']).len();
            // A value may contain `: `, so the first colon counts.
            if let Some(colon) = line.find(':').map(|at| from + at).filter(|colon| *colon < end) {
                let value = colon + 1 + usize::from(text[colon + 1..end].starts_with(' '));
                fields.push((from..colon, value..end));
            }
            from += line.len();
        }
        Self { text, fields }
    }

    /// Every line as key and value.
    pub(crate) fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        self.fields.iter().map(|(key, value)| (&self.text[key.clone()], &self.text[value.clone()]))
    }

    /// The first value of this key; empty if there is none.
    pub(crate) fn get(&self, key: &str) -> &str {
        self.fields().find(|(found, _)| *found == key).map_or("", |(_, value)| value)
    }

    /// A variable that was requested with `Status`; empty if it is not set.
    pub(crate) fn variable(&self, name: &str) -> &str {
        let of_name = |(key, value): (&str, &'_ str)| {
            matches!(key, "Variable" | "ChanVariable") && value.split('=').next() == Some(name)
        };
        let found = self.fields().find(|field| of_name(*field)).and_then(|(_, value)| value.split_once('='));
        found.map_or("", |(_, value)| if value == "(null)" { "" } else { value })
    }
}

/// Splits a byte stream into blocks, however the network has split it.
#[derive(Debug, Default)]
pub struct BlockReader {
    unfinished: Vec<u8>,
    /// The first bytes of `unfinished` that contain no end of a block.
    searched: usize,
    pub(super) has_greeted: bool,
}

impl BlockReader {
    /// Returns every block that `bytes` completes, in order.
    pub(crate) fn received(&mut self, bytes: &[u8]) -> Result<Vec<Block>, BlockError> {
        self.unfinished.extend_from_slice(bytes);
        let mut from = 0;
        if !self.has_greeted {
            let Some(end) = self.unfinished.iter().position(|byte| *byte == b'\n') else {
                let checked_bytes = self.unfinished.len().min(BANNER.len());
                let is_banner = self.unfinished[..checked_bytes] == BANNER.as_bytes()[..checked_bytes];
                return if is_banner && self.unfinished.len() < 100 { Ok(Vec::new()) } else { Err(BlockError::Banner) };
            };
            if !self.unfinished.starts_with(BANNER.as_bytes()) || end >= 100 {
                return Err(BlockError::Banner);
            }
            self.has_greeted = true;
            from = end + 1;
            self.searched = from;
        }
        let mut blocks = Vec::new();
        while let Some(end) = memmem::find(&self.unfinished[self.searched..], END).map(|at| self.searched + at) {
            if end - from > BLOCK_BYTES_MAX {
                return Err(BlockError::TooLong);
            }
            if end > from {
                blocks.push(Block::new(String::from_utf8_lossy(&self.unfinished[from..end]).into_owned()));
            }
            from = end + END.len();
            self.searched = from;
        }
        self.unfinished.drain(..from);
        if self.unfinished.len() >= BLOCK_BYTES_MAX + END.len() {
            return Err(BlockError::TooLong);
        }
        self.searched = self.unfinished.len().saturating_sub(END.len() - 1);
        Ok(blocks)
    }
}

const END: &[u8] = b"\r\n\r\n";

/// An encoded action. Control characters are removed, so a value cannot start another line.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Action(String);

impl Action {
    pub(crate) fn new(name: &str) -> Self {
        Self(String::new()).with("Action", name)
    }

    pub(crate) fn with(mut self, key: &str, value: &str) -> Self {
        self.0.push_str(key);
        self.0.push_str(": ");
        self.0.extend(value.chars().filter(|c| !c.is_control()));
        self.0.push_str("\r\n");
        self
    }

    /// The first value of this key; empty if there is none.
    pub(crate) fn get(&self, key: &str) -> &str {
        self.0.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(": ")).unwrap_or_default()
    }

    /// Completes the action. Its response and the events that belong to it carry `id`.
    pub(crate) fn written(self, id: &str) -> Vec<u8> {
        let mut text = self.with("ActionID", id).0;
        text.push_str("\r\n");
        text.into_bytes()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn any_action_is_one_block_with_one_line_per_value(values in proptest::collection::vec("\\PC*|[\r\n: a]{0,9}", 1..5)) {
            let action = values.iter().fold(Action::new("Test"), |action, value| action.with("Value", value));
            let mut reader = BlockReader::default();
            reader.received(b"Asterisk Call Manager/1\r\n").unwrap();
            let blocks = reader.received(&action.written("7.1")).unwrap();
            prop_assert_eq!(blocks.len(), 1);
            let read: Vec<&str> = blocks[0].fields().filter(|(key, _)| *key == "Value").map(|(_, value)| value).collect();
            let plain: Vec<String> = values.iter().map(|value| value.chars().filter(|c| !c.is_control()).collect()).collect();
            prop_assert_eq!(read, plain);
        }
    }

    #[test]
    fn a_block_has_a_greatest_length() {
        let mut reader = BlockReader::default();
        reader.received(b"Asterisk Call Manager/1\r\n").unwrap();
        let longest = [vec![b'a'; BLOCK_BYTES_MAX], END.to_vec()].concat();
        assert_eq!(reader.received(&longest).unwrap().len(), 1);
        assert_eq!(reader.received(&[b"a", &longest[..]].concat()), Err(BlockError::TooLong));
        let mut reader = BlockReader::default();
        reader.received(b"Asterisk Call Manager/1\r\n").unwrap();
        assert_eq!(reader.received(&vec![b'a'; BLOCK_BYTES_MAX + END.len()]), Err(BlockError::TooLong));
    }
}
