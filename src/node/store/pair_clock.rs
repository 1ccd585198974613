//! This process's clock for the pair's time, and the last readings of the other machines' clocks.
//! [`pair_time`](lyncpin_core::failover::pair_time) has the decisions.

use std::time::Duration;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_core::failover::pair_time::{self, AGREE_MS, ClockSync, Clocks};
use lyncpin_core::session::Session;
use lyncpin_protocol::id::Timestamp;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::{Records, part_of};
use crate::clock::Clock;

/// Interval between two readings of the other machines.
const ROUND: Duration = Duration::from_secs(1);
/// A time that is wrong moves by one millisecond in this interval: by three minutes in an hour.
const PULL_INTERVAL: Duration = Duration::from_millis(20);
/// A certificate begins an hour before it is issued. So a clock that is wrong by less than this can issue one.
const DATE_AGREES_MS: u64 = 30 * 60_000;

/// A machine's answer to the question for its clocks. Times are in milliseconds since 1970.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Reading {
    wall_ms: u64,
    pair_ms: u64,
    #[serde(rename = "standing")]
    sync: ClockSync,
}

/// A [`Reading`], relative to this process's monotonic clock.
#[derive(Clone, Copy, Debug)]
pub struct Compared(Clocks);

impl Compared {
    /// Whether [`PairClock::join`] needs no further reading.
    pub(crate) fn is_decisive(self) -> bool {
        self.0.sync == ClockSync::Serving
    }
}

/// Whether this machine's wall clock shows the right date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Date {
    Confirmed,
    /// No other machine answers.
    Unconfirmed,
    Contradicted,
}

/// By how many milliseconds clocks are ahead, if they disagree.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Differences {
    /// This machine's wall clock, of the other machines.
    pub own_ms: Option<i64>,
    /// The pair's time, of most wall clocks.
    pub pair_ms: Option<i64>,
}

/// Public for the simulator.
pub struct PairClock {
    clock: Clock,
    wall_ms: Box<dyn Fn() -> u64 + Send + Sync>,
    state: Mutex<State>,
}

struct State {
    sync: ClockSync,
    /// The machines that have answered in the last round.
    others: Vec<Clocks>,
}

impl PairClock {
    /// `clock` begins at the wall clock's time, which `wall_ms` reads.
    pub fn new(clock: Clock, wall_ms: impl Fn() -> u64 + Send + Sync + 'static) -> Self {
        let state = Mutex::new(State { sync: ClockSync::Unset, others: Vec::new() });
        Self { clock: clock.adjustable(), wall_ms: Box::new(wall_ms), state }
    }

    pub fn clock(&self) -> Clock {
        self.clock
    }

    pub fn reading(&self) -> Reading {
        let state = self.state.lock();
        Reading { wall_ms: (self.wall_ms)(), pair_ms: self.clock.now().0, sync: state.sync }
    }

    /// Call it when the answer arrives.
    pub fn compare(&self, reading: Reading, requested_at: Instant) -> Compared {
        let age_ms = (requested_at.elapsed() / 2).as_millis() as u64;
        let ahead = |ms: u64| self.ahead(Timestamp(ms).after_ms(age_ms));
        Compared(Clocks { wall_ms: ahead(reading.wall_ms), pair_ms: ahead(reading.pair_ms), sync: reading.sync })
    }

    fn ahead(&self, time: Timestamp) -> i64 {
        time.0.cast_signed().saturating_sub(self.clock.unadjusted().0.cast_signed())
    }

    fn own(&self, state: &State) -> Clocks {
        let wall_ms = self.ahead(Timestamp((self.wall_ms)()));
        Clocks { wall_ms, pair_ms: self.clock.adjustment_ms(), sync: state.sync }
    }

    /// Sets the time of a node that has joined, before its actors start. Returns the size of the step.
    pub fn join(&self, others: &[Compared], records: &Records) -> i64 {
        let mut others: Vec<Clocks> = others.iter().map(|other| other.0).collect();
        if mutant(Mutant::OwnClockKept) {
            others.clear();
        }
        let own = self.own(&self.state.lock());
        let chosen = pair_time::at_join(own, &others, || last_written(records).map(|at| self.ahead(at)));
        let mut state = self.state.lock();
        self.clock.set_adjustment_ms(chosen);
        *state = State { sync: ClockSync::Serving, others };
        chosen.saturating_sub(own.pair_ms)
    }

    /// The node begins to serve alone.
    pub fn leave(&self) {
        let mut state = self.state.lock();
        state.sync = state.sync.min(ClockSync::Kept);
    }

    /// Uses the readings of one round, and returns when the next one is due.
    pub async fn follow(&self, others: &[Compared], is_witness: bool) {
        let direction = {
            let mut state = self.state.lock();
            state.others = others.iter().map(|other| other.0).collect();
            // The witness has no timers in this time, so it can step.
            if is_witness && let Some(served) = pair_time::served(&state.others) {
                self.clock.set_adjustment_ms(served);
                state.sync = ClockSync::Kept;
            }
            if state.sync == ClockSync::Serving { pair_time::pull(self.own(&state), &state.others) } else { 0 }
        };
        if direction == 0 {
            return sleep(ROUND).await;
        }
        for _ in 0..ROUND.as_millis() / PULL_INTERVAL.as_millis() {
            sleep(PULL_INTERVAL).await;
            let _no_join_meanwhile = self.state.lock();
            self.clock.set_adjustment_ms(self.clock.adjustment_ms() + direction);
        }
    }

    /// `None`: this process has only had its own wall clock so far.
    pub(crate) fn pair_ms(&self) -> Option<u64> {
        (self.state.lock().sync != ClockSync::Unset).then(|| self.clock.now().0)
    }

    /// `is_only_voter`: there is no machine that could answer.
    pub(crate) fn date(&self, is_only_voter: bool) -> Date {
        let state = self.state.lock();
        let own = self.own(&state);
        let is_own = |time: i64| time.abs_diff(own.wall_ms) <= DATE_AGREES_MS;
        if state.others.is_empty() && !is_only_voter {
            let has_jumped = own.sync != ClockSync::Unset && !is_own(own.pair_ms);
            return if has_jumped { Date::Contradicted } else { Date::Unconfirmed };
        }
        match pair_time::agreed_wall(own, &state.others, DATE_AGREES_MS) {
            Some(agreed) if is_own(agreed) => Date::Confirmed,
            _ => Date::Contradicted,
        }
    }

    pub(crate) fn differences(&self, is_only_voter: bool) -> Differences {
        let state = self.state.lock();
        let own = self.own(&state);
        if own.sync == ClockSync::Unset || (state.others.is_empty() && !is_only_voter) {
            return Differences::default();
        }
        let agreed = pair_time::agreed_wall(own, &state.others, AGREE_MS);
        let ahead = |time: i64, of: i64| Some(time.saturating_sub(of)).filter(|ms| ms.unsigned_abs() > AGREE_MS);
        Differences {
            // Without a majority, the clock that has left the pair's time is the suspect.
            own_ms: ahead(own.wall_ms, agreed.unwrap_or(own.pair_ms)),
            pair_ms: agreed.filter(|_| own.sync == ClockSync::Serving).and_then(|wall| ahead(own.pair_ms, wall)),
        }
    }
}

/// The time of the last sign-in or refresh of a session.
fn last_written(records: &Records) -> Option<Timestamp> {
    let stored = records.store().scan("session/");
    let sessions = stored.iter().filter_map(|record| part_of::<Session, Session>(record).ok());
    let written = |Session { began, client, .. }: Session| {
        let refreshed = client.and_then(|client| {
            let interval_ms = u64::from(client.dialog.session_expires_s?) * 1_000;
            Some(Timestamp(client.dialog.expires_at.0.saturating_sub(interval_ms)))
        });
        began.max(refreshed.unwrap_or(began))
    };
    sessions.map(written).max()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicI64, Ordering};

    use super::*;
    use crate::store::MemoryStore;

    const HOUR: i64 = 3_600_000;

    /// A machine, and by how much its wall clock is ahead of `right`.
    fn machine(right: Clock, ahead_ms: i64) -> (PairClock, Arc<AtomicI64>) {
        let error = Arc::new(AtomicI64::new(ahead_ms));
        let shown = error.clone();
        let wall_ms = move || right.now().0.saturating_add_signed(shown.load(Ordering::Relaxed));
        (PairClock::new(Clock::starting_at(Timestamp(wall_ms())), wall_ms), error)
    }

    fn read(own: &PairClock, other: &PairClock) -> [Compared; 1] {
        [own.compare(other.reading(), Instant::now())]
    }

    #[tokio::test(start_paused = true)]
    async fn a_wrong_time_is_passed_on_reported_and_slowly_corrected() {
        let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap();
        let right = Clock::starting_at(Timestamp(1_700_000_000_000));
        let ((first, error), (second, _)) = (machine(right, 10_000), machine(right, 0));
        assert_eq!(first.join(&[], &records), 0);
        assert_eq!(second.join(&read(&second, &first), &records), 10_000);
        error.store(0, Ordering::Relaxed);
        let round = async || {
            let readings = (read(&first, &second), read(&second, &first));
            tokio::join!(first.follow(&readings.0, false), second.follow(&readings.1, false));
        };
        round().await;
        assert_eq!(second.differences(false), Differences { own_ms: None, pair_ms: Some(9_950) });
        for _ in 0..200 {
            round().await;
        }
        assert_eq!([&first, &second].map(|one| one.clock().now().ms_from(right.now())), [450; 2]);

        error.store(HOUR, Ordering::Relaxed);
        round().await;
        assert_eq!(first.differences(false), Differences { own_ms: Some(HOUR - 450), pair_ms: None });
        assert_eq!((second.differences(false), first.date(false)), (Differences::default(), Date::Contradicted));
        first.follow(&[], false).await;
        second.follow(&[], false).await;
        assert_eq!([first.date(false), second.date(false)], [Date::Contradicted, Date::Unconfirmed]);
        assert_eq!(first.date(true), Date::Confirmed);
    }
}
