//! Registers `dmcc://`.

use lyncpin_proto::config::built_in;

use super::DmccDriver;
use crate::shared_monitors::SharedMonitors;

register_phone_system! {
    facts: built_in::DMCC,
    driver: |link, password| Box::new(SharedMonitors::new(link, DmccDriver::new(link, password))),
    connector: None,
}
