//! Registers `csta://`.

use super::CstaDriver;
use crate::config::built_in;

register_phone_system! {
    facts: built_in::CSTA,
    driver: |link, _| Box::new(CstaDriver::new(link)),
    connector: None,
}
