//! Registers `icws://`.

use std::sync::Arc;

use lyncpin_proto::config::built_in;

use super::{HttpConnector, IcwsDriver};

register_phone_system! {
    facts: built_in::ICWS,
    driver: |link, _| Box::new(IcwsDriver::new(link)),
    connector: Some(|link, network| Arc::new(HttpConnector::new(link, network))),
}
