//! Turns the state of a client into the view of its pages.

use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use super::PhoneClient;
use crate::actor::personal_phone::key;
use crate::admin::{PhoneStatus, PhoneView};
use crate::client::{Call, CallView, Phase};
use crate::clock::now_ms;
use crate::phone_page::view::{commands, other_party};

/// A failed call is shown for this long, because it may end at once.
const FAILURE_SHOWN_FOR: Duration = Duration::from_secs(10);

impl PhoneClient {
    /// Notes what must outlast a change of the session's view.
    pub(super) fn note_changes(&self, before: &CallView, now: &CallView) {
        self.note_missed(before, now);
        if now.last_failed != before.last_failed {
            self.state(|state| state.failure_until = Some(Instant::now() + FAILURE_SHOWN_FOR));
        }
        // It may be another model now.
        if now.is_in_service && !before.is_in_service {
            self.poll.notify_one();
        }
        let Some(phones) = self.phones.upgrade() else { return };
        let begins = |call: &&Call| call.phase() == Phase::Talking && before.phase(&call.id) != Some(Phase::Talking);
        for number in now.calls().iter().filter(begins).map(|call| other_party(call).to_owned()) {
            if !number.is_empty() && phones.record(&self.user).missed.iter().any(|missed| missed.number == number) {
                phones.change_soon(&self.user, move |phone| phone.talk_to(&number));
            }
        }
    }

    pub(super) async fn until_failure_is_old(&self) {
        let Some(until) = self.state(|state| state.failure_until) else { return std::future::pending().await };
        sleep_until(until).await;
        self.state(|state| state.failure_until = None);
    }

    /// Sends the present state to the pages, if it is another one. Has no effect while the view is a copy.
    pub fn show(&self) {
        if self.phones.upgrade().is_some_and(|phones| phones.home.is_here()) {
            self.show_own();
        }
    }

    /// Sends this node's own state to the pages.
    pub fn show_own(&self) {
        let Some(phones) = self.phones.upgrade() else { return };
        // Locked until the view is published, so that no thread publishes an older one after it.
        let state = &mut *self.state.lock();
        let mut record = phones.record(&self.user);
        // The end of a declined call may be in the journal before its mark is in the record.
        for (_, mark) in &state.dismissed {
            if mark.at_ms > record.marks.cleared_ms && !record.marks.handled.contains(mark) {
                record.marks.add_handled(mark);
            }
        }
        // Without a session, the phone that the next one will control.
        let controlled = state.controlled.clone().filter(|_| state.session.is_some());
        let phone = controlled.or_else(|| phones.own_phone(&self.user).ok());
        let (line, device) = phone.map(|phone| (phone.line.clone(), phone.without_phone().device)).unwrap_or_default();
        let mut view = PhoneView {
            status: state.status,
            problem: state.problem.as_ref().map(ToString::to_string),
            problem_code: state.problem.as_ref().and_then(|problem| problem.code),
            line,
            device,
            can: commands(|leaf| state.can(leaf)),
            ..phones.stored_view(&self.user, &record)
        };
        if let Some(session) = &state.session {
            let seen = session.view();
            state.started_at.retain(|id, _| seen.call(id).is_some());
            for call in seen.calls() {
                let since_ms = *state.started_at.entry(call.id.clone()).or_insert_with(now_ms);
                view.calls.push(phones.call_view(&self.user, call, session.number_dialled(&call.id), since_ms));
            }
            let failed = seen.last_failed.filter(|_| state.failure_until.is_some());
            view.failed = failed.map(|call| phones.failed_view(&self.user, &call, session.number_dialled(&call.id)));
            [view.forwarded_to, view.forwarded_if_busy, view.forwarded_if_no_answer] = seen.forwarded_to;
            (view.is_do_not_disturb, view.has_voicemail) = (seen.do_not_disturb, seen.message_waiting);
            if !seen.is_in_service {
                view.status = PhoneStatus::OutOfService;
            }
        }
        if self.publish(view) {
            phones.mirror.changed(key(&self.user));
        }
    }
}
