//! Registers `ami://`.

use lyncpin_proto::config::built_in;

use super::AsteriskDriver;

register_phone_system! {
    facts: built_in::ASTERISK,
    driver: |link, password| Box::new(AsteriskDriver::new(link, password)),
    connector: None,
}
