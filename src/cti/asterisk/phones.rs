//! Each phone's caller ID and name, and whether it answers and holds on command.

use std::collections::HashMap;
use std::sync::Arc;

use super::block::Block;
use super::channel::is_extension;
use crate::config::TalkEvents;
use crate::machine::phone_book::NamedPhone;
use crate::machine::user_list::PERSON_CHARS_MAX;

/// When this many phones are stored, no further phone is asked which events it supports.
const PHONES_MAX: usize = 20_000;

/// User agents of phones that support `Event: talk` and `Event: hold` (BroadSoft's remote control), as their
/// makers document.
const OBEDIENT: [&str; 6] = ["polycom", "poly ", "yealink", "snom", "3pcc", "-mpp"];

#[derive(Clone, Debug, Default)]
pub struct Phone {
    /// `"Ann" <5101>`, as the called party sees it.
    pub caller_id: Arc<str>,
    /// The name that the phone has sent with a call.
    calls_itself: Option<Box<str>>,
    /// Whether it answers and holds on command; `None`: not known yet.
    talks: Option<bool>,
    is_asked: bool,
}

impl Phone {
    /// `None`: it has no name, or is an outside line.
    fn named(&self, device: &str) -> Option<NamedPhone> {
        let (name, number) = self.caller_id.split_once('<').unwrap_or_default();
        let (name, number) = (name.trim().trim_matches('"').trim(), number.trim_end_matches('>').trim());
        let is_name = |name: &str| name.contains(char::is_alphabetic) && !name.starts_with('<') && name != device;
        let number = if is_extension(number) { number } else { device };
        let name =
            [name, self.calls_itself.as_deref().unwrap_or_default().trim()].into_iter().find(|name| is_name(name));
        let name: String = name.filter(|_| is_extension(number))?.chars().take(PERSON_CHARS_MAX).collect();
        Some(NamedPhone { device: device.to_owned(), name, number: number.to_owned() })
    }
}

#[derive(Debug)]
pub struct Phones {
    all: HashMap<Arc<str>, Phone>,
    rule: TalkEvents,
}

impl Phones {
    pub fn new(rule: TalkEvents) -> Self {
        Self { all: HashMap::new(), rule }
    }

    pub fn caller_id(&self, device: &str) -> String {
        let known = self.all.get(device).map(|phone| &phone.caller_id).filter(|caller_id| caller_id.contains('<'));
        known.map_or_else(|| format!("<{device}>"), |caller_id| caller_id.to_string())
    }

    /// The phones that have a name and for which this is true.
    pub fn named(&self, is_meant: impl Fn(&str) -> bool) -> Vec<NamedPhone> {
        let meant = self.all.iter().filter(|(device, _)| is_meant(device));
        let mut named: Vec<NamedPhone> = meant.filter_map(|(device, phone)| phone.named(device)).collect();
        named.sort_by(|one, other| one.device.cmp(&other.device));
        named
    }

    /// The phone calls with this name. Returns the phone if that gives it another name.
    pub fn calls_itself(&mut self, device: &str, name: &str) -> Option<NamedPhone> {
        let phone = self.phone(device).filter(|phone| phone.calls_itself.as_deref() != Some(name))?;
        let before = phone.named(device);
        phone.calls_itself = Some(name.into());
        phone.named(device).filter(|now| before.as_ref() != Some(now))
    }

    /// Whether the phone answers, holds and resumes on a NOTIFY inside the call. A phone without support may
    /// end the call instead. So `Auto` includes only phones that are known to support it.
    pub fn takes_talk_events(&self, device: &str) -> bool {
        match self.rule {
            TalkEvents::Always => self.all.get(device).is_none_or(|phone| phone.talks != Some(false)),
            TalkEvents::Never => false,
            TalkEvents::Auto => self.all.get(device).is_some_and(|phone| phone.talks == Some(true)),
        }
    }

    /// Returns whether to ask this phone's channel which events the phone supports: once for each phone.
    pub fn is_to_ask(&mut self, device: &Arc<str>) -> bool {
        if self.rule != TalkEvents::Auto {
            return false;
        }
        self.phone(device).is_some_and(|phone| !std::mem::replace(&mut phone.is_asked, true))
    }

    /// Stores whether the phone's `Allow-Events` header contains `talk`.
    pub fn allows(&mut self, device: &str, events: &str) {
        if let Some(phone) = self.all.get_mut(device) {
            phone.talks = Some(events.split(',').any(|event| event.trim().eq_ignore_ascii_case("talk")));
        }
    }

    /// The phone did not act on a command. It gets no more of them.
    pub fn note_ignored_talk_event(&mut self, device: &str) {
        if let Some(phone) = self.phone(device) {
            phone.talks = Some(false);
        }
    }

    /// `None`: this phone is unknown, and there is no room for another one.
    fn phone(&mut self, device: &str) -> Option<&mut Phone> {
        let has_room = self.all.len() < PHONES_MAX || self.all.contains_key(device);
        has_room.then(|| self.all.entry(device.into()).or_default())
    }

    /// Reads the events `EndpointDetail` and `ContactStatusDetail`, which answer `PJSIPShowEndpoint`.
    pub fn described(&mut self, device: &str, block: &Block) {
        let Some(phone) = self.phone(device) else { return };
        match block.get("Event") {
            "EndpointDetail" => phone.caller_id = block.get("Callerid").into(),
            "ContactStatusDetail" if phone.talks.is_none() => {
                let agent = block.get("UserAgent").to_ascii_lowercase();
                phone.talks = OBEDIENT.iter().any(|known| agent.contains(known)).then_some(true);
            }
            _ => {}
        }
    }
}
