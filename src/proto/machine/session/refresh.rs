//! Session refresh, if the gateway is the refresher (RFC 4028 §10): an UPDATE after half of the interval.

use super::{Context, Session};
use crate::id::Timestamp;
use crate::machine::dialog::Refresh;
use crate::machine::effect::{Effect, EndReason};
use crate::machine::outbox::Lane;
use crate::machine::session_timer::{Agreed, Refresher};
use crate::machine::transaction::timeout_at;
use crate::sip::Message;

impl Session {
    /// When to refresh. `None` while an event is being sent: if it has to be repeated under its number, that
    /// number must still be our latest one.
    pub(super) fn refresh_deadline(&self) -> Option<Timestamp> {
        if self.outbox.lane != Lane::Idle || self.outbox.is_numbered {
            return None;
        }
        self.dialog.refresh.map(|refresh| refresh.at)
    }

    pub(super) fn tick_refresh(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if self.refresh_deadline().is_none_or(|at| cx.now < at) {
            return;
        }
        let (message, next_hop) = self.dialog.request("UPDATE", cx.config, None, true);
        // Repeated without an answer, until the session ends.
        self.dialog.refresh = Some(Refresh { at: timeout_at(cx.now), open_cseq: Some(self.dialog.local_cseq) });
        effects.push(Effect::Send { message, next_hop });
    }

    /// False when this is no answer to a refresh.
    pub(super) fn on_refresh_answered(
        &mut self,
        cx: Context<'_>,
        cseq: u32,
        status: u16,
        response: &Message,
        effects: &mut Vec<Effect>,
    ) -> bool {
        let Some(refresh) = &mut self.dialog.refresh else { return false };
        if refresh.open_cseq != Some(cseq) {
            return false;
        }
        refresh.open_cseq = None;

        match status {
            // Err: its Contact or route set cannot be read, and the old ones stay.
            200..=299 => drop(self.dialog.refreshed_by(response, cx.config, cx.now)),
            404 | 410 | 481 => effects.push(Effect::End(EndReason::Gone)),
            // The client has the dialog but does not support UPDATE: the session continues without a timer.
            405 | 501 => self.dialog.expire_as(None, cx.config, cx.now),
            422 => self.on_interval_too_small(cx, response),
            430 => self.on_flow_failed(cx, response, None),
            _ => {}
        }
        true
    }

    /// Repeats the refresh at once with the client's Min-SE, if that is longer than the agreed interval.
    fn on_interval_too_small(&mut self, cx: Context<'_>, response: &Message) {
        let Ok(Some(interval_s)) = response.headers.min_se() else { return };
        let Some(agreed_s) = self.dialog.session_expires_s else { return };
        if interval_s <= agreed_s {
            return;
        }

        let expires_at = self.dialog.expires_at;
        let agreed = Agreed { interval_s, refresher: Refresher::Uas };
        self.dialog.expire_as(Some(agreed), cx.config, cx.now);
        // The session is not refreshed before the client has confirmed it.
        self.dialog.expires_at = expires_at;
        self.dialog.refresh = Some(Refresh { at: cx.now, open_cseq: None });
    }
}
