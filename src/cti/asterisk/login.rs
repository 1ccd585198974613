//! Log-in at the manager interface. It checks the user's permissions and Asterisk's modules, and lists the channels
//! before the link may serve.
//!
//! The password is never sent, whatever the server answers. It gets the MD5 digest of its challenge and the password.

use std::collections::BTreeSet;

use lyncpin_config::Secret;
use lyncpin_core::link::LoginRefusal;
use lyncpin_protocol::id::Timestamp;
use md5::{Digest, Md5};

use super::actions::{NO_MODULE, check_module};
use super::availability::is_refused_for_stop;
use super::block::{Action, Block};
use super::channels::VARIABLES;
use super::examination::Module;
use super::{LinkRequest, Output, Received, SystemStatus};

/// ActionIDs of the link's own actions.
pub const CHALLENGE: &str = "challenge";
const LOGIN: &str = "login";
pub const STATUS: &str = "status";
pub const BRIDGES: &str = "bridges";
const PING: &str = "ping";
const LOGOFF: &str = "logoff";

/// ActionID of the ping after all queries about the listed channels. Its answer completes the log-in.
pub const LISTED: &str = "listed";
/// ActionID of the ping after all queries about modules.
pub const MODULES_CHECKED: &str = "modules";

/// Time-out of `FullyBooted`. An Asterisk that has started sends it at once, but only to users who may read `system`.
const BOOT_TIMEOUT_MS: u64 = 4_000;

/// One action for each write permission. Its parameters are missing, so it does nothing. The refusal shows
/// whether the user has the permission.
const RIGHTS: [(&str, &str); 3] = [("Redirect", "call"), ("Originate", "originate"), ("DBDel", "system")];

const NO_BOOT_EVENT: &str = "Asterisk has not reported that it has started. If it has, the user lacks the right to read system: a \
    restart is then noticed late. In manager.conf, write read = system,call";

/// Progress of the log-in on one connection.
#[derive(Debug, Default)]
pub struct Login {
    missing_rights: Vec<&'static str>,
    pub missing_modules: BTreeSet<Module>,
    /// Asterisk has sent `FullyBooted` before. So while it sends none, it has not started yet.
    reports_boot: bool,
    is_booted: bool,
    /// It has started, and its modules are known.
    is_ready: bool,
    /// The link has requested the status and waits for the answer.
    is_awaited: bool,
    /// Deadline of `FullyBooted`.
    boots_until: Option<Timestamp>,
}

impl Login {
    /// The state for the next connection.
    pub fn again(&self) -> Self {
        Self { reports_boot: self.reports_boot, ..Self::default() }
    }

    pub fn send_own(&mut self, request: LinkRequest, now: Timestamp) -> Option<Output> {
        let (action, id) = match request {
            LinkRequest::Login => {
                self.boots_until = (!self.reports_boot).then(|| now.after_ms(BOOT_TIMEOUT_MS));
                (Action::new("Challenge").with("AuthType", "MD5"), CHALLENGE)
            }
            LinkRequest::QueryStatus => (Action::new("Ping"), PING),
            LinkRequest::Logout => (Action::new("Logoff"), LOGOFF),
            // The session does not expire, and Asterisk sends no requests of its own.
            LinkRequest::ResetTimer | LinkRequest::AnswerStatus { .. } => return None,
        };
        Some(Output::Write(action.written(id)))
    }

    pub fn answered(&mut self, id: &str, block: &Block, _: Timestamp) -> Option<Output> {
        let is_success = block.get("Response") == "Success";
        match id {
            LOGIN if is_success => {
                let rights = RIGHTS.iter().flat_map(|(action, right)| Action::new(action).written(right));
                let list = Action::new("Status").with("Variables", VARIABLES).written(STATUS);
                Some(Output::Write(rights.chain(Action::new("BridgeList").written(BRIDGES)).chain(list).collect()))
            }
            LOGIN => Some(refused(block)),
            STATUS if is_refused_for_stop(block) => Some(refused(block)),
            STATUS if !is_success => Some(self.finished()),
            LISTED => Some(self.finished()),
            MODULES_CHECKED => self.set_ready(),
            PING if self.is_ready => Some(Output::Received(Received::Status(SystemStatus::Usable))),
            PING => {
                self.is_awaited = true;
                (self.reports_boot && !self.is_booted)
                    .then_some(Output::Received(Received::Status(SystemStatus::Unusable)))
            }
            LOGOFF => Some(Output::Received(Received::LoggedOut)),
            id => {
                let right = RIGHTS.iter().map(|(_, right)| *right).find(|right| *right == id);
                if block.get("Message") == "Permission denied" {
                    self.missing_rights.extend(right);
                }
                let message = block.get("Message");
                if message != NO_MODULE && !message.starts_with("Invalid/unknown command") {
                    return None;
                }
                let module = *Module::ALL.iter().find(|module| module.file() == id)?;
                self.missing_modules.insert(module);
                Some(Output::Advise(module.advice()))
            }
        }
    }

    /// Grants the log-in, or refuses it with the missing permissions.
    fn finished(&self) -> Output {
        Output::Received(if self.missing_rights.is_empty() {
            Received::Granted { duration_ms: 0, resumed: false }
        } else {
            Received::LoginRefused(LoginRefusal::MissingRights(
                format!("write = {}", self.missing_rights.join(",")).into(),
            ))
        })
    }

    /// Handles the event `FullyBooted`.
    pub fn booted(&mut self) -> Output {
        (self.reports_boot, self.is_booted) = (true, true);
        self.check_modules()
    }

    /// Asterisk has loaded its modules by now. A ping follows the queries about them.
    fn check_modules(&mut self) -> Output {
        self.boots_until = None;
        self.missing_modules.clear();
        let check = |module: &Module| match module {
            // Without its file it declines to load, and `ModuleCheck` still finds it. The action lacks its parameters.
            Module::Notify => Action::new("PJSIPNotify").written(module.file()),
            _ => check_module(module.file()).written(module.file()),
        };
        Output::Write(Module::ALL.iter().flat_map(check).chain(Action::new("Ping").written(MODULES_CHECKED)).collect())
    }

    fn set_ready(&mut self) -> Option<Output> {
        self.is_ready = true;
        std::mem::take(&mut self.is_awaited).then_some(Output::Received(Received::Status(SystemStatus::Usable)))
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.boots_until
    }

    pub fn tick(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        if self.boots_until.is_some_and(|until| until <= now) {
            outputs.push(Output::Advise(NO_BOOT_EVENT));
            outputs.push(self.check_modules());
        }
    }
}

/// Logs in with the challenge in this response. Asterisk's `authenticate` in `manager.c` computes the same digest.
pub fn answer_challenge(response: &Block, user: &str, password: &Secret) -> Output {
    let challenge = response.get("Challenge");
    if challenge.is_empty() {
        return refused(response);
    }
    let key = Md5::new().chain(challenge).chain(password.reveal()).finalize();
    let login = Action::new("Login").with("AuthType", "MD5").with("Username", user).with("Key", &format!("{key:x}"));
    Output::Write(login.with("Events", "system,call").written(LOGIN))
}

fn refused(response: &Block) -> Output {
    Output::Received(Received::LoginRefused(match response.get("Message") {
        "" => LoginRefusal::Unspecified,
        // Asterisk does not report which of them is wrong, or whether the user may not log in from here.
        "Authentication failed" => LoginRefusal::InvalidApplicationInfo,
        text => LoginRefusal::Application(text.into()),
    }))
}
