//! Shows whether something that was made from records must be made again.

use std::fmt;
use std::sync::Arc;

use super::{Body, Record};

/// The keys and bodies of some records, whose bytes it shares with the store. Compare these instead of versions: a
/// takeover changes the version of every inherited record, just when the node has no processor time to spare.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Contents(Arc<[(Arc<str>, Body)]>);

impl Contents {
    pub fn of(records: &[Record]) -> Self {
        Self(records.iter().map(|record| (record.key.clone(), record.body.clone())).collect())
    }
}

/// Without the bodies, which contain personal data.
impl fmt::Debug for Contents {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Contents({} records)", self.0.len())
    }
}
