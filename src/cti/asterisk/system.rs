//! Registers `ami://`.

use super::AsteriskDriver;
use crate::config::Facts;

register_phone_system! {
    facts: Facts {
        scheme: "ami",
        port: 5038,
        tls_port: 5039,
        needs: &[
            ("user", "needs a user name"),
            ("password_file", "asks for the secret in manager.conf; password_env will do as well"),
        ],
        uses: &["user", "password_file", "password_env", "dial_context", "dial_channel", "talk_events", "astdb", "desk_phones", "side_effects", "read_names", "queues", "queue_log_in_code", "queue_pause_code"],
        is_contact_centre: false,
    },
    driver: |link, password| Box::new(AsteriskDriver::new(link, password)),
    connector: None,
}
