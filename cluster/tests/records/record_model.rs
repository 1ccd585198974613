//! Tests the replicated state machine against a simple model: linear lists, no index, and a copy of the whole state
//! for each batch. The invariants of `record.rs` are checked separately, in case both share a mistake.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_cluster::{Body, Change, Claims, Command, Incarnation, Machine, Record, Refusal, Reply, Snapshot};
use proptest::collection::vec;
use proptest::prelude::*;

#[derive(Clone, Debug, Default)]
struct Oracle {
    counter: u64,
    /// Every incarnation ever assigned, and whether it is active.
    nodes: Vec<(String, bool)>,
    records: Vec<Record>,
    level: u32,
}

impl Oracle {
    fn is_live(&self, incarnation: Incarnation) -> bool {
        incarnation.0 > 0 && self.nodes.get(incarnation.0 as usize - 1).is_some_and(|(_, is_live)| *is_live)
    }

    fn pass_records(&mut self, from: Incarnation, to: Incarnation) -> u64 {
        if let Some((_, is_live)) = self.nodes.get_mut((from.0 as usize).wrapping_sub(1)) {
            *is_live = false;
        }
        self.records.sort_by(|a, b| a.key.cmp(&b.key));
        let mut moved = 0;
        for record in &mut self.records {
            if record.owner == from {
                self.counter += 1;
                moved += 1;
                record.owner = to;
                record.version = self.counter;
            }
        }
        moved
    }

    fn apply(&mut self, command: &Command) -> Reply {
        match command {
            Command::Join { node } => {
                let former = self.nodes.iter().rposition(|(name, is_live)| **name == **node && *is_live);
                self.nodes.push((node.to_string(), true));
                let incarnation = Incarnation(self.nodes.len() as u64);
                let inherited = former.map_or(0, |at| self.pass_records(Incarnation(at as u64 + 1), incarnation));
                Reply::Joined { incarnation, inherited }
            }
            Command::Fence { successor, .. } if !self.is_live(*successor) => {
                refused(0, Refusal::Fenced { incarnation: *successor })
            }
            Command::Fence { incarnation, successor } if incarnation == successor => {
                refused(0, Refusal::OwnSuccessor { incarnation: *successor })
            }
            Command::Fence { incarnation, .. } if !(1..=self.nodes.len() as u64).contains(&incarnation.0) => {
                refused(0, Refusal::NotGranted { incarnation: *incarnation })
            }
            Command::Fence { incarnation, successor } => {
                Reply::Fenced { moved: self.pass_records(*incarnation, *successor) }
            }
            Command::Batch { changes } => {
                let mut next = self.clone();
                let mut versions = Vec::new();
                for (at, change) in changes.iter().enumerate() {
                    match next.change(change) {
                        Ok(version) => versions.push(version),
                        Err(refusal) => return refused(at, refusal),
                    }
                }
                *self = next;
                Reply::Applied { versions }
            }
            Command::Raise { level } => {
                self.level = self.level.max(*level);
                Reply::Raised { level: self.level }
            }
            Command::Group { batches } => {
                let apply = |changes: &Vec<Change>| self.apply(&Command::Batch { changes: changes.clone() });
                Reply::Group { replies: batches.iter().map(apply).collect() }
            }
        }
    }

    fn change(&mut self, change: &Change) -> Result<u64, Refusal> {
        let (key, incarnation) = (change.key().clone(), change.writer());
        let (Change::Put { expected, .. }
        | Change::Amend { expected, .. }
        | Change::Delete { expected, .. }
        | Change::Take { expected, .. }) = change;
        if !self.is_live(incarnation) {
            return Err(Refusal::Fenced { incarnation });
        }
        let found = self.records.iter().position(|record| record.key == key);
        let is_put = matches!(change, Change::Put { .. });
        match found.map(|at| &self.records[at]) {
            None if *expected != 0 || !is_put => return Err(Refusal::Stale { version: 0 }),
            Some(record) if record.owner != incarnation && !matches!(change, Change::Take { .. }) => {
                return Err(Refusal::NotOwner { owner: record.owner });
            }
            Some(record) if record.version != *expected => return Err(Refusal::Stale { version: record.version }),
            _ => {}
        }
        if let Change::Put { claims, .. } = change {
            self.records.sort_by(|a, b| a.key.cmp(&b.key));
            for wanted in claims.iter() {
                for other in self.records.iter().filter(|record| record.key != key) {
                    if let Some(held) = other.claims.iter().find(|held| held.name == wanted.name)
                        && held.holder != wanted.holder
                    {
                        let (claim, holder) = (held.name.clone(), held.holder.clone());
                        return Err(Refusal::Claimed { claim, holder, holder_key: other.key.clone() });
                    }
                }
            }
        }
        self.counter += 1;
        let version = self.counter;
        match change {
            Change::Put { claims, body, .. } => {
                self.records.retain(|record| record.key != key);
                let (claims, body) = (claims.clone(), body.clone());
                self.records.push(Record { key, owner: incarnation, version, claims, body });
            }
            Change::Amend { .. } => unreachable!("the oracle gets whole bodies"),
            Change::Delete { .. } => self.records.retain(|record| record.key != key),
            Change::Take { .. } => {
                for record in self.records.iter_mut().filter(|record| record.key == key) {
                    (record.owner, record.version) = (incarnation, version);
                }
            }
        }
        Ok(version)
    }

    fn records(&self) -> BTreeMap<String, Record> {
        self.records.iter().map(|record| (record.key.to_string(), record.clone())).collect()
    }
}

fn refused(change: usize, refusal: Refusal) -> Reply {
    Reply::Refused { change, refusal }
}

/// A command in terms of the machine's state when it is issued, so that most commands succeed.
#[derive(Clone, Debug)]
enum Op {
    Raise {
        level: u32,
    },
    Join {
        node: u8,
    },
    Fence {
        incarnation: u64,
        successor: u64,
    },
    Batch(Vec<Edit>),
    /// All as of the state before it, so some contradict each other.
    Group(Vec<Vec<Edit>>),
}

#[derive(Clone, Debug)]
struct Edit {
    /// 0 to 4 put, 5 delete, 6 and 7 take.
    kind: u8,
    key: u8,
    /// `None`: the record's owner, or the newest incarnation.
    writer: Option<u64>,
    /// Difference between the expected version and the record's version.
    off_by: i64,
    /// (name, holder); holder 0 is the record's own key.
    claims: Vec<(u8, u8)>,
    body: u8,
}

fn op() -> impl Strategy<Value = Op> {
    let edit = (
        0..8u8,
        0..5u8,
        prop_oneof![4 => Just(None), 1 => (0..9u64).prop_map(Some)],
        prop_oneof![8 => Just(0), 1 => -3..4i64],
        vec((0..4u8, 0..3u8), 0..3),
        any::<u8>(),
    );
    let edit =
        edit.prop_map(|(kind, key, writer, off_by, claims, body)| Edit { kind, key, writer, off_by, claims, body });
    prop_oneof![
        2 => (0..3u8).prop_map(|node| Op::Join { node }),
        2 => (0..9u64, 0..9u64).prop_map(|(incarnation, successor)| Op::Fence { incarnation, successor }),
        12 => vec(edit.clone(), 1..5).prop_map(Op::Batch),
        6 => vec(vec(edit, 1..3), 1..6).prop_map(Op::Group),
        1 => (0..4u32).prop_map(|level| Op::Raise { level }),
    ]
}

fn command(op: &Op, machine: &Machine, granted: u64) -> Command {
    // Counted back from the newest: mostly active incarnations, sometimes one that is not assigned yet.
    let pick = |back: u64| Incarnation((granted + 1).saturating_sub(back));
    let change = |edit: &Edit| {
        let key = format!("key{}", edit.key);
        let record = machine.read(&key);
        let writer = edit.writer.map(pick);
        let writer = writer.or(record.map(|record| record.owner)).unwrap_or(Incarnation(granted));
        let version = record.map_or(0, |record| record.version);
        let expected = version.saturating_add_signed(edit.off_by);
        let holder = |holder| if holder == 0 { key.clone() } else { format!("holder{holder}") };
        let claims = edit.claims.iter().map(|(name, by)| (format!("claim{name}"), holder(*by)));
        let (claims, body) = (Claims::new(claims), body(edit.body));
        let key = key.as_str().into();
        match edit.kind {
            0..=4 => Change::Put { writer, key, expected, claims, body },
            5 => Change::Delete { writer, key, expected },
            _ => Change::Take { writer, key, expected },
        }
    };
    let changes = |edits: &Vec<Edit>| edits.iter().map(change).collect::<Vec<_>>();
    match op {
        Op::Raise { level } => Command::Raise { level: *level },
        Op::Join { node } => Command::Join { node: format!("node{node}").into() },
        Op::Fence { incarnation, successor } => {
            Command::Fence { incarnation: pick(*incarnation), successor: pick(*successor) }
        }
        Op::Batch(edits) => Command::Batch { changes: changes(edits) },
        Op::Group(batches) => Command::Group { batches: batches.iter().map(changes).collect() },
    }
}

/// Eight pieces, each chosen by one bit. Two bodies have pieces in common and are long enough
/// to be sent as a delta.
fn body(bits: u8) -> Body {
    let piece = |n: u32| {
        let seed = 2 * n + u32::from(bits >> n & 1) + 1;
        (1..20).flat_map(move |at: u32| seed.wrapping_mul(at.wrapping_mul(2_654_435_761)).to_be_bytes())
    };
    (0..8).flat_map(piece).collect::<Vec<u8>>().into()
}

/// The observed past, to check the invariants against.
#[derive(Default)]
struct History {
    granted: u64,
    nodes: BTreeMap<String, Incarnation>,
    fenced: BTreeSet<Incarnation>,
    version_max: u64,
    level: u32,
}

fn check_invariants(
    history: &mut History,
    command: &Command,
    reply: &Reply,
    before: &BTreeMap<String, Record>,
    after: &BTreeMap<String, Record>,
) -> Result<(), TestCaseError> {
    for (key, record) in after {
        if before.get(key) != Some(record) {
            prop_assert!(record.version > history.version_max, "the version of {key} does not rise");
        }
    }
    let mut holders = BTreeMap::new();
    for record in after.values() {
        for claim in record.claims.iter() {
            let first = holders.entry(claim.name.clone()).or_insert(claim.holder.clone());
            prop_assert_eq!(&*first, &claim.holder, "two holders of {}", claim.name);
        }
    }
    match (command, reply) {
        (Command::Join { node }, Reply::Joined { incarnation, .. }) => {
            prop_assert!(incarnation.0 > history.granted, "granted twice");
            prop_assert!(!history.fenced.contains(incarnation), "fenced before it joined");
            history.fenced.extend(history.nodes.insert(node.to_string(), *incarnation));
            history.granted = incarnation.0;
        }
        (Command::Fence { incarnation, successor }, Reply::Fenced { .. }) => {
            prop_assert!(!history.fenced.contains(successor), "a fenced incarnation inherits");
            history.fenced.insert(*incarnation);
        }
        (Command::Batch { changes }, Reply::Applied { versions }) => check_written(history, changes, versions)?,
        (Command::Group { batches }, Reply::Group { replies }) => {
            prop_assert_eq!(batches.len(), replies.len());
            for (changes, reply) in batches.iter().zip(replies) {
                if let Reply::Applied { versions } = reply {
                    check_written(history, changes, versions)?;
                }
            }
        }
        (Command::Raise { level: asked }, Reply::Raised { level }) => {
            prop_assert!(*level >= history.level && level >= asked, "the level fell");
            history.level = *level;
            prop_assert_eq!(before, after, "a level is no record");
        }
        (_, Reply::Refused { .. }) => prop_assert_eq!(before, after, "a refused command left a trace"),
        (command, reply) => prop_assert!(false, "{command:?} was answered {reply:?}"),
    }
    for record in after.values() {
        prop_assert!(!history.fenced.contains(&record.owner), "a fenced incarnation owns {}", record.key);
        history.version_max = history.version_max.max(record.version);
    }
    Ok(())
}

fn check_written(history: &mut History, changes: &[Change], versions: &[u64]) -> Result<(), TestCaseError> {
    for (change, version) in changes.iter().zip(versions) {
        prop_assert!(!history.fenced.contains(&change.writer()), "a fenced incarnation wrote");
        prop_assert!(*version > history.version_max);
        history.version_max = *version;
    }
    Ok(())
}

fn over(command: Command, seen: &BTreeMap<String, Record>) -> Command {
    let over = |change: Change| match seen.get(&**change.key()) {
        Some(record) => change.over(record),
        None => change,
    };
    let all = |changes: Vec<Change>| changes.into_iter().map(over).collect::<Vec<_>>();
    match command {
        Command::Batch { changes } => Command::Batch { changes: all(changes) },
        Command::Group { batches } => Command::Group { batches: batches.into_iter().map(all).collect() },
        other => other,
    }
}

fn records(machine: &Machine) -> BTreeMap<String, Record> {
    machine.scan("").map(|record| (record.key.to_string(), record.clone())).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_machine_does_what_the_oracle_does_and_keeps_its_invariants(ops in vec(op(), 1..60), cut in 0..60usize) {
        let (mut machine, mut oracle, mut history) = (Machine::default(), Oracle::default(), History::default());
        let (mut restored, mut earlier) = (None, BTreeMap::new());
        for (at, op) in ops.iter().enumerate() {
            if at == cut {
                let text = serde_json::to_string(&machine.snapshot()).unwrap();
                restored = Some(Machine::restore(serde_json::from_str::<Snapshot>(&text).unwrap()));
                prop_assert_eq!(restored.as_ref(), Some(&machine), "a snapshot is the machine");
            }
            let command = command(op, &machine, history.granted);
            let before = records(&machine);
            // As it is sent: as a delta to the writer's copy, if that is shorter.
            let sent = over(command.clone(), if at % 2 == 0 { &before } else { &earlier });
            let reply = machine.apply(sent.clone());
            prop_assert_eq!(&reply, &oracle.apply(&command), "{:?}", command);
            let after = records(&machine);
            prop_assert_eq!(&after, &oracle.records(), "{:?}", command);
            check_invariants(&mut history, &command, &reply, &before, &after)?;
            for (incarnation, _) in machine.live() {
                prop_assert!(oracle.is_live(incarnation));
            }
            for claim in after.values().flat_map(|record| record.claims.iter()) {
                let held = after.values().filter(|record| record.claims.holder(&claim.name).is_some());
                prop_assert!(machine.holders(&claim.name).eq(held.map(|record| &record.key)), "the index is wrong");
            }
            if let Some(restored) = &mut restored {
                prop_assert_eq!(restored.apply(sent), reply, "the same log gives the same machine");
            }
            earlier = before;
        }
        if let Some(restored) = restored {
            prop_assert_eq!(restored, machine);
        }
    }
}
