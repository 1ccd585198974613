//! Facts about the phones beyond their settings: their names, and whether they have remote control.

use std::collections::HashMap;
use std::sync::Arc;

use lyncpin_core::people::phone_book::NamedPhone;
use lyncpin_core::people::user_list::PERSON_CHARS_MAX;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::transaction::fingerprint;

use super::actions::read_database;
use super::block::Action;
use super::party::{caller_id, is_extension};

/// When this many phones are stored, nothing is learned of further ones.
const PHONES_MAX: usize = 20_000;
/// User agents of one endpoint whose abilities are stored. The oldest is dropped.
const MODELS_MAX: usize = 8;
/// A phone may get new firmware or settings, and keep its address.
const READ_AGAIN_AFTER_MS: u64 = 24 * 3_600_000;

/// The address of the phone at the other end of a channel.
pub const ADDRESS: &str = "CHANNEL(pjsip,target_uri)";
/// Headers of the last request that the phone has sent on a channel.
pub const ALLOW_EVENTS: &str = "PJSIP_HEADER(read,Allow-Events)";
pub const USER_AGENT: &str = "PJSIP_HEADER(read,User-Agent)";
/// Headers of the `200 OK` with which the phone has answered. An old Asterisk lacks this function.
pub const ANSWER_ALLOW_EVENTS: &str = "PJSIP_RESPONSE_HEADER(read,Allow-Events)";
pub const ANSWER_USER_AGENT: &str = "PJSIP_RESPONSE_HEADER(read,User-Agent)";

/// The gateway's family in Asterisk's database. It has the phones that differ from the list of models, so all nodes
/// have them, also after a restart.
const FAMILY: &str = "lyncpin";

/// User agents of phones that support `Event: talk` and `Event: hold` (BroadSoft's remote control), as their
/// makers document.
const WITH_REMOTE_CONTROL: [&str; 6] = ["polycom", "poly ", "yealink", "snom", "3pcc", "-mpp"];
const OTHER_DESK_PHONES: [&str; 10] = [
    "grandstream g",
    "fanvil",
    "aastra",
    "mitel 6",
    "sangoma s",
    "sangoma p",
    "cisco/spa",
    "gigaset",
    "panasonic",
    "htek",
];

fn is_among(user_agent: &str, models: &[&str]) -> bool {
    let user_agent = user_agent.to_ascii_lowercase();
    models.iter().any(|model| user_agent.contains(model))
}

pub fn is_desk_phone(user_agent: &str) -> bool {
    is_among(user_agent, &WITH_REMOTE_CONTROL) || is_among(user_agent, &OTHER_DESK_PHONES)
}

/// From the value of an `Allow-Events` header.
pub fn allows_talk(events: &str) -> bool {
    events.split(',').any(|event| event.trim().eq_ignore_ascii_case("talk"))
}

fn key(device: &str, user_agent: &str) -> String {
    format!("remote-control/{device}/{:x}", fingerprint(user_agent.as_bytes()))
}

/// The query for what is stored of a phone.
pub fn read_stored(device: &str, user_agent: &str) -> Action {
    read_database(FAMILY, &key(device, user_agent))
}

/// Whether a phone has remote control: by the answer to [`read_stored`], else by its model.
pub fn obeys(stored: &str, user_agent: &str) -> bool {
    if stored.is_empty() { is_among(user_agent, &WITH_REMOTE_CONTROL) } else { stored == "yes" }
}

fn store(device: &str, user_agent: &str, obeys: bool) -> Action {
    let action = |name| Action::new(name).with("Family", FAMILY).with("Key", &key(device, user_agent));
    if obeys == is_among(user_agent, &WITH_REMOTE_CONTROL) {
        action("DBDel")
    } else {
        action("DBPut").with("Val", if obeys { "yes" } else { "no" })
    }
}

#[derive(Clone, Debug, Default)]
struct Phone {
    /// `"Ann" <5101>`, as the called party sees it.
    caller_id: Box<str>,
    /// The name that the phone has sent with a call.
    calls_itself: Option<Box<str>>,
    /// User agents that have had calls at this endpoint, and whether they offered remote control.
    models: Vec<(Box<str>, bool)>,
    /// Fingerprints of the addresses and headers that were read, with the time.
    read: Vec<(u64, Timestamp)>,
}

impl Phone {
    /// `None`: it has no name, or is an outside line.
    fn named(&self, device: &str) -> Option<NamedPhone> {
        self.extension(device).filter(|phone| !phone.name.is_empty())
    }

    /// Its name may be empty. `None`: it has no extension, as an outside line.
    fn extension(&self, device: &str) -> Option<NamedPhone> {
        let (name, number) = caller_id(&self.caller_id);
        let is_name = |name: &str| name.contains(char::is_alphabetic) && !name.starts_with('<') && name != device;
        let number = number.filter(|number| is_extension(number)).unwrap_or(device);
        let name =
            [name, self.calls_itself.as_deref().unwrap_or_default().trim()].into_iter().find(|name| is_name(name));
        let name: String = name.unwrap_or_default().chars().take(PERSON_CHARS_MAX).collect();
        is_extension(number).then(|| NamedPhone { device: device.to_owned(), name, number: number.to_owned() })
    }
}

#[derive(Debug, Default)]
pub struct Phones {
    all: HashMap<Arc<str>, Phone>,
}

impl Phones {
    /// The phones that have an extension and for which this is true, also those without a name.
    pub fn extensions(&self, is_meant: impl Fn(&str) -> bool) -> Vec<NamedPhone> {
        let meant = self.all.iter().filter(|(device, _)| is_meant(device));
        let mut phones: Vec<NamedPhone> = meant.filter_map(|(device, phone)| phone.extension(device)).collect();
        phones.sort_by(|one, other| one.device.cmp(&other.device));
        phones
    }

    /// Whether this is the number in the caller ID of a phone.
    pub fn has_number(&self, number: &str) -> bool {
        self.all.values().any(|phone| caller_id(&phone.caller_id).1 == Some(number))
    }

    pub fn set_caller_id(&mut self, device: &str, caller_id: &str) {
        if let Some(phone) = self.phone(device) {
            phone.caller_id = caller_id.into();
        }
    }

    /// The phone calls with this name. Returns the phone if that gives it another name.
    pub fn calls_itself(&mut self, device: &str, name: &str) -> Option<NamedPhone> {
        let phone = self.phone(device).filter(|phone| phone.calls_itself.as_deref() != Some(name))?;
        let before = phone.named(device);
        phone.calls_itself = Some(name.into());
        phone.named(device).filter(|now| before.as_ref() != Some(now))
    }

    /// Whether the phone with this user agent has offered remote control. `None`: this node has not seen it in a call.
    pub fn learned(&self, device: &str, user_agent: &str) -> Option<bool> {
        let (_, obeys) = self.all.get(device)?.models.iter().find(|(candidate, _)| **candidate == *user_agent)?;
        Some(*obeys)
    }

    /// Whether to read this header of the phone at this address. Asterisk's header functions do not guard against a
    /// channel that ends while they run, so they must not run in each call.
    pub fn begins_to_read(&mut self, device: &str, address: &str, header: &str, now: Timestamp) -> bool {
        let Some(Phone { read, .. }) = self.phone(device) else { return false };
        let print = fingerprint(format!("{address} {header}").as_bytes());
        read.retain(|(_, at)| now < at.after_ms(READ_AGAIN_AFTER_MS));
        let is_due = read.len() < 2 * MODELS_MAX && read.iter().all(|(other, _)| *other != print);
        if is_due {
            read.push((print, now));
        }
        is_due
    }

    pub fn has_called(&self, device: &str) -> bool {
        self.all.get(device).is_some_and(|phone| !phone.models.is_empty())
    }

    /// Whether the phone that this node has seen last at the endpoint has offered remote control.
    pub fn has_offered_remote_control(&self, device: &str) -> bool {
        self.all.get(device).and_then(|phone| phone.models.first()).is_some_and(|(_, obeys)| *obeys)
    }

    /// Returns the action that stores it, if it is new.
    pub fn learn(&mut self, device: &str, user_agent: &str, obeys: bool) -> Option<Action> {
        let is_new = self.learned(device, user_agent) != Some(obeys);
        let models = &mut self.phone(device)?.models;
        models.retain(|(candidate, _)| **candidate != *user_agent);
        models.insert(0, (user_agent.into(), obeys));
        models.truncate(MODELS_MAX);
        is_new.then(|| store(device, user_agent, obeys))
    }

    /// `None`: this phone is unknown, and there is no room for another one.
    fn phone(&mut self, device: &str) -> Option<&mut Phone> {
        let has_room = self.all.len() < PHONES_MAX || self.all.contains_key(device);
        has_room.then(|| self.all.entry(device.into()).or_default())
    }
}
