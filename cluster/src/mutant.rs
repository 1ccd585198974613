//! Bugs planted on purpose, one at a time, to test that the checkers of simulated and live runs find them. Without
//! the feature `mutants`, `mutant` is constantly `false` and the compiler removes the bugs.

/// Most are tested for at one place in the code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mutant {
    /// A fenced incarnation can still change any record.
    NoFence,
    /// A node compares incarnations with `>=` instead of `>`: its own `Join` ends its incarnation.
    OwnJoinEndsLife,
    /// A fenced node does not notice that it was fenced.
    FencedLivesOn,
    /// A node that joins again does not fence its former incarnation and does not inherit its records.
    JoinLeavesFormer,
    /// Fencing an incarnation deletes its records.
    RecordsDieWithOwner,
    /// A write replaces any version, not only the expected one.
    StaleVersionAccepted,
    /// A write keeps the version of the record that it replaces.
    VersionReused,
    /// A snapshot omits its last record.
    SnapshotLosesLast,
    /// A linearizable read returns the node's own copy, however old.
    StaleRead,
    /// A lost reply counts as a refusal.
    LostIsDefinite,
    /// No data node starts an election.
    StuckElection,
    /// The witness leads and does not hand over.
    WitnessKeepsLeading,
    /// Nodes are fenced before their lease has expired.
    FenceWithoutLease,
    /// A voter that cannot store keeps its lease, as long as heartbeats arrive.
    HeartbeatsSuffice,
    /// A restarted leader continues to lead without an election. It is not planted, because openraft cannot do that.
    LeaderRestored,
    /// Entries truncated from the end of the log stay on the disk.
    TruncateForgotten,
    /// Callers whose changes share an entry of the log get each other's replies.
    RepliesSwapped,
    /// A sync is acknowledged but not done.
    NoFsync,
    /// A node that lost its store votes as if it had never voted.
    VoteAfterEmptyStore,
    /// A voter whose store has gone back in time neither joins again nor catches up.
    RevertIgnored,
    /// A voter lets a leader with another history replace its committed entries.
    CommittedCut,
    /// A machine that was replaced continues to serve.
    ReplacedLivesOn,
    /// Effects are carried out before the session's record is committed.
    AnswerBeforeCommit,
    /// At takeover, services that the PBX may have carried out are sent again.
    BlindRepeat,
    /// At takeover, the results of a page's commands are missing from the record, so a copy is carried out again.
    CommandIdForgotten,
    /// At takeover, the open services are missing from the record.
    AskedNotRecorded,
    /// The local CSeq starts again at takeover.
    CSeqInMemory,
    /// At takeover, the responses already sent are missing from the record.
    PerNodeTransactionCache,
    /// A BYE that is repeated after its session has ended is rejected.
    EndForgotten,
    /// Queued events are lost at takeover and count as delivered.
    DropEventAtTakeover,
    /// At takeover, the event in flight is sent once more with a new CSeq.
    EventTwice,
    /// Events are sent in the wrong order.
    EventOutOfOrder,
    /// Differences between the client's view and the phone system are not reported to the client.
    NoReconcile,
    /// After a takeover, the new owner does not recognise the call that an open service has made.
    IntentIgnored,
    /// After a takeover or a lost link, monitors are not started again.
    MonitorNotRemade,
    /// A node that has lost its phone system keeps its sessions.
    LinkLossIgnored,
    /// Sessions move to a node whose link has only just returned.
    HoldDownIgnored,
    /// A node without a quorum never serves alone.
    NeverAlone,
    /// A node that is alone passes the ordinary health check.
    AlonePassesHealthCheck,
    /// A node that is alone continues its replicated sessions.
    AloneContinuesDialogs,
    /// A node that is alone accepts changes of every record.
    AloneEditsRecords,
    /// A node that rejoins keeps the sessions that its own supersede.
    SupersededKept,
    /// A node that rejoins drops the sessions of its time alone.
    LocalSessionsDropped,
    /// A node that rejoins replicates its records as they were when the quorum returned, although it served on.
    MergesOldCopy,
    /// Opening a store does not detect missing or damaged data.
    DamageIgnored,
    /// A failed disk write counts as done.
    DiskErrorIgnored,
    /// Voters accept certificates of any authority.
    AnyCertificate,
    /// Voters do not compare a peer's node id with its certificate.
    NodeIdIgnored,
    /// Each connection waits for the system's resolver.
    SystemResolverOnly,
    /// The verdict omits all problems.
    VerdictAlwaysWell,
    /// The header of a SIP message has no size limit.
    HeadUnbounded,
    /// A SIP message has no time limit.
    HeadNeverTimesOut,
    /// A status that follows a choice in Lync counts as a new choice in the contact centre, and is published in Lync.
    StatusEchoed,
    /// After a switchover of the contact centre, its statuses are not subscribed to again.
    StatusStale,
    /// A node serves by its own wall clock, not in the pair's time.
    OwnClockKept,
    /// A node that rejoins in another time does not move the deadlines of its time alone.
    LocalTimesKept,
    /// A node that is alone does not make idle clients sign in again.
    IdleClientsForgotten,
    /// A node that is only cut off ends the dialogs that the pair serves.
    RecallsWhileCutOff,
    /// A node that rejoins drops its sign-ins and sign-outs, if the pair has changed the same record.
    SignInsNotMerged,
    /// A certificate that is not valid yet is kept.
    EarlyCertificateKept,
    /// A node renews its certificate by a clock that the others contradict.
    WrongClockRenews,
    /// A leader whose store has gone back in time resumes a term that it has forgotten.
    ForgottenTermResumed,
    /// A request that has waited through a long loss of the lease is still served.
    LateRequestServed,
    /// The verdict omits the steps of a user's way that fail.
    UserStepsIgnored,
    /// The verdict blames the network for a machine that is out for another reason.
    NetworkAlwaysBlamed,
    /// A party that a snapshot names by its trunk counts as another party.
    SnapshotRenamesParty,
}

#[cfg(feature = "mutants")]
thread_local! {
    static ON: std::cell::Cell<Option<Mutant>> = const { std::cell::Cell::new(None) };
}

/// Plants a bug on this thread, or removes it. For simulations.
#[cfg(feature = "mutants")]
pub fn plant(mutant: Option<Mutant>) {
    ON.set(mutant);
}

/// The environment variable that plants a bug, by its name, in a whole process. For live runs.
#[cfg(feature = "mutants")]
pub const VARIABLE: &str = "LYNCPIN_MUTANT";

/// The bug planted in this process; the variable is read once.
#[cfg(feature = "mutants")]
fn of_process() -> Option<&'static str> {
    static NAME: std::sync::OnceLock<Option<String>> = std::sync::OnceLock::new();
    NAME.get_or_init(|| std::env::var(VARIABLE).ok()).as_deref()
}

/// Whether this bug is planted.
#[cfg(feature = "mutants")]
pub fn mutant(which: Mutant) -> bool {
    ON.get() == Some(which) || of_process().is_some_and(|name| name == format!("{which:?}"))
}

#[cfg(not(feature = "mutants"))]
#[inline(always)]
pub const fn mutant(_: Mutant) -> bool {
    false
}
