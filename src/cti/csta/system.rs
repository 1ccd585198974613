//! Registers `csta://`.

use super::CstaDriver;
use crate::config::Facts;

register_phone_system! {
    facts: Facts {
        scheme: "csta",
        port: 8800,
        tls_port: 8800,
        needs: &[],
        uses: &["application_session", "session_duration_s", "standby_monitors"],
        is_contact_centre: false,
    },
    driver: |link, _| Box::new(CstaDriver::new(link)),
    connector: None,
}
