//! Faults of a gateway that real clients do not tolerate, or that break a standard.

use serde::Serialize;

use super::call_view::UnexpectedEvent;

/// One fault. Each user stores its violations in order, up to [`super::VIOLATIONS_MAX`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Violation {
    /// A CSeq was skipped. RFC 3261 §12.2.2 allows it, and a takeover causes it. Otherwise a message was lost.
    CSeqGap { expected: u32, got: u32 },
    /// A CSeq came again with the same content, which is not applied again. The last one is answered as
    /// before, an older one with 500.
    CSeqRepeated { cseq: u32 },
    /// The last CSeq came again with other content.
    CSeqReused { cseq: u32 },
    /// Lower than one seen before: answered 500, not applied (RFC 3261 §12.2.2).
    CSeqBackwards { last: u32, got: u32 },
    /// The gateway's tag is not the one the dialog began with.
    RemoteTagChanged { expected: String, got: String },
    /// Our own tag came back altered.
    LocalTagChanged { expected: String, got: String },
    /// A response does not carry the Via values of its request.
    ViaNotEchoed { cseq: u32 },
    /// The dialog's answer does not carry the Record-Route of its request.
    RecordRouteNotCopied { cseq: u32 },
    /// An event's Route is neither the last Record-Route nor the one that an open UPDATE sets.
    WrongRoute { cseq: u32, got: Vec<String> },
    /// An event's Request-URI is not our Contact.
    WrongRequestUri { got: String },
    /// An INVITE or UPDATE answer without Contact: the dialog has no remote target.
    ContactMissing { cseq: u32 },
    /// An INVITE or UPDATE answer without Session-Expires: the session would end unnoticed.
    SessionTimerMissing { cseq: u32 },
    /// The INVITE answer does not list UPDATE: clients since OCS 2007 R2 lose the session after 25 minutes.
    UpdateNotAllowed { cseq: u32 },
    /// A body that is not CSTA XML, or of another content type.
    UnreadableBody { cseq: u32 },
    /// The outcome is not that of the requested service.
    WrongOutcome { service: &'static str, outcome: &'static str },
    /// An event under another cross-reference id than MonitorStart's: dropped, as real clients do.
    WrongXref { expected: Option<String>, got: String },
    /// MakeCall or ConsultationCall was answered with a device that is not string-equal to the line: a real
    /// client loses the call.
    WrongDevice { expected: String, got: String },
    /// Our line in a different spelling.
    LineRespelled { expected: String, got: String },
    /// An event about the number just dialled has another call id than the service's outcome.
    WrongCallId { expected: String, got: String },
    /// A call's first event came before the outcome that names the call.
    EventBeforeOutcome { call: String },
    /// An event does not fit the previous events of its call.
    Call(UnexpectedEvent),
    /// A response to no open request.
    UnaskedResponse { cseq: u32, status: u16 },
    /// An unchanged answer came a second time without a repeated request. It is dropped (RFC 3261 §18.1.2).
    /// The gateway repeats the last answer when its connection breaks.
    AnswerRepeated { cseq: u32, status: u16 },
    /// A request was answered twice, differently. Only a repeated query may be.
    AnswersDiffer { cseq: u32 },
    /// A request in an established dialog was refused as if there were no dialog.
    DialogDenied { method: String, status: u16 },
    /// The gateway ended the dialog.
    ByeReceived,
}

impl Violation {
    /// Whether a takeover or a lost connection explains it. Both may skip numbers, and repeat unanswered
    /// events or the last answer.
    pub fn is_explained_by_takeover(&self) -> bool {
        matches!(self, Self::CSeqGap { .. } | Self::CSeqRepeated { .. } | Self::AnswerRepeated { .. })
    }

    /// The kind of violation, for counters.
    pub fn name(&self) -> &'static str {
        match self {
            Self::CSeqGap { .. } => "CSeqGap",
            Self::CSeqRepeated { .. } => "CSeqRepeated",
            Self::CSeqReused { .. } => "CSeqReused",
            Self::CSeqBackwards { .. } => "CSeqBackwards",
            Self::RemoteTagChanged { .. } => "RemoteTagChanged",
            Self::LocalTagChanged { .. } => "LocalTagChanged",
            Self::ViaNotEchoed { .. } => "ViaNotEchoed",
            Self::RecordRouteNotCopied { .. } => "RecordRouteNotCopied",
            Self::WrongRoute { .. } => "WrongRoute",
            Self::WrongRequestUri { .. } => "WrongRequestUri",
            Self::ContactMissing { .. } => "ContactMissing",
            Self::SessionTimerMissing { .. } => "SessionTimerMissing",
            Self::UpdateNotAllowed { .. } => "UpdateNotAllowed",
            Self::UnreadableBody { .. } => "UnreadableBody",
            Self::WrongOutcome { .. } => "WrongOutcome",
            Self::WrongXref { .. } => "WrongXref",
            Self::WrongDevice { .. } => "WrongDevice",
            Self::LineRespelled { .. } => "LineRespelled",
            Self::WrongCallId { .. } => "WrongCallId",
            Self::EventBeforeOutcome { .. } => "EventBeforeOutcome",
            Self::UnaskedResponse { .. } => "UnaskedResponse",
            Self::AnswerRepeated { .. } => "AnswerRepeated",
            Self::AnswersDiffer { .. } => "AnswersDiffer",
            Self::DialogDenied { .. } => "DialogDenied",
            Self::ByeReceived => "ByeReceived",
            Self::Call(UnexpectedEvent::AfterEnd { .. }) => "Call: AfterEnd",
            Self::Call(UnexpectedEvent::UnknownCall { .. }) => "Call: UnknownCall",
            Self::Call(UnexpectedEvent::OutOfOrder { .. }) => "Call: OutOfOrder",
            Self::Call(UnexpectedEvent::Repeated { .. }) => "Call: Repeated",
            Self::Call(UnexpectedEvent::NoCallId { .. }) => "Call: NoCallId",
        }
    }
}
