//! Describes the voters that are too old to run beside this version.

use lyncpin_admin::TroubleView;
use lyncpin_cluster::wire::OUTDATED_REMEDY;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_proto::alert_name::AlertName;

pub(super) fn version_troubles(pair: &ClusterNode) -> Vec<TroubleView> {
    let trouble = |(name, version)| TroubleView {
        what: AlertName::VoterVersion.into(),
        says: format!("{name} runs {version}, which is too old for {}", env!("CARGO_PKG_VERSION")),
        remedy: OUTDATED_REMEDY.to_owned(),
    };
    pair.outdated_voters().into_iter().map(trouble).collect()
}
