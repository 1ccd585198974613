//! Registers `icws://`.

use std::sync::Arc;

use super::{HttpConnector, IcwsDriver};
use crate::config::Facts;

register_phone_system! {
    facts: Facts {
        scheme: "icws",
        port: 8018,
        tls_port: 8019,
        needs: &[
            ("user", "needs a user name"),
            ("password_file", "asks for a password; password_env will do as well"),
            ("accounts_file", "lets each user control their own calls only, so it asks for their accounts"),
        ],
        uses: &["user", "password_file", "password_env", "accounts_file"],
        is_contact_centre: true,
    },
    driver: |link, _| Box::new(IcwsDriver::new(link)),
    connector: Some(|link, network| Arc::new(HttpConnector::new(link, network))),
}
