//! EventCause: why a connection changed. ECMA-323 makes it mandatory in every event of call control.

use super::EventBody;

/// Every EventCause of edition 3.
pub const CAUSES: &[&str] = &[
    "aCDBusy",
    "aCDForward",
    "aCDSaturated",
    "activation",
    "activeParticipation",
    "alertTimeExpired",
    "alternate",
    "autoWork",
    "babble",
    "badAttribute",
    "badGrammar",
    "badURI",
    "badVoice",
    "blocked",
    "busy",
    "busyOverflow",
    "calendarOverflow",
    "callBack",
    "callCancelled",
    "callForward",
    "callForwardImmediate",
    "callForwardBusy",
    "callForwardNoAnswer",
    "callNotAnswered",
    "callPickup",
    "campOn",
    "campOnTrunks",
    "capacityOverflow",
    "characterCountReached",
    "conference",
    "consultation",
    "destDetected",
    "destNotObtainable",
    "destOutOfOrder",
    "distributed",
    "distributionDelay",
    "doNotDisturb",
    "dTMFDigitDetected",
    "duplicateDTMF",
    "durationExceeded",
    "earlyStop",
    "emptyQueue",
    "endOfMessageDetected",
    "enteringDistribution",
    "forcedPause",
    "forcedTransition",
    "incompatibleDestination",
    "interdigitTimeout",
    "intrude",
    "invalidAccountCode",
    "invalidConnection",
    "invalidConnectionState",
    "invalidNumberFormat",
    "joinCall",
    "keyOperation",
    "keyOperationInUse",
    "lockout",
    "maintenance",
    "makeCall",
    "makePredictiveCall",
    "maxTimeout",
    "messageDurationExceeded",
    "messageSizeExceeded",
    "multipleAlerting",
    "multipleQueuing",
    "networkCongestion",
    "networkDialling",
    "networkNotObtainable",
    "networkOutOfOrder",
    "networkSignal",
    "newCall",
    "nextMessage",
    "noAvailableAgents",
    "normal",
    "normalClearing",
    "noAudioSaved",
    "noQueue",
    "noRule",
    "noSpeechDetected",
    "notAvailableBearerService",
    "notSupportedBearerService",
    "numberChanged",
    "numberUnallocated",
    "outOfGrammar",
    "overflow",
    "override",
    "park",
    "pathReplacement",
    "queueCleared",
    "queueTimeOverflow",
    "recall",
    "recallBusy",
    "recallForwarded",
    "recallNoAnswer",
    "recallResourcesNotAvailable",
    "redirected",
    "remainsInQueue",
    "reorderTone",
    "reserved",
    "resourcesNotAvailable",
    "selectedTrunkBusy",
    "silentParticipation",
    "singleStepConference",
    "singleStepTransfer",
    "speechDetected",
    "suspend",
    "switchingFunctionTerminated",
    "terminationCharacterReceived",
    "timeout",
    "transfer",
    "trunksBusy",
    "unauthorisedBearerService",
    "unknownOverflow",
];

/// The value as the schema spells it; `None` when it is no EventCause.
pub(super) fn known_cause(cause: &str) -> Option<&'static str> {
    CAUSES.iter().copied().find(|candidate| candidate.eq_ignore_ascii_case(cause))
}

impl EventBody {
    /// The cause to write for this event: its own, or the usual one if the switch has sent none that is in the
    /// schema. `None`: the event needs no cause.
    pub(crate) fn written_cause(&self) -> Option<&'static str> {
        self.cause().and_then(known_cause).or_else(|| self.usual_cause())
    }

    /// The cause that switches report in the normal case (ECMA-269, the event causes of each event).
    fn usual_cause(&self) -> Option<&'static str> {
        Some(match self {
            Self::ServiceInitiated { .. } | Self::Originated { .. } | Self::Offered { .. } | Self::Delivered { .. } => {
                "newCall"
            }
            Self::DigitsDialed { .. }
            | Self::NetworkReached { .. }
            | Self::Established { .. }
            | Self::Held { .. }
            | Self::Retrieved { .. }
            | Self::Queued { .. }
            | Self::Bridged { .. } => "normal",
            Self::ConnectionCleared { .. } | Self::CallCleared { .. } => "normalClearing",
            Self::Transferred { .. } => "transfer",
            Self::Conferenced { .. } => "conference",
            Self::Diverted { .. } => "redirected",
            Self::Failed { .. } => "destNotObtainable",
            Self::CallInformation { .. }
            | Self::DigitsGenerated { .. }
            | Self::Forwarding { .. }
            | Self::DoNotDisturb { .. }
            | Self::MessageWaiting { .. }
            | Self::BackInService { .. }
            | Self::OutOfService { .. }
            | Self::MonitorStopped => return None,
        })
    }
}
