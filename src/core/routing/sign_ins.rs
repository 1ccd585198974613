//! Sign-ins: sessions from their INVITE until their actor runs, and the CANCELs received in that time.

use std::collections::BTreeMap;

use lyncpin_protocol::id::SessionId;

use crate::session::effect::Effect;
use crate::session::input::FlowId;

/// Bounded by the number of sessions that may start at the same time.
#[derive(Debug, Default)]
pub struct SignIns(BTreeMap<SessionId, SignIn>);

#[derive(Debug)]
struct SignIn {
    /// The key that an INVITE and its CANCEL share: [`lyncpin_protocol::sip::transaction::invite_key`].
    invite: Option<u64>,
    stage: Stage,
}

/// ```text
///   begin ──▶ Committing ── committed ──▶ Committed ── result ──▶ Answered ── remove ──▶ (runs)
/// ```
#[derive(Debug)]
enum Stage {
    Committing {
        is_cancelled: bool,
    },
    Committed {
        accepted: Accepted,
        is_cancelled: bool,
    },
    /// The 200 is being sent: it is too late for a CANCEL.
    Answered,
}

/// The INVITE's flow, and the effects that answer it with 200.
#[derive(Debug)]
pub struct Accepted {
    pub flow: FlowId,
    pub first: Vec<Effect>,
}

/// The final answer to the INVITE.
#[derive(Debug)]
pub enum SignInResult {
    Accepted(Accepted),
    /// A CANCEL was received first.
    Cancelled(FlowId),
}

impl SignIns {
    /// The session's record is being committed. Until then its actor is not started from the record, because
    /// the first actor must send the 200.
    pub fn begin(&mut self, session: SessionId, invite: Option<u64>) {
        self.0.insert(session, SignIn { invite, stage: Stage::Committing { is_cancelled: false } });
    }

    pub fn is_committing(&self, session: &SessionId) -> bool {
        self.0.get(session).is_some_and(|sign_in| matches!(sign_in.stage, Stage::Committing { .. }))
    }

    pub fn committed(&mut self, session: &SessionId, accepted: Accepted) {
        if let Some(sign_in) = self.0.get_mut(session)
            && let Stage::Committing { is_cancelled } = sign_in.stage
        {
            sign_in.stage = Stage::Committed { accepted, is_cancelled };
        }
    }

    /// `None`: the session is not signing in at present.
    pub fn result(&mut self, session: &SessionId) -> Option<SignInResult> {
        match std::mem::replace(&mut self.0.get_mut(session)?.stage, Stage::Answered) {
            Stage::Committed { accepted, is_cancelled: false } => Some(SignInResult::Accepted(accepted)),
            Stage::Committed { accepted, is_cancelled: true } => Some(SignInResult::Cancelled(accepted.flow)),
            Stage::Committing { .. } | Stage::Answered => None,
        }
    }

    /// The session runs, or its sign-in has failed.
    pub fn remove(&mut self, session: &SessionId) {
        self.0.remove(session);
    }

    /// The session whose INVITE a CANCEL names. That INVITE is answered 487, unless its 200 is being sent already.
    pub fn cancel(&mut self, invite: u64) -> Option<SessionId> {
        let (session, sign_in) = self.0.iter_mut().find(|(_, sign_in)| sign_in.invite == Some(invite))?;
        match &mut sign_in.stage {
            Stage::Committing { is_cancelled } | Stage::Committed { is_cancelled, .. } => *is_cancelled = true,
            Stage::Answered => {}
        }
        Some(session.clone())
    }
}
