//! The Asterisk driver's findings about the site, as parts of the test's result. Other drivers find nothing.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Cti, PhoneSystem, SideEffect};
use lyncpin_core::alert::AlertKind;
use lyncpin_cti::asterisk::{self, AsteriskDriver, Finding};
use lyncpin_node::actor::node::links::LinkMail;
use tokio::sync::mpsc;

use super::conversation::{Conversation, Trouble};
use super::function::{ANSWER, DO_NOT_DISTURB, FORWARD, SEE, not_offered};
use super::phone_systems::{FunctionView, Works};

/// Findings that can wait to be read: those about the link, or about one phone.
const FINDINGS_MAX: usize = 64;
/// The driver ends its test call earlier, unless the link is lost.
const TEST_CALL_TIMEOUT: Duration = Duration::from_secs(10);

pub struct Findings {
    /// `None`: another phone system.
    found: Option<mpsc::Receiver<Finding>>,
    advice: Vec<String>,
}

impl Findings {
    /// Asterisk is examined over a connection of its own.
    pub async fn begin(link: &Cti, running: Option<Arc<LinkMail>>) -> Result<(Conversation, Self), Trouble> {
        if link.address.system != PhoneSystem::Asterisk {
            return Ok((Conversation::over(link, running).await?, Self { found: None, advice: Vec::new() }));
        }
        let (findings, found) = mpsc::channel(FINDINGS_MAX);
        let begun = Conversation::begin_with(link, |password| {
            Box::new(AsteriskDriver::new(link, password).examining(findings))
        });
        Ok((begun.await?, Self { found: Some(found), advice: Vec::new() }))
    }

    /// Waits for the test call. Returns why no client could make or show calls.
    pub async fn link_trouble(&mut self) -> Option<Trouble> {
        loop {
            match tokio::time::timeout(TEST_CALL_TIMEOUT, self.found.as_mut()?.recv()).await.ok()?? {
                Finding::Advice(advice) => self.advice.push(advice),
                Finding::NoContext(cause) => {
                    return Some(Trouble {
                        alert: Some(AlertKind::DialContext),
                        ..Trouble::new(cause, asterisk::CONTEXT_REMEDY)
                    });
                }
                Finding::MissingEvents(events) if !events.is_empty() => {
                    return Some(Trouble::new(
                        format!("Asterisk does not send the events {}, so clients would miss calls", events.join(", ")),
                        "in manager.conf, give this user read = system,call and no eventfilter",
                    ));
                }
                Finding::MissingEvents(_) | Finding::CannotAnswer(_) => return None,
            }
        }
    }

    /// Adds the findings about the phone whose functions were just checked.
    pub fn add_phone_findings(&mut self, functions: &mut [FunctionView]) {
        let Some(found) = &mut self.found else { return };
        if let [FunctionView { name, trouble: Some(problem), .. }] = functions
            && name == SEE
            && problem.cause.ends_with("invalidDeviceID")
        {
            problem.remedy.push_str(" of PJSIP endpoints. Phones of chan_sip are not supported");
        }
        for function in
            functions.iter_mut().filter(|function| [FORWARD, DO_NOT_DISTURB].contains(&function.name.as_str()))
        {
            if function.trouble == Some(not_offered()) {
                function.trouble = Some(Trouble::new(
                    "FreePBX does not manage this phone, and `astdb` does not name where the dial plan stores it",
                    "name the dial plan's database families in the link's `astdb`, as \
                     docs/reference/asterisk.md#forwarding-and-do-not-disturb shows",
                ));
            }
        }
        while let Ok(finding) = found.try_recv() {
            match (finding, functions.iter_mut().find(|function| function.name == ANSWER)) {
                (Finding::Advice(advice), _) if !self.advice.contains(&advice) => self.advice.push(advice),
                (Finding::CannotAnswer(user_agent), Some(answer)) => {
                    // The user can still lift the handset.
                    answer.works = Works::No;
                    answer.is_needed = false;
                    answer.trouble = Some(Trouble::new(
                        format!("the phone {user_agent:?} is not known to have remote control"),
                        format!(
                            "if it has, set talk_events = \"always\". Otherwise add \"answer\" to side_effects: {}",
                            asterisk::effect(SideEffect::Answer)
                        ),
                    ));
                }
                _ => {}
            }
        }
    }

    /// All advice, one on each line. `of_link`: the last one in the link's status.
    pub fn advice(self, of_link: Option<&str>) -> Option<String> {
        let of_link = of_link.filter(|advice| !self.advice.iter().any(|existing| existing == advice));
        let lines: Vec<&str> = of_link.into_iter().chain(self.advice.iter().map(String::as_str)).collect();
        (!lines.is_empty()).then(|| lines.join("\n"))
    }
}
