//! Converts the configuration to the rules of sessions.

use std::sync::Arc;

use lyncpin_config::Config;
use lyncpin_core::dialog::profile::Switches;
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_core::session::config::{
    IDLE_EXPIRES_S, INFO_TIMEOUT_MS, OUT_OF_SERVICE_AFTER_MS, STATUS_GRACE_MS, SessionConfig,
};
use lyncpin_protocol::csta::Features;

/// The rules that a node's sessions use.
pub fn session_config(config: &Config, users: Arc<UserIndex>, dial_plan: DialPlan, bound_port: u16) -> SessionConfig {
    let sip = &config.sip;
    let switches = config.profile.iter().map(|profile| {
        let switches = Switches {
            extra_clear_after_transfer: profile.extra_clear_after_transfer,
            service_initiated: profile.service_initiated,
            catch_up_events: profile.catch_up_events,
            grace_s: profile.refresh_grace_s,
        };
        (profile.user_agent.clone(), switches)
    });
    let partitioned = config.cti.iter().filter(|link| link.address.has_partitions());
    SessionConfig {
        contact: format!("<{}>", sip.contact_uri(bound_port)),
        sent_by: sip.sent_by(bound_port),
        via_transport: if sip.transport() == lyncpin_config::Transport::Tls { "TLS" } else { "TCP" },
        product: concat!("Lyncpin/", env!("CARGO_PKG_VERSION")).to_owned(),
        session_expires_s: sip.session_expires_s,
        min_se_s: sip.min_se_s,
        session_grace_s: sip.session_grace_s,
        idle_expires_s: IDLE_EXPIRES_S,
        keepalive_s: sip.keepalive_s,
        event_wait_ms: sip.event_wait_ms,
        request_timeout_ms: config.cti.iter().map(|link| link.request_timeout_ms).max().unwrap_or(8_000),
        info_timeout_ms: INFO_TIMEOUT_MS,
        open_max: sip.limits.dialog_transactions_max,
        out_of_service_after_ms: OUT_OF_SERVICE_AFTER_MS,
        status_grace_ms: STATUS_GRACE_MS,
        cseq_tolerant: sip.cseq_tolerant,
        phone_context: sip.phone_context.clone(),
        features: Arc::new(Features::standard()),
        switches: switches.collect(),
        user_index: users,
        dial_plan: Arc::new(dial_plan),
        partitioned_systems: partitioned.map(|link| config.system_of(link)).collect(),
        systems: config.cti.iter().filter_map(|link| Some((link.name.clone(), config.system_of(link)?))).collect(),
    }
}
