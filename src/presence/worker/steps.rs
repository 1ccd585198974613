//! One person's step: decide, store, act. A panic or a lost commit in it concerns only that person.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use tracing::{error, warn};

use super::Worker;
use crate::cti::centre::CentreAsk;
use crate::presence::machine::sync::{Context, Effect, Input};
use crate::presence::person::{Step, remove, store};
use crate::presence::pool_entry::PoolRole;
use crate::store::CommitRefused;

/// Consecutive commits of one person that may fail before the worker restarts.
const FAILED_COMMITS_MAX: u32 = 3;

impl Worker<'_> {
    /// Lets the machine decide on what has happened, and stores the result.
    pub(super) fn advance(&mut self, address: &Arc<str>) {
        let Some(member) = self.people.get_mut(address).filter(|member| member.step.is_none()) else { return };
        let is_changed = member.memory.is_some() || !member.inputs.is_empty();
        if !is_changed || member.waits() || member.is_stopped() || !self.rules.apply_to(&member.who) {
            return;
        }
        let context = Context { rules: &self.rules, person: &member.who, now: self.setup.clock.now() };
        // The machine changes a copy, so a panic leaves the record as it is stored.
        let mut record = member.record.clone();
        let decided = catch_unwind(AssertUnwindSafe(|| {
            #[cfg(test)]
            crate::presence::machine::crash::if_planted("sync", address);
            let inputs = member.inputs.iter().cloned();
            let mut effects: Vec<Effect> = inputs.flat_map(|input| record.sync.step(input, &context)).collect();
            effects.retain(|effect| !record.sync.is_obsolete(effect));
            (effects, record.sync.endpoint(&context))
        }));
        let Ok((effects, states)) = decided else { return self.crashed(address) };
        let inputs = std::mem::take(&mut member.inputs);
        if let Some(memory) = member.memory.take() {
            record.memory = memory;
        }
        let before = std::mem::replace(&mut member.record, record);
        if effects.is_empty()
            && member.version > 0
            && member.record == before
            && member.states.as_ref() == Some(&states)
        {
            return;
        }
        // After a crash, a change of ours that the record lacks would count as the person's. A publication without its
        // confirmation would be repeated over their later choice.
        let must_be_saved = !effects.is_empty() || inputs.iter().any(|input| matches!(input, Input::Published(_)));
        member.step = Some(Step { before, inputs, effects, states });
        let writing = store(self.setup, address.clone(), (member.version, member.is_owner), member.record.clone());
        let (address, setup) = (address.clone(), self.setup);
        self.storing.push(Box::pin(async move {
            let result = writing.await;
            if must_be_saved {
                // Err: the store is closed, which the worker's watch shows too.
                let _ = setup.records.store().save().await;
            }
            (address, result)
        }));
    }

    /// The person restarts from their record at the next tick. This spends nothing of the node's restart budget.
    pub(super) fn crashed(&mut self, address: &Arc<str>) {
        let Some(member) = self.people.get_mut(address) else { return };
        member.restart();
        if member.is_stopped() {
            error!(user = %address, "this person's presence is stopped after repeated crashes: report this as a bug");
        } else {
            warn!(user = %address, "this person's presence has crashed and restarts from its record");
        }
    }

    /// Err: the worker must restart, because another node writes these records or none can be written.
    pub(super) fn committed(
        &mut self,
        address: &Arc<str>,
        result: Result<u64, CommitRefused>,
    ) -> Result<(), CommitRefused> {
        match (result, self.people.get_mut(address)) {
            (Ok(version), _) => self.stored(address, version),
            (Err(CommitRefused::Failed(cause)), Some(member)) if member.failed_commits < FAILED_COMMITS_MAX => {
                warn!(user = %address, reason = %cause, "this person's change was not stored and is repeated");
                member.undo_step();
            }
            (Err(cause), _) => return Err(cause),
        }
        Ok(())
    }

    /// The record is written: its effects may be carried out.
    fn stored(&mut self, address: &Arc<str>, version: u64) {
        let at = self.pool_of(address);
        let Some(member) = self.people.get_mut(address).filter(|_| version > 0) else { return };
        let Some(Step { inputs, effects, states, .. }) = member.step.take() else { return };
        // If the contact centre has reported since, the next step decides whether a status is still to be repeated.
        let is_outdated_repeat = inputs.iter().all(|input| matches!(input, Input::Tick | Input::Resume))
            && member.inputs.iter().any(|input| matches!(input, Input::Centre(_)));
        (member.version, member.is_owner, member.failed_commits) = (version, true, 0);
        let (sip, phone) = (member.record.sip.clone(), member.centre.as_ref().map(|(phone, ..)| phone.clone()));
        let entry = at.map(|at| &mut self.pool_entries[at]);
        let mut entry = entry.filter(|entry| entry.role_of(&sip) == Some(PoolRole::Followed));
        let before = member.states.replace(states.clone());
        if let Some(entry) = entry.as_mut().filter(|_| before.as_ref() != Some(&states)) {
            if before.and_then(|before| before.call) != states.call {
                (self.setup.count)("to_lync");
            }
            entry.publish_states(&sip, states);
        }
        for effect in effects {
            match (effect, &mut entry) {
                (Effect::Publish(presence), Some(entry)) => {
                    (self.setup.count)("to_lync");
                    entry.publish(&sip, presence);
                }
                // Our choice was deleted when the person's registration ended.
                (Effect::Publish(presence), None) if presence.availability == 0 => member.take(Input::NotPublished),
                (Effect::Publish(_), None) => {}
                (Effect::SetStatus(_), _) if is_outdated_repeat => {}
                (Effect::SetStatus(status), _) => {
                    // Without a phone, the status is set when the contact centre reports the person again.
                    let Some((system, device)) = phone.clone() else { continue };
                    (self.setup.count)("to_centre");
                    (self.setup.ask_centre)(&system, CentreAsk::SetStatus { device, status });
                }
                (Effect::NeverSet(status), _) => {
                    warn!(user = %address, status, "the contact centre does not show this status yet");
                }
            }
        }
        self.advance(address);
    }

    /// The person is in no source any more.
    pub(super) fn leave(&mut self, address: &Arc<str>) {
        // While the record is being written, the person stays until the next time.
        if self.people.get(address).is_none_or(|member| member.step.is_some()) {
            return;
        }
        let (Some(member), at) = (self.people.remove(address), self.pool_of(address)) else { return };
        if let Some(at) = at {
            self.pool_entries[at].remove(&member.record.sip);
        }
        self.homes.forget(address);
        if member.version > 0 {
            let (removing, address) =
                (remove(self.setup, address.clone(), (member.version, member.is_owner)), address.clone());
            // Version 0: there is no record any more.
            self.storing.push(Box::pin(async move { (address, removing.await.map(|_| 0)) }));
        }
    }
}
