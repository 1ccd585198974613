//! Keeps each session at the server that has its phone, if its phone system has several.
//!
//! A node learns about a phone from a server only by a monitor. So a phone that another server may have gets a *trial*:
//! all links follow it, and report what they find to [`PhoneLinks`]. A trial costs no request once its monitors run. The
//! session moves when another server is better, and finds its monitor ready there.

use std::sync::Arc;

use lyncpin_protocol::id::SessionId;
use tokio::time::{Instant, sleep, timeout_at};

use super::lost_link::{AT_ONCE, SHORT_PAUSE};
use super::standby::RENEWAL;
use crate::actor::messages::{Follow, Phone, Purpose, SessionNotice, TRIAL};
use crate::actor::node::Node;
use crate::actor::node::links::LinkEntry;
use crate::actor::node::phone_links::{PhoneLinks, Review};

/// Runs until it is dropped. Each link calls it, and the first link of a phone system works for all of them.
pub(crate) async fn run(node: &Node, link: &LinkEntry) -> ! {
    let system = node.links.system_of(link);
    if !system.has_choice() || system.links[0].position != link.position {
        std::future::pending::<!>().await;
    }
    let mut renew_at = Instant::now() + RENEWAL;
    loop {
        if Instant::now() >= renew_at {
            renew_at = Instant::now() + RENEWAL;
            try_at_all_links(system, &system.review_all());
        }

        let Review { misplaced, trials } = system.review_changed(AT_ONCE);
        try_at_all_links(system, &trials);
        for user in &misplaced {
            if let Some(session) = node.routes.session(&user.session) {
                session.notify(SessionNotice::LeaveLink { link: node.links.at(user.link).name.as_str().into() });
            }
        }

        if misplaced.len() >= AT_ONCE {
            sleep(SHORT_PAUSE).await;
        } else {
            let _ = timeout_at(renew_at, system.has_changed.notified()).await;
        }
    }
}

fn try_at_all_links(system: &PhoneLinks, devices: &[Arc<str>]) {
    if devices.is_empty() {
        return;
    }
    let session = SessionId::new(TRIAL);
    for link in &system.links {
        let Some(table) = link.table() else { continue };
        let phone = |device: &Arc<str>| Phone {
            session: session.clone(),
            link: link.position,
            hash: 0,
            device: device.clone(),
            call: None,
            is_declined: false,
        };
        let phones = devices.iter().map(phone).collect();
        // Err: the link's mailbox is full. The next renewal tries again.
        let _ = table.follow.try_send(Follow { purpose: Purpose::Trial, phones, pending: None });
    }
}
