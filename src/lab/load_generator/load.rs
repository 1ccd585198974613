//! A period of load: users send requests or give commands until it is stopped.

use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_node::client::{Phase, RccUser, Reply, Unanswered};
use lyncpin_node::runtime::spawn_task;
use lyncpin_proto::csta::Service;
use parking_lot::Mutex;
use tokio::task::{JoinError, JoinHandle};
use tokio::time::sleep;

use super::control::{CommandResult, LoadMix, LoadResults};
use crate::pbx_control::PbxControl;
use crate::workload::{Caller, RequestCounts, Results, Shift, send_request};

/// Pause after a request without an answer.
const UNANSWERED_DELAY_MS: u64 = 5;
/// Time-out until the user sees a ringing call.
const RING_TIMEOUT: Duration = Duration::from_secs(5);

pub struct Load {
    shift: Shift,
    asking: JoinHandle<Vec<RequestCounts>>,
    working: JoinHandle<Vec<Vec<(String, CommandResult)>>>,
}

impl Load {
    /// `working`: the users with their phones.
    pub fn begin(asking: Vec<RccUser>, working: Vec<(RccUser, String)>, pbx: &PbxControl, mix: LoadMix) -> Self {
        let shift = Shift::new(1);
        let working = working.into_iter().enumerate().map(|(n, (user, phone))| {
            let prefix = format!("{:04}{n:03}", mix.round);
            let pause = Duration::from_millis(mix.pause_ms);
            Worker { user, phone, pbx: pbx.clone(), prefix, pause }.work(shift.clone())
        });
        let working = spawn_task(join_all(working.collect::<Vec<_>>()));
        let asking = asking.into_iter().map(|user| {
            let service = Service::GetCstaFeatures { line: Some(user.line()) };
            send_request(user, service, [mix.pause_ms, UNANSWERED_DELAY_MS], shift.clone())
        });
        let asking = spawn_task(join_all(asking.collect::<Vec<_>>()));
        Self { shift, asking, working }
    }

    pub async fn end(self) -> Result<LoadResults, JoinError> {
        self.shift.end();
        Ok(LoadResults { asked: self.asking.await?, results: self.working.await?.into_iter().flatten().collect() })
    }
}

/// Sends each command once.
struct Worker {
    user: RccUser,
    phone: String,
    pbx: PbxControl,
    /// Digits that no other worker dials.
    prefix: String,
    pause: Duration,
}

impl Worker {
    /// Places a call, or answers one, holds and retrieves it; then hangs up. Repeats this until the shift ends. Returns
    /// the commands with their results.
    async fn work(self, shift: Shift) -> Vec<(String, CommandResult)> {
        let commands = Commands::default();
        let caller = Caller { results: &commands, ..Caller::new(&self.user, RING_TIMEOUT) };
        for turn in 0.. {
            if !shift.goes_on() {
                break;
            }
            let number = format!("+1206{}{turn:04}", self.prefix);
            let call = match turn % 2 {
                0 => caller.make_call(&format!("tel:{number}")).await.ok(),
                _ => self.be_called(caller, &number).await,
            };
            sleep(self.pause).await;
            if let Some(call) = call {
                // Its result is one of the commands.
                let _ = caller.hang_up(&call).await;
            }
            // Calls that are left over after a refused or unanswered command are ended at the phone.
            while self.pbx.hang_up(&self.phone, None).await {}
        }
        commands.0.into_inner()
    }

    async fn be_called(&self, caller: Caller<'_>, from: &str) -> Option<String> {
        let call = self.pbx.ring(&self.phone, from).await.ok()?;
        caller.is_in(Phase::Alerting, &call, "DeliveredEvent").await.ok()?;
        caller.answer(&call).await.ok()?;
        sleep(self.pause).await;
        caller.hold(&call).await.ok()?;
        sleep(self.pause).await;
        caller.retrieve(&call).await.ok()?;
        sleep(self.pause).await;
        Some(call)
    }
}

/// The commands of one user, with the results that it got.
#[derive(Default)]
struct Commands(Mutex<Vec<(String, CommandResult)>>);

impl Results for Commands {
    fn answered(&self, command: &'static str, about: &str, answer: &Result<Reply, Unanswered>) {
        let results = match answer {
            Ok(reply) if reply.is_done() => CommandResult::Done,
            Ok(reply) => CommandResult::Refused(format!("{:?}", reply.refusal())),
            Err(error) if error.is_definite() => CommandResult::Refused(error.to_string()),
            Err(_) => CommandResult::Unknown,
        };
        self.0.lock().push((name(command, about), results));
    }
}

/// A command's name: no two commands of a run have the same one.
fn name(command: &str, about: &str) -> String {
    let about: String = match command {
        "MakeCall" => about.chars().filter(char::is_ascii_digit).collect(),
        _ => about.to_owned(),
    };
    format!("{command} {about}")
}

/// The name of a command that the PBX has received.
pub fn name_of(service: &Service) -> Option<String> {
    let about = match service {
        Service::MakeCall { called, .. } => called,
        Service::AnswerCall { call } | Service::HoldCall { call } | Service::RetrieveCall { call } => &call.call,
        Service::ClearConnection { connection, .. } => &connection.call,
        _ => return None,
    };
    Some(name(service.name(), about))
}

#[cfg(test)]
mod tests {
    use lyncpin_proto::csta::ConnectionId;

    use super::*;

    #[test]
    fn a_command_has_the_same_name_at_the_user_and_at_the_pbx() {
        let called = "tel:+12060000001".to_owned();
        let make = Service::MakeCall { calling: "5101".into(), called, auto_originate: None, correlator: None };
        assert_eq!(name_of(&make).as_deref(), Some("MakeCall 12060000001"));
        assert_eq!(name("MakeCall", "+12060000001"), "MakeCall 12060000001");
        let clear = Service::ClearConnection { connection: ConnectionId::new("c7", "5101"), reason: None };
        assert_eq!(name_of(&clear), Some(name("ClearConnection", "c7")));
    }
}
