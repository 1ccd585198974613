//! The contact centres' reports, and the list of users that assigns them to people.

use std::collections::BTreeSet;
use std::sync::Arc;

use tracing::warn;

use super::Worker;
use crate::cti::centre::{CentreAsk, CentreReport, Phone};
use crate::presence::machine::sync::Input;
use crate::presence::person::address_of;

impl Worker<'_> {
    pub(super) fn centre_reported(&mut self, phone: Phone, news: CentreReport) {
        let Some(sip) = self.phones.get(&phone).cloned() else {
            let unlisted = &mut self.notices.unlisted;
            match news {
                CentreReport::Shown { device, account, .. } if unlisted.insert(device.clone()) => {
                    warn!(%device, user = %account.user, "no presence for this account: its phone is not in the list of users");
                }
                CentreReport::Gone { device } => drop(unlisted.remove(&device)),
                _ => {}
            }
            return;
        };
        let Some(address) = address_of(&sip) else { return };
        if matches!(news, CentreReport::Shown { .. }) {
            self.enter(&address, sip);
        }
        let Some(member) = self.people.get_mut(&address) else { return };
        // A person with two phones has two accounts. The first one counts.
        if member.centre.as_ref().is_some_and(|(existing, ..)| *existing != phone) {
            return;
        }
        match news {
            CentreReport::Shown { account, status, .. } => member.centre = Some((phone, account, status)),
            CentreReport::Gone { .. } => return member.dismiss(),
            CentreReport::NotSet { status, why: cause, .. } => {
                warn!(user = %address, status, reason = %cause, "the contact centre does not accept the status");
                member.take(Input::NotSet { status });
            }
        }
        self.refresh(&address);
    }

    /// Finds the statuses of the rules file that no contact centre has. The built-in rules name some that a site may lack.
    pub(super) fn check_statuses(&mut self) {
        let Some(existing) =
            self.setup.board.statuses(self.setup.centres.len()).filter(|_| self.setup.rules.path().is_some())
        else {
            return;
        };
        let unknown: BTreeSet<Arc<str>> = self.rules.statuses_beyond(&existing).map(Arc::from).collect();
        for status in unknown.difference(&self.notices.unknown_statuses) {
            warn!(%status, "the rules of presence name a status that the contact centre does not have");
        }
        self.notices.unknown_statuses = unknown;
    }

    /// The list of users has changed, or is read for the first time.
    pub(super) fn read_user_list(&mut self) {
        self.directory = (self.setup.directory)();
        self.phones.clear();
        if self.setup.centres.is_empty() {
            return;
        }
        for entry in self.directory.iter() {
            let system: Option<Arc<str>> = entry.system.map(Arc::from);
            if self.setup.centres.contains(&system) {
                self.phones.entry((system, entry.device.into())).or_insert_with(|| entry.sip.into());
            }
        }
        self.notices.unlisted.retain(|device| {
            !self.setup.centres.iter().any(|system| self.phones.contains_key(&(system.clone(), device.clone())))
        });
        let (phones, mut changed) = (&self.phones, Vec::new());
        for (address, member) in &mut self.people {
            let is_theirs = |phone: &Phone| phones.get(phone).and_then(|sip| address_of(sip)).as_ref() == Some(address);
            if member.centre.as_ref().is_some_and(|(phone, ..)| !is_theirs(phone)) {
                member.centre = None;
                changed.push(address.clone());
            }
        }
        changed.iter().for_each(|address| self.refresh(address));
        for system in &self.setup.centres {
            (self.setup.ask_centre)(system, CentreAsk::Follow);
        }
    }
}
