//! The processes of a pair, the PBX, and the users' connections.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::ops::Deref;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::time::Duration;

use lyncpin_lab::accounts;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser, Spread, UserOptions};
use lyncpin_lab::pair::{Addresses, Settings, WITNESS, config_of};
use lyncpin_lab::pbx::{Entry, Reply, Request};
use lyncpin_node::trace::{Line, LineKind};
use tempfile::TempDir;
use tokio::net::{TcpListener, TcpStream};

use super::http;
use super::lines::Cables;
use super::node::write_certificates;
use super::users::all_sign_in;
use super::voters::{FIRST, PROGRAM, Phones, Voters};
pub use super::voters::{PATIENCE, device, run};
pub use super::wait::until;
use super::wait::{WAIT, WAIT_FOR_CTL, accept_if};

/// See [`Pair::start_with`].
pub type OtherSystem<'a> = (&'a dyn Fn(u32) -> String, &'a dyn Fn(usize) -> String);

/// Phone systems and users in addition to those of most tests, or another build.
#[derive(Default)]
pub struct Beside {
    /// `None`: the build under test.
    pub program: Option<PathBuf>,
    /// More `[[cti]]` tables for each node.
    pub links: BTreeMap<u32, String>,
    /// The simulated links have no standby monitors, so each request to the PBX is that of a session's owner.
    pub has_no_standby: bool,
    /// More rows of the users file: `sip,line,device,system`.
    pub users: String,
    /// TLS between the voters.
    pub has_tls: bool,
    /// More keys of `[cluster]`.
    pub cluster: String,
    pub has_no_witness: bool,
    /// By default there are no keep-alives.
    pub keepalive_s: u32,
    /// More keys of `[sip]`.
    pub sip: String,
    /// `tcp` or `mtls`, if only a proxy can reach the nodes. The start then does not wait until they serve.
    pub proxy_scheme: Option<&'static str>,
}

pub struct Pair {
    voters: Voters,
    _certificates: Option<TempDir>,
    pub phones: Phones,
    cables: Option<Cables>,
    pub sip: BTreeMap<u32, SocketAddr>,
    /// The nodes that accept connections from the balancer, as bits.
    open: Rc<Cell<u32>>,
    front_ends: Vec<FrontEnd>,
}

impl Deref for Pair {
    type Target = Voters;

    fn deref(&self) -> &Voters {
        &self.voters
    }
}

/// The `n`-th user.
pub fn account(n: usize) -> UserOptions {
    accounts::account(FIRST + n)
}

impl Pair {
    pub async fn start(users: usize) -> Self {
        Self::start_at("wan", users, false).await
    }

    /// See [`Beside::has_no_standby`].
    pub async fn without_standby(users: usize) -> Self {
        Self::start_beside("wan", users, false, None, Beside { has_no_standby: true, ..Beside::default() }).await
    }

    /// A pair whose users have signed in. See [`Self::users`].
    pub async fn with_users(count: usize, front_ends: usize) -> (Self, Vec<RccUser>) {
        let mut pair = Self::start(count).await;
        let users = pair.users(count, front_ends).await;
        all_sign_in(&users).await;
        (pair, users)
    }

    /// `pace`: the timers of the voters. On a busy machine a node with the default loses its lease now and then.
    /// `can_be_cut`: the connections between the voters pass through the test, which can cut them.
    pub async fn start_at(pace: &str, users: usize, can_be_cut: bool) -> Self {
        Self::start_with(pace, users, can_be_cut, None).await
    }

    /// `other`: a phone system instead of the simulated PBX, as the `[[cti]]` tables of each node, and the
    /// device of each number there.
    pub async fn start_with(pace: &str, users: usize, can_be_cut: bool, other: Option<OtherSystem<'_>>) -> Self {
        Self::start_beside(pace, users, can_be_cut, other, Beside::default()).await
    }

    pub async fn start_beside(
        pace: &str,
        users: usize,
        can_be_cut: bool,
        other: Option<OtherSystem<'_>>,
        beside: Beside,
    ) -> Self {
        let phones = Phones::start(users).await;
        let mut csv = "sip,line,device,system\n".to_owned();
        for n in 0..users {
            csv += &accounts::row(FIRST + n, &other.map_or_else(|| device(n), |(_, device)| device(FIRST + n)));
        }
        let mut addresses = Addresses::free().unwrap();
        let cables = match can_be_cut {
            true => Some(Cables::between(&mut addresses).await),
            false => None,
        };
        let simulated = if beside.has_no_standby { phones.links_without_standby() } else { phones.links() };
        let links = |id| other.map_or_else(|| simulated.clone(), |(cti, _)| cti(id));
        let certificates = beside.has_tls.then(voter_certificates);
        let tls = |id| match certificates.as_ref().map(|folder| folder.path().display()) {
            Some(at) => format!(
                "[cluster.tls]\ncert = \"{at}/node-{id}.pem\"\nkey = \"{at}/node-{id}.key\"\nca = \"{at}/voters-ca.pem\"\n"
            ),
            None => String::new(),
        };
        let settings = Settings {
            // A proxy checks the nodes at least once a second. Kamailio keeps its connections, so a node that is stopped
            // waits for all of this time.
            node: format!("stop_linger_s = {}", if beside.proxy_scheme.is_some() { 2 } else { 1 }),
            cluster: format!("pace = \"{pace}\"\n{}", beside.cluster),
            has_witness: !beside.has_no_witness,
            scheme: beside.proxy_scheme.unwrap_or("tcp"),
            sip: format!("keepalive_s = {}\n{}", beside.keepalive_s, beside.sip),
            sections: Box::new(|id| match id {
                WITNESS => tls(id),
                id => tls(id) + &links(id) + beside.links.get(&id).map_or("", String::as_str),
            }),
            ..Settings::default()
        };
        let program = beside.program.clone().unwrap_or(PROGRAM.into());
        let voters = Voters::start_build(&program, &(csv + &beside.users), addresses, &settings);
        drop(settings);
        let pair = Self {
            voters,
            _certificates: certificates,
            cables,
            sip: (1..).zip(addresses.sip).collect(),
            open: Rc::new(Cell::new(0b110)),
            front_ends: Vec::new(),
            phones,
        };
        if beside.proxy_scheme.is_none() {
            for id in 1..=2 {
                pair.until_it_serves(id).await;
            }
        }
        pair
    }

    /// Waits until the node answers OPTIONS with 200, which means that it may act.
    pub async fn until_it_serves(&self, id: u32) {
        WAIT.every_ms(10).until_async(format!("node {id} serves"), async || answers(self.sip[&id]).await).await;
    }

    /// Users of this number of front ends. Each front end has a connection to either node, as through a balancer.
    pub async fn users(&mut self, count: usize, front_ends: usize) -> Vec<RccUser> {
        self.users_who(count, front_ends, Spread::ByUser).await
    }

    pub async fn users_who(&mut self, count: usize, front_ends: usize, spread: Spread) -> Vec<RccUser> {
        for n in 0..front_ends {
            let options = FrontEndOptions {
                repeats_on_flow_loss: true,
                spread,
                ..FrontEndOptions::front_end(&format!("fe{n:02}.contoso.com"))
            };
            self.add_front_end(options).await;
        }
        (0..count).map(|n| self.front_ends[n % front_ends].user(account(n))).collect()
    }

    pub async fn add_front_end(&mut self, options: FrontEndOptions) -> FrontEnd {
        let front_end = FrontEnd::new(options);
        self.front_ends.push(front_end.clone());
        for id in [1, 2] {
            tokio::task::spawn_local(stay_connected(front_end.clone(), self.sip[&id], id, self.open.clone()));
        }
        until("it is connected", || front_end.flows().len() == 2).await;
        front_end
    }

    /// A front end with a single connection, to which the other node can connect after a takeover.
    pub async fn listening_front_end(&self) -> FrontEnd {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let front_end = FrontEnd::new(FrontEndOptions::listening(listener.local_addr().unwrap()));
        front_end.listen(listener);
        front_end.keep_connected(self.sip.values().map(ToString::to_string).collect(), 1);
        until("it is connected", || front_end.flows().len() == 1).await;
        front_end
    }

    /// One more user of the first front end.
    pub fn user(&self, options: UserOptions) -> RccUser {
        self.front_ends[0].user(options)
    }

    /// Runs `lyncpin ctl` at one node. Returns whether it succeeded, and its output.
    pub async fn ctl(&self, id: u32, description: &[&str]) -> (bool, serde_json::Value) {
        let mut command = self.ctl_command(id);
        command.arg("--json").args(description);
        let run = tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap();
        let output = serde_json::from_slice(&run.stdout).unwrap_or_else(|why| panic!("{why}: {run:?}"));
        (run.status.success(), output)
    }

    /// Waits until a voter's status is as wanted, and returns it. It has `node` and `cluster`, as that of `lyncpin ctl`.
    pub async fn until_status(&self, id: u32, is_wanted: impl Fn(&serde_json::Value) -> bool) -> serde_json::Value {
        let read = async |path| {
            let response = http::Request::get(self.admin_address(id), path).send_async().await;
            response.map(|response| response.status_and_json().1)
        };
        let probe = async || {
            let (node, cluster) = (read("/api/v1/node").await?, read("/api/v1/cluster").await?);
            anyhow::Ok(accept_if(serde_json::json!({ "node": node, "cluster": cluster }), &is_wanted)?)
        };
        WAIT.every_ms(20).at_most_s(120).until_async(format!("the status of voter {id} is as wanted"), probe).await
    }

    /// Repeats `lyncpin ctl` at one node until its output is as wanted, and returns that.
    pub async fn until_ctl(
        &self,
        id: u32,
        description: &[&str],
        is_wanted: impl Fn(&serde_json::Value) -> bool,
    ) -> serde_json::Value {
        let probe = async || {
            let (_, output) = self.ctl(id, description).await;
            if is_wanted(&output) { Ok(output) } else { Err(format!("{output:#}")) }
        };
        WAIT_FOR_CTL.until_async(format!("{description:?} at node {id} is as wanted"), probe).await
    }

    /// Starts a trace of a user at one node, and collects its lines until the SIP message with the summary `last`.
    pub async fn trace(&self, id: u32, user: &str, last: &'static str) -> tokio::task::JoinHandle<Vec<Line>> {
        let mut command = self.ctl_command(id);
        command.args(["--json", "trace", user, "--for", "5m"]);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let read = |line: std::io::Result<String>| serde_json::from_str(&line.unwrap()).unwrap();
        let (first, lines) = tokio::task::spawn_blocking(move || (lines.next().map(read), lines)).await.unwrap();
        tokio::task::spawn_blocking(move || {
            let is_last = |line: &Line| matches!(&line.kind, LineKind::Sip { summary, .. } if summary == last);
            let all = first.into_iter().chain(lines.map(read)).take_while(|line| !is_last(line)).collect();
            child.kill().unwrap();
            child.wait().unwrap();
            all
        })
    }

    /// Runs `lyncpin` with this node's configuration. Returns whether it succeeded, and its output and errors.
    pub fn command(&self, id: u32, before: &[&str], after: &[&str]) -> (bool, String) {
        let run = Command::new(PROGRAM).args(before).arg(config_of(self.folder(), id)).args(after).output().unwrap();
        let output = [run.stdout, run.stderr].map(|bytes| String::from_utf8(bytes).unwrap()).concat();
        (run.status.success(), output)
    }

    /// Deletes the node's data, as if its disk were lost.
    pub fn wipe(&self, id: u32) {
        std::fs::remove_dir_all(self.folder().join(format!("data{id}"))).unwrap();
    }

    /// Restarts nodes that have ended, and waits until those with users serve.
    pub async fn start_again(&self, ids: &[u32]) {
        ids.iter().for_each(|id| self.spawn(*id));
        for id in ids.iter().filter(|id| **id < 3) {
            self.until_it_serves(*id).await;
        }
    }

    pub async fn restart(&self, id: u32) {
        self.open.set(self.open.get() | 1 << id);
        self.spawn(id);
        self.until_it_serves(id).await;
        for front_end in &self.front_ends {
            until("it is connected to both", || front_end.flows().len() == 2).await;
        }
    }

    pub fn freeze(&self, id: u32) {
        self.hold_down(id);
        self.signal(id, "STOP");
    }

    /// The connections between the voters of a pair that `can_be_cut`.
    pub fn cables(&self) -> &Cables {
        self.cables.as_ref().expect("laid at the start")
    }

    /// Cuts a node off from the other voters, in both directions. Clients and PBX still reach it.
    pub fn cut_off(&self, id: u32) {
        self.hold_down(id);
        self.cables().cut(id);
    }

    /// Limits the bandwidth between a voter and the others.
    pub fn narrow(&self, id: u32, bits_per_s: u64) {
        self.cables().narrow(id, bits_per_s);
    }

    /// Cuts two voters off from each other. Both still reach the third.
    pub fn cut_between(&self, one: u32, other: u32) {
        self.cables().cut_between(one, other);
    }

    pub fn heal(&self) {
        self.cables().heal();
    }

    pub fn thaw(&self, id: u32) {
        self.signal(id, "CONT");
    }

    /// Acts as a balancer whose health check fails: ends the node's connections, and opens no new ones there.
    pub fn leave(&self, id: u32) {
        self.open.set(self.open.get() & !(1 << id));
    }

    /// From now on every response of the PBX has this delay.
    pub async fn delay(&self, ms: u64) {
        for link in ["pbx1", "pbx2"] {
            let reply = self.pbx_request(Request::Delay { link: link.into(), ms }).await;
            assert!(reply.is_ok(), "{reply:?}");
        }
    }

    pub async fn pbx_request(&self, request: Request) -> Reply {
        self.phones.request(request).await
    }

    /// Activity at the phones while a node is down: in the first round a call ends, and in each
    /// round another phone rings.
    pub async fn use_phones(&self, round: usize) {
        if round == 0 {
            self.pbx_request(Request::Hangup { device: device(0), call: None }).await;
        }
        self.pbx_request(Request::Ring { device: device(22 + round % 2), from: Some("+14165550199".into()) }).await;
    }

    /// Waits until every user's calls match the PBX's.
    pub async fn views_are_true(&self, users: &[RccUser]) {
        self.phones.views_are_true(users).await;
    }

    /// The PBX's history after this entry.
    pub async fn history(&self, after: u64) -> Vec<Entry> {
        self.phones.history(after).await
    }

    /// Every number that the PBX has dialled, once for each time.
    pub async fn dialled(&self) -> Vec<String> {
        self.phones.dialled().await
    }

    pub async fn nothing_was_dialled_twice(&self) {
        let mut outside: Vec<String> =
            self.dialled().await.into_iter().filter(|number| number.contains("206555")).collect();
        let all = outside.len();
        outside.sort();
        outside.dedup();
        assert_eq!(outside.len(), all, "a number was dialled twice");
    }

    pub fn stop(self) {
        drop(self);
    }
}

fn voter_certificates() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    write_certificates(folder.path(), &[]);
    folder
}

/// Keeps a connection open while the node accepts connections from the balancer, and closes it when it does not.
async fn stay_connected(front_end: FrontEnd, address: SocketAddr, id: u32, open: Rc<Cell<u32>>) {
    loop {
        if open.get() & 1 << id != 0
            && let Ok(flow) = front_end.connect(address).await
        {
            while front_end.flows().contains(&flow) {
                if open.get() & 1 << id == 0 {
                    front_end.close(flow);
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

pub async fn answers(address: SocketAddr) -> bool {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    const OPTIONS: &[u8] = b"OPTIONS sip:rccgw@localhost SIP/2.0\r\nVia: SIP/2.0/TCP 127.0.0.1;branch=z9hG4bK1\r\n\
        Max-Forwards: 70\r\nFrom: <sip:lb@contoso.com>;tag=m1\r\nTo: <sip:rccgw@localhost>\r\nCall-ID: c1\r\n\
        CSeq: 1 OPTIONS\r\nContent-Length: 0\r\n\r\n";
    let asked = async {
        let mut stream = TcpStream::connect(address).await.ok()?;
        stream.write_all(OPTIONS).await.ok()?;
        let mut answer = [0; 12];
        stream.read_exact(&mut answer).await.ok()?;
        Some(&answer == b"SIP/2.0 200 ")
    };
    tokio::time::timeout(Duration::from_secs(1), asked).await.ok().flatten().unwrap_or(false)
}
