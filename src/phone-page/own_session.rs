//! A person's session: the watch of their phone, as this node's copy of its record shows it.

use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::session::Session;
use lyncpin_node::actor::watches::control::{Absent, ControlledPhone};
use lyncpin_node::runtime::spawn_task;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::csta::Failure;
use lyncpin_protocol::id::Timestamp;

use crate::commands::PhoneCommandError;
use crate::{PhonePage, USER_AGENT};

/// A program that dials needs no sign-in for this long. A page borrows its phone too, until the scheduler has assigned it.
const LOAN_MS: u64 = 60_000;

/// Whether the session shows its phone, or an outage. Before that, a call would not hold the present one.
pub(super) fn is_usable(session: &Session) -> bool {
    session.is_ready() || session.is_out_of_service || session.is_unregistered
}

/// A phone that was refused from the start. An unplugged phone is only out of service.
fn refusal_in(session: &Session) -> Option<PhoneErrorCode> {
    let failure = session.monitor_refusal.as_deref().filter(|_| !session.is_ready())?;
    let code =
        if failure.means_no_such_device() { PhoneErrorCode::PhoneNotFound } else { PhoneErrorCode::PhoneRefused };
    (*failure != Failure::device_out_of_service()).then_some(code)
}

impl PhonePage {
    pub(super) fn control(&self, phone: Appearance) -> ControlledPhone {
        ControlledPhone::new(self.node.clone(), phone)
    }

    /// The end of the loan that this person needs, if any.
    fn loan_for(&self, session: Result<&Session, &Absent>) -> Option<Timestamp> {
        let now = self.node.clock.now();
        let is_due = match session {
            Ok(session) => session.control.as_ref()?.lent_until? < now.after_ms(LOAN_MS / 2),
            Err(absent) => *absent == Absent::Starting,
        };
        is_due.then(|| now.after_ms(LOAN_MS))
    }

    /// `None`: it is starting. Err: why the person cannot control this phone.
    fn judge(&self, phone: &Appearance, session: Result<Session, Absent>) -> Result<Option<Session>, PhoneError> {
        let problem = match session {
            Ok(session) => match refusal_in(&session) {
                Some(problem) => problem,
                None => return Ok(Some(session)),
            },
            Err(Absent::Taken) => {
                self.node.record_taken_phone(phone, USER_AGENT);
                return Err(PhoneErrorCode::PhoneTaken.refused_with(&phone.device));
            }
            Err(Absent::Starting) if self.link_of(phone).is_none() => PhoneErrorCode::PhoneUnreachable,
            Err(Absent::Starting) if self.node.is_full() && self.node.peers.is_none() => PhoneErrorCode::TooManyPhones,
            Err(Absent::Starting) => return Ok(None),
        };
        Err(problem.failed_with(&phone.device))
    }

    /// The session for a page, which is started if it is missing.
    pub(super) fn session_to_show(&self, phone: &Appearance) -> Result<Option<Session>, PhoneError> {
        let control = self.control(phone.clone());
        let session = control.session();
        if let Some(until) = self.loan_for(session.as_ref()) {
            spawn_task(async move { control.borrow(until).await });
        }
        self.judge(phone, session)
    }

    /// The session for a command, which waits for it until its deadline.
    pub(super) async fn usable_session(
        &self,
        user: &str,
        deadline: Timestamp,
    ) -> Result<(ControlledPhone, Session), PhoneCommandError> {
        let phone = self.control(self.own_phone(user).map_err(|(_, problem)| match problem {
            Some(problem) => problem.failed(),
            None => PhoneErrorCode::PhoneNotChosen.refused(),
        })?);
        let mut session = phone.session();
        if let Some(until) = self.loan_for(session.as_ref()) {
            session = phone.borrow(until).await.and_then(|()| phone.session());
        }
        if session.as_ref().is_ok_and(|session| !is_usable(session)) {
            let is_decided = |session: &Session| (is_usable(session) || refusal_in(session).is_some()).then_some(());
            phone.until(self.time_until(deadline), is_decided).await;
            session = phone.session();
        }
        let session = self.judge(&phone.appearance, session)?.filter(is_usable).ok_or(PhoneCommandError::Late)?;
        Ok((phone, session))
    }
}
