//! Compares the monitors that the PBX really has with the count that each node reports (I32).

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use lyncpin_core::session::Session;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::record;
use lyncpin_protocol::id::SessionId;
use tokio::time::sleep;

use super::plan::DATA;
use super::run::World;
use super::users::{Machines, device};
use crate::history::EntryKind;

const LOOK_INTERVAL: Duration = Duration::from_millis(100);

/// Each session that has run at any node, with the Call-ID of its dialog. So a session counts for its new owner before it
/// runs there.
type Dialogs = BTreeMap<SessionId, String>;

impl World {
    /// Ends with the run. It draws no random number, so it changes no seed's run.
    pub(super) async fn look_at_monitors(self: Rc<Self>) {
        let mut dialogs = Dialogs::new();
        loop {
            sleep(LOOK_INTERVAL).await;
            for machine in DATA {
                let mut users = Vec::new();
                let mut reported = 0;
                // A node that is not ready, or whose link is down, reports that instead.
                if let Some(node) = self.gateways.node(machine)
                    && self.is_healthy(machine)
                    && node.links.iter().all(|link| link.is_up())
                {
                    add_dialogs(&node, &mut dialogs);
                    users = self.unmonitored(machine, &node, &dialogs);
                    reported = node.links.unmonitored_phones() + node.refused_phones.all().len();
                }
                self.notes.add(EntryKind::Unmonitored { node: machine as u32, users, reported });
            }
        }
    }

    /// The phones of this node's signed-in users for which the PBX sends it no events.
    fn unmonitored(&self, machine: u64, node: &Node, dialogs: &Dialogs) -> Vec<String> {
        let mut owned = BTreeSet::new();
        let mut offered = BTreeSet::new();
        for (session, call_id) in dialogs {
            if node.records.owner_of(&record::key(session)) == Some(node.records.incarnation()) {
                owned.insert(call_id.as_str());
            }
            if node.routes.is_served(session) && node.routes.session(session).is_none() {
                offered.insert(call_id.as_str());
            }
        }
        let monitored = self.pbx.monitored_by(machine);
        let mut phones = Vec::new();
        for person in &self.people {
            let phone = device(person.number);
            let is_served_here = person.client.is_signed_in() && owned.contains(&*person.client.call_id());
            // A session that has stopped for a switchover relies on the successor's monitor, which keeps its calls.
            let is_prepared = offered.contains(&*person.client.call_id())
                && DATA.into_iter().any(|any| self.pbx.monitored_by(any).contains(phone.as_str()));
            if is_served_here && !is_prepared && !monitored.contains(phone.as_str()) {
                phones.push(phone);
            }
        }
        phones
    }
}

fn add_dialogs(node: &Node, dialogs: &mut Dialogs) {
    for session in node.routes.ids() {
        if !session.is_watch()
            && !dialogs.contains_key(&session)
            && let Ok(Some(record)) = node.records.load::<Session>(&record::key(&session))
            && let Some(client) = record.value.client
        {
            dialogs.insert(session, client.dialog.call_id);
        }
    }
}
