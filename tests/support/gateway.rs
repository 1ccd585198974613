//! A gateway in the test's process: alone, or as a [`Lab`] with a simulated PBX and signed-in users.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin::gateway::{Gateway, Options};
use lyncpin_config::{Config, Lines, check};
use lyncpin_http::Backend;
use lyncpin_lab::accounts::{account, line_of, users_csv};
use lyncpin_lab::client::{Call, FrontEnd, RccUser};
use lyncpin_lab::pbx::{CallSeen, Entry, PbxLab, Reply, Request};
use lyncpin_people::files::UsersFileWatch;
use lyncpin_people::user_list::feature::Users;
use lyncpin_protocol::csta::LocalState;

use super::pbx;
pub use super::pbx::FIRST;
use super::users::{front_end, number_in, with_front_ends};
use super::wait::{PATIENCE, WAIT};

/// Does not wait for the links.
pub async fn start(config: Config, options: Options) -> Gateway {
    let (directory, _) = UsersFileWatch::open(&config, &Lines::default()).expect("good users");
    Gateway::start(config, Arc::new(directory), options).await.expect("the gateway starts")
}

pub fn links_are_up(gateway: &Gateway) -> bool {
    gateway.node().links.iter().all(|link| link.is_up())
}

/// Stops both in order.
pub async fn stop(gateway: Gateway, pbx: PbxLab) {
    tokio::time::timeout(PATIENCE, gateway.stop()).await.expect("the gateway stops");
    pbx.stop().await;
}

pub struct Lab {
    pub pbx: PbxLab,
    pub gateway: Gateway,
    pub front_ends: Vec<FrontEnd>,
    pub users: Vec<RccUser>,
    _folder: tempfile::TempDir,
}

pub struct Plan {
    pub users: usize,
    pub links: usize,
    pub arbiters: usize,
    /// Further lines of `[sip]`.
    pub sip: &'static str,
    /// Lines of each `[[cti]]`.
    pub cti: &'static str,
}

impl Lab {
    /// Starts everything on free ports, and signs all users in.
    pub async fn start(plan: Plan) -> Self {
        let pbx = pbx::start(plan.links, plan.users, "+1207").await;
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("users.csv");
        std::fs::write(&file, users_csv(FIRST..FIRST + plan.users)).expect("written");
        let mut text = format!("[sip]\nlisten = [\"tcp://127.0.0.1:0\"]\n{}\n", with_front_ends(plan.sip));
        for (n, address) in pbx.addresses().iter().enumerate() {
            writeln!(text, "[[cti]]\nname = \"cm{n}\"\naddress = \"csta://{address}\"\n{}", plan.cti)
                .expect("a string takes it");
        }
        let mut config = check(&text).expect("a good configuration");
        config.users.file = Some(file);
        let gateway = start(config, Options { arbiters: plan.arbiters, ..Options::default() }).await;
        WAIT.every_ms(10).until("the links are up", || links_are_up(&gateway)).await;
        let mut front_ends = Vec::new();
        for _ in 0..4 {
            front_ends.push(front_end(gateway.addresses()[0]).await);
        }
        let users: Vec<RccUser> =
            (FIRST..FIRST + plan.users).map(|n| front_ends[n % front_ends.len()].user(account(n))).collect();
        for some in users.chunks(100) {
            for signed_in in join_all(some.iter().map(RccUser::sign_in)).await {
                signed_in.expect("the user signs in");
            }
        }
        Self { pbx, gateway, front_ends, users, _folder: folder }
    }

    pub async fn pbx_request(&self, request: Request) -> Reply {
        self.pbx.control(request).await
    }

    /// As `pbx_request`, for requests that the PBX must carry out.
    pub async fn execute(&self, request: Request) -> Reply {
        pbx::execute(&self.pbx, request).await
    }

    pub async fn calls(&self) -> Vec<CallSeen> {
        pbx::calls(&self.pbx).await
    }

    pub async fn history(&self) -> Vec<Entry> {
        pbx::history(&self.pbx).await
    }

    /// Differences between the views of these clients and the PBX, party by party, one line for each user.
    pub async fn differences(&self, is_meant: impl Fn(usize) -> bool) -> Vec<String> {
        let mut actual = actual(&self.calls().await);
        let mut differ = Vec::new();
        for (n, user) in self.users.iter().enumerate().filter(|(n, _)| is_meant(*n)) {
            let real = actual.remove(&(FIRST + n).to_string()).unwrap_or_default();
            let shown = shown(user);
            if shown != real {
                differ.push(format!("{}: shown {shown:?}, real {real:?}", user.name()));
            }
            if user.with_view(|view| !view.is_in_service) {
                differ.push(format!("{}: out of service", user.name()));
            }
        }
        differ
    }

    /// Waits until every client's view matches the PBX. Panics with the differences after `within`.
    pub async fn agree(&self, within: Duration) -> Duration {
        self.agree_of(within, |_| true).await
    }

    /// As `agree`, for some of the users, by number.
    pub async fn agree_of(&self, within: Duration, is_meant: impl Fn(usize) -> bool) -> Duration {
        let began = tokio::time::Instant::now();
        let agree = async || {
            let compared = tokio::time::Instant::now();
            let differ = self.differences(&is_meant).await;
            if differ.is_empty() {
                return Ok(began.elapsed());
            }
            // PBX and clients run on this thread, too. With many users, comparing all the time would slow them down.
            tokio::time::sleep(Duration::from_millis(20).max(4 * compared.elapsed())).await;
            Err(format!("{} users differ, e.g. {:#?}", differ.len(), &differ[..differ.len().min(5)]))
        };
        WAIT.every_ms(0).at_most_s(within.as_secs()).until_async("no view differs from the PBX", agree).await
    }
}

/// The calls of one party: call id → own state, and the states of the others by number.
pub type Seen = BTreeMap<String, (LocalState, BTreeMap<String, LocalState>)>;

/// Each phone's calls in the PBX.
pub fn actual(calls: &[CallSeen]) -> BTreeMap<String, Seen> {
    let mut actual: BTreeMap<String, Seen> = BTreeMap::new();
    for call in calls {
        for own in call.parties.iter().filter(|party| party.is_device) {
            let others = call.parties.iter().filter(|party| party.party != own.party);
            let others = others.map(|party| (party.party.clone(), party.state)).collect();
            actual.entry(own.party.clone()).or_default().insert(call.call.clone(), (own.state, others));
        }
    }
    actual
}

/// A client's view of its calls. Lines are named by their extension.
pub fn shown(user: &RccUser) -> Seen {
    user.with_view(|view| {
        let parties = |call: &Call| call.parties.iter().map(|party| (number_in(&party.device), party.state)).collect();
        view.calls().iter().map(|call| (call.id.clone(), (call.local, parties(call)))).collect()
    })
}

/// Runs such tests one at a time: they would have to share two cores.
pub fn alone() -> MutexGuard<'static, ()> {
    static ALONE: Mutex<()> = Mutex::new(());
    ALONE.lock().unwrap_or_else(PoisonError::into_inner)
}

pub fn line(n: usize) -> String {
    line_of(n)
}

pub fn users_of(gateway: &Gateway) -> Arc<Users> {
    (&*gateway.backend() as &dyn Backend).feature().expect("each node has users")
}
