//! Two nodes and a witness as real processes over one simulated PBX, behind any proxy.

use std::net::SocketAddr;
use std::ops::Deref;

use lyncpin::client::{FrontEnd, RccUser, UserOptions};
use lyncpin::lab::accounts::account;
use lyncpin::lab::pair::{Addresses, Settings, WITNESS};
use lyncpin::lab::pbx::Request;
use lyncpin::lab::ports;

use crate::support::lines::Cables;
use crate::support::voters::{FIRST, Phones, Voters, device};
pub use crate::support::voters::{PATIENCE, print_tail, run};

pub fn free_address() -> SocketAddr {
    ports::free_address().unwrap()
}

/// Settings in the nodes' files that differ between layouts.
pub struct NodeOptions<'a> {
    /// `tcp` or `mtls`.
    pub scheme: &'static str,
    /// Lines of `[sip]`.
    pub sip: String,
    /// Sections after all others.
    pub sections: String,
    /// Additional text in the file of each voter, including the witness.
    pub voter: Option<Box<dyn Fn(u32) -> String + 'a>>,
}

pub struct Pair {
    voters: Voters,
    pub phones: Phones,
}

impl Deref for Pair {
    type Target = Voters;

    fn deref(&self) -> &Voters {
        &self.voters
    }
}

impl Pair {
    pub async fn start(users: usize, options: &NodeOptions<'_>) -> Self {
        Self::start_at(Addresses::free().unwrap(), "default", users, options).await
    }

    /// The connections between the voters pass through the test, which can cut them.
    pub async fn start_with_cables(users: usize, options: &NodeOptions<'_>) -> (Self, Cables) {
        let mut addresses = Addresses::free().unwrap();
        let cables = Cables::between(&mut addresses).await;
        (Self::start_at(addresses, "wan", users, options).await, cables)
    }

    async fn start_at(addresses: Addresses, pace: &str, users: usize, options: &NodeOptions<'_>) -> Self {
        let phones = Phones::start(users).await;
        let links = phones.links();
        let NodeOptions { scheme, sip, sections, voter } = options;
        let settings = Settings {
            // Both proxies check the nodes at least once a second. Kamailio keeps its connections, so a node that is
            // stopped waits for all of this time.
            node: "stop_linger_s = 2".into(),
            cluster: format!("without_quorum = \"serve_alone\"\npace = \"{pace}\""),
            scheme,
            sip: format!("fqdn = \"rccgw.contoso.com\"\n{sip}"),
            sections: Box::new(|id| {
                let own = if id == WITNESS { String::new() } else { format!("{sections}\n{links}") };
                own + &voter.as_ref().map(|of| of(id)).unwrap_or_default()
            }),
            ..Settings::default()
        };
        let voters = Voters::start(&Voters::users_csv(users), addresses, &settings);
        Self { voters, phones }
    }

    /// Users distributed over these front ends. `server`: their line server URI.
    pub fn users(&self, count: usize, front_ends: &[FrontEnd], server: &str) -> Vec<RccUser> {
        let options = |n| UserOptions { server: server.to_owned(), ..account(FIRST + n) };
        (0..count).map(|n| front_ends[n % front_ends.len()].user(options(n))).collect()
    }

    /// An outside call rings at a user's phone.
    pub async fn ring(&self, user: usize) {
        let reply = self.phones.ask(Request::Ring { device: device(user), from: Some("+14165550199".into()) }).await;
        assert!(reply.is_ok(), "{reply:?}");
    }
}
