//! The log-in: it resumes the last session, or starts a new one and moves the monitors there.

use lyncpin_proto::id::Moment;
use lyncpin_proto::machine::link::{LoginRefusal, Received, is_about_password};

use super::in_use::InUse;
use super::{DmccDriver, LoginStep, messages};
use crate::csta::app_session::{self, AppSession, LoginInfo};
use crate::csta::connection::{Content, RequestKind};
use crate::csta::refusal;
use crate::{EncodeError, LinkBroken, Output};

const APPLICATION_ID: &str = "lyncpin";
/// Requested protocol versions, best first. The AES grants one, and that string is then the namespace.
const PROTOCOL_VERSIONS: [&str; 4] = ["ed3/priv7", "ed3/priv5", "ed3/priv3", "ed3/priv1"];
pub(super) const PROTOCOL_BASE: &str = "http://www.ecma-international.org/standards/ecma-323/csta/";
/// Limit of attempts to resume a session. Some AES drop the connection instead of refusing an old session.
pub(super) const RESUMPTIONS_MAX: u32 = 2;

impl DmccDriver {
    /// Resumes the last session up to `RESUMPTIONS_MAX` times, then starts a new one.
    pub(super) fn begin_login(&mut self, now: Moment) -> Result<Vec<u8>, EncodeError> {
        if self.resumptions >= RESUMPTIONS_MAX {
            self.old_session = None;
        }
        match self.old_session.clone() {
            Some(old) => {
                self.step = LoginStep::Resuming;
                self.resumptions += 1;
                self.login(&old, now)
            }
            None => {
                self.step = LoginStep::Fresh;
                self.login("", now)
            }
        }
    }

    fn login(&mut self, session_id: &str, now: Moment) -> Result<Vec<u8>, EncodeError> {
        let start = AppSession::Start {
            application_id: APPLICATION_ID.into(),
            login: Some(LoginInfo {
                user_name: self.link.user().unwrap_or_default().to_owned(),
                password: self.password.reveal().to_owned(),
                cleanup_delay_s: self.link.cleanup_delay_s,
                session_id: session_id.to_owned(),
            }),
            protocol_versions: PROTOCOL_VERSIONS.map(|version| format!("{PROTOCOL_BASE}{version}")).into(),
            duration_s: self.link.session_duration_s,
        };
        self.connection.request(RequestKind::Login, &app_session::write(&start), now)
    }

    pub(super) fn logged_in(&mut self, content: Content, now: Moment) -> Result<Vec<Output>, LinkBroken> {
        match content {
            Content::Session(AppSession::Started { session_id, protocol_version, duration_s }) => {
                self.connection.granted(&protocol_version);
                self.granted_ms = u64::from(duration_s) * 1000;
                self.resumptions = 0;
                let resumed = self.step == LoginStep::Resuming && self.old_session.as_ref() == Some(&session_id);
                let monitor = messages::session_monitor(self.connection.namespace());
                self.session_id = Some(session_id.clone());
                if resumed {
                    return Ok(vec![self.granted(true, now)]);
                }
                let mut outputs = vec![Output::Write(self.connection.request(RequestKind::Aside, &monitor, now)?)];
                match self.old_session.clone() {
                    Some(old) => {
                        let transfer = messages::transfer_monitor_objects(&old, &session_id);
                        outputs.push(Output::Write(self.connection.request(
                            RequestKind::TransferMonitors,
                            &transfer,
                            now,
                        )?));
                    }
                    None => outputs.push(self.granted(false, now)),
                }
                Ok(outputs)
            }
            refused => {
                let refusal = refusal(refused);
                let names_password = matches!(&refusal, LoginRefusal::Application(text) if is_about_password(text));
                if self.step == LoginStep::Resuming && !names_password {
                    self.step = LoginStep::Fresh;
                    return Ok(vec![Output::Write(self.login("", now)?)]);
                }
                // Each attempt to resume the session would be one more failure of the account.
                self.old_session = None;
                Ok(vec![Output::Received(Received::LoginRefused(refusal))])
            }
        }
    }

    pub(super) fn granted(&mut self, resumed: bool, now: Moment) -> Output {
        self.step = LoginStep::Settled;
        self.old_session = None;
        if resumed {
            // The services of the lost connection may have left ids behind.
            self.in_use.release_later(now);
        } else {
            self.devices.clear();
            self.in_use = InUse::default();
        }
        Output::Received(Received::Granted { duration_ms: self.granted_ms, resumed })
    }
}
