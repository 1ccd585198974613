//! The front desk: pickup, mailboxes, parked calls and queues.
//!
//! Each function dials a number or transfers to one, as the person could at the phone. So the dial plan decides who may
//! use it, and it survives a takeover like any other call. Each node reads the lists from its own link.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_admin::view::phone_problem::PhoneProblem;
use lyncpin_admin::{FrontDeskView, ParkedCallView, PhoneCommand, PhoneError, QueueView, WaitingCallerView};
use lyncpin_node::actor::node::phone_links;
use lyncpin_node::actor::personal_phone::key;
use lyncpin_node::calls::accepts_call_backs;
use lyncpin_proto::config::front_desk::{EVERYONE, is_dialable};
use lyncpin_proto::config::{self, Cti};
use lyncpin_proto::machine::call_back::Owner;
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::number::Numbers;
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::machine::whole_call::{Queue, WaitingCaller};

use super::PhonePage;
use crate::phone_check::can_decline;

/// The rights to see the callers of other people that need no name in the settings.
pub(super) struct CallerRights {
    is_everyone: bool,
    pub is_department: bool,
}

impl CallerRights {
    pub fn from_config(page: &config::PhonePage) -> Self {
        Self {
            is_everyone: page.callers_shown_to.iter().any(|user| user == EVERYONE),
            is_department: page.callers_shown_in_department,
        }
    }
}

impl PhonePage {
    pub(super) fn sees_all_callers(&self, user: &str) -> bool {
        self.caller_rights.is_everyone || self.is_front_desk(user)
    }

    pub(super) fn is_front_desk(&self, user: &str) -> bool {
        self.people.rights.front_desk().contains(&key(user))
    }

    /// The settings of a phone's system.
    pub(super) fn link_of(&self, phone: &Appearance) -> Option<&Cti> {
        self.systems.get(&phone.system)
    }

    /// The commands that depend on the phone's system and on the site's codes.
    pub(super) fn commands_of_system(&self, phone: &Appearance, can: impl Fn(&str) -> bool) -> Vec<String> {
        let Some(link) = self.link_of(phone) else { return Vec::new() };
        let mut commands = Vec::new();
        if link.pickup_code.is_some() && can("makeCall") {
            commands.push("pick_up".to_owned());
        }
        if link.mailbox_code.is_some() && can("singleStepTransfer") {
            commands.push("to_mailbox".to_owned());
        }
        if can("clearConnection") && can_decline(link) {
            commands.push("decline".to_owned());
        }
        if accepts_call_backs(&self.node.call_feed) {
            commands.push("ask_call_back".to_owned());
        }
        commands
    }

    /// One of the site's feature codes, followed by a colleague's extension.
    pub(super) fn with_code(
        &self,
        user: &str,
        code: fn(&Cti) -> &Option<String>,
        colleague: &str,
    ) -> Result<String, PhoneError> {
        if let Ok(phone) = self.own_phone(user)
            && let Some(link) = self.link_of(&phone)
            && let Some(code) = code(link)
        {
            let rules = self.node.rules.load();
            return match extension(&rules.numbers(&link.name), colleague) {
                Some(extension) => Ok(format!("{code}{extension}")),
                None => Err(PhoneProblem::InvalidNumber.refused()),
            };
        }
        Err(PhoneProblem::NotSupported.refused())
    }

    /// Whether a pickup at this colleague's number would get this call.
    pub(super) fn is_ringing_at(&self, user: &str, colleague: &str, call: &str) -> bool {
        let Ok(phone) = self.own_phone(user) else { return false };
        let Some(link) = self.link_of(&phone) else { return false };
        let rules = self.node.rules.load();
        let numbers = rules.numbers(&link.name);
        let Some(extension) = extension(&numbers, colleague) else { return false };
        let device = numbers.directory.device_of_number(&numbers.shown(&extension), numbers.system);
        let Some(device) = device else { return false };
        let mut people = numbers.directory.entries_of_device(device, numbers.system);
        people.any(|entry| self.ringing_at(entry.sip, user).0.as_deref() == Some(call))
    }

    /// The call or transfer that carries out a command of the front desk. Other commands stay as they are.
    pub(super) fn as_dialled(&self, user: &str, command: &PhoneCommand) -> Result<PhoneCommand, PhoneError> {
        Ok(match command {
            PhoneCommand::PickUp { number } => {
                PhoneCommand::Call { number: self.with_code(user, |link| &link.pickup_code, number)? }
            }
            PhoneCommand::ToMailbox { call, number } => PhoneCommand::Transfer {
                call: call.clone(),
                number: self.with_code(user, |link| &link.mailbox_code, number)?,
            },
            other => other.clone(),
        })
    }

    /// The queues to which each person's phone is logged in at its server, by the key of the person. While a phone system cannot be
    /// reached, its last list counts. The front desk has every queue.
    pub(super) fn queues_by_member(&self) -> BTreeMap<String, Vec<Owner>> {
        let users = self.node.rules.load().directory.clone();
        let mut queues: BTreeMap<String, Vec<Owner>> = BTreeMap::new();
        for link in self.node.links.iter().filter(|link| self.systems.contains_key(&link.system)) {
            let system = link.system.as_deref();
            for Queue { name, members, .. } in &link.front_desk.load().queues {
                let mut keys = BTreeSet::clone(&self.people.rights.front_desk());
                for member in members {
                    let Some(device) = users.device_of_number(&member.phone, system) else { continue };
                    if phone_links::link_of_device(&self.node, system, device).is_some_and(|own| own.name == link.name)
                    {
                        keys.extend(users.entries_of_device(device, system).map(|entry| key(entry.sip)));
                    }
                }
                let queue = Owner::Queue { system: link.system.clone(), name: name.clone() };
                for key in keys {
                    let own = queues.entry(key).or_default();
                    if !own.contains(&queue) {
                        own.push(queue.clone());
                    }
                }
            }
        }
        queues
    }

    /// The parked calls and the queues of this phone. A caller's number and name appear only if the user may see all
    /// callers, or if the phone has had that caller.
    pub(super) fn front_desk_of(&self, user: &str, phone: &Appearance) -> FrontDeskView {
        let Some(link) = self.link_of(phone) else { return FrontDeskView::default() };
        let mut view = FrontDeskView {
            park_number: link.park_number.clone(),
            own_mailbox_number: link.own_mailbox_number.clone(),
            ..FrontDeskView::default()
        };
        let Some(connected) = phone_links::link_of(&self.node, phone).filter(|link| link.is_up()) else { return view };
        let desk = connected.front_desk.load_full();
        let rules = self.node.rules.load();
        let numbers = rules.numbers(&link.name);
        let sees_callers = self.sees_all_callers(user);
        let is_known = |waiting: &WaitingCaller| waiting.known_to.contains(&phone.device);
        let caller = |waiting @ WaitingCaller { party, since, .. }: &WaitingCaller| {
            if !(sees_callers || is_known(waiting)) || party.number.is_empty() {
                return WaitingCallerView { number: String::new(), name: String::new(), since_ms: since.0 };
            }
            let number = party.shown(numbers);
            let listed = self.name_of(&number);
            let name = if listed.is_empty() { party.name.clone() } else { listed };
            WaitingCallerView { number, name, since_ms: since.0 }
        };

        if link.park_number.is_some() {
            // Two parking lots may have the same space. Only a phone that has had the caller is known to reach its lot.
            let is_unique = |space: &String| desk.parked.iter().filter(|(other, _)| other == space).count() == 1;
            for (space, waiting) in &desk.parked {
                if is_known(waiting) || is_unique(space) {
                    view.parked.push(ParkedCallView { space: space.clone(), caller: caller(waiting) });
                }
            }
        }

        let is_own = |member: &str| numbers.directory.device_of_number(member, numbers.system) == Some(&phone.device);
        for queue in &desk.queues {
            let member = queue.members.iter().find(|member| is_own(&member.phone));
            let log_in_number = match member {
                Some(member) if member.is_fixed => None,
                _ => queue_number(queue, queue.log_in_code.as_deref(), link.queue_log_in_code.as_deref()),
            };
            let sees_queue = member.is_some() || self.is_front_desk(user);
            if !sees_queue && log_in_number.is_none() {
                continue;
            }
            view.queues.push(QueueView {
                name: self.name_of_group(&queue.name),
                is_logged_in: member.is_some(),
                is_paused: member.is_some_and(|member| member.is_paused),
                log_in_number,
                pause_number: queue_number(queue, queue.pause_code.as_deref(), link.queue_pause_code.as_deref()),
                callers: if sees_queue { queue.callers.iter().map(caller).collect() } else { Vec::new() },
            });
        }
        view
    }
}

/// A feature code followed by the queue's name. A code that the PBX reports overrides the configured one.
fn queue_number(queue: &Queue, reported: Option<&str>, configured: Option<&str>) -> Option<String> {
    let code = reported.or(configured)?;
    let number = format!("{code}{}", queue.name);
    is_dialable(&number).then_some(number)
}

/// The number that the phones of this phone system dial to reach a colleague there.
fn extension(numbers: &Numbers<'_>, colleague: &str) -> Option<String> {
    let dialled = numbers.dialled(colleague).ok()?;
    let line = Tel::parse(&numbers.shown(&dialled)).ok()?;
    let is_colleague = numbers.directory.device_of(&line, numbers.system).is_some();
    (is_colleague && is_dialable(&dialled)).then_some(dialled)
}
