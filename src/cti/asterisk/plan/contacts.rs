//! The phones that are registered at one endpoint: which of them to use, and whether it obeys remote control.

use std::cmp::Reverse;

use lyncpin_config::TalkEvents;
use lyncpin_protocol::csta::Failure;

use super::{Planned, Planner, is_plain, setting};
use crate::asterisk::actions::{read, read_on};
use crate::asterisk::block::Action;
use crate::asterisk::channel::{Channel, Stage};
use crate::asterisk::dial_plan::NO_FORWARDING;
use crate::asterisk::examination::Module;
use crate::asterisk::phones::{self, ADDRESS, ALLOW_EVENTS, USER_AGENT, allows_talk, is_desk_phone};

/// Contacts of one endpoint that are considered. FreePBX allows 100, and sites use a handful.
const CONTACTS_MAX: usize = 16;
/// Headers that make phones of several makers answer by themselves.
const PICK_UP: [&str; 2] = [
    "PJSIP_HEADER(add,Alert-Info)=<http://lyncpin>;info=alert-autoanswer;delay=0",
    "PJSIP_HEADER(add,Call-Info)=<sip:lyncpin>;answer-after=0",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Contact<'a> {
    /// Lower is preferred.
    rank: usize,
    /// Equal phones register for equally long, so the latest registration expires last.
    expires: Reverse<u64>,
    pub user_agent: &'a str,
    uri: &'a str,
    /// The phone's own address, which differs from the one in `uri` behind a NAT.
    via: &'a str,
}

impl Contact<'_> {
    /// Whether `other` is an earlier registration of the same phone, which has restarted since.
    fn replaces(&self, other: &Self) -> bool {
        self.expires < other.expires
            && self.user_agent == other.user_agent
            && self.via == other.via
            && without_port(self.uri) == without_port(other.uri)
    }
}

/// A URI without its parameters.
fn address(uri: &str) -> &str {
    uri.split([';', '>']).next().unwrap_or_default().trim_start_matches('<')
}

fn without_port(uri: &str) -> &str {
    match address(uri).rsplit_once(':') {
        Some((rest, port)) if port.parse::<u16>().is_ok() => rest,
        _ => address(uri),
    }
}

impl<'a> Planner<'a> {
    fn contact_ids(&self, device: &str) -> Planned<Vec<&'a str>> {
        let list = |text: &'a str| text.split(',').map(str::trim).filter(|name| !name.is_empty());
        let [aors] = self.query([setting(device, "aors")])?;
        let ids = self.request_all(list(aors).map(|aor| read(&format!("PJSIP_AOR({aor},contact)"))).collect())?;
        Ok(ids.into_iter().flat_map(list).take(CONTACTS_MAX).collect())
    }

    /// The queries whose answers change if a phone of the device registers again, or responds to a qualify.
    pub fn signs_of_life(&self, device: &str) -> Planned<Vec<Action>> {
        let of_contact = |id| ["expiration_time", "rtt"].map(|field| read(&format!("PJSIP_CONTACT({id},{field})")));
        Ok(self.contact_ids(device)?.into_iter().flat_map(of_contact).collect())
    }

    /// The reachable contacts, the preferred one first.
    pub fn contacts(&self, device: &str) -> Planned<Vec<Contact<'a>>> {
        let ids = self.contact_ids(device)?;
        // The last two only tell contacts apart. Each query delays the answers that ringing calls wait for.
        let fields = ["uri", "user_agent", "status", "expiration_time", "via_addr"];
        let fields = if ids.len() > 1 { &fields[..] } else { &fields[..3] };
        let queries = |id| fields.iter().map(move |field| read(&format!("PJSIP_CONTACT({id},{field})")));
        let answers = self.request_all(ids.into_iter().flat_map(queries).collect())?;
        let mut contacts = Vec::new();
        for answers in answers.chunks(fields.len()) {
            let [uri, user_agent, status, expires, via] =
                std::array::from_fn(|at| answers.get(at).copied().unwrap_or_default());
            if !uri.is_empty() && status != "Unreachable" {
                let expires = Reverse(expires.parse().unwrap_or(0));
                contacts.push(Contact { rank: self.rank(user_agent, uri), expires, user_agent, uri, via });
            }
        }
        contacts.sort();
        Ok(contacts)
    }

    fn rank(&self, user_agent: &str, uri: &str) -> usize {
        let (text, wanted) = (format!("{user_agent} {uri}").to_lowercase(), &self.link.desk_phones);
        let named = wanted.iter().position(|part| text.contains(&part.to_lowercase()));
        named.unwrap_or(wanted.len() + usize::from(!is_desk_phone(user_agent)))
    }

    /// The contact at the other end of a channel. `None`: the addresses do not show it.
    fn contact_of(&self, channel: &Channel) -> Planned<Option<Contact<'a>>> {
        let device = channel.device().ok_or_else(Failure::invalid_connection_id)?;
        let [target, _] = self.query([read_on(&channel.id, ADDRESS), setting(device, "aors")])?;
        let contacts = self.contacts(device)?;
        let host = |uri: &'a str| address(uri).rsplit(['@']).next().unwrap_or_default();
        let only = |is_it: &dyn Fn(&Contact<'a>) -> bool| {
            let mut found = contacts.iter().copied().filter(|contact| is_it(contact));
            found.next().filter(|_| found.next().is_none())
        };
        Ok(only(&|contact| address(contact.uri) == address(target))
            .or_else(|| only(&|contact| host(contact.uri) == host(target)))
            .or_else(|| only(&|_| channel.stage < Stage::Up || channel.dial.is_some())))
    }

    /// Selects the channel at the preferred phone from those on which one call rings at a device.
    pub(super) fn preferred(&self, ringing: Vec<&'a Channel>) -> Planned<Option<&'a Channel>> {
        let contacts: Vec<_> = ringing.iter().map(|channel| self.contact_of(channel)).collect::<Planned<_>>()?;
        let ranked = contacts.into_iter().zip(ringing).min_by_key(|(contact, _)| (contact.is_none(), *contact));
        Ok(ranked.map(|(_, channel)| channel))
    }

    /// Whether the phone of this channel answers, holds and resumes on a NOTIFY inside the call. A phone without
    /// support may end the call instead, so an unknown phone does not count.
    pub(super) fn obeys(&self, channel: &Channel) -> Planned<bool> {
        if self.link.talk_events != TalkEvents::Auto || self.missing.contains(&Module::Notify) {
            return self.contact_obeys("", "");
        }
        let device = channel.device().ok_or_else(Failure::invalid_connection_id)?;
        let [events, user_agent] =
            self.query([read_on(&channel.id, ALLOW_EVENTS), read_on(&channel.id, USER_AGENT)])?;
        if !events.is_empty() {
            return Ok(allows_talk(events));
        }
        if !user_agent.is_empty() {
            return self.contact_obeys(device, user_agent);
        }
        self.contact_of(channel)?.map_or(Ok(false), |contact| self.contact_obeys(device, contact.user_agent))
    }

    pub fn contact_obeys(&self, device: &str, user_agent: &str) -> Planned<bool> {
        if self.missing.contains(&Module::Notify) {
            return Ok(false);
        }
        if self.link.talk_events != TalkEvents::Auto {
            return Ok(self.link.talk_events == TalkEvents::Always);
        }
        if let Some(obeys) = self.phones.learned(device, user_agent) {
            return Ok(obeys);
        }
        let [stored] = self.query([phones::read_stored(device, user_agent)])?;
        Ok(phones::obeys(stored, user_agent))
    }

    /// Whether the first of these contacts is the desk phone beyond doubt.
    pub fn is_first_certain(&self, contacts: &[Contact<'_>]) -> bool {
        let Some((first, others)) = contacts.split_first() else { return true };
        others.iter().all(|other| first.rank < other.rank || first.replaces(other))
    }

    /// The latest call that the phone has picked up.
    pub(super) fn in_use(&self, device: &str) -> Option<&'a Channel> {
        self.channels
            .of_device(device)
            .filter(|channel| channel.stage == Stage::Up && !channel.is_hold_channel())
            .last()
    }

    /// Calls one phone of the device: the one that has the channel `in_use`, else the preferred one. It picks up by
    /// itself only if `picks_up`, and if it is certain to be the user's. A microphone must not open somewhere else.
    pub(super) fn call_phone(&self, device: &str, in_use: Option<&Channel>, picks_up: bool) -> Planned<Action> {
        if !is_plain(device) {
            return Err(Failure::invalid_calling_device_id().into());
        }
        let has_choice = self.contact_ids(device)?.len() > 1;
        let contacts = if has_choice { self.contacts(device)? } else { Vec::new() };
        let (mut address, mut is_certain) = (format!("PJSIP/{device}"), true);
        if let [first, _, ..] = contacts[..] {
            let in_use = in_use.map_or(Ok(None), |channel| self.contact_of(channel))?;
            address = format!("{address}/{}", in_use.unwrap_or(first).uri);
            is_certain = in_use.is_some() || self.is_first_certain(&contacts);
        }
        let originate = Action::new("Originate").with("Channel", &address).with("Async", "true");
        let originate = originate.with("Variable", NO_FORWARDING);
        let headers = PICK_UP.iter().filter(|_| picks_up && is_certain);
        Ok(headers.fold(originate, |action, header| action.with("Variable", header)))
    }
}
