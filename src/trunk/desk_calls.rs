//! Binds a call of the trunk to the call that rings for it at a desk phone. An answer in Lync then names that call's key.
//!
//! SIP does not carry the PBX's id of a call. So each step of an unanswered call looks for the calls that ring at the
//! called phone from the same caller. The last such step is the answer, before the PBX receives it and stops the ringing.
//! If all steps together have found more than one call, none is bound. The journals are replicated, so the phone's
//! monitor may be at the other node. After a takeover, the new owner binds the call again.

use lyncpin_core::call_records::call_journal::PhoneCall;
use lyncpin_core::numbers::device::is_same_number;

use super::Trunk;
use super::machine::AnsweredInLync;

/// The desk phones' calls that have rung together with one call of the trunk.
#[derive(Default)]
pub(super) struct DeskCalls {
    /// One for each INVITE from or to a phone system that has matched a call.
    bindings: Vec<Binding>,
}

/// The parties of an INVITE, and the journal's entry that has rung with them.
struct Binding {
    parties: AnsweredInLync,
    entry: PhoneCall,
    /// Another entry has matched too.
    is_ambiguous: bool,
}

impl DeskCalls {
    pub fn bind(&mut self, trunk: &Trunk, parties: &AnsweredInLync) {
        for entry in ringing_entries(trunk, parties) {
            if let Some(binding) = self.bindings.iter_mut().find(|binding| binding.parties == *parties) {
                binding.is_ambiguous |= binding.entry.id != entry.id;
                // A transfer may have changed the key.
                binding.entry = entry;
            } else {
                self.bindings.push(Binding { parties: parties.clone(), entry, is_ambiguous: false });
            }
        }
    }

    /// Reports the answer to the journal of the bound call, if there is one.
    pub fn answer(&mut self, trunk: &Trunk, parties: &AnsweredInLync) {
        self.bind(trunk, parties);
        for binding in &self.bindings {
            if binding.parties == *parties && !binding.is_ambiguous {
                trunk.node.call_feed.answer_in_lync(&binding.entry);
            }
        }
    }
}

/// The entries that ring now with these parties. A withheld number matches only a withheld one.
fn ringing_entries(trunk: &Trunk, parties: &AnsweredInLync) -> Vec<PhoneCall> {
    let mut entries = Vec::new();
    let config = &trunk.options.config;
    if config.same_call_ms == 0 {
        return entries;
    }
    let link = config.peer(&parties.peer).and_then(|peer| peer.link.as_deref()).unwrap_or(&parties.peer);
    let session_config = trunk.node.session_config.load_full();
    let numbers = session_config.numbers(link);
    let Some(device) = session_config.user_index.device_of_number(&parties.called, numbers.system) else {
        return entries;
    };
    let line = numbers.shown(device);
    let caller = if parties.caller.is_empty() { String::new() } else { numbers.shown(&parties.caller) };
    let feed = &trunk.node.call_feed;
    for user in session_config.user_index.entries_of_device(device, numbers.system) {
        for entry in feed.open_of(user.sip) {
            let is_at_phone = entry.line == line || entry.line == user.line;
            if is_at_phone && is_same_number(&entry.number, &caller) && feed.is_ringing(&entry) {
                entries.push(entry);
            }
        }
    }
    entries
}
