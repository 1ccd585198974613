//! The kinds of phone systems, and the system of each link and user. Their drivers are in `src/cti`.

use crate::{Config, Cti};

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

// The phone systems of links and users.
//
// The default system is that of the links without `system`. If every link has one, it is that of the first
// link. Here it is always `None`: users, claims and records of a site with one phone system do not change when
// the system gets a name.

impl Config {
    /// The phone system behind a link; `None`: the default one.
    pub fn system_of(&self, link: &Cti) -> Option<String> {
        self.system_named(link.system.as_deref())
    }

    /// The phone system behind the link with this name; `None`: the default one, or there is no such link.
    pub fn system_of_link(&self, name: &str) -> Option<String> {
        self.cti.iter().find(|link| link.name == name).and_then(|link| self.system_of(link))
    }

    /// The phone system that a user's entry or a link names, compared without case; `None`: the default one.
    pub fn system_named(&self, written: Option<&str>) -> Option<String> {
        let name = written.and_then(folded)?;
        let has_unnamed = self.cti.iter().any(|link| link.system.as_deref().and_then(folded).is_none());
        let first = self.cti.first().and_then(|link| link.system.as_deref().and_then(folded));
        (has_unnamed || first.as_ref() != Some(&name)).then_some(name)
    }
}

fn folded(written: &str) -> Option<String> {
    let name = written.trim().to_lowercase();
    (!name.is_empty()).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn systems(links: &[Option<&str>], written: &[Option<&str>]) -> Vec<Option<String>> {
        let cti = links.iter().map(|system| Cti { system: system.map(str::to_owned), ..Cti::default() }).collect();
        let config = Config { cti, ..Config::default() };
        written.iter().map(|written| config.system_named(*written)).collect()
    }

    #[test]
    fn a_user_without_a_system_gets_the_unnamed_links_or_the_first_ones() {
        let (office, plant) = (Some("office".to_owned()), Some("plant".to_owned()));
        let written = [None, Some(" "), Some("Office"), Some("plant ")];
        assert_eq!(systems(&[None], &written), [None, None, office.clone(), plant.clone()]);
        assert_eq!(systems(&[Some("office"), None], &written), [None, None, office, plant.clone()]);
        assert_eq!(systems(&[Some("OFFICE"), Some("plant")], &written), [None, None, None, plant]);
    }
}
