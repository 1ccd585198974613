//! Converts the configuration to options of flows and traces, and to the ports in the status.

use std::collections::BTreeMap;

use lyncpin_admin::feature::start_error::StartError;
use lyncpin_node::actor::node::flows::FlowOptions;
use lyncpin_node::trace::Collector;
use lyncpin_proto::config::{self, Config};
use lyncpin_proto::sip::stream::Limits;

pub(super) fn flow_options(config: &Config) -> FlowOptions {
    let limits = &config.sip.limits;
    FlowOptions {
        limits: Limits {
            head_bytes_max: limits.head_bytes_max,
            headers_max: limits.headers_max,
            body_bytes_max: limits.body_bytes_max,
        },
        head_timeout_ms: u64::from(limits.head_timeout_s) * 1000,
    }
}

/// The first port of the admin page for each scheme of a URL.
pub(super) fn admin_ports(config: &Config) -> BTreeMap<String, u16> {
    let mut ports = BTreeMap::new();
    for address in &config.admin.listen {
        let scheme = if address.security.is_secure() { "https" } else { "http" };
        ports.entry(scheme.to_owned()).or_insert(address.port);
    }
    ports
}

/// `None`: no collector is configured.
pub(super) fn collector(config: &Config) -> Result<Option<Collector>, StartError> {
    let start = |hep: &config::HepAddress| {
        let target = (hep.host.clone(), hep.port);
        Collector::start(target, config.node.id, config.trace.hep_shows_numbers).map_err(StartError::Collector)
    };
    config.trace.hep.as_ref().map(start).transpose()
}
