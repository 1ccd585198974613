//! Counts the calls of outside callers for each group and queue: those answered, lost and called back.
//!
//! Each node writes a [`Row`] for every such call into its history, and keeps them all in memory. A node that was down lacks
//! some. So it sends a digest for each hour, and the other node returns the hours that differ.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use lyncpin_core::call_records::call_back::CallBack;
use lyncpin_core::call_records::call_journal::CallResult;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::calls::PhoneCall;

const HOUR_MS: u64 = 3_600_000;

/// The time at which a call began or its call-back changed, the hash of the call's key, the fact, and the call's group.
///
/// It names no person. In the files it is a JSON array, which a reader of entries skips.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Row(u64, u64, Fact, Box<str>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Fact {
    /// With the seconds until the first answer, or else until the end.
    Answered(u64),
    Lost(u64),
    /// No link has seen how it ended.
    Unknown,
    /// Its call-back was closed, or reopened. The last one counts.
    Closed,
    Reopened,
}

impl Row {
    /// `None`: this is not the completed call of an outside caller.
    pub(super) fn of_call(call: &PhoneCall) -> Option<Self> {
        let whole = call.whole.as_ref()?;
        if call.is_outgoing || whole.outside_party.is_none() || !whole.joined.is_empty() {
            return None;
        }
        let wait_s = (call.answered_ms.unwrap_or(call.last_ms()).saturating_sub(call.started_ms) + 500) / 1_000;
        let fact = match call.result() {
            _ if whole.is_lost => Fact::Lost(wait_s),
            CallResult::Answered | CallResult::AnsweredElsewhere => Fact::Answered(wait_s),
            CallResult::Unknown => Fact::Unknown,
            _ => Fact::Lost(wait_s),
        };
        Some(Self(call.started_ms, fingerprint(call.key.as_bytes()), fact, call.group.as_str().into()))
    }

    /// The last closing or reopening of a missed call's call-back.
    pub(super) fn of_call_back(call_back: &CallBack) -> Option<Self> {
        let (fact, at_ms) = match (&call_back.message, call_back.closed_ms, call_back.reopened_ms) {
            (None, Some(at_ms), _) => (Fact::Closed, at_ms),
            (None, None, Some(at_ms)) => (Fact::Reopened, at_ms),
            _ => return None,
        };
        Some(Self(at_ms, fingerprint(call_back.call.key.as_bytes()), fact, Box::default()))
    }

    pub fn at_ms(&self) -> u64 {
        self.0
    }
}

/// The rows in a file of the history, oldest first.
pub(super) fn rows_in(text: &[u8]) -> impl Iterator<Item = Row> {
    let lines = text.split(|byte| *byte == b'\n').filter(|line| line.starts_with(b"["));
    lines.filter_map(|line| serde_json::from_slice(line).ok())
}

/// Sorted rows, by the number of their hour since 1970. A copy shares the hours, so it is cheap.
#[derive(Clone, Debug, Default)]
pub struct Customers(BTreeMap<u64, Arc<Vec<Row>>>);

/// The numbers of hours, each with the digest of its rows.
pub type Digests = BTreeSet<(u64, u64)>;

/// The figures of one group or queue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GroupFigures {
    /// The queue's name, or the group's number. Empty: all direct calls.
    pub group: String,
    /// Also those whose end no node has seen, which are neither answered nor lost.
    pub calls: u64,
    pub answered: u64,
    /// The caller has not reached the person or team that they were last sent to.
    pub lost: u64,
    /// The lost ones whose call-back is settled.
    pub called_back: u64,
    /// Until the first answer, or else until the caller gave up. Null: no wait is known.
    #[schema(required)]
    pub median_wait_s: Option<u64>,
    /// By the hour of the day in which they began.
    #[schema(value_type = Vec<u64>)]
    pub lost_by_hour: [u64; 24],
}

impl Customers {
    /// A row that it has already is ignored.
    pub fn add(&mut self, row: Row) {
        let of_hour = self.0.entry(row.0 / HOUR_MS).or_default();
        if let Err(at) = of_hour.binary_search(&row) {
            Arc::make_mut(of_hour).insert(at, row);
        }
    }

    /// Removes the hours that have ended by this time.
    pub(super) fn forget_until(&mut self, at_ms: u64) {
        self.0 = self.0.split_off(&(at_ms / HOUR_MS));
    }

    pub fn digests(&self, since_ms: u64) -> Digests {
        let digest = |rows: &[Row]| rows.iter().fold(0, |sum: u64, row| sum.wrapping_add(row.0 ^ row.1));
        self.0.range(since_ms / HOUR_MS..).map(|(hour, rows)| (*hour, digest(rows))).collect()
    }

    pub fn oldest(&self) -> Option<&Row> {
        self.0.values().next()?.first()
    }

    /// The rows that a node with these digests may lack. The oldest row is always among them, for the span that is kept.
    pub fn lacked_by(&self, since_ms: u64, digests: &Digests) -> Vec<Row> {
        let own = self.digests(since_ms);
        let differing = own.difference(digests).flat_map(|(hour, _)| self.0[hour].iter());
        self.oldest().into_iter().chain(differing).cloned().collect()
    }

    /// In the order of the groups' names. `offset_ms`: by how much the reader's clock is ahead of UTC.
    pub fn figures(&self, since_ms: u64, offset_ms: i64) -> Vec<GroupFigures> {
        let hours = self.0.range(since_ms / HOUR_MS..).map(|(_, rows)| rows);
        let mut is_called_back = HashMap::new();
        for Row(_, call, fact, _) in hours.clone().flat_map(|rows| rows.iter()) {
            if let Fact::Closed | Fact::Reopened = fact {
                is_called_back.insert(*call, *fact == Fact::Closed);
            }
        }

        let mut groups: HashMap<&str, (GroupFigures, Vec<u64>)> = HashMap::new();
        // A node that has lagged may have another row for the same call.
        for of_call in hours.flat_map(|rows| rows.chunk_by(|one, other| (one.0, one.1) == (other.0, other.1))) {
            let Row(began_ms, call, fact, group) = &of_call[0];
            if *began_ms < since_ms || matches!(fact, Fact::Closed | Fact::Reopened) {
                continue;
            }
            let (figures, waits) = groups.entry(&**group).or_default();
            figures.calls += 1;
            if let Fact::Answered(wait_s) = *fact {
                figures.answered += 1;
                waits.push(wait_s);
            } else if let Fact::Lost(wait_s) = *fact {
                figures.lost += 1;
                figures.called_back += u64::from(is_called_back.get(call) == Some(&true));
                figures.lost_by_hour[(began_ms.saturating_add_signed(offset_ms) / HOUR_MS % 24) as usize] += 1;
                waits.push(wait_s);
            }
        }
        let complete = |(group, (figures, mut waits)): (&str, (GroupFigures, Vec<u64>))| {
            let middle = waits.len().checked_sub(1).map(|last| last / 2);
            let median_wait_s = middle.map(|middle| *waits.select_nth_unstable(middle).1);
            GroupFigures { group: group.to_owned(), median_wait_s, ..figures }
        };
        BTreeMap::from_iter(groups).into_iter().map(complete).collect()
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::call_records::call_journal::Whole;

    use super::*;

    fn call(key: &str, group: &str, hour: u64, answered_s: Option<u64>, is_lost: bool) -> PhoneCall {
        let started_ms = hour * HOUR_MS;
        PhoneCall {
            key: key.into(),
            group: group.into(),
            started_ms,
            answered_ms: answered_s.map(|seconds| started_ms + seconds * 1_000),
            ended_ms: Some(started_ms + 60_000),
            whole: Some(Whole { outside_party: Some(Box::default()), is_lost, ..Whole::default() }),
            ..PhoneCall::default()
        }
    }

    fn with_rows(rows: impl IntoIterator<Item = Row>) -> Customers {
        let mut customers = Customers::default();
        rows.into_iter().for_each(|row| customers.add(row));
        customers
    }

    fn call_back(key: &str, closed_ms: Option<u64>, reopened_ms: Option<u64>) -> Option<Row> {
        let call_back = CallBack { call: call(key, "", 0, None, true), closed_ms, reopened_ms, ..CallBack::default() };
        Row::of_call_back(&call_back)
    }

    #[test]
    fn each_outside_call_counts_once_in_its_group() {
        let unknown = PhoneCall { result: Some(CallResult::Unknown), ..call("e", "", 9, None, false) };
        let outgoing = PhoneCall { is_outgoing: true, ..call("f", "", 9, Some(1), false) };
        let internal = PhoneCall { whole: Some(Whole::default()), ..call("g", "", 9, Some(1), false) };
        let answered = call("a", "600", 9, Some(4), false);
        let lost_after_transfer = call("b", "600", 23, Some(2), true);
        let lost = [call("c", "600", 9, None, false), call("d", "", 9, None, true)];
        let calls =
            [answered.clone(), answered, lost_after_transfer, unknown, outgoing, internal].into_iter().chain(lost);
        let later = 24 * HOUR_MS;
        let call_backs = [("b", Some(later), None), ("d", Some(later), None), ("d", None, Some(later + 1))];
        let call_backs = call_backs.map(|(key, closed_ms, reopened_ms)| call_back(key, closed_ms, reopened_ms));
        let rows = calls.map(|call| Row::of_call(&call)).chain(call_backs).flatten();

        let figures = with_rows(rows).figures(0, 2 * HOUR_MS as i64);
        let shown = figures.iter().map(|one| {
            let hours = Vec::from_iter((0..24).filter(|hour| one.lost_by_hour[*hour] > 0));
            (one.group.as_str(), [one.calls, one.answered, one.lost, one.called_back], one.median_wait_s, hours)
        });
        let wanted = [("", [2, 0, 1, 0], Some(60), vec![11]), ("600", [3, 1, 2, 1], Some(4), vec![1, 11])];
        assert_eq!(Vec::from_iter(shown), wanted);
    }

    #[test]
    fn a_node_gets_only_the_hours_in_which_it_was_down() {
        let all = [("a", 1), ("b", 2), ("c", 2), ("d", 3)];
        let all = all.map(|(key, hour)| Row::of_call(&call(key, "", hour, Some(1), false)).unwrap());
        let (mut other, own) = (with_rows(all.clone()), with_rows([all[1].clone(), all[3].clone()]));
        let lacked = other.lacked_by(2 * HOUR_MS, &own.digests(2 * HOUR_MS));
        assert_eq!(with_rows(lacked).digests(0), with_rows(all[..3].to_vec()).digests(0));

        assert_eq!(other.figures(2 * HOUR_MS + 1, 0)[0].calls, 1);
        other.forget_until(3 * HOUR_MS);
        assert_eq!(other.oldest(), Some(&all[3]));
    }

    #[test]
    fn rows_and_entries_share_a_file_and_skip_each_other() {
        let row = Row::of_call(&call("a", "600", 1, None, true)).unwrap();
        let text = format!("{{\"at_ms\":5,\"kind\":\"node\"}}\n{}\n[7,torn", serde_json::to_string(&row).unwrap());
        assert_eq!(Vec::from_iter(rows_in(text.as_bytes())), [row]);
        assert_eq!(super::super::log::entries(text.as_bytes()).count(), 1);
    }
}
