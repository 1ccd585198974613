//! Registers `csta://`.

use lyncpin_proto::config::built_in;

use super::CstaDriver;

register_phone_system! {
    facts: built_in::CSTA,
    driver: |link, password| Box::new(CstaDriver::new(link).with_login(link, password)),
    connector: None,
}
