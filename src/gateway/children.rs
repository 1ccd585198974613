//! The node's supervised parts: CTI links, takeover, the users file, certificates.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tracing::{error, info, warn};

use super::alerts::Alerts;
use super::settings::link_password;
use super::user_list::use_list;
use crate::actor::failover::takeover::{self, Stopped, take_over_soon};
use crate::actor::link::LinkActor;
use crate::actor::node::Node;
use crate::actor::node::gates::QueuedCommands;
use crate::config::{Config, Cti, SecretError};
use crate::directory::{DirectoryWatch, Reload};
use crate::machine::phone_book::{NamedPhone, uri_of_number};
use crate::store::cluster_node::ClusterNode;
use crate::supervision::child::{Exit, StopSignal};
use crate::supervision::spec::{ChildSpec, Restart};
use crate::transport::{TlsClient, TlsError};
use crate::users::{FileRead, UserList};

/// Interval between two attempts to read a password.
const PASSWORD_RETRY_DELAY: Duration = Duration::from_secs(2);

/// One CTI link. After a restart of its actor the sessions bind to the new one.
pub(super) fn link_child(
    child: &'static str,
    at: usize,
    link: Cti,
    node: Arc<Node>,
    (connector, queued): (Arc<dyn crate::cti::Connector>, QueuedCommands),
    alerts: Arc<Alerts>,
    users: Arc<UserList>,
) -> ChildSpec {
    ChildSpec::new(child, move |starter| {
        let (config, node, connector, alerts) = (link.clone(), node.clone(), connector.clone(), alerts.clone());
        let queued = queued.clone();
        let on_phones = phone_names(&config, node.clone(), users.clone());
        async move {
            let password = match link_password(&config) {
                Ok(password) => password,
                Err(error) => {
                    starter.local_task(move |stop, _| wait_for_password(config, error, alerts, stop));
                    return Ok(());
                }
            };
            let Some(entry) = node.links.iter().nth(at).cloned() else { return Ok(()) };
            let driver = crate::cti::driver(&config, &password);
            let links = node.links.iter().filter(|other| other.system == entry.system).count();
            let link = LinkActor::new(config, driver, connector).with_password(password, links).on_phones(on_phones);
            link.reporting(queued).start_in(&node, entry, |link| starter.actor(|_, _| link));
            Ok(())
        }
    })
    .probe_every_ms(5_000)
}

/// Puts the phones that the link's phone system names into the phone book.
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

/// Runs in place of a link whose password cannot be read. When it can, the link starts. The other links work
/// meanwhile.
async fn wait_for_password(link: Cti, error: SecretError, alerts: Arc<Alerts>, mut stop: StopSignal) -> Exit {
    error!(link = %link.name, reason = %error, "the link stays down until its password can be read");
    alerts.set_link_error(&link.name, Some(error.to_string()));
    loop {
        tokio::select! {
            () = stop.stopped() => return Exit::Normal,
            () = tokio::time::sleep(PASSWORD_RETRY_DELAY) => {}
        }
        if link_password(&link).is_ok() {
            alerts.set_link_error(&link.name, None);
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
                    Ok(error) = failed.wait_for(Option::is_some) => error.clone(),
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
    users_file: Arc<DirectoryWatch>,
    node: Arc<Node>,
    list: Arc<UserList>,
) -> ChildSpec {
    let period = Duration::from_secs(u64::from(config.users.reload_s));
    ChildSpec::new("users", move |starter| {
        let (users_file, node, list) = (users_file.clone(), node.clone(), list.clone());
        async move {
            starter.local_task(move |mut stop, _| async move {
                loop {
                    let delay = async {
                        match period.is_zero() {
                            true => std::future::pending().await,
                            false => tokio::time::sleep(period).await,
                        }
                    };
                    tokio::select! {
                        () = stop.stopped() => return Exit::Normal,
                        () = delay => {}
                    }
                    let (polled, shared) = (users_file.clone(), list.users_of_newer_file());
                    let poll = move || {
                        polled.expect(shared);
                        polled.look()
                    };
                    let Ok(poll_result) = tokio::task::spawn_blocking(poll).await else { continue };
                    apply_reload(&node, &users_file, &list, poll_result).await;
                }
            });
            Ok(())
        }
    })
}

pub(super) async fn apply_reload(node: &Node, users_file: &DirectoryWatch, list: &Arc<UserList>, polled: Reload) {
    match polled {
        Reload::Unchanged | Reload::Settling => {}
        Reload::Loaded { users, warnings } => {
            warnings.iter().for_each(|warning| warn!("{warning}"));
            list.take_file(users_file.users(), FileRead::WhileRunning).await;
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
