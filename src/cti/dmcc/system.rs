//! Registers `dmcc://`.

use super::DmccDriver;
use crate::config::Facts;

register_phone_system! {
    facts: Facts {
        scheme: "dmcc",
        port: 4721,
        tls_port: 4722,
        needs: &[
            ("user", "needs a user name"),
            ("switch_name", "asks which switch is meant"),
            ("password_file", "asks for a password; password_env will do as well"),
        ],
        uses: &["user", "password_file", "password_env", "switch_name", "session_duration_s", "cleanup_delay_s", "standby_monitors"],
        is_contact_centre: false,
    },
    driver: |link, password| Box::new(DmccDriver::new(link, password)),
    connector: None,
}
