//! How many queued requests a link keeps open: enough to keep the phone system busy, and so few that a command does not
//! wait behind them.
//!
//! The quickest answer to a service shows its *base* delay: the distance and the work. Any more is time in the phone
//! system's queue, which both nodes fill. A window grows while that time is below its target, and shrinks above it, as in
//! LEDBAT (RFC 6817). Background requests have the lower target, so they yield to the urgent ones of either node.

use std::collections::BTreeMap;

use lyncpin_config::Cti;
use lyncpin_core::link::InvokeId;
use lyncpin_protocol::id::Timestamp;

use super::phones::Priority;

/// The constants of one window.
#[derive(Debug)]
struct Tuning {
    target_ms: u64,
    size_first: u64,
    size_min: u64,
    /// If the smallest window misses its target for this long, the base delay itself has grown.
    rebase_after_ms: u64,
}

const URGENT: Tuning = Tuning { target_ms: 40, size_first: 8, size_min: 4, rebase_after_ms: 2_000 };
const BACKGROUND: Tuning = Tuning { target_ms: 12, size_first: 2, size_min: 1, rebase_after_ms: 120_000 };

/// This many monitors for which commands wait may exceed the window.
const RESERVE_FOR_COMMANDS: u64 = 16;
/// A window is judged by at least this many answers.
const ROUND_MIN: u64 = 16;
/// After this time without a request, a window's size says nothing about the phone system.
const IDLE_MS: u64 = 2_000;
/// A request leaves its window when its answer is this late. Some phone systems never answer for an unknown phone.
const OVERDUE_MS: u64 = 1_000;
/// The interval between background requests while even one at a time is delayed.
const YIELD_MS: u64 = 400;
/// The largest window grows by this much for each millisecond of base delay.
const REQUESTS_PER_MS: u64 = 4;

/// The two windows of one link, and the base delays by which both are judged.
#[derive(Debug)]
pub struct Pace {
    /// By the name of the service. They outlast a connection, because the next one may never see an empty queue.
    base_ms: BTreeMap<&'static str, u64>,
    urgent: Window,
    background: Window,
    size_max: u64,
    /// The site has lowered `size_max`, so it also holds for a distant phone system.
    is_limited: bool,
}

/// An open request, for [`Pace::completed`].
#[derive(Clone, Copy, Debug)]
pub struct Sent {
    invoke_id: InvokeId,
    priority: Priority,
    service: &'static str,
    at: Timestamp,
}

/// The open requests of one urgency, and their limit.
#[derive(Debug)]
struct Window {
    tuning: &'static Tuning,
    size: u64,
    /// With the time at which each is overdue.
    open: BTreeMap<InvokeId, Timestamp>,
    used_at: Timestamp,
    /// No request is overdue before this time, because the phone system is still answering them in order.
    in_order_until: Timestamp,
    /// The last delay beyond the base, and the mean difference between two in a row (RFC 3550 §6.4.1).
    excess_ms: u64,
    jitter_ms: u64,
    round: Round,
    /// Since when the smallest window misses its target.
    congested_since: Option<Timestamp>,
}

/// The requests that were sent since the window's size was last decided.
#[derive(Debug, Default)]
struct Round {
    first: Option<InvokeId>,
    answers: u64,
    was_full: bool,
    /// The least time in the queue, in the round's second half. Single slow answers do not show a queue.
    queued_ms: Option<u64>,
}

impl Pace {
    pub fn new(link: &Cti) -> Self {
        let size_max = link.recovery_window.max(1) as u64;
        Self {
            base_ms: BTreeMap::new(),
            urgent: Window::new(&URGENT, size_max),
            background: Window::new(&BACKGROUND, size_max),
            size_max,
            is_limited: link.recovery_window < Cti::default().recovery_window,
        }
    }

    /// A new connection begins with small windows.
    pub fn restart(&mut self) {
        self.urgent = Window::new(&URGENT, self.size_max);
        self.background = Window::new(&BACKGROUND, self.size_max);
    }

    fn window(&mut self, priority: Priority) -> &mut Window {
        if priority.is_background() { &mut self.background } else { &mut self.urgent }
    }

    /// Until when a request must wait, unless an answer arrives. `None`: it may be sent now.
    pub fn wait_until(&mut self, priority: Priority, now: Timestamp) -> Option<Timestamp> {
        let window = self.window(priority);
        while window.next_overdue().is_some_and(|at| at <= now) {
            window.open.pop_first();
        }

        let reserve = if priority == Priority::Command { RESERVE_FOR_COMMANDS } else { 0 };
        if window.open.len() as u64 >= window.size + reserve {
            window.round.was_full = true;
            return window.next_overdue();
        }

        // Stops never pause, because the other node may wait for their licences.
        let must_yield = priority > Priority::Stop && window.congested_since.is_some();
        let pause_ends = window.used_at.after_ms(YIELD_MS);
        if must_yield && now < pause_ends { Some(pause_ends) } else { None }
    }

    pub fn sent(&mut self, invoke_id: InvokeId, priority: Priority, service: &'static str, now: Timestamp) -> Sent {
        let base_ms = self.base_ms.get(service).copied().unwrap_or(0);
        let size_max = self.size_max;
        let window = self.window(priority);
        if window.open.is_empty() && now.ms_from(window.used_at) > IDLE_MS {
            *window = Window::new(window.tuning, size_max);
        }
        window.used_at = now;
        window.round.first.get_or_insert(invoke_id);
        window.open.insert(invoke_id, now.after_ms(base_ms + OVERDUE_MS));
        Sent { invoke_id, priority, service, at: now }
    }

    /// `is_done`: the phone system has carried the service out. The delay of a failure says nothing.
    pub fn completed(&mut self, sent: Sent, is_done: bool, now: Timestamp) {
        self.window(sent.priority).close(sent.invoke_id, now);
        if !is_done {
            return;
        }

        let delay_ms = now.ms_from(sent.at);
        let base_ms = delay_ms.min(self.base_ms.get(sent.service).copied().unwrap_or(delay_ms));
        self.base_ms.insert(sent.service, base_ms);

        let size_max = if self.is_limited { self.size_max } else { self.size_max + REQUESTS_PER_MS * base_ms };
        let window = self.window(sent.priority);
        window.used_at = now;
        if let Some(queued_ms) = window.measure(sent.invoke_id, delay_ms - base_ms) {
            window.resize(base_ms, queued_ms, size_max, now);
        }

        // Lasting congestion means that the base delays have grown, so they are measured again.
        if window.congested_since.is_some_and(|since| now.ms_from(since) >= window.tuning.rebase_after_ms) {
            window.congested_since = None;
            self.base_ms.clear();
        }
    }
}

impl Window {
    fn new(tuning: &'static Tuning, size_max: u64) -> Self {
        Self {
            tuning,
            size: tuning.size_first.min(size_max),
            open: BTreeMap::new(),
            used_at: Timestamp::default(),
            in_order_until: Timestamp::default(),
            excess_ms: 0,
            jitter_ms: 0,
            round: Round::default(),
            congested_since: None,
        }
    }

    fn next_overdue(&self) -> Option<Timestamp> {
        let (_, overdue_at) = self.open.first_key_value()?;
        Some(self.in_order_until.max(*overdue_at))
    }

    fn close(&mut self, invoke_id: InvokeId, now: Timestamp) {
        if self.open.keys().next() == Some(&invoke_id) {
            self.in_order_until = now.after_ms(OVERDUE_MS);
        }
        self.open.remove(&invoke_id);
    }

    /// Counts an answer. At the end of a round, returns how long requests stay in the phone system's queue.
    fn measure(&mut self, invoke_id: InvokeId, excess_ms: u64) -> Option<u64> {
        // A queue delays consecutive answers alike. Differences between them come from the work itself.
        self.jitter_ms = (7 * self.jitter_ms + excess_ms.abs_diff(self.excess_ms)) / 8;
        self.excess_ms = excess_ms;
        let queued_ms = excess_ms.saturating_sub(self.jitter_ms / 2);
        if queued_ms <= self.tuning.target_ms {
            self.congested_since = None;
        }

        // A request from before this round was sent with the window's previous size.
        if invoke_id < self.round.first? {
            return None;
        }
        let length = self.size.max(ROUND_MIN);
        self.round.answers += 1;
        if self.round.answers > length / 2 {
            self.round.queued_ms = Some(queued_ms.min(self.round.queued_ms.unwrap_or(queued_ms)));
        }
        if self.round.answers < length { None } else { self.round.queued_ms }
    }

    fn resize(&mut self, base_ms: u64, queued_ms: u64, size_max: u64, now: Timestamp) {
        let Tuning { target_ms, size_min, .. } = *self.tuning;
        // Only a window that has held requests back needs to grow.
        let was_full = std::mem::take(&mut self.round).was_full;
        let mut size = if was_full { 2 * self.size } else { self.size };
        if queued_ms > target_ms / 4 {
            // By Little's law, this size meets the target at the present rate.
            let fitting = self.size * (base_ms + target_ms) / (base_ms + queued_ms);
            size = size.min(fitting + u64::from(queued_ms < target_ms));
        }
        self.size = size.max(size_min).min(size_max);
        if size < size_min {
            self.congested_since.get_or_insert(now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A phone system that works off the requests of two nodes in their order of arrival.
    struct Site {
        nodes: [Pace; 2],
        work_ms: u64,
        distance_ms: u64,
        /// Each answer takes up to this much longer, without delaying others.
        spread_ms: u64,
        now: u64,
        busy_until: u64,
        /// By their time and invoke id, with their node.
        answers: BTreeMap<(u64, u64), (usize, Sent)>,
        invoke_ids: u64,
    }

    impl Site {
        /// Each node has seen the phone system without load.
        fn new(requests_per_s: u64, distance_ms: u64) -> Self {
            let (nodes, work_ms) = ([0, 1].map(|_| Pace::new(&Cti::default())), 1_000 / requests_per_s);
            let mut site = Self {
                nodes,
                work_ms,
                distance_ms,
                spread_ms: 0,
                now: 0,
                busy_until: 0,
                answers: BTreeMap::new(),
                invoke_ids: 0,
            };
            for demand in [[Some(Priority::SignIn), None], [None; 2], [None, Some(Priority::SignIn)], [None; 2]] {
                site.run(demand, 5);
            }
            site
        }

        /// Returns the answers a second for each node, and the longest time that a command would have waited.
        fn run(&mut self, demand: [Option<Priority>; 2], seconds: u64) -> ([u64; 2], u64) {
            let (mut answered, mut wait_ms) = ([0; 2], 0);
            for _ in 0..seconds * 1_000 {
                self.now += 1;
                let now = Timestamp(self.now);
                while self.answers.keys().next().is_some_and(|(at, _)| *at <= self.now) {
                    let (_, (node, sent)) = self.answers.pop_first().unwrap();
                    self.nodes[node].completed(sent, true, now);
                    answered[node] += 1;
                }
                for (node, priority) in demand.into_iter().enumerate() {
                    let Some(priority) = priority else { continue };
                    while self.nodes[node].wait_until(priority, now).is_none() {
                        self.invoke_ids += 1;
                        self.busy_until = self.busy_until.max(self.now) + self.work_ms;
                        let sent = self.nodes[node].sent(InvokeId(self.invoke_ids), priority, "MonitorStart", now);
                        let extra_ms = self.invoke_ids.pow(2) * 7_919 % 10_007 % (self.spread_ms + 1);
                        self.answers
                            .insert((self.busy_until + self.distance_ms + extra_ms, self.invoke_ids), (node, sent));
                    }
                }
                wait_ms = wait_ms.max(self.busy_until.saturating_sub(self.now));
            }
            (answered.map(|count| count / seconds), wait_ms)
        }
    }

    const RECOVERY: Option<Priority> = Some(Priority::Unmonitored);
    const STANDBY: Option<Priority> = Some(Priority::Standby);

    #[test]
    fn the_phone_system_is_kept_busy_and_a_command_waits_little_at_any_distance() {
        for (rate, distance_ms) in [(200, 0), (200, 30), (200, 150), (1_000, 0), (1_000, 150)] {
            for demand in [[RECOVERY, None], [RECOVERY, RECOVERY], [STANDBY, None]] {
                let ([one, other], wait_ms) = Site::new(rate, distance_ms).run(demand, 60);
                let case = format!("{rate}/s, {distance_ms} ms, {demand:?}: {one} + {other}, {wait_ms} ms");
                assert!(one + other >= rate * 9 / 10 && wait_ms <= 200, "{case}");
            }
        }
    }

    #[test]
    fn a_standby_yields_to_the_recovery_of_the_other_node_and_continues_afterwards() {
        for distance_ms in [0, 30] {
            let mut site = Site::new(200, distance_ms);
            let ([recovery, _], _) = site.run([RECOVERY, STANDBY], 20);
            let ([_, standby], _) = site.run([None, STANDBY], 20);
            assert!(recovery >= 190 && standby >= 180, "{distance_ms} ms: {recovery}, then {standby}");
        }
    }

    /// The status shows a link as silent if its heartbeat waits for 1.8 s.
    #[test]
    fn the_first_burst_at_a_very_slow_phone_system_leaves_time_for_the_other_nodes_heartbeat() {
        for rate in [5, 10] {
            let nodes = [0, 1].map(|_| Pace::new(&Cti::default()));
            let (_, wait_ms) = Site { nodes, ..Site::new(rate, 0) }.run([RECOVERY, None], 10);
            assert!(wait_ms < 1_800, "{rate}/s: {wait_ms} ms");
        }
    }

    #[test]
    fn uneven_answers_are_not_taken_for_load() {
        for spread_ms in [50, 200] {
            let ([rate, _], _) = Site { spread_ms, ..Site::new(200, 0) }.run([STANDBY, None], 30);
            assert!(rate >= 100, "{spread_ms} ms: {rate}");
        }
    }

    #[test]
    fn a_longer_route_is_not_taken_for_load_permanently() {
        let mut site = Site::new(1_000, 0);
        site.distance_ms = 100;
        site.run([RECOVERY, None], 5);
        let ([rate, _], _) = site.run([RECOVERY, None], 5);
        assert!(rate >= 900, "{rate}");
    }

    #[test]
    fn unanswered_requests_delay_others_briefly_and_a_command_not_at_all() {
        let mut pace = Pace::new(&Cti { recovery_window: 1, ..Cti::default() });
        pace.sent(InvokeId(1), Priority::Calls, "MonitorStart", Timestamp(0));
        assert_eq!(pace.wait_until(Priority::Command, Timestamp(1)), None);
        assert_eq!(pace.wait_until(Priority::Calls, Timestamp(1)), Some(Timestamp(OVERDUE_MS)));
        assert_eq!(pace.wait_until(Priority::Calls, Timestamp(OVERDUE_MS)), None);
    }
}
