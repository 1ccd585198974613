//! Registers `dmcc://`.

use super::DmccDriver;
use crate::config::built_in;

register_phone_system! {
    facts: built_in::DMCC,
    driver: |link, password| Box::new(DmccDriver::new(link, password)),
    connector: None,
}
