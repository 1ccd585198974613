//! The facts of the phone systems that come with Lyncpin. Their drivers are in `src/cti`.

use super::Facts;
use super::phone_system::Capability;

pub(super) const ALL: [Facts; 4] = [ASTERISK, CSTA, DMCC, ICWS];

/// Each with the scheme of the phone system that has it.
pub(super) const CAPABILITIES: [(&str, Capability); 2] =
    [(ASTERISK.scheme, Capability::WholeCalls), (ASTERISK.scheme, Capability::FeaturesByPhone)];

pub const ASTERISK: Facts = Facts {
    scheme: "ami",
    port: 5038,
    tls_port: 5039,
    needs: &[
        ("user", "needs a user name"),
        ("password_file", "asks for the secret in manager.conf; password_env will do as well"),
    ],
    uses: &[
        "user",
        "password_file",
        "password_env",
        "dial_context",
        "dial_channel",
        "talk_events",
        "astdb",
        "forward_outside",
        "desk_phones",
        "side_effects",
        "read_names",
        "queues",
        "queue_log_in_code",
        "queue_pause_code",
    ],
    is_contact_centre: false,
};

pub const CSTA: Facts = Facts {
    scheme: "csta",
    port: 8800,
    tls_port: 8800,
    needs: &[],
    uses: &["user", "password_file", "password_env", "application_session", "session_duration_s", "standby_monitors"],
    is_contact_centre: false,
};

pub const DMCC: Facts = Facts {
    scheme: "dmcc",
    port: 4721,
    tls_port: 4722,
    needs: &[
        ("user", "needs a user name"),
        ("switch_name", "asks which switch is meant"),
        ("password_file", "asks for a password; password_env will do as well"),
    ],
    uses: &[
        "user",
        "password_file",
        "password_env",
        "switch_name",
        "session_duration_s",
        "cleanup_delay_s",
        "standby_monitors",
    ],
    is_contact_centre: false,
};

pub const ICWS: Facts = Facts {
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
};
