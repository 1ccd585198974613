//! Changes the bodies of records that a node has written while it was alone.

use std::io;

use lyncpin_cluster::{Body, envelope};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::ser::Formatter;
use serde_json::{Serializer, Value};

use super::{Record, RecordBody, Records, Unknown, part_of};

/// Writes JSON in which every [`Timestamp`](lyncpin_protocol::id::Timestamp) is later by these milliseconds.
struct ShiftTimes(i64);

impl Formatter for ShiftTimes {
    fn write_u128<W: ?Sized + io::Write>(&mut self, writer: &mut W, ms: u128) -> io::Result<()> {
        let ms = u64::try_from(ms).unwrap_or(u64::MAX);
        // 0 stands for an unknown time.
        self.write_u64(writer, if ms == 0 { 0 } else { ms.saturating_add_signed(self.0) })
    }
}

fn later<T: Serialize + DeserializeOwned>(value: &T, by_ms: i64) -> Option<T> {
    let mut json = Vec::new();
    value.serialize(&mut Serializer::with_formatter(&mut json, ShiftTimes(by_ms))).ok()?;
    serde_json::from_slice(&json).ok()
}

/// The record's body with all its times moved. No type needs a list of its times, which could miss one.
pub fn move_times<T: RecordBody>(records: &Records, record: &Record, by_ms: i64) -> Option<Vec<u8>> {
    let value = later(&part_of::<T, T>(record).ok()?, by_ms)?;
    records.body_of(&record.key, &value).ok()
}

/// `None`: the body is compressed, or damaged.
pub(crate) fn json_of(body: &[u8]) -> Option<Value> {
    envelope::decode_partial(*body.get(1)?, body).ok()
}

/// `edit` gets the JSON of `original`, or `Null`, and that of `body`.
pub(crate) fn edit_json(
    body: &[u8],
    original: Option<&Body>,
    edit: impl FnOnce(&Value, Value) -> Option<Value>,
) -> Option<Vec<u8>> {
    let base = original.map_or(Some(Value::Null), |original| json_of(original))?;
    envelope::encode(*body.get(1)?, &edit(&base, json_of(body)?)?, &Unknown::default()).ok()
}

#[cfg(test)]
mod tests {
    use lyncpin_protocol::id::Timestamp;

    use super::*;

    #[test]
    fn only_known_times_move() {
        let value = (Timestamp(50), 50_u64, vec![Some(Timestamp(70)), Some(Timestamp(0)), None]);
        assert_eq!(serde_json::to_string(&value).unwrap(), "[50,50,[70,0,null]]");
        assert_eq!(later(&value, -20), Some((Timestamp(30), 50, vec![Some(Timestamp(50)), Some(Timestamp(0)), None])));
    }
}
