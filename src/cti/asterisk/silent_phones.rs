//! Phones that have left this server for another one, and whose registrations have not expired.
//!
//! Unless a phone is qualified, its device state only shows that a contact is stored. So only a call finds that it is gone.
//!
//! ```text
//!   present ──a call ends with "no user responding"──▶ silent ──it registers, calls or responds──▶ present
//! ```
//!
//! Asterisk gives that cause after 32 s. The driver ends a call from the client much earlier, so that the session can
//! repeat it at another server. The other node sees the same cause.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_protocol::csta::Failure;
use lyncpin_protocol::id::Timestamp;

use super::actions::{hang_up, read_on};
use super::block::{Action, Block};
use super::channel::{Channel, ChannelId, Stage};
use super::channels::Change;
use super::job::{Answers, Goal, PHONE_TIMEOUT_MS};
use super::monitors::{Endpoint, SETTLE_MS};
use super::originated::Purpose;
use super::plan::{Planner, Stop};
use super::watch::{UNANSWERED, query};
use super::{AsteriskDriver, InvokeId, Output};

/// Prefixes of ActionIDs. The id of the channel follows the first one, and the device the second.
pub const RESPONSES: &str = "responses";
pub const REGISTRATION: &str = "registration";

/// Q.850. Asterisk's cause for an INVITE that has timed out.
const NO_USER_RESPONDING: u16 = 18;
/// Q.850. Asterisk's cause for an INVITE that its transport could not deliver, and for a 503.
const CONGESTION: u16 = 34;
/// By then Asterisk has sent its INVITE three times (RFC 3261 §17.1.1.2).
const RESPONDS_WITHIN_MS: u64 = 1_800;
const _: () = assert!(RESPONDS_WITHIN_MS < PHONE_TIMEOUT_MS, "the service must still wait for the phone");
/// By default, a renewed registration causes no event. So that of a silent phone is read at this interval.
const READ_EVERY_MS: u64 = 3_000;

/// The calls that wait for a phone's first response, and the phones that have given none.
#[derive(Debug, Default)]
pub struct SilentPhones {
    awaited: BTreeSet<(Timestamp, ChannelId)>,
    phones: BTreeMap<Arc<str>, Registrations>,
    /// When to read the registrations again.
    next_round: Option<Timestamp>,
}

/// The reading of one silent phone's registrations. It has one open query at a time.
#[derive(Debug, Default)]
struct Registrations {
    answers: Answers,
    query: Option<Action>,
    /// Their expiry times and round-trip times, as first read.
    signs: Option<Vec<String>>,
}

impl SilentPhones {
    pub fn deadline(&self) -> Option<Timestamp> {
        self.awaited.first().map(|(at, _)| *at).into_iter().chain(self.next_round).min()
    }
}

fn is_from_client(channel: &Channel) -> bool {
    matches!(channel.purpose(), Some(Purpose::Call(_)))
}

impl AsteriskDriver {
    /// Follows a channel's event. It must precede the reports to the monitors and the jobs.
    pub(super) fn follow_responses(&mut self, block: &Block, change: &Change, now: Timestamp, out: &mut Vec<Output>) {
        if !self.has_other_servers {
            return;
        }
        if let Some((ended, cause)) = &change.ended {
            let is_undelivered = *cause == NO_USER_RESPONDING || (*cause == CONGESTION && is_from_client(ended));
            if is_undelivered && ended.stage == Stage::Down && !ended.has_rung {
                self.note_silence(ended, now, out);
            }
        } else if let "Newchannel" | "Newstate" = block.get("Event")
            && let Some(channel) = self.channels.get(block.get("Uniqueid")).filter(|one| !one.is_hold_channel())
            && let Some(device) = channel.device().cloned()
        {
            if channel.stage > Stage::Down {
                self.end_silence(&device, out);
            } else if is_from_client(channel) {
                self.silent_phones.awaited.insert((now.after_ms(RESPONDS_WITHIN_MS), channel.id.clone()));
            }
        }
    }

    fn note_silence(&mut self, ended: &Channel, now: Timestamp, outputs: &mut Vec<Output>) {
        let goal = Goal::Acknowledged(ended.id.clone());
        if let Some(job) = self.jobs.values_mut().find(|job| job.goal() == Some(&goal)) {
            // The session can move only when the end of the call is reported.
            job.fail_at(Failure::calling_device_out_of_service(), now.after_ms(SETTLE_MS));
        }

        let Some(device) = ended.device() else { return };
        let has_other_call = self.channels.of_device(device).any(|other| other.stage > Stage::Down);
        if !has_other_call && self.monitors.set_silent(device, true, outputs) {
            self.silent_phones.phones.insert(device.clone(), Registrations::default());
            self.silent_phones.next_round.get_or_insert(now.after_ms(READ_EVERY_MS));
            self.read_registrations(device, now, outputs);
        }
    }

    fn end_silence(&mut self, device: &str, outputs: &mut Vec<Output>) {
        if self.silent_phones.phones.remove(device).is_some() {
            self.monitors.set_silent(device, false, outputs);
        }
    }

    /// Handles `DeviceStateChange`, after the monitors. If no contact is left, the next one changes the state again.
    pub(super) fn forget_if_unavailable(&mut self, block: &Block, outputs: &mut Vec<Output>) {
        if let Some(device) = block.get("Device").strip_prefix("PJSIP/")
            && Endpoint::is_unavailable(block.get("State"))
        {
            self.end_silence(device, outputs);
        }
    }

    /// Handles `ContactStatus`.
    pub(super) fn contact_changed(&mut self, block: &Block, outputs: &mut Vec<Output>) {
        let device = block.get("EndpointName");
        if !matches!(block.get("ContactStatus"), "Removed" | "Unreachable" | "Unknown") {
            self.end_silence(device, outputs);
        } else if let Some(registrations) = self.silent_phones.phones.get_mut(device) {
            registrations.answers.clear();
        }
    }

    pub(super) fn check_silent_phones(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        while self.silent_phones.awaited.first().is_some_and(|(at, _)| *at <= now)
            && let Some((_, id)) = self.silent_phones.awaited.pop_first()
        {
            // A `100 Trying` causes no event, but `chan_pjsip` stores each response as a cause.
            if let Some(channel) = self.awaited_channel(&id) {
                outputs.push(query(read_on(&channel.name, "HANGUPCAUSE_KEYS()"), RESPONSES, &id));
            }
        }

        if self.silent_phones.next_round.take_if(|at| *at <= now).is_some() {
            self.silent_phones.phones.retain(|device, _| self.monitors.is_silent(device));
            for device in Vec::from_iter(self.silent_phones.phones.keys().cloned()) {
                self.silent_phones.next_round = Some(now.after_ms(READ_EVERY_MS));
                self.read_registrations(&device, now, outputs);
            }
        }
    }

    /// The channel with this id, if its service still waits for the phone. Only this node can repeat that call.
    fn awaited_channel(&self, id: &str) -> Option<&Channel> {
        let goal = Goal::Acknowledged(id.into());
        self.channels.get(id).filter(|_| self.jobs.values().any(|job| job.goal() == Some(&goal)))
    }

    /// Ends a call to which the phone has not responded. If it responds later, Asterisk cancels its INVITE.
    pub(super) fn responses_read(&self, id: &str, responders: &str) -> Option<Output> {
        let channel = self.awaited_channel(id).filter(|_| responders.is_empty())?;
        Some(Output::WriteToAct(hang_up(&channel.name, NO_USER_RESPONDING).written(UNANSWERED)))
    }

    /// `None`: Asterisk has refused the query. The next round repeats it.
    pub(super) fn registration_read(
        &mut self,
        device: &str,
        value: Option<&str>,
        now: Timestamp,
        out: &mut Vec<Output>,
    ) {
        let Some(registrations) = self.silent_phones.phones.get_mut(device) else { return };
        if let Some((query, value)) = registrations.query.take().zip(value) {
            registrations.answers.insert(query, value.to_owned());
            self.read_registrations(device, now, out);
        }
    }

    /// Sends the next query, or compares the answers with the first ones.
    fn read_registrations(&mut self, device: &str, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(registrations) = self.silent_phones.phones.get_mut(device).filter(|one| one.query.is_none()) else {
            return;
        };
        let planner = Planner {
            link: &self.link,
            channels: &self.channels,
            phones: &self.phones,
            missing: &self.login.missing_modules,
            answers: &registrations.answers,
            held: &[],
            takes_one_call: false,
            invoke_id: InvokeId(0),
            now,
        };
        let queries = match planner.signs_of_life(device) {
            Ok(queries) | Err(Stop::Query(queries)) => queries,
            Err(Stop::Await(_) | Stop::Refuse(_)) => return,
        };
        if let Some(next_query) = queries.iter().find(|next_query| !registrations.answers.contains_key(next_query)) {
            registrations.query = Some(next_query.clone());
            return outputs.push(query(next_query.clone(), REGISTRATION, device));
        }

        // The next round keeps the names of the contacts, and asks only for these.
        let signs = Vec::from_iter(queries.iter().filter_map(|next_query| registrations.answers.remove(next_query)));
        let first = registrations.signs.get_or_insert_with(|| signs.clone());
        if signs.iter().any(|sign| sign.parse::<u64>().is_ok() && !first.contains(sign)) {
            self.end_silence(device, outputs);
        }
    }
}
