//! Finds what is wrong with a site's settings before a user does, for `lyncpin check-phones` and the admin page.
//!
//! Asterisk does not report which events a manager user gets. So a call between Local channels shows which arrive.

use std::collections::BTreeSet;

use lyncpin_config::SideEffect;
use lyncpin_protocol::csta::{MonitorObject, Service};
use lyncpin_protocol::id::Timestamp;
use tokio::sync::mpsc;

use super::Output;
use super::block::Block;
use super::channels::has_presentations;
use super::dial_plan::{local_channel, local_pair};
use super::originated::check_id;
use super::plan::{Planned, Planner};
use super::refusal::{Forbidden, WHO_MAY_FORWARD};
use super::watch::UNANSWERED;
use super::whole_calls::TRACES;

/// The events that the test call causes and that the driver needs.
const EVENTS: [&str; 8] =
    ["Newchannel", "Newstate", "DialBegin", "DialState", "DialEnd", "BridgeEnter", "BridgeLeave", "Hangup"];
/// Time-out of the test call, which takes 200 ms.
const CALL_TIMEOUT_MS: u64 = 3_000;

const SIDE_EFFECTS: &str = Forbidden::SideEffects.setting();
const RING_TIME_IS_BILLED: &str = "the record of a call from a client counts its ring time as billed time. Set \
    dial_channel = \"local\", unless your dial plan identifies a phone by its channel or by set_var";
const CHANNEL_IS_HIDDEN: &str = "check whether your dial plan bars calls by a phone's channel. A call \
    from a client runs on a Local channel, and would pass such a bar. If it does, set \"Channel for calls from \
    clients\" (dial_channel) to \"phone\"";
const NO_VARIABLES: &str = "a caller may get no call-back if the link is slow, or if FreePBX rings no phone. In \
    manager.conf, add channelvars = CALLERID(num-pres),CONNECTEDLINE(num-pres),EXTTOCALL,QUEUENUM,BLKVM_CHANNEL to [general]";

/// One result of the check, for the administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// The test call is over, and these of its events have not arrived. This is the last finding about the link.
    MissingEvents(Vec<&'static str>),
    /// Why no number can be dialled in `dial_context`.
    NoContext(String),
    /// A setting that should be changed, or its effect.
    Advice(String),
    /// Clients cannot answer at the phone with this user agent.
    CannotAnswer(String),
}

/// A running check of one link. It places a test call to see which events arrive.
#[derive(Debug)]
pub struct Examination {
    findings: mpsc::Sender<Finding>,
    /// The id of the test call, its time-out, and the events that have not arrived yet.
    call: Option<(String, Timestamp, BTreeSet<&'static str>)>,
}

impl Examination {
    pub fn new(findings: mpsc::Sender<Finding>) -> Self {
        Self { findings, call: None }
    }

    pub fn report(&self, finding: Finding) {
        // Err: the check is over, or has more findings than anyone reads.
        let _ = self.findings.try_send(finding);
    }

    /// The link has logged in.
    pub fn begin(&mut self, missing: &BTreeSet<Module>, now: Timestamp) -> Output {
        for module in missing {
            self.report(Finding::Advice(module.advice().to_owned()));
        }
        let id = check_id(now.0);
        let steps = [("Ringing", ""), ("Answer", ""), ("Wait", "0.1")];
        let (writes, originate) = local_pair(&id, ("Dial", &local_channel("check")), "check", &steps);
        self.call = Some((id, now.after_ms(CALL_TIMEOUT_MS), EVENTS.into()));
        Output::Write(writes.into_iter().chain([originate]).flat_map(|action| action.written(UNANSWERED)).collect())
    }

    pub fn received(&mut self, event: &str, block: &Block, now: Timestamp) {
        if let Some((id, until, missing)) = &mut self.call
            && [block.get("Linkedid"), block.get("DestLinkedid")].contains(&id.as_str())
            && missing.remove(event)
            && missing.is_empty()
        {
            *until = now;
            if !block.get("Uniqueid").is_empty() && !has_variables(block) {
                self.report(Finding::Advice(NO_VARIABLES.to_owned()));
            }
            self.tick(now);
        }
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.call.as_ref().map(|(_, until, _)| *until)
    }

    pub fn tick(&mut self, now: Timestamp) {
        if let Some((.., missing)) = self.call.take_if(|(_, until, _)| *until <= now) {
            self.report(Finding::MissingEvents(missing.into_iter().collect()));
        }
    }

    /// Examines the phone of a monitor that is about to start.
    pub fn of_service(&self, planner: &Planner<'_>, service: &Service) -> Planned<()> {
        let Service::MonitorStart { object: MonitorObject::Device(device), .. } = service else { return Ok(()) };
        // All queries come first, because each one makes the plan start again.
        let device_context = planner.endpoint_context(device)?;
        let contacts = planner.contacts(device)?;
        let obeys = match contacts.first() {
            Some(phone) => planner.contact_obeys(device, phone.user_agent)?,
            None => true,
        };
        let bills_ring_time = !planner.dials_on_local_channel(device)?;
        let is_undecided = planner.link.forward_outside.is_empty() && planner.has_forwarding(device)?;

        let advise = |text: String| self.report(Finding::Advice(format!("phone {device}: {text}")));
        if let Some(context) = planner.link.context_for_all()
            && context != device_context
        {
            advise(format!(
                "dial_context widens its rights if {context} allows more than its own context {device_context}. \
                 Its user can then dial, transfer and forward to numbers that the phone may not call. Remove \
                 dial_context"
            ));
        }
        if !planner.is_first_certain(&contacts) {
            advise(
                "several phones are registered, and none is the desk phone beyond doubt. So none picks up by \
                 itself. Name it in desk_phones"
                    .to_owned(),
            );
        }
        if is_undecided {
            self.report(Finding::Advice(WHO_MAY_FORWARD.to_owned()));
        }
        self.report(Finding::Advice(if bills_ring_time { RING_TIME_IS_BILLED } else { CHANNEL_IS_HIDDEN }.to_owned()));
        for side_effect in [SideEffect::Redirect, SideEffect::Transfer] {
            self.report(Finding::Advice(describe(side_effect, &planner.link.side_effects)));
        }

        if !obeys && let Some(plain) = contacts.first() {
            advise(
                "it is not known to have remote control. While the client holds a call, the phone shows it as active"
                    .to_owned(),
            );
            for side_effect in [SideEffect::Answer, SideEffect::Resume] {
                self.report(Finding::Advice(describe(side_effect, &planner.link.side_effects)));
            }
            if !planner.link.side_effects.contains(&SideEffect::Answer) {
                self.report(Finding::CannotAnswer(plain.user_agent.to_owned()));
            }
        }
        Ok(())
    }
}

/// Whether `channelvars` names all that the driver reads from events. `event`: any event of a channel.
fn has_variables(event: &Block) -> bool {
    let has = |name| event.fields().any(|(key, text)| key == "ChanVariable" && text.split('=').next() == Some(name));
    has_presentations(event) && TRACES.into_iter().all(has)
}

/// Describes a function's side effect if the site has accepted it, else what clients cannot do.
fn describe(side_effect: SideEffect, accepted: &[SideEffect]) -> String {
    let keyword = side_effect.keyword();
    if accepted.contains(&side_effect) {
        return format!("{}. To prevent that, remove \"{keyword}\" from {SIDE_EFFECTS}", effect(side_effect));
    }
    let refused = match side_effect {
        SideEffect::Answer => "answer on a phone without remote control",
        SideEffect::Resume => "resume a call that a phone without remote control holds itself",
        SideEffect::Redirect => "redirect a call from a queue without Local channels",
        SideEffect::Transfer => "consult in a call from a queue without Local channels",
    };
    format!("clients cannot {refused}. To allow it, add \"{keyword}\" to {SIDE_EFFECTS}")
}

/// Describes what a function changes at the site.
pub fn effect(side_effect: SideEffect) -> &'static str {
    match side_effect {
        SideEffect::Answer => {
            "an answer on a phone without remote control adds call records with NO ANSWER, as a call pickup does"
        }
        SideEffect::Resume => {
            "resuming a call that such a phone holds itself splits the call record, and ends a queue log's entry \
             that belongs to the phone's channel"
        }
        SideEffect::Redirect => "a queue without Local channels logs a redirected call as ABANDON",
        SideEffect::Transfer => {
            "a queue without Local channels logs a transfer after consultation or a conference as a completed call, \
             and a conference or a resumption can end a recording on the phone's held channel"
        }
    }
}

/// The modules of Asterisk that the driver uses, and what is lost without each.
macro_rules! modules {
    ($($name:ident: $file:literal, $effect:literal;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Module { $($name),* }

        impl Module {
            pub const ALL: &[Self] = &[$(Self::$name),*];

            pub fn file(self) -> &'static str {
                match self { $(Self::$name => $file),* }
            }

            pub fn advice(self) -> &'static str {
                match self { $(Self::$name => concat!("Asterisk has not loaded the module ", $file, ". ", $effect)),* }
            }
        }
    };
}

modules! {
    Endpoint: "func_pjsip_endpoint", "Without it, no phone can be used";
    Aor: "func_pjsip_aor", "Without it, no phone is known to have remote control";
    Contact: "func_pjsip_contact", "Without it, no phone is known to have remote control";
    Headers: "res_pjsip_header_funcs", "Without it, phones do not pick up by themselves";
    Notify: "res_pjsip_notify", "It needs the file pjsip_notify.conf, which may be empty. Without it, no phone has remote control";
    DeviceStateEvents: "res_manager_devicestate", "Without it, clients miss changes of registration, forwarding and do-not-disturb";
    DeviceState: "func_devstate", "Without it, the lamps of forwarding and do-not-disturb are not set";
    Database: "func_db", "Without it, a restart causes several more queries for each phone";
    CallerId: "func_callerid", "Without it, withheld numbers may be shown";
    Channel: "func_channel", "Without it, transferred callers continue in the dial plan after their call, held callers hear silence, and clients cannot make conferences";
    CallRecords: "func_cdr", "Without it, a hold on a phone without remote control adds call records";
    Sorcery: "func_sorcery", "Without it, FreePBX bills the ring time of calls from clients";
    Config: "func_config", "Without it, FreePBX bills the ring time of calls from the clients of phones with a set_var";
    Mute: "res_mutestream", "Without it, clients cannot hold calls on phones without remote control";
    Music: "res_musiconhold", "Without it, held callers hear silence";
    BridgeAdd: "app_bridgeaddchan", "Without it, clients cannot make conferences";
    Pickup: "app_directed_pickup", "Without it, clients cannot answer on phones without remote control";
    Digits: "app_senddtmf", "Without it, clients cannot send digits";
}
