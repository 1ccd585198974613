//! Registers `dmcc://`.

use lyncpin_proto::config::built_in;

use super::DmccDriver;

register_phone_system! {
    facts: built_in::DMCC,
    driver: |link, password| Box::new(DmccDriver::new(link, password)),
    connector: None,
}
