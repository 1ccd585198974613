//! Where the dial plan takes a channel, and how far it has got.
//!
//! A channel that a phone opens is answered when its call is. A call from the client, and a transferred one, is
//! up before anything is dialled. There, only dial events and the running application show the progress.

use std::sync::Arc;

use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_protocol::id::Timestamp;

/// An application that may run before or after the answer counts as an answer after this time.
const UNCLEAR_MS: u64 = 4_000;
/// No dial plan waits this long before it answers.
const ANSWERED_WAIT_S: f64 = 10.0;

pub const UNALLOCATED_NUMBER: u16 = 1;
pub const USER_BUSY: u16 = 17;
pub const CALL_REJECTED: u16 = 21;
pub const ANSWERED_ELSEWHERE: u16 = 26;
pub const NO_CIRCUIT: u16 = 34;

/// Applications that talk to the caller, in lower case.
const ANSWERING: &str = "agentrequest authenticate background chanspy confbridge controlplayback dictate directory \
    disa echo extenspy meetme milliwatt musiconhold page park parkedcall read readexten record sayalpha saydigits \
    saynumber sayunixtime voicemail voicemailmain waitexten";
/// Applications that can take long, for example in a look-up, but cannot talk to the caller.
const SILENT: [&str; 9] = ["execif", "gosubif", "gotoif", "mset", "noop", "set", "system", "trysystem", "verbose"];
const DIALLING: [&str; 3] = ["dial", "retrydial", "followme"];
/// Parts of the names of the sounds with which dial plans reject a number.
const REJECTIONS: [&str; 9] = [
    "invalid",
    "cannot-complete",
    "check-number",
    "noservice",
    "not-in-service",
    "wrong-number",
    "no-route",
    "denied",
    "all-circuits",
];

/// How far a [`Route`] has got. It never goes back.
///
/// ```text
/// Dialling ──► Ringing ──► Answered
///     └───────────┴──────► Failed
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Progress {
    Dialling,
    Ringing,
    Answered,
    Failed,
}

/// The number for which a channel is in the dial plan.
#[derive(Clone, Debug)]
pub struct Destination {
    pub digits: Arc<str>,
    pub origin: Origin,
}

/// A channel's way to one destination.
#[derive(Clone, Debug)]
pub struct Route {
    /// Empty while it is unknown.
    pub number: Arc<str>,
    pub origin: Origin,
    pub progress: Progress,
    /// Why the last called party refused (Q.850). The dial plan may still try another one.
    pub refusal: Option<u16>,
    /// The channel was sent here in the middle of its call.
    pub is_transfer: bool,
    /// The conversation that this route led to has ended.
    pub is_over: bool,
    /// Since when applications run that leave the progress open.
    unclear_since: Option<Timestamp>,
    /// The last check found no application.
    was_idle: bool,
}

impl Route {
    pub fn to(number: &str) -> Self {
        Self {
            number: number.into(),
            origin: Origin::Called,
            progress: Progress::Dialling,
            refusal: None,
            is_transfer: false,
            is_over: false,
            unclear_since: None,
            was_idle: false,
        }
    }

    pub fn transferred_to(number: &str) -> Self {
        Self { progress: Progress::Ringing, is_transfer: true, ..Self::to(number) }
    }

    pub fn is_open(&self) -> bool {
        self.progress < Progress::Answered
    }

    pub fn reaches(&mut self, progress: Progress) {
        if self.is_open() {
            self.progress = self.progress.max(progress);
        }
    }

    pub fn dials(&mut self) {
        self.refusal = None;
        self.unclear_since = None;
        self.was_idle = false;
    }

    /// The channel is up, and runs this application.
    pub fn runs(&mut self, application: &str, data: &str, now: Timestamp) {
        let application = application.to_ascii_lowercase();
        let is_idle = application.is_empty() || application.starts_with("appdial");
        let was_idle = std::mem::replace(&mut self.was_idle, is_idle);
        match application.as_str() {
            "busy" => self.fails(USER_BUSY),
            "congestion" => self.fails(UNALLOCATED_NUMBER),
            "playtones" if data.contains("busy") || data.contains("congestion") => self.fails(USER_BUSY),
            // At the end of an extension, Asterisk plays the tone for the last refusal.
            _ if is_idle && was_idle && self.refusal.is_some() => self.fails(USER_BUSY),
            "queue" if plays_ringback(data) => self.reaches(Progress::Ringing),
            "queue" => self.reaches(Progress::Answered),
            "wait" if data.parse().is_ok_and(|seconds: f64| seconds >= ANSWERED_WAIT_S) => {
                self.reaches(Progress::Answered);
            }
            "playback" if data.contains("noanswer") || is_rejection(data) => self.unclear_since = None,
            other if DIALLING.contains(&other) || SILENT.contains(&other) => self.unclear_since = None,
            other if ANSWERING.split_whitespace().any(|candidate| candidate == other) => {
                self.reaches(Progress::Answered)
            }
            _ => {
                let since = *self.unclear_since.get_or_insert(now);
                if since.after_ms(UNCLEAR_MS) <= now {
                    self.reaches(Progress::Answered);
                }
            }
        }
    }

    /// The cause of the last refusal, if this application announces it. FreePBX signals it only afterwards.
    pub fn announced_refusal(&self, application: &str, data: &str) -> Option<u16> {
        self.refusal.filter(|_| application.eq_ignore_ascii_case("playback") && is_rejection(data))
    }

    /// For a call that was running before the link came up.
    pub fn began(&mut self, at: Timestamp) {
        self.unclear_since = Some(at);
    }

    /// `cause` applies unless a called party has given one.
    pub fn fails(&mut self, cause: u16) {
        if self.is_open() {
            self.refusal.get_or_insert(cause);
            self.progress = Progress::Failed;
        }
    }
}

/// Whether these arguments of `Queue` have the option `r`, with which the caller hears ringing instead of music.
fn plays_ringback(arguments: &str) -> bool {
    arguments.split(',').nth(1).is_some_and(|options| options.contains('r'))
}

/// Whether these arguments of `Playback` tell the caller that the number is wrong or barred.
fn is_rejection(sounds: &str) -> bool {
    REJECTIONS.iter().any(|rejection| sounds.contains(rejection))
}

pub fn is_dialling(application: &str) -> bool {
    DIALLING.iter().chain(&["queue"]).any(|candidate| candidate.eq_ignore_ascii_case(application))
}

/// Whether a called party or line refused. The other causes end a call that was given up or answered elsewhere.
pub fn is_refusal(cause: u16) -> bool {
    !matches!(cause, 0 | 16 | ANSWERED_ELSEWHERE | 31 | 127)
}

#[cfg(test)]
mod tests {
    use super::Progress::{Answered, Dialling, Failed, Ringing};
    use super::*;

    /// The progress after these applications, checked three seconds apart.
    fn after(refusal: Option<u16>, applications: &[&str]) -> Progress {
        let mut route = Route { refusal, ..Route::to("900") };
        for (at, call) in (0..).zip(applications) {
            let (application, data) = call.split_once(' ').unwrap_or((call, ""));
            route.runs(application, data, Timestamp(at * 3_000));
        }
        route.progress
    }

    #[test]
    fn the_running_application_shows_the_progress() {
        for (applications, progress) in [
            (&["Read PIN"][..], Answered),
            (&["VoiceMail 5101@default"], Answered),
            (&["Queue support,t"], Answered),
            (&["Queue support,tr"], Ringing),
            (&["Wait 60"], Answered),
            (&["Wait 2", "Dial PJSIP/5101", "Dial PJSIP/5101", "Dial PJSIP/5101"], Dialling),
            (&["Playback welcome", "Playback welcome"], Dialling),
            (&["Playback welcome", "AGI menu.agi", "AGI menu.agi"], Answered),
            (&["Playback sorry,noanswer", "Playback sorry,noanswer", "Playback sorry,noanswer"], Dialling),
            (&["Playback pbx-invalid", "Playback pbx-invalid", "Playback pbx-invalid", "Congestion"], Failed),
            (&["System look-up", "System look-up", "Set NAME=", "Set NAME=", "Dial PJSIP/5101"], Dialling),
            (&["Busy 8"], Failed),
            (&["Read PIN", "Busy 8"], Answered),
        ] {
            assert_eq!(after(None, applications), progress, "{applications:?}");
        }
    }

    #[test]
    fn a_refusal_fails_the_call_only_if_the_dial_plan_ends() {
        assert_eq!(after(Some(USER_BUSY), &["AppDial2", "AppDial2"]), Failed);
        assert_eq!(after(Some(USER_BUSY), &["AppDial2", "VoiceMail 5101"]), Answered);
    }
}
