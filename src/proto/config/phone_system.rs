//! The kinds of phone systems, as far as the configuration depends on them. Their drivers are in `src/cti`.

/// A kind of phone system.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum PhoneSystem {
    Asterisk,
    /// Standard CSTA, which the Cisco connector also uses.
    #[default]
    Csta,
    /// Avaya's AES.
    Dmcc,
    /// Genesys PureConnect.
    Icws,
}

/// Properties of a phone system that code outside its folder depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Facts {
    /// Scheme of its addresses. With an `s` appended, the link uses TLS.
    pub scheme: &'static str,
    /// Default port.
    pub port: u16,
    /// Default port with TLS.
    pub tls_port: u16,
    /// Keys of `[[cti]]` without which a link cannot log in, each with the reason.
    pub needs: &'static [(&'static str, &'static str)],
    /// Keys of `[[cti]]` that this system uses, and not every other one.
    pub uses: &'static [&'static str],
    /// It reports people's statuses, and a monitor logs its user on to a station.
    pub is_contact_centre: bool,
    /// Its driver follows all calls without monitors.
    pub has_whole_calls: bool,
    /// Its driver answers GetCSTAFeatures for a single phone, because its phones differ in their remote control.
    pub has_features_by_phone: bool,
}

impl PhoneSystem {
    /// Avaya's Communication Manager cannot clear a ringing connection.
    pub fn can_decline(self) -> bool {
        self != Self::Dmcc
    }

    /// In the order of their schemes.
    pub const ALL: [Self; 4] = [Self::Asterisk, Self::Csta, Self::Dmcc, Self::Icws];

    pub const fn facts(self) -> Facts {
        match self {
            Self::Asterisk => ASTERISK,
            Self::Csta => CSTA,
            Self::Dmcc => DMCC,
            Self::Icws => ICWS,
        }
    }

    /// Keys of `[[cti]]` that only other systems use, in alphabetical order.
    pub(super) fn ignores(self) -> Vec<&'static str> {
        let of_all = Self::ALL.into_iter().flat_map(|system| system.facts().uses.iter().copied());
        let mut keys: Vec<&str> = of_all.filter(|key| !self.facts().uses.contains(key)).collect();
        keys.sort_unstable();
        keys.dedup();
        keys
    }

    /// The phone system of a scheme, and whether the link uses TLS.
    pub(super) fn of_scheme(scheme: &str) -> Option<(Self, bool)> {
        if let Some(system) = Self::with_scheme(scheme) {
            return Some((system, false));
        }
        let system = Self::with_scheme(scheme.strip_suffix('s')?)?;
        Some((system, true))
    }

    fn with_scheme(scheme: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|system| system.facts().scheme == scheme)
    }
}

const ASTERISK: Facts = Facts {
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
    has_whole_calls: true,
    has_features_by_phone: true,
};

const CSTA: Facts = Facts {
    scheme: "csta",
    port: 8800,
    tls_port: 8800,
    needs: &[],
    uses: &["user", "password_file", "password_env", "application_session", "session_duration_s", "standby_monitors"],
    is_contact_centre: false,
    has_whole_calls: false,
    has_features_by_phone: false,
};

const DMCC: Facts = Facts {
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
    has_whole_calls: false,
    has_features_by_phone: false,
};

const ICWS: Facts = Facts {
    scheme: "icws",
    port: 8018,
    tls_port: 8019,
    needs: &[
        ("user", "needs a user name"),
        ("password_file", "asks for a password; password_env will do as well"),
        ("accounts_file", "lets each user control their own calls only, so it asks for their accounts"),
    ],
    uses: &["user", "password_file", "password_env", "accounts_file", "accounts_encoding"],
    is_contact_centre: true,
    has_whole_calls: false,
    has_features_by_phone: false,
};
