//! A node's part in the set-up: it issues join tokens, admits machines, and describes the balancer.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::site::SettingsFolder;
use lyncpin_config::{Cluster, Config};
use lyncpin_core::alert::Alert;
use lyncpin_http::ApiError;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_node::clock::now_ms;
use lyncpin_node::store::Records;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::store::pair_clock::Date;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::supervision::spec::ChildSpec;

use super::renewal::Renewal;
use super::routes::{BalancerView, JoinTokenView};
use super::token::{ISSUED_TOKENS_KEY, IssuedTokens};
use crate::setup::VOTER_PORT;
use crate::setup::admission::{
    Admission, JoinRefusal, JoinRequest, NodeSecrets, SharedKeys, check_reachable, choose_number,
};
use crate::setup::balancer::Balancer;
use crate::setup::credentials::{Credentials, page_names};
use crate::setup::token::{Fingerprint, JoinToken, MachineRole};
use crate::virtual_ip::protocol::Placement;
use crate::virtual_ip::reason_against_peer;

pub struct Setup {
    config: Config,
    pair: Option<ClusterNode>,
    /// `None`: the node serves alone, so it cannot store that a token is used.
    records: Option<Records>,
    /// `None`: the administrator provides the certificates.
    renewal: Option<Renewal>,
}

impl Feature for Setup {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        self.renewal.iter().map(|renewal| ChildSpec::task("renewal", renewal.clone(), Renewal::run)).collect()
    }

    fn alerts(&self) -> Vec<Alert> {
        self.renewal.iter().filter_map(Renewal::alert).collect()
    }
}

impl Setup {
    pub fn new(context: &Context<'_>) -> Self {
        let Context { config, node, certificates, .. } = *context;
        Self {
            config: Config { user: Vec::new(), ..config.clone() },
            pair: node.pair.clone(),
            records: (!node.serves_alone).then(|| node.records.clone()),
            renewal: Renewal::new(config, node.pair.as_ref(), certificates),
        }
    }

    /// A new certificate for a member. `name` must come from the authenticated link between the voters.
    pub fn certify(&self, name: &str, public_key: &str) -> Result<String, ApiError> {
        let member = self.pair()?.machines().into_iter().find(|machine| Cluster::voter_name(machine.number) == name);
        let member = member.ok_or_else(|| ApiError::refused(SetupRefusal::Removed { name: name.to_owned() }))?;
        if self.pair()?.date() == Date::Contradicted {
            return Err(ApiError::failed(SetupRefusal::ClockContradicted));
        }
        self.credentials()?.certify_voter(member.number, public_key).map_err(ApiError::failed)
    }

    fn pair(&self) -> Result<&ClusterNode, ApiError> {
        self.pair.as_ref().ok_or_else(|| ApiError::refused(SetupRefusal::SingleNode))
    }

    fn credentials(&self) -> Result<Credentials, ApiError> {
        Credentials::from_config(&self.config).ok_or_else(|| ApiError::refused(SetupRefusal::ByFiles))
    }

    fn records(&self) -> Result<&Records, ApiError> {
        let alone = || ApiError::failed(SetupRefusal::NoQuorum);
        self.records.as_ref().ok_or_else(alone)
    }

    /// Changes nothing.
    async fn admission(&self, role: MachineRole, request: &JoinRequest) -> Result<Admission, ApiError> {
        let pair = self.pair()?;
        let credentials = self.credentials()?;
        let level = pair.status().feature_level;
        if request.feature_level < level {
            return Err(ApiError::refused(JoinRefusal::TooOld(level)));
        }
        let answering = pair.answering_numbers().await;
        let mut others = pair.machines();
        let number = choose_number(role, request.address, &others, &answering).map_err(ApiError::refused)?;
        check_reachable(SocketAddr::new(request.address, VOTER_PORT)).await.map_err(ApiError::refused)?;
        if let (MachineRole::Node, Some(address)) = (role, self.config.pair_address.ip) {
            let placement = Placement { address, own: pair.own_address(), peer: Some(request.address) };
            if let Some(reason) = reason_against_peer(&self.config.node.address_socket, placement).await {
                return Err(ApiError::refused(JoinRefusal::PairAddress { reason }));
            }
        }
        others.retain(|machine| machine.number != number);
        let secrets = match role {
            MachineRole::Witness => None,
            MachineRole::Node => Some(NodeSecrets {
                authority_key: credentials.authority().map_err(ApiError::failed)?.key,
                settings: SettingsFolder::of(&self.config.node.data_dir).export().map_err(ApiError::failed)?,
            }),
        };
        let Config { cluster, admin, .. } = &self.config;
        let shared = SharedKeys {
            cluster: cluster.name.clone(),
            pace: cluster.pace.keyword().to_owned(),
            without_quorum: cluster.without_quorum.keyword().to_owned(),
            trusted_peers: admin.trusted_peers.iter().map(ToString::to_string).collect(),
        };
        let certificate = credentials.certify_voter(number, &request.public_key).map_err(ApiError::refused)?;
        Ok(Admission { number, certificate, others, shared, secrets })
    }

    pub(crate) async fn create_token(&self, role: MachineRole, valid_for: Duration) -> Result<JoinTokenView, ApiError> {
        let authority = self.credentials()?.authority().map_err(ApiError::failed)?.certificate;
        let token = JoinToken::new(role, self.pair()?.own_address(), &authority).map_err(ApiError::failed)?;
        let expires_at_ms = now_ms() + valid_for.as_secs() * 1_000;
        let add = |tokens: Option<&IssuedTokens>| {
            let mut tokens = tokens.cloned().unwrap_or_default();
            tokens.add(token.fingerprint(), expires_at_ms);
            Ok::<_, !>(Edit::Put(tokens))
        };
        self.records()?.edit(ISSUED_TOKENS_KEY, add).await.map_err(ApiError::failed)?;
        Ok(JoinTokenView { command: format!("lyncpin join {token}"), expires_at_ms })
    }

    /// Uses up the request's token.
    pub(crate) async fn admit(&self, request: JoinRequest) -> Result<Admission, ApiError> {
        let token: JoinToken = request.token.parse().map_err(ApiError::refused)?;
        let machine = Fingerprint::of([request.retry_secret.as_ref(), request.public_key.as_bytes()].concat());
        let redeem = |tokens: Option<&IssuedTokens>| {
            let mut tokens = tokens.cloned().unwrap_or_default();
            tokens.redeem(token.fingerprint(), machine, now_ms()).map(|()| Edit::Put(tokens))
        };
        // On a copy first: a client without a valid token causes no work, and gets no facts about the pair.
        let stored = self.records()?.load::<IssuedTokens>(ISSUED_TOKENS_KEY).map_err(ApiError::failed)?;
        redeem(stored.as_ref().map(|stored| &stored.value)).map_err(ApiError::refused)?;
        let admission = self.admission(token.role, &request).await?;
        match self.records()?.edit(ISSUED_TOKENS_KEY, redeem).await {
            Ok(()) => Ok(admission),
            Err(EditError::Rejected(refusal)) => Err(ApiError::refused(refusal)),
            Err(error) => Err(ApiError::failed(error)),
        }
    }

    /// The certificate of the authority as PEM, limited to the names of the pages of all nodes.
    pub(crate) fn authority_for_browsers(&self) -> Result<String, ApiError> {
        let credentials = Credentials::from_config(&self.config);
        let credentials = credentials.ok_or_else(|| ApiError::refused(SetupRefusal::NoAuthority))?;
        let pair = self.pair()?;
        let mut names = page_names(&self.config, &pair.own_address().to_string());
        for node in pair.machines().iter().filter(|machine| !machine.is_witness) {
            if !names.iter().any(|name| name == node.host()) {
                names.push(node.host().to_owned());
            }
        }
        credentials.authority().and_then(|authority| authority.limited_to(&names)).map_err(ApiError::failed)
    }

    pub(crate) fn balancer(&self) -> Result<BalancerView, ApiError> {
        let machines = self.pair()?.machines();
        let balancer = Balancer::new(&self.config, &machines).map_err(ApiError::refused)?;
        Ok(BalancerView { haproxy: balancer.haproxy(), address: balancer.address() })
    }
}

/// Why this node admits no machine, or provides no certificate.
#[derive(Debug, thiserror::Error)]
enum SetupRefusal {
    #[error("this is a single node; `lyncpin init` sets up one that can grow")]
    SingleNode,
    #[error("this node was set up by files, so further machines are too: see docs/install/by-files.md")]
    ByFiles,
    #[error("this node was set up by files, so it has no authority of its own")]
    NoAuthority,
    #[error("{name} was removed from the pair")]
    Removed { name: String },
    #[error("the other machines contradict this node's clock")]
    ClockContradicted,
    #[error("no machine can join without a quorum: see docs/operate/recovery.md#a-lost-quorum")]
    NoQuorum,
}
