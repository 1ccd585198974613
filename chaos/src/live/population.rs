//! The simulated users: their sign-in through the balancer, and the comparison of their views with the PBX's calls.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_lab::accounts::account;
use lyncpin_lab::client::{self, FrontEnd, FrontEndOptions, RccUser, UserOptions};
use lyncpin_lab::views::{PhoneCalls, seen_by};
use lyncpin_lab::workload::Results;
use tokio::net::TcpListener;

use super::LiveError;
use super::branch_office::{BranchOffice, Exchange, WithoutEvents};
use super::config::{BRANCH_PHONES, FIRST};
use super::network;
use super::recorder::{Recorder, Wire, device_of};
use crate::history::Difference;

const USERS_PER_FRONT_END: usize = 3;
/// A node limits the connections from one address.
const FRONT_ENDS_MAX: usize = 200;
/// The number of front ends at the pair's address. Many users share a connection, as in a real pool. Without a
/// balancer, a front end notices a pulled cable only when it sends the next request of any of them.
const FRONT_ENDS_AT_PAIR_ADDRESS: usize = 2;
/// Longer than a node needs to settle an unacknowledged service, shorter than Timer F.
const ANSWER_WITHIN: Duration = Duration::from_secs(15);
const SIGN_INS_AT_ONCE: usize = 25;
const SIGN_IN_TRIES: usize = 20;
const SIGN_IN_PAUSE: Duration = Duration::from_millis(500);

pub struct Population {
    recorder: Arc<Recorder>,
    pub users: Vec<RccUser>,
    pub branch: Option<Arc<BranchOffice>>,
}

/// The address of the front ends, and the balancer they connect to.
#[derive(Clone, Copy)]
pub struct Way {
    pub front: IpAddr,
    pub balancer: SocketAddr,
}

impl Population {
    pub async fn new(
        users: usize,
        asterisk: Option<Arc<Exchange>>,
        way: Way,
        recorder: Arc<Recorder>,
    ) -> Result<Self, LiveError> {
        let own = Self::users(FIRST..FIRST + users, way, &recorder, recorder.clone()).await?;
        let branch = match asterisk {
            Some(asterisk) => {
                let people =
                    Self::users(BRANCH_PHONES, way, &recorder, Arc::new(WithoutEvents(recorder.clone()))).await?;
                Some(Arc::new(BranchOffice::new(asterisk, recorder.clone(), people)))
            }
            None => None,
        };
        Ok(Self { recorder, users: own, branch })
    }

    async fn users(
        extensions: Range<usize>,
        Way { front, balancer }: Way,
        recorder: &Arc<Recorder>,
        history: Arc<dyn client::History>,
    ) -> Result<Vec<RccUser>, LiveError> {
        let count = if balancer.ip() == network::PAIR {
            FRONT_ENDS_AT_PAIR_ADDRESS
        } else {
            extensions.len().div_ceil(USERS_PER_FRONT_END).clamp(1, FRONT_ENDS_MAX)
        };
        let mut listeners = Vec::new();
        for _ in 0..count {
            listeners.push(TcpListener::bind(SocketAddr::new(front, 0)).await?);
        }
        let mut front_ends = Vec::new();
        for (n, listener) in (extensions.start..).zip(listeners) {
            let wire = Wire { recorder: recorder.clone(), front_end: n as u64 };
            let route = format!("<sip:{};transport=tcp;lr>;tag=F{n:031X}", listener.local_addr()?);
            let front_end = FrontEnd::new(FrontEndOptions {
                record_route: Arc::new([route]),
                repeats_on_flow_loss: true,
                transport: "TCP",
                history: Some(history.clone()),
                tap: Some(Arc::new(wire)),
                ..FrontEndOptions::front_end(&format!("fe{n:02}.contoso.com"))
            });
            front_end.keep_connected(vec![balancer.to_string()], 1);
            // A new owner without a connection to a front end opens one to the address in its Record-Route.
            front_end.listen(listener);
            front_ends.push(front_end);
        }
        let user = |extension: usize| {
            let options = UserOptions { answer_timeout: ANSWER_WITHIN, ..account(extension) };
            front_ends[extension % count].user(options)
        };
        Ok(extensions.map(user).collect())
    }

    pub async fn sign_in(&self) -> Result<(), LiveError> {
        let branch = self.branch.iter().flat_map(|branch| &branch.users);
        let all: Vec<_> = self.users.iter().chain(branch).collect();
        for some in all.chunks(SIGN_INS_AT_ONCE) {
            let mut tasks = tokio::task::JoinSet::new();
            for user in some {
                tasks.spawn(sign_in_at_last((*user).clone(), self.recorder.clone()));
            }
            while let Some(done) = tasks.join_next().await {
                done.map_err(std::io::Error::other)??;
            }
        }
        match &self.branch {
            Some(branch) => branch.begin().await,
            None => Ok(()),
        }
    }

    /// Users whose view differs from the PBX's.
    pub fn differences(&self, pbx_calls: &BTreeMap<String, PhoneCalls>) -> Vec<Difference> {
        let nothing = PhoneCalls::new();
        let mut differ = Vec::new();
        for user in &self.users {
            let device = device_of(user.name());
            let (shown, real) = (seen_by(user), pbx_calls.get(&device).unwrap_or(&nothing));
            if shown != *real {
                let list =
                    |calls: &PhoneCalls| calls.iter().map(|(id, state)| format!("{id} {}", state.as_str())).collect();
                differ.push(Difference { user: device, client: list(&shown), pbx: list(real), operator: None });
            }
        }
        differ.extend(self.branch.iter().flat_map(|branch| branch.differences()));
        differ
    }
}

/// Retries the sign-in, as real clients do: a pair that has just started may refuse it.
async fn sign_in_at_last(user: RccUser, recorder: Arc<Recorder>) -> Result<(), LiveError> {
    let mut tries = 1;
    loop {
        match sign_in(&user, &recorder).await {
            Err(_) if tries < SIGN_IN_TRIES => {
                tries += 1;
                tokio::time::sleep(SIGN_IN_PAUSE).await;
            }
            done => return done,
        }
    }
}

/// Signs in, and records the new dialog.
pub async fn sign_in(user: &RccUser, recorder: &Recorder) -> Result<(), LiveError> {
    user.sign_in().await.map_err(|error| LiveError::SignIn { user: user.name().to_owned(), error })?;
    recorder.signed_in(user);
    Ok(())
}
