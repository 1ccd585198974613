//! Planted bugs in the takeover, one at a time: see [`lyncpin_cluster::mutant`]. Only compiled for the simulator's own test.

use lyncpin_cluster::mutant::{Mutant, mutant};

use super::effect::Effect;
use super::{Context, Session};
use crate::dialog::outbox::Lane;
use crate::dialog::transaction::AnsweredRing;

impl Session {
    pub(super) fn plant_bugs(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        if mutant(Mutant::BlindRepeat) {
            let deadline = cx.now.after_ms(cx.config.request_timeout_ms);
            let again = self.pending_commands.iter().map(|pending| Effect::Invoke {
                request_id: pending.request_id,
                service: pending.service.clone(),
                deadline,
            });
            effects.extend(again);
        }
        if mutant(Mutant::AskedNotRecorded) {
            self.pending_commands.clear();
        }
        if mutant(Mutant::CommandIdForgotten)
            && let Some(control) = &mut self.control
        {
            control.commands.retain(|known| known.result.is_none());
        }
        let Some(client) = &mut self.client else { return };
        if mutant(Mutant::CSeqInMemory) {
            client.outbox.lane = Lane::Idle;
            client.outbox.unanswered.clear();
            client.dialog.local_cseq = client.dialog.local_cseq.min(1);
        }
        if mutant(Mutant::PerNodeTransactionCache) {
            client.answered = AnsweredRing::default();
        }
        if mutant(Mutant::DropEventAtTakeover) {
            client.outbox.waiting.clear();
            client.outbox.unanswered.clear();
            client.outbox.lane = Lane::Idle;
            client.reported_calls = self.calls.clone();
        }
        if mutant(Mutant::EventTwice)
            && let Lane::InFlight(flight) = &client.outbox.lane
        {
            client.outbox.waiting.push_front(flight.outgoing.clone());
        }
    }
}
