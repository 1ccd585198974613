//! Registers `ami://`.

use super::AsteriskDriver;
use crate::config::built_in;

register_phone_system! {
    facts: built_in::ASTERISK,
    driver: |link, password| Box::new(AsteriskDriver::new(link, password)),
    connector: None,
}
