//! Scenarios for a pair behind any proxy: users sign in and talk, and nodes are killed, frozen and
//! restarted one at a time.

use lyncpin_lab::client::{FrontEnd, UserOptions};
use lyncpin_lab::pbx::Request;
use tokio::net::TcpStream;

use super::checks::Users;
use crate::support::pair::{self, Beside, Pair, account, device};
use crate::support::programs::{Program, require};
use crate::support::wait::{until, until_async};

/// The settings of nodes behind any proxy. `sip`: more keys of `[sip]`.
pub fn behind_proxy(scheme: &'static str, sip: &str) -> Beside {
    Beside {
        cluster: "without_quorum = \"serve_alone\"".into(),
        sip: format!("fqdn = \"rccgw.contoso.com\"\n{sip}"),
        proxy_scheme: Some(scheme),
        ..Beside::default()
    }
}

pub async fn start_pair(users: usize, nodes: Beside) -> Pair {
    Pair::start_beside("default", users, false, None, nodes).await
}

/// Signs users in, distributed over these front ends.
pub async fn sign_in(count: usize, front_ends: &[FrontEnd]) -> Users {
    let options = |n| UserOptions { server: "sip:rccgw@rccgw.contoso.com".into(), ..account(n) };
    Users::sign_in((0..count).map(|n| front_ends[n % front_ends.len()].user(options(n))).collect()).await
}

/// A program in front of the pair.
pub trait Proxy: Sized {
    const PROGRAM: Program;
    const USERS: usize;
    /// Users with a lower number talk to each other.
    const TALKING: usize;

    /// Shared by the proxy and the nodes: certificates.
    type Lab;

    fn lab() -> Self::Lab;

    /// The nodes' settings for this proxy.
    fn nodes(lab: &Self::Lab) -> Beside;

    /// Starts the proxy, and waits until its health checks find both nodes up.
    async fn start(pair: &Pair, lab: Self::Lab) -> Self;

    /// The front ends that its scenarios need.
    async fn front_ends(&self) -> Vec<FrontEnd>;

    /// Front ends that send every request through the proxy.
    async fn proxied_front_ends(&self) -> Vec<FrontEnd> {
        self.front_ends().await
    }

    /// Whether its health check finds a node up.
    fn is_up(&self, id: u32) -> bool;

    async fn until_up(&self, id: u32) {
        until("the proxy finds the node well", || self.is_up(id)).await;
    }
}

/// A pair behind its proxy, with signed-in users who talk.
pub struct Site<P> {
    pub pair: Pair,
    pub proxy: P,
    pub front_ends: Vec<FrontEnd>,
    pub users: Users,
}

/// Runs a scenario behind `P`.
pub fn behind<P: Proxy>(scenario: impl AsyncFnOnce(&Site<P>)) {
    require(P::PROGRAM);
    pair::run(async {
        let lab = P::lab();
        let pair = start_pair(P::USERS, P::nodes(&lab)).await;
        let proxy = P::start(&pair, lab).await;
        let front_ends = proxy.front_ends().await;
        scenario(&Site::begin(pair, proxy, front_ends).await).await;
    });
}

impl<P: Proxy> Site<P> {
    pub async fn begin(pair: Pair, proxy: P, front_ends: Vec<FrontEnd>) -> Self {
        let users = sign_in(P::USERS, &front_ends).await;
        users.talk(P::TALKING).await;
        Self { pair, proxy, front_ends, users }
    }

    /// An outside call rings at a user's phone.
    pub async fn ring(&self, user: usize) {
        let reply =
            self.pair.pbx_request(Request::Ring { device: device(user), from: Some("+14165550199".into()) }).await;
        assert!(reply.is_ok(), "{reply:?}");
    }

    /// Kills a node, lets a new call ring meanwhile, and starts the node again. `round`: the talking user that acts.
    pub async fn kill(&self, round: usize, victim: u32) {
        self.pair.kill(victim);
        self.ring(P::TALKING + round).await;
        self.users.outlast_the_election().await;
        self.users.all_go_on(&self.pair).await;
        self.users.hold_and_retrieve(round).await;
        self.start(victim).await;
        self.users.all_go_on(&self.pair).await;
    }

    /// Starts a node and waits until it serves. The proxy's status is not enough: it may not have noticed
    /// that the node was down.
    async fn start(&self, id: u32) {
        self.pair.spawn(id);
        until_async("the node listens", async || TcpStream::connect(self.pair.sip_address(id)).await.is_ok()).await;
        self.proxy.until_up(id).await;
    }

    /// Freezes a node. Its users continue at the other one. Only the proxy's own check detects the frozen node.
    pub async fn freeze(&self, id: u32) {
        self.pair.signal(id, "STOP");
        self.users.all_go_on(&self.pair).await;
    }

    /// Unfreezes a node. It was fenced, so it restarts with a new incarnation.
    pub async fn thaw(&self, id: u32) {
        self.users.hold_and_retrieve(0).await;
        let starts = self.pair.starts(id);
        self.pair.signal(id, "CONT");
        until("the fenced node is restarted", || self.pair.starts(id) > starts).await;
        self.proxy.until_up(id).await;
        self.users.all_go_on(&self.pair).await;
    }

    /// Stops a node as for an upgrade, and starts it.
    pub async fn restart(&self, round: usize, id: u32) {
        self.pair.end(id).await;
        self.users.hold_and_retrieve(round).await;
        self.start(id).await;
        self.users.all_go_on(&self.pair).await;
    }

    /// `lyncpin ctl drain` and `undrain`: the proxy stops sending requests to the node, then resumes.
    pub async fn drain(&self, round: usize, id: u32) {
        self.pair.execute(id, "drain").await;
        until("the proxy finds the node sick", || !self.proxy.is_up(id)).await;
        self.users.hold_and_retrieve(round).await;
        self.users.all_go_on(&self.pair).await;
        self.pair.execute(id, "undrain").await;
        self.proxy.until_up(id).await;
        self.users.all_go_on(&self.pair).await;
    }

    /// Stops nodes in order, or kills them with `kill -9`, while the users without a long call place
    /// one call after the other.
    pub async fn lose_nodes_while_users_call(&self) {
        let calling = self.users.keep_calling(P::TALKING);
        for (id, is_gentle) in [(1, true), (2, false), (1, false), (2, true)] {
            let before = calling.placed();
            until("calls are placed", || calling.placed() > before + 20).await;
            match is_gentle {
                true => self.pair.end(id).await,
                false => self.pair.kill(id),
            }
            self.start(id).await;
        }
        calling.stop(&self.pair).await;
        self.users.all_go_on(&self.pair).await;
    }
}
