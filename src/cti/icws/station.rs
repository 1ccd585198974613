//! The station of a phone's user. A user has one station, and a later log-on ends the earlier one. So the gateway
//! takes a station only while the user has no other.

use serde_json::{Value, json};

/// `supportedMediaTypes`: calls.
const CALLS: [u8; 1] = [1];

#[derive(Debug, Default)]
pub struct Station {
    /// The workstation's name, or the remote number.
    name: String,
    is_remote: bool,
    away: Option<Away>,
}

/// Why the gateway does not log the user on by itself. A new sign-in is always tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Away {
    /// Until the user's status no longer has the other station.
    Elsewhere,
    /// The contact centre has ended the session, and does not want it back.
    LoggedOff,
}

impl Station {
    pub fn new(workstation: &str, remote_number: Option<String>) -> Self {
        let is_remote = remote_number.is_some();
        Self { name: remote_number.unwrap_or_else(|| workstation.to_owned()), is_remote, away: None }
    }

    /// The body of the log-on.
    pub fn settings(&self) -> Value {
        let mut settings = match self.is_remote {
            true => json!({
                "__type": "urn:inin.com:connection:remoteNumberSettings",
                "remoteNumber": self.name,
                "persistentConnection": false,
            }),
            false => json!({"__type": "urn:inin.com:connection:workstationSettings", "workstation": self.name}),
        };
        settings["supportedMediaTypes"] = json!(CALLS);
        settings["readyForInteractions"] = true.into();
        settings
    }

    /// The contact centre may write a remote number with another prefix, or with separators.
    fn is(&self, station: &str) -> bool {
        let digits = |text: &str| text.chars().filter(char::is_ascii_digit).collect::<String>();
        let (one, other) = (digits(&self.name), digits(station));
        let is_number = !station.chars().any(char::is_alphabetic) && !one.is_empty() && !other.is_empty();
        self.name.eq_ignore_ascii_case(station)
            || self.is_remote && is_number && (one.ends_with(&other) || other.ends_with(&one))
    }

    /// Whether the user's status has other stations, and not this one.
    pub fn is_user_elsewhere(&self, status: &Value) -> bool {
        status["loggedIn"] != false && listed(status).next().is_some() && !listed(status).any(|one| self.is(one))
    }

    /// Applies a message about the user's status. Returns whether it shows that the user is not at this station.
    pub fn follow(&mut self, status: &Value) -> bool {
        if !status["stations"].is_array() && status["loggedIn"] != false {
            return false;
        }
        self.away = match self.is_user_elsewhere(status) {
            true => Some(Away::Elsewhere),
            false => self.away.filter(|away| *away == Away::LoggedOff),
        };
        !listed(status).any(|one| self.is(one))
    }

    pub fn logged_off(&mut self) {
        self.away.get_or_insert(Away::LoggedOff);
    }

    pub fn is_user_away(&self) -> bool {
        self.away.is_some()
    }
}

fn listed(status: &Value) -> impl Iterator<Item = &str> {
    status["stations"].as_array().into_iter().flatten().filter_map(Value::as_str).filter(|one| !one.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_is_elsewhere_with_other_stations_only() {
        let (desk, remote) = (Station::new("Desk7", None), Station::new("5101", Some("+14255550163".into())));
        for (station, stations, is_elsewhere) in [
            (&desk, json!(["HomePhone"]), true),
            (&desk, json!(["7"]), true),
            (&desk, json!(["HomePhone", "DESK7"]), false),
            (&desk, json!([""]), false),
            (&desk, Value::Null, false),
            (&remote, json!(["(425) 555-0163"]), false),
            (&remote, json!(["Desk3"]), true),
            (&remote, json!(["5101"]), true),
        ] {
            assert_eq!(station.is_user_elsewhere(&json!({"stations": stations})), is_elsewhere, "{stations}");
        }
    }
}
