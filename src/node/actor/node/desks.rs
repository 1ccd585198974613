//! The callers who wait, are parked or ring at each server of a phone system. Such a caller belongs to the server that
//! has the call, whichever server a person's own phone uses.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::call_records::whole_call::{CallChange, FrontDesk};
use lyncpin_core::failover::server_choice::{Presence, Topology};
use lyncpin_core::numbers::device::is_same_device;
use lyncpin_core::people::user_index::Appearance;
use parking_lot::Mutex;

use super::links::LinkEntry;
use super::{Node, phone_links};

/// One server's callers, as one phone sees them.
pub struct Desk<'a> {
    pub link: &'a LinkEntry,
    pub callers: Arc<FrontDesk>,
    /// What this server reports about that phone.
    pub phone: Presence,
    /// That phone uses this server now.
    pub is_own: bool,
}

/// Whether a phone system has several servers, each with callers of its own.
pub fn are_separate(node: &Node, system: Option<&str>) -> bool {
    node.links.system(system).is_some_and(|links| links.has_choice() && links.topology() == Topology::Separate)
}

/// The servers of a phone's system that answer, in configured order. The servers of a cluster share their callers, so
/// only the phone's own one is returned.
pub fn of_phone<'a>(node: &'a Node, phone: &Appearance) -> Vec<Desk<'a>> {
    let system = phone.system.as_deref();
    let device = node.session_config.load().device_id(phone);
    let Some(links) = node.links.system(system) else { return Vec::new() };
    let Some(own) = phone_links::link_of_device(node, system, &device) else { return Vec::new() };
    let are_separate = are_separate(node, system);
    let mut desks = Vec::new();
    for link in &links.links {
        let is_own = link.position == own.position;
        if link.has_current_callers() && (is_own || are_separate) {
            let phone = links.presence_at(&device, link.position);
            desks.push(Desk { link, callers: link.front_desk.load_full(), phone, is_own });
        }
    }
    desks
}

/// Whether a queue at this link's server can ring the device.
pub fn can_ring(node: &Node, link: &LinkEntry, device: &str) -> bool {
    let system = link.system.as_deref();
    node.links.system_of(link).presence_at(device, link.position) >= Presence::Served
        || phone_links::link_of_device(node, system, device).is_some_and(|own| own.position == link.position)
}

/// The calls that ring at the phones of one server, by the id of each phone's part. A part is removed when it ends.
#[derive(Default)]
pub struct RingingCalls(Mutex<BTreeMap<String, Ringing>>);

struct Ringing {
    device: String,
    call: String,
}

impl RingingCalls {
    /// The server's ids of the calls that ring at this device.
    pub fn at(&self, device: &str) -> Vec<String> {
        let all = self.0.lock();
        all.values().filter(|one| is_same_device(&one.device, device)).map(|one| one.call.clone()).collect()
    }

    pub fn devices(&self) -> Vec<String> {
        self.0.lock().values().map(|one| one.device.clone()).collect()
    }

    pub(crate) fn follow(&self, change: &CallChange) {
        let mut all = self.0.lock();
        for part in &change.parts {
            if !part.is_outgoing && part.answered_at.is_none() && part.end.is_none() {
                all.insert(part.id.clone(), Ringing { device: part.device.clone(), call: change.call.id.clone() });
            } else {
                all.remove(&part.id);
            }
        }
    }
}

/// The link has a new connection, which reports its callers again. The queues keep their members until then.
pub(crate) fn forget_callers(node: &Node, link: &LinkEntry) {
    link.ringing.0.lock().clear();
    let mut desk = FrontDesk::clone(&link.front_desk.load());
    desk.parked.clear();
    for queue in &mut desk.queues {
        queue.callers.clear();
    }
    show(node, link, desk);
}

pub(crate) fn show(node: &Node, link: &LinkEntry, desk: FrontDesk) {
    link.front_desk.store(Arc::new(desk));
    node.links.desk_changes.send_replace(());
}
