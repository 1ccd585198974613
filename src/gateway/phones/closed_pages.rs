//! Keeps the clients of people signed in while their page is closed. When they open it, it lists the missed calls.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

use super::{InnerFrontEnd, Phones, now_ms};
use crate::actor::node::Node;
use crate::actor::personal_phone::{PREFIX, follow_choices, key};
use crate::config::Config;
use crate::machine::personal_phone::{PersonalPhone, PhoneAccount};
use crate::supervision::child::Exit;
use crate::supervision::spec::ChildSpec;

/// A client ends this long after its last page was closed, unless this node keeps watch for all.
const LINGER: Duration = Duration::from_secs(60);
/// Pause before each client of a closed page starts. After a takeover, the users of Lync and open pages come first.
const START_PAUSE: Duration = Duration::from_millis(5);
/// After a check of the domain accounts, the pause before the next one is at least this many times as long.
const ACCOUNTS_PAUSE: u32 = 20;

/// Follows the phones that people choose, and their sign-ins.
pub(in crate::gateway) fn phones_child(
    config: &Config,
    node: Arc<Node>,
    inner: InnerFrontEnd,
    phones: Option<Arc<Phones>>,
) -> ChildSpec {
    let period = Duration::from_secs(u64::from(config.active_directory.poll_s.min(60)));
    ChildSpec::new("phones", move |starter| {
        let (node, inner, phones) = (node.clone(), inner.clone(), phones.clone());
        async move {
            starter.local_task(move |mut stop, _| async move {
                let following = follow_choices(&node, |key| phones.iter().for_each(|phones| phones.changed(key)));
                let serving = async {
                    match &phones {
                        Some(phones) => {
                            tokio::join!(inner.stay_reachable(&node), phones.follow_home(), phones.keep_watch(period))
                        }
                        None => std::future::pending().await,
                    }
                };
                tokio::select! {
                    () = stop.stopped() => {}
                    () = following => {}
                    _ = serving => {}
                }
                Exit::Normal
            });
            Ok(())
        }
    })
}

impl Phones {
    /// Records have changed; `None`: any of them.
    fn changed(&self, key: Option<&str>) {
        let clients = self.clients();
        match key {
            Some(key) => clients.get(key).into_iter().for_each(|running| running.client.record_changed()),
            None => clients.values().for_each(|running| running.client.record_changed()),
        }
    }

    async fn keep_watch(&self, period: Duration) {
        let (mut next_check, mut is_home) = (Instant::now(), false);
        loop {
            // Err: time for the next round. Ok: the home node has changed.
            let _ = timeout(period, self.home.until_here(!is_home)).await;
            is_home = self.home.is_here();
            self.learn_names().await;
            // The node that has run longest keeps the clients of all signed-in people.
            let signed_in = match self.users.reads_active_directory() {
                true => self.signed_in().await,
                false => BTreeMap::new(),
            };
            for user in signed_in.values().map(|(user, _)| user) {
                if !self.clients().contains_key(&key(user)) {
                    sleep(START_PAUSE).await;
                }
                if let Err(why) = self.client(user) {
                    warn!(reason = %why, "missed calls of some people are not noticed");
                    break;
                }
            }
            self.end_unused(&signed_in).await;
            if next_check <= Instant::now() {
                let began = Instant::now();
                self.check_accounts(&signed_in).await;
                next_check = Instant::now() + began.elapsed() * ACCOUNTS_PAUSE;
            }
        }
    }

    /// All people who are signed in to the phone page at any node: user and record, by key.
    async fn signed_in(&self) -> BTreeMap<String, (String, PersonalPhone)> {
        let (records, now_ms) = (self.node.records.clone(), now_ms());
        let reading = tokio::task::spawn_blocking(move || {
            let all = records.load_all::<PersonalPhone>(PREFIX).filter_map(Result::ok);
            let signed_in = all.filter(|loaded| loaded.value.sign_ins(now_ms).next().is_some());
            let named = signed_in.map(|loaded| {
                let user = format!("sip:{}", loaded.key.trim_start_matches(PREFIX));
                (loaded.key.to_string(), (user, loaded.value))
            });
            named.collect()
        });
        reading.await.unwrap_or_default()
    }

    async fn end_unused(&self, needed: &BTreeMap<String, (String, PersonalPhone)>) {
        let unused: Vec<_> = {
            let mut clients = self.clients();
            let is_unused = |key: &String| !needed.contains_key(key);
            let keys: Vec<String> = clients.keys().filter(|key| is_unused(key)).cloned().collect();
            let idle = keys.into_iter().filter(|key| clients.get(key).is_some_and(|one| one.client.idle() > LINGER));
            let idle: Vec<String> = idle.collect();
            idle.iter().filter_map(|key| clients.remove(key)).collect()
        };
        for running in unused {
            running.task.abort();
            running.client.end().await;
        }
    }

    /// Signs out people whose domain account is disabled, expired or deleted.
    async fn check_accounts(&self, signed_in: &BTreeMap<String, (String, PersonalPhone)>) {
        let Some(domain) = &self.domain else { return };
        let accounts = |phone: &PersonalPhone| -> Vec<String> {
            let accounts = phone.sign_ins(now_ms()).map(|sign_in| sign_in.account.clone());
            let domain = accounts.filter_map(|account| match account {
                PhoneAccount::Domain(id) => Some(id),
                PhoneAccount::Local { .. } => None,
            });
            domain.collect()
        };
        let all: BTreeSet<String> = signed_in.values().flat_map(|(_, phone)| accounts(phone)).collect();
        let all: Vec<String> = all.into_iter().collect();
        if all.is_empty() {
            return;
        }
        let usable: BTreeSet<String> = match domain.usable(&all, &[]).await {
            Ok(usable) => usable.into_iter().map(|account| account.id).collect(),
            Err(why) => {
                return warn!(reason = %why, "accounts of the phone page cannot be checked; people stay signed in");
            }
        };
        for (user, phone) in signed_in.values() {
            let gone: Vec<String> = accounts(phone).into_iter().filter(|account| !usable.contains(account)).collect();
            if gone.is_empty() {
                continue;
            }
            let is_gone = |account: &PhoneAccount| matches!(account, PhoneAccount::Domain(id) if gone.contains(id));
            match self.change_record(user, |phone| phone.end(|sign_in| is_gone(&sign_in.account))).await {
                Ok(()) => info!(user, "signed out of the phone page: the domain account may not be used any more"),
                Err(why) => warn!(user, reason = %why, "a sign-in to the phone page cannot be ended yet"),
            }
        }
    }
}
