//! A peer whose name has several addresses. If one server fails, the next one gets the call (RFC 3263 §4.3).

use std::net::IpAddr;

use lyncpin_proto::sip::Message;

use super::Call;
use super::step::Step;

/// Servers that one call tries, beside the usual one of each peer.
const SERVERS_MAX: usize = 8;

impl Call {
    /// The address that the peer's name stands for in this request's dialog. `None`: the usual one.
    pub(crate) fn server_of(&self, request: &Message) -> Option<IpAddr> {
        let mut servers = self.servers.iter();
        servers.find(|(call_id, _)| request.headers.call_id() == Ok(call_id.as_str())).map(|(_, server)| *server)
    }
}

impl Step<'_> {
    /// A server of the peer that has not had this call. A dialog that is to be replaced exists at one server only.
    pub fn next_server(&self, peer: &str) -> Option<IpAddr> {
        let tried = &self.call.servers;
        if self.call.setup.as_ref()?.exact.is_some() || tried.len() >= SERVERS_MAX {
            return None;
        }
        self.at.peers.other_servers(peer).iter().copied().find(|server| tried.iter().all(|(_, other)| other != server))
    }

    /// A server of this peer has failed. Calls the next one, or else the next peer.
    pub fn try_next_server(&mut self, peer: &str) {
        let Some(server) = self.next_server(peer) else { return self.try_next(503) };
        let Some(invite) = self.invite(peer) else { return self.try_next(503) };
        self.call.servers.push((invite.headers.call_id().unwrap_or_default().to_owned(), server));
        self.call_peer(peer, invite);
    }
}
