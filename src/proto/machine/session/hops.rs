//! Where to send a message to the client if its dialog has no open flow.

use super::Session;
use crate::machine::effect::NextHop;
use crate::machine::rules::SessionConfig;
use crate::sip::dialog::default_port;
use crate::sip::{Message, Uri, Via};

impl Session {
    /// A response goes to the sender of its request, which the Via names (RFC 3261 §18.2.2), or else along the
    /// dialog's route.
    pub fn hops_of_answer(&self, config: &SessionConfig, answer: &Message) -> Vec<NextHop> {
        let route = self.dialog.next_hop(true, config.via_transport == "TLS");
        let sender = answer.headers.top_via().ok().and_then(|via| sender(&via));
        let mut hops: Vec<NextHop> = sender.into_iter().collect();
        if !route.host.is_empty() && !hops.contains(&route) {
            hops.push(route);
        }
        hops
    }
}

fn sender(via: &Via) -> Option<NextHop> {
    let sent_by = Uri::parse(&format!("sip:{}", via.sent_by)).ok()?;
    let secure = via.transport.eq_ignore_ascii_case("TLS");
    let host = via.param("received").map_or(sent_by.host, str::to_owned);
    Some(NextHop { host, port: sent_by.port.unwrap_or(default_port(secure)), secure })
}
