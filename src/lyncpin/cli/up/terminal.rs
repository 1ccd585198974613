//! Controls phones by typed commands, and shows their calls.

use std::io::{self, BufRead, Write};
use std::net::SocketAddr;
use std::time::Duration;

use lyncpin_lab::client::{Call, CallView, FrontEnd, FrontEndOptions, Phase, RccUser, Reply, Unanswered};
use lyncpin_node::runtime::spawn_task;
use lyncpin_protocol::csta::Failure;
use tokio::sync::mpsc;

use super::own_phones::Phone;
use super::screen::Screen;

const HELP: &str = "\
Type a phone and what it should do:
  5101 call 5102      dial a number
  5101 answer         the ringing call
  5101 hold           and: resume
  5101 transfer 5103  the active call, without asking
  5101 end            the active call, else the ringing one
  help, quit";

/// Limit of typed lines and events that wait to be handled.
const INPUTS_MAX: usize = 256;
/// Pause between two attempts to sign in, and between two checks for a due refresh.
const PAUSE: Duration = Duration::from_secs(1);
/// Time-out of one wait for a change. The wait is then repeated.
const WAIT_TIMEOUT: Duration = Duration::from_secs(3_600);

/// A prompt that controls phones through simulated Lync users.
pub struct Terminal {
    users: Vec<(String, RccUser)>,
    /// Typed lines, and lines to print.
    inputs: mpsc::Receiver<Input>,
    sender: mpsc::Sender<Input>,
    /// Keeps the users' connection open.
    _front_end: FrontEnd,
}

/// A line that was typed, or an event of a phone to print.
enum Input {
    Typed(String),
    Event(String),
}

/// The command in one line.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Request {
    Call(String),
    Answer,
    Hold,
    Resume,
    Transfer(String),
    End,
}

/// Why a typed line is no command.
#[derive(Debug, thiserror::Error)]
enum ParseError {
    #[error("begin with a phone: {}; or type help", .phones.join(", "))]
    Phone { phones: Vec<String> },
    #[error("after the phone: call NUMBER, answer, hold, resume, transfer NUMBER or end")]
    Request,
}

/// Why a typed command failed.
#[derive(Debug, thiserror::Error)]
enum CommandError {
    #[error("there is no such call at this phone")]
    NoCall,
    #[error("the phone system refuses: {0}")]
    Refused(Failure),
    #[error(transparent)]
    Unanswered(#[from] Unanswered),
}

impl Terminal {
    /// Signs a user in for each phone.
    pub async fn open(phones: &[Phone], gateway: SocketAddr, out: &mut Screen<'_>) -> io::Result<Self> {
        let options = FrontEndOptions { repeats_on_flow_loss: true, ..FrontEndOptions::front_end("fe01.contoso.com") };
        let front_end = FrontEnd::new(options);
        front_end.keep_connected(vec![gateway.to_string()], 1);
        let (sender, inputs) = mpsc::channel(INPUTS_MAX);
        let mut users = Vec::new();
        for phone in phones {
            let user = front_end.user(phone.account());
            while let Err(error) = user.sign_in().await {
                out.show(format!("Signing phone {} in; trying again ({error})", phone.number))?;
                tokio::time::sleep(PAUSE).await;
            }
            spawn_task(watch(phone.number.clone(), user.clone(), sender.clone()));
            spawn_task(keep_signed_in(user.clone()));
            users.push((phone.number.clone(), user));
        }
        out.clear()?;
        // A thread and not a task of the runtime, whose end would wait for the next line.
        let typed = sender.clone();
        std::thread::spawn(move || {
            for line in io::stdin().lock().lines().map_while(Result::ok) {
                if typed.blocking_send(Input::Typed(line)).is_err() {
                    return;
                }
            }
        });
        writeln!(out, "{HELP}\n")?;
        out.flush()?;
        Ok(Self { users, inputs, sender, _front_end: front_end })
    }

    /// Handles the next line or event. Returns false if the user quits.
    pub async fn next(&mut self, out: &mut Screen<'_>) -> io::Result<bool> {
        let typed = match self.inputs.recv().await {
            Some(Input::Typed(line)) => line,
            Some(Input::Event(line)) => {
                writeln!(out, "{line}")?;
                out.flush()?;
                return Ok(true);
            }
            None => return Ok(false),
        };
        match typed.trim() {
            "" => {}
            "quit" | "exit" => return Ok(false),
            "help" | "?" => writeln!(out, "{HELP}")?,
            line => match self.parse(line) {
                Ok((number, user, request)) => {
                    let sender = self.sender.clone();
                    // In a task, so that other phones can be used meanwhile.
                    spawn_task(async move {
                        if let Err(error) = execute(&user, &request).await {
                            // Fails if the terminal has ended.
                            let _ = sender.send(Input::Event(format!("{number}  not done: {error}"))).await;
                        }
                    });
                }
                Err(error) => writeln!(out, "{error}")?,
            },
        }
        out.flush()?;
        Ok(true)
    }

    fn parse(&self, line: &str) -> Result<(String, RccUser, Request), ParseError> {
        let (phone, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        let Some((number, user)) = self.users.iter().find(|(number, _)| number == phone) else {
            return Err(ParseError::Phone { phones: self.users.iter().map(|(number, _)| number.clone()).collect() });
        };
        let request = parse_request(rest).ok_or(ParseError::Request)?;
        Ok((number.clone(), user.clone(), request))
    }
}

fn parse_request(text: &str) -> Option<Request> {
    let (word, rest) = text.trim().split_once(char::is_whitespace).unwrap_or((text.trim(), ""));
    let number = rest.trim().to_owned();
    Some(match word {
        "call" | "dial" if !number.is_empty() => Request::Call(number),
        "transfer" if !number.is_empty() => Request::Transfer(number),
        "answer" => Request::Answer,
        "hold" => Request::Hold,
        "resume" | "retrieve" => Request::Resume,
        "end" | "hangup" => Request::End,
        _ => return None,
    })
}

async fn execute(user: &RccUser, request: &Request) -> Result<(), CommandError> {
    let first = |phases: &[Phase]| {
        let found = phases.iter().find_map(|phase| user.with_view(|view| view.in_phase(*phase)));
        found.ok_or(CommandError::NoCall)
    };
    let reply: Result<Reply, Unanswered> = match request {
        Request::Call(number) => user.make_call(&format!("tel:{number}")).await,
        Request::Answer => user.answer(&first(&[Phase::Alerting])?).await,
        Request::Hold => user.hold(&first(&[Phase::Talking])?).await,
        Request::Resume => user.retrieve(&first(&[Phase::Held])?).await,
        Request::Transfer(number) => user.blind_transfer(&first(&[Phase::Talking])?, &format!("tel:{number}")).await,
        Request::End => {
            const ORDER: [Phase; 9] = [
                Phase::Talking,
                Phase::Ringing,
                Phase::Dialling,
                Phase::Initiated,
                Phase::Alerting,
                Phase::Queued,
                Phase::Failed,
                Phase::Alone,
                Phase::Held,
            ];
            user.hang_up(&first(&ORDER)?).await
        }
    };
    match reply?.refusal() {
        Some(failure) => Err(CommandError::Refused(failure.clone())),
        None => Ok(()),
    }
}

/// Writes a line whenever the calls of a phone have changed.
async fn watch(number: String, user: RccUser, sender: mpsc::Sender<Input>) {
    let mut displayed = "free".to_owned();
    if sender.send(Input::Event(format!("{number}  is signed in"))).await.is_err() {
        return;
    }
    loop {
        let now = user.until(WAIT_TIMEOUT, |view| Some(describe(view)).filter(|now| *now != displayed)).await;
        let Some(now) = now else { continue };
        if sender.send(Input::Event(format!("{number}  {now}"))).await.is_err() {
            return;
        }
        displayed = now;
    }
}

fn describe(view: &CallView) -> String {
    let calls: Vec<String> = view.calls().iter().map(call).collect();
    if calls.is_empty() { "free".to_owned() } else { calls.join("; ") }
}

fn call(call: &Call) -> String {
    let named = if call.is_outgoing { &call.called } else { &call.calling };
    // After a transfer the other party is neither of the two.
    let party = call.parties.iter().map(|party| party.device.as_str()).find(|device| !device.is_empty());
    let party = party.or(named.as_device()).unwrap_or("a number that is withheld");
    let party = party.trim_start_matches("tel:").split(';').next().unwrap_or_default();
    match call.phase() {
        Phase::Initiated => "picks up".to_owned(),
        Phase::Dialling => format!("dials {party}"),
        Phase::Ringing => format!("calls {party}, it rings there"),
        Phase::Alerting => format!("RINGS: {party} calls"),
        Phase::Queued => format!("waits for {party}"),
        Phase::Talking => format!("talks with {party}"),
        Phase::Held => format!("holds {party}"),
        Phase::Failed => format!("cannot reach {party}: {}", call.failed.as_deref().unwrap_or("no reason given")),
        Phase::Alone => "is alone in the call".to_owned(),
    }
}

/// Refreshes the session in time, and signs in again if it was lost.
async fn keep_signed_in(user: RccUser) {
    loop {
        tokio::time::sleep(PAUSE).await;
        if !user.is_signed_in() {
            // After an error, the next round tries again.
            let _ = user.sign_in().await;
        } else if user.refresh_in().is_some_and(|left| left.is_zero()) {
            let _ = user.refresh().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typed_line_becomes_a_command_for_the_phone() {
        assert_eq!(parse_request(" call +49 89 123 "), Some(Request::Call("+49 89 123".into())));
        assert_eq!(parse_request("transfer 5103"), Some(Request::Transfer("5103".into())));
        assert_eq!([parse_request("answer"), parse_request("end")], [Some(Request::Answer), Some(Request::End)]);
        assert_eq!([parse_request("call"), parse_request("sing"), parse_request("")], [None, None, None]);
    }
}
