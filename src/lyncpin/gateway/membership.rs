//! A node's place in its pair. It lasts as long as the process, while a gateway lasts as long as one mode and
//! one configuration.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use lyncpin_config::{Cluster, Config, WithoutQuorum};
use lyncpin_core::failover::alone::Mode;
use lyncpin_http::feature::StartError;
use lyncpin_node::actor::alone::Modes;
use lyncpin_node::actor::failover::takeover::{self, Stopped, take_over_soon};
use lyncpin_node::actor::node::Node;
use lyncpin_node::calls::UnwrittenCalls;
use lyncpin_node::clock::Clock;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::lone_store::LoneStore;
use lyncpin_node::store::{FencedStore, LocalVoter, MemoryStore, Records};
use lyncpin_node::supervision::child::Exit;
use lyncpin_node::supervision::spec::{ChildSpec, Restart};
use lyncpin_node::transport::PreferredCertificate;
use lyncpin_ops::settings::NodeSettings;
use lyncpin_protocol::id::Timestamp;
use lyncpin_trunk::records::CALL_READER;
use tokio::sync::watch;

use super::backend::starting::StartingBackend;
use super::restarts::Stalls;

pub(crate) struct Membership {
    without_quorum: WithoutQuorum,
    started_at: Instant,
    /// `None`: this is a single node, or its voter has not started.
    modes: Option<Modes<ClusterNode>>,
    /// Reports to the other nodes until a gateway does.
    starting: Option<Arc<StartingBackend>>,
    /// Answers the admin API while no gateway runs.
    pub admin_backend: Option<Arc<StartingBackend>>,
    /// The records of a single node.
    pub(super) lone_store: Option<Arc<dyn FencedStore>>,
    /// `None`: the node has no configuration file.
    pub settings: Option<Arc<NodeSettings>>,
    /// The previous gateway was drained, so the next one starts drained.
    pub is_drained: bool,
    /// The pages' certificate. Their listeners outlast a gateway.
    pub page_certificate: PreferredCertificate,
    /// The trunk's listeners and connections, between the gateways of two modes.
    pub(super) trunk: Option<lyncpin_trunk::feature::Listeners>,
    /// The unwritten calls of the latest gateway.
    pub(super) unwritten_calls: Arc<UnwrittenCalls>,
}

impl Membership {
    pub fn new(without_quorum: WithoutQuorum) -> Self {
        Self {
            without_quorum,
            started_at: Instant::now(),
            modes: None,
            starting: None,
            admin_backend: None,
            lone_store: None,
            settings: None,
            is_drained: false,
            page_certificate: PreferredCertificate::default(),
            trunk: None,
            unwritten_calls: Arc::default(),
        }
    }

    pub fn pair(&self) -> Option<&ClusterNode> {
        self.modes.as_ref().map(Modes::voter)
    }

    pub(super) fn may_serve_alone(&self) -> bool {
        self.modes.is_some() && self.without_quorum == WithoutQuorum::ServeAlone
    }

    pub(super) fn started_at(&self) -> Instant {
        self.started_at
    }

    /// Joins with a new incarnation. Waits until a quorum accepts it, or until the node may serve alone. `site_file`:
    /// where a single node keeps entered users and accounts; `None`: in memory.
    pub(super) async fn join(
        &mut self,
        config: &Config,
        site_file: Option<PathBuf>,
    ) -> Result<(Mode, Records), StartError> {
        if config.cluster.voter.is_empty() {
            let store = self.lone_store.get_or_insert_with(|| match site_file {
                Some(path) => Arc::new(LoneStore::open(&path)),
                None => Arc::new(MemoryStore::new()),
            });
            return Ok((Mode::Paired, Records::join(store.clone(), &Cluster::voter_name(config.node.id)).await?));
        }
        let modes = match &mut self.modes {
            Some(modes) => modes,
            none => none.insert(Modes::new(
                ClusterNode::start(config).await?,
                Clock::starting_at(Timestamp(0)),
                CALL_READER,
            )),
        };
        self.starting.insert(StartingBackend::of(config)).report_to(modes.voter());
        if modes.voter().is_replaced() {
            // It keeps running, so that its status states the reason.
            if let Some(admin_backend) = &self.admin_backend {
                admin_backend.report_to(modes.voter());
            }
            return std::future::pending().await;
        }
        Ok(match self.without_quorum {
            WithoutQuorum::Stop => {
                let records = modes.voter().join().await?;
                modes.voter().set_time(&records).await;
                (Mode::Paired, records)
            }
            WithoutQuorum::ServeAlone => modes.begin().await?,
        })
    }

    /// Resolves when the gateway of `node` must make way for one in the other mode.
    pub async fn until_mode_changes(&mut self, node: &Arc<Node>) {
        match (&mut self.modes, self.without_quorum) {
            (Some(modes), WithoutQuorum::ServeAlone) => modes.serve(node).await,
            _ => std::future::pending().await,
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
        let node = node.clone();
        let pair = pair.clone();
        let report_exit = report_exit.clone();
        async move {
            starter.local_task(move |mut stop, _| async move {
                let mut failed = pair.failed();
                let mut stalls = Stalls::new();
                let reason = tokio::select! {
                    never = stalls.watch() => match never {},
                    () = stop.stopped() => None,
                    Ok(error) = failed.wait_for(Option::is_some) => error.clone(),
                    stopped = takeover::run(&node, &pair, pair.watch()) => match stopped {
                        Stopped::Fenced => Some("the other node has taken its sessions over".to_owned()),
                        Stopped::StoreClosed => None,
                    },
                };
                if let Some(reason) = reason {
                    report_exit.send_replace(Some(stalls.explain_exit(reason, &node).await));
                }
                Exit::Normal
            });
            Ok(())
        }
    })
    .restart(Restart::Transient)
}
