//! Registers `icws://`.

use std::sync::Arc;

use super::{HttpConnector, IcwsDriver};
use crate::config::built_in;

register_phone_system! {
    facts: built_in::ICWS,
    driver: |link, _| Box::new(IcwsDriver::new(link)),
    connector: Some(|link, network| Arc::new(HttpConnector::new(link, network))),
}
