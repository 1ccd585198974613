//! The machine, a store and the simulated tenant, in simulated time. A user's address is the number of the account.

use lyncpin_lab::graph::tenant::{Fate, Service, Tenant};

use super::super::*;

const STEP_MS: u64 = 200;
const RATE: u32 = 45;
pub const UNKNOWN: Outcome = Outcome::Failed { is_definite: false, retry_after_ms: None };

pub struct Site {
    pub node: Statuses,
    pub tenant: Tenant,
    pub now: Timestamp,
    pub calls: BTreeSet<usize>,
    pub marks: BTreeMap<ObjectId, Mark>,
    pub lag_ms_max: u64,
    stored_pause: Timestamp,
    /// A commit takes one step.
    commit: Option<Batch>,
    responses: Vec<(Timestamp, Request, Outcome)>,
    /// Requests that take effect after the node has given them up.
    late: Vec<(Timestamp, Action)>,
    retry_after: Timestamp,
}

impl Site {
    pub fn new() -> Self {
        let now = Timestamp(0);
        Self {
            node: Statuses::resume(Vec::new(), now, &[], RATE, now),
            tenant: Tenant::default(),
            now,
            calls: BTreeSet::new(),
            marks: BTreeMap::new(),
            lag_ms_max: 0,
            stored_pause: now,
            commit: None,
            responses: Vec::new(),
            late: Vec::new(),
            retry_after: now,
        }
    }

    pub fn call(&mut self, person: usize, is_in_call: bool) {
        assert!(if is_in_call { self.calls.insert(person) } else { self.calls.remove(&person) });
        self.node.observe(&person.to_string(), is_in_call, self.now);
    }

    pub fn shown(&mut self) -> Vec<usize> {
        self.tenant.in_call(self.now.0)
    }

    /// The node freezes, and another one continues at once. The former node's open requests arrive 20 s later.
    pub fn take_over(&mut self) {
        self.late.extend(self.responses.drain(..).map(|(_, request, _)| (self.now.after_ms(20_000), request.action)));
        self.commit = None;
        self.retry_after = self.stored_pause;
        let calls: Vec<String> = self.calls.iter().map(usize::to_string).collect();
        let marks = self.marks.clone().into_iter().collect();
        self.node = Statuses::resume(marks, self.stored_pause, &calls, RATE, self.now);
    }

    pub fn run_s(&mut self, seconds: u64) {
        (0..seconds * 1_000 / STEP_MS).for_each(|_| self.step());
    }

    /// Runs until a set or a clear is in flight.
    pub fn run_until_sent(&mut self) {
        while self.responses.iter().all(|(_, request, _)| matches!(request.action, Action::Find(_))) {
            assert!(self.now.0 < 3_600_000, "nothing is sent");
            self.step();
        }
    }

    /// Replaces the outcome of the next set or clear.
    pub fn fail_next(&mut self, outcome: Outcome) {
        self.run_until_sent();
        self.responses[0].2 = outcome;
        self.step();
    }

    fn step(&mut self) {
        self.now = self.now.after_ms(STEP_MS);
        let now = self.now;
        for (_, request, mut outcome) in self.responses.extract_if(.., |(at, ..)| *at <= now) {
            match outcome {
                Outcome::Done => outcome = execute(&mut self.tenant, &request.action, now),
                UNKNOWN => self.late.push((now.after_ms(10_000), request.action.clone())),
                Outcome::Failed { retry_after_ms: Some(ms), .. } => self.retry_after = now.after_ms(ms),
                _ => {}
            }
            self.node.answered(request, outcome, now);
        }
        for (_, action) in self.late.extract_if(.., |(at, _)| *at <= now) {
            execute(&mut self.tenant, &action, now);
        }
        if let Some(batch) = self.commit.take() {
            self.stored_pause = batch.paused_until.unwrap_or(self.stored_pause);
            for (id, mark) in &batch.marks {
                match mark {
                    Some(mark) => self.marks.insert(*id, mark.clone()),
                    None => self.marks.remove(id),
                };
            }
            self.node.saved(batch, now);
        }
        self.commit = self.node.unsaved();
        while let Some(request) = self.node.next_request(now) {
            self.send(request);
        }
        self.lag_ms_max = self.lag_ms_max.max(self.node.lag_ms(now));
    }

    fn send(&mut self, request: Request) {
        assert!(self.now >= self.retry_after, "Retry-After is ignored");
        let service = match request.action {
            Action::Find(_) => Service::Directory,
            Action::Set(id) | Action::Clear(id) => {
                assert!(self.marks.contains_key(&id), "{request:?} precedes its mark");
                let is_rival =
                    |other: &Request| matches!(other.action, Action::Set(of) | Action::Clear(of) if of == id);
                assert!(!self.responses.iter().any(|(_, other, _)| is_rival(other)), "{request:?} is not alone");
                Service::Presence
            }
        };
        let refused = |retry_after_ms| Outcome::Failed { is_definite: true, retry_after_ms };
        let (ms, outcome) = match self.tenant.admit(service, self.now.0) {
            Fate::Served => (0, Outcome::Done),
            Fate::Slow { ms } => (ms, Outcome::Done),
            Fate::Throttled { retry_after_ms } => (0, refused(Some(retry_after_ms))),
            Fate::Unavailable { takes_effect } => (0, if takes_effect { UNKNOWN } else { refused(None) }),
        };
        self.responses.push((self.now.after_ms(ms), request, outcome));
    }
}

fn execute(tenant: &mut Tenant, action: &Action, now: Timestamp) -> Outcome {
    match action {
        Action::Find(user) => return user.parse().map_or(Outcome::NoAccount, |id| Outcome::Found(ObjectId(id))),
        Action::Set(id) => tenant.set(id.0 as usize, true, EXPIRY_MINUTES * 60_000, now.0),
        Action::Clear(id) => _ = tenant.clear(id.0 as usize, now.0),
    }
    Outcome::Done
}
