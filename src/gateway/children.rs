//! The node's supervised parts: CTI links, takeover, the users file, certificates.

use std::sync::Arc;
use std::time::Duration;

use actix::Actor;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout};
use tracing::{error, info, warn};

use super::settings::link_password;
use super::troubles::Troubles;
use super::users::use_list;
use crate::actor::failover::takeover::{self, Stopped, take_over_soon};
use crate::actor::link::LinkActor;
use crate::actor::link::features::FeatureProbe;
use crate::actor::messages::AskCentre;
use crate::actor::node::Node;
use crate::actor::node::link_status::AskStatus;
use crate::actor::node::links::LinkEntry;
use crate::actor::tasks::has_panicked;
use crate::config::{Config, Cti, SecretError};
use crate::cti::centre::CentreAsk;
use crate::directory::{DirectoryWatch, Reload};
use crate::machine::link::LinkState;
use crate::machine::phone_book::{NamedPhone, uri_of_number};
use crate::store::cluster_node::ClusterNode;
use crate::supervision::child::{Exit, StopSignal};
use crate::supervision::spec::{ChildSpec, Restart};
use crate::transport::{TlsClient, TlsError};
use crate::users::{FileRead, UserList};

/// Interval between two attempts to read a password.
const PASSWORD_PAUSE: Duration = Duration::from_secs(2);
const REASON_WITHIN: Duration = Duration::from_millis(200);

/// One CTI link. After a restart of its actor the sessions bind to the new one.
pub(super) fn link_child(
    child: &'static str,
    at: usize,
    link: Cti,
    node: Arc<Node>,
    connector: Arc<dyn crate::cti::Connector>,
    troubles: Arc<Troubles>,
    users: Arc<UserList>,
) -> ChildSpec {
    ChildSpec::new(child, move |starter| {
        let (config, node, connector, troubles) = (link.clone(), node.clone(), connector.clone(), troubles.clone());
        let on_phones = phone_names(&config, node.clone(), users.clone());
        async move {
            let password = match link_password(&config) {
                Ok(password) => password,
                Err(why) => {
                    starter.local_task(move |stop, _| until_it_has_its_password(config, why, troubles, stop));
                    return Ok(());
                }
            };
            let Some(entry) = node.links.iter().nth(at).cloned() else { return Ok(()) };
            let may_act = {
                let node = node.clone();
                Arc::new(move || node.may_act())
            };
            let leave_after = Some(Duration::from_secs(config.leave_after_s.into())).filter(|after| !after.is_zero());
            let driver = crate::cti::driver(&config, &password);
            let link = LinkActor::new(config, driver, connector).counting(entry.times_up()).tapped(node.tap.clone());
            let on_unreadable = {
                let node = node.clone();
                Arc::new(move || node.counters.count("cti", "unreadable"))
            };
            let on_centre = {
                let (node, system) = (node.clone(), entry.system.as_deref().map(Arc::from));
                Arc::new(move |news| node.centre.put(system.clone(), news))
            };
            let link =
                link.while_it_may(may_act).on_unreadable(on_unreadable).on_centre(on_centre).on_phones(on_phones);
            let state = link.watch_state();
            let addr = starter.actor(|_, _| link);
            let mail = Arc::new(LinkActor::mail(&addr));
            entry.register(mail.clone());
            if node.centre.is_read {
                // Ignores the mailbox's bound: sent once per run of the link.
                mail.centre.do_send(AskCentre(CentreAsk::Follow));
            }
            FeatureProbe::new(entry.clone(), mail).start();
            node.routes.bind_again(&entry.name);
            actix_rt::spawn({
                let node = node.clone();
                async move {
                    has_panicked("state of a link", follow(&node, &entry, state, leave_after)).await;
                    entry.set_up(false);
                }
            });
            Ok(())
        }
    })
    .probe_every_ms(5_000)
}

/// Puts the phones that the link's phone system names into the company directory.
fn phone_names(link: &Cti, node: Arc<Node>, users: Arc<UserList>) -> Arc<dyn Fn(Vec<NamedPhone>, bool) + Send + Sync> {
    let name = link.name.clone();
    Arc::new(move |mut phones, is_all| {
        let rules = node.rules.load();
        phones.retain_mut(|phone| {
            let uri = uri_of_number(&rules.dial_plan, &phone.number);
            uri.map(|uri| phone.number = uri).is_some()
        });
        users.name_phones(&name, rules.systems.get(&name).cloned(), phones, is_all);
    })
}

/// Publishes whether the link is up. Each time that it has been down for `leave_after`, its sessions move to
/// another link of their phone system, if one is up.
async fn follow(node: &Node, entry: &LinkEntry, mut state: watch::Receiver<LinkState>, leave_after: Option<Duration>) {
    let leave_at = || leave_after.map(|after| Instant::now() + after);
    let mut given_up_at = leave_at();
    loop {
        let is_up = *state.borrow_and_update() == LinkState::Up;
        if entry.is_up() != is_up {
            entry.set_up(is_up);
            node.counters.count("link", if is_up { "up" } else { "down" });
            given_up_at = leave_at();
            let why = if is_up { None } else { reason(entry).await };
            node.record_link(&entry.name, is_up, why);
        }
        let is_down_too_long = async {
            match given_up_at.filter(|_| !is_up) {
                Some(at) => sleep_until(at).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            changed = state.changed() => if changed.is_err() { return },
            () = is_down_too_long => {
                entry.give_up();
                node.routes.leave_link(&entry.name);
                given_up_at = leave_at();
            }
        }
    }
}

/// Why the link is down. `None`: the cause is unknown.
async fn reason(entry: &LinkEntry) -> Option<String> {
    let mail = entry.mail()?;
    timeout(REASON_WITHIN, mail.status.send(AskStatus)).await.ok()?.ok()?.last_error
}

/// Runs in place of a link whose password cannot be read. When it can, the link starts. The other links work
/// meanwhile.
async fn until_it_has_its_password(link: Cti, why: SecretError, troubles: Arc<Troubles>, mut stop: StopSignal) -> Exit {
    error!(link = %link.name, reason = %why, "the link stays down until its password can be read");
    troubles.link_waits(&link.name, Some(why.to_string()));
    loop {
        tokio::select! {
            () = stop.stopped() => return Exit::Normal,
            () = tokio::time::sleep(PASSWORD_PAUSE) => {}
        }
        if link_password(&link).is_ok() {
            troubles.link_waits(&link.name, None);
            return Exit::Normal;
        }
    }
}

/// Handles the cluster's decisions about this node's sessions, and starts those it inherits. After a crash, the
/// next start looks for decisions that were missed.
pub(super) fn takeover_child(
    node: Arc<Node>,
    pair: ClusterNode,
    report_exit: watch::Sender<Option<String>>,
) -> ChildSpec {
    let mut has_crashed = false;
    ChildSpec::new("takeover", move |starter| {
        if std::mem::replace(&mut has_crashed, true) {
            take_over_soon(&node);
        }
        let (node, pair, report_exit) = (node.clone(), pair.clone(), report_exit.clone());
        async move {
            starter.local_task(move |mut stop, _| async move {
                let mut failed = pair.failed();
                let reason = tokio::select! {
                    () = stop.stopped() => None,
                    Ok(why) = failed.wait_for(Option::is_some) => why.clone(),
                    stopped = takeover::run(&node, &pair, pair.watch()) => match stopped {
                        Stopped::Fenced => Some("the other node has taken its sessions over".to_owned()),
                        Stopped::StoreClosed => None,
                    },
                };
                if reason.is_some() {
                    report_exit.send_replace(reason);
                }
                Exit::Normal
            });
            Ok(())
        }
    })
    .restart(Restart::Transient)
}

/// Checks the users file regularly and publishes changes.
pub(super) fn reload_child(
    config: &Config,
    directory: Arc<DirectoryWatch>,
    node: Arc<Node>,
    list: Arc<UserList>,
) -> ChildSpec {
    let period = Duration::from_secs(u64::from(config.users.reload_s));
    ChildSpec::new("users", move |starter| {
        let (directory, node, list) = (directory.clone(), node.clone(), list.clone());
        async move {
            starter.local_task(move |mut stop, _| async move {
                loop {
                    let pause = async {
                        match period.is_zero() {
                            true => std::future::pending().await,
                            false => tokio::time::sleep(period).await,
                        }
                    };
                    tokio::select! {
                        () = stop.stopped() => return Exit::Normal,
                        () = pause => {}
                    }
                    let looking = directory.clone();
                    let Ok(looked) = tokio::task::spawn_blocking(move || looking.look()).await else { continue };
                    take_reload(&node, &directory, &list, looked).await;
                }
            });
            Ok(())
        }
    })
}

pub(super) async fn take_reload(node: &Node, directory: &DirectoryWatch, list: &Arc<UserList>, looked: Reload) {
    match looked {
        Reload::Unchanged | Reload::Settling => {}
        Reload::Loaded { users, warnings } => {
            warnings.iter().for_each(|warning| warn!("{warning}"));
            list.take_file(directory.users(), FileRead::WhileRunning).await;
            use_list(node, list);
            info!(users, "users reloaded");
        }
        Reload::Kept { problems } => {
            for problem in problems {
                error!("the users file is rejected, the previous users stay in use until it is fixed: {problem}");
            }
        }
    }
}

pub(super) fn certificates_child(child: &'static str, config: &Config, engine: Arc<dyn TlsClient>) -> ChildSpec {
    let period = Duration::from_secs(u64::from(config.sip.tls.reload_s));
    ChildSpec::new(child, move |starter| {
        let engine = engine.clone();
        async move {
            starter.local_task(move |mut stop, _| async move {
                let report = |outcome: Result<(), TlsError>| match outcome {
                    Ok(()) => info!("certificates reloaded; connections from now on use them"),
                    Err(problem) => error!("the new certificates are rejected, the old ones stay in use: {problem}"),
                };
                let watching = async {
                    match period.is_zero() {
                        true => std::future::pending().await,
                        false => crate::transport::watch(engine, period, report).await,
                    }
                };
                tokio::select! {
                    () = stop.stopped() => Exit::Normal,
                    () = watching => Exit::Failed,
                }
            });
            Ok(())
        }
    })
}
