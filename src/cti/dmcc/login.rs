//! The log-in, which always starts a new session.

use lyncpin_proto::id::Timestamp;
use lyncpin_proto::machine::link::Received;

use super::DmccDriver;
use crate::EncodeError;
use crate::csta::app_session::{self, AppSession, LoginInfo};
use crate::csta::connection::{Content, RequestKind};
use crate::csta::refusal;

const APPLICATION_ID: &str = "lyncpin";
/// Requested protocol versions, best first. The AES grants one, and that string is then the namespace.
const PROTOCOL_VERSIONS: [&str; 4] = ["ed3/priv7", "ed3/priv5", "ed3/priv3", "ed3/priv1"];
pub(super) const PROTOCOL_BASE: &str = "http://www.ecma-international.org/standards/ecma-323/csta/";

impl DmccDriver {
    pub(super) fn login(&mut self, now: Timestamp) -> Result<Vec<u8>, EncodeError> {
        let start = AppSession::Start {
            application_id: APPLICATION_ID.into(),
            login: Some(LoginInfo {
                user_name: self.link.user().unwrap_or_default().to_owned(),
                password: self.password.reveal().to_owned(),
                cleanup_delay_s: self.link.cleanup_delay_s,
                session_id: String::new(),
            }),
            protocol_versions: PROTOCOL_VERSIONS.map(|version| format!("{PROTOCOL_BASE}{version}")).into(),
            duration_s: self.link.session_duration_s,
        };
        self.connection.request(RequestKind::Login, &app_session::write(&start), now)
    }

    pub(super) fn logged_in(&mut self, content: Content) -> Received {
        match content {
            Content::Session(AppSession::Started { session_id, protocol_version, duration_s }) => {
                self.connection.granted(&protocol_version);
                self.session_id = Some(session_id);
                Received::Granted { duration_ms: u64::from(duration_s) * 1000, resumed: false }
            }
            refused => Received::LoginRefused(refusal(refused)),
        }
    }
}
