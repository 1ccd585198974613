//! The front desk: pickup, mailboxes, parked calls and queues.
//!
//! Each function dials a number or transfers to one, as the person could at the phone. So the dial plan decides who may
//! use it, and it survives a takeover like any other call. Each node reads the lists from its own links, one
//! for each server.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_config::Cti;
use lyncpin_config::cti::{EVERYONE, is_dialable};
use lyncpin_core::call_records::call_back::Owner;
use lyncpin_core::call_records::whole_call::{Queue, QueueMember, WaitingCaller};
use lyncpin_core::failover::server_choice::Presence;
use lyncpin_core::numbers::number::Numbers;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::user_index::{Appearance, user_hash};
use lyncpin_node::actor::node::desks::{self, Desk};
use lyncpin_node::actor::user_profile::key;
use lyncpin_node::calls::accepts_call_backs;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::sip::transaction::fingerprint;

use crate::PhonePage;
use crate::view::{AgentView, FrontDeskView, ParkedCallView, PhoneCommand, QueueView, WaitingCallerView};

/// The rights to see the callers of other people that need no name in the settings.
pub(super) struct CallerRights {
    is_everyone: bool,
    pub is_department: bool,
}

impl CallerRights {
    pub fn from_config(page: &lyncpin_config::PhonePage) -> Self {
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
        if can("clearConnection") && link.address.system.can_decline() {
            commands.push("decline".to_owned());
        }
        if accepts_call_backs(&self.node.call_feed) {
            commands.push("ask_call_back".to_owned());
        }
        if self.is_front_desk(&phone.sip) {
            commands.push("cover".to_owned());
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
            let config = self.node.session_config.load();
            return match extension(&config.numbers(&link.name), colleague) {
                Some(extension) => Ok(format!("{code}{extension}")),
                None => Err(PhoneErrorCode::InvalidNumber.refused()),
            };
        }
        Err(PhoneErrorCode::NotSupported.refused())
    }

    /// Whether a pickup at this colleague's number would get this call.
    pub(super) fn is_ringing_at(&self, user: &str, colleague: &str, call: &str) -> bool {
        let Ok(phone) = self.own_phone(user) else { return false };
        let Some(link) = self.link_of(&phone) else { return false };
        let config = self.node.session_config.load();
        let numbers = config.numbers(&link.name);
        let Some(extension) = extension(&numbers, colleague) else { return false };
        let device = numbers.user_index.device_of_number(&numbers.shown(&extension), numbers.system);
        let Some(device) = device else { return false };
        let mut people = numbers.user_index.entries_of_device(device, numbers.system);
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

    /// The queues to which each person's phone is logged in at a server that can ring it, by the key of the person. While a phone system cannot be
    /// reached, its last list counts. The front desk has every queue.
    pub(super) fn queues_by_member(&self) -> BTreeMap<String, Vec<Owner>> {
        let users = self.node.session_config.load().user_index.clone();
        let mut queues: BTreeMap<String, Vec<Owner>> = BTreeMap::new();
        for link in self.node.links.iter().filter(|link| self.systems.contains_key(&link.system)) {
            let system = link.system.as_deref();
            for Queue { name, members, .. } in &link.front_desk.load().queues {
                let mut keys = BTreeSet::clone(&self.people.rights.front_desk());
                for member in members {
                    let Some(device) = users.device_of_number(&member.phone, system) else { continue };
                    if desks::can_ring(&self.node, link, device) {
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

    /// The [`user_hash`] of each colleague whose phone rings through one of several separate servers. A colleague's session
    /// has only the calls of one server.
    pub(super) fn ringing_at_any_server(&self, phone: &Appearance) -> BTreeSet<u64> {
        let system = phone.system.as_deref();
        let mut ringing = BTreeSet::new();
        if desks::are_separate(&self.node, system) {
            let users = self.node.session_config.load().user_index.clone();
            for device in desks::of_phone(&self.node, phone).iter().flat_map(|desk| desk.link.ringing.devices()) {
                ringing.extend(users.entries_of_device(&device, system).filter_map(|entry| user_hash(entry.sip)));
            }
        }
        ringing
    }

    /// The id of a parked caller's row, which is the same at both nodes. Two separate servers may use the same ids.
    pub(super) fn parked_id(&self, desk: &Desk<'_>, caller: &WaitingCaller) -> String {
        let is_separate = desks::are_separate(&self.node, desk.link.system.as_deref());
        let server = if is_separate { desk.link.name.as_str() } else { "" };
        format!("{:016x}", fingerprint(format!("{}\n{server}", caller.id).as_bytes()))
    }

    /// The parked calls and the queues at all servers of this phone's system. A caller's number and name appear only if the user may see all
    /// callers, or if the phone has had that caller.
    pub(super) fn front_desk_of(&self, user: &str, phone: &Appearance) -> FrontDeskView {
        let Some(link) = self.link_of(phone) else { return FrontDeskView::default() };
        let mut view = FrontDeskView {
            park_number: link.park_number.clone(),
            own_mailbox_number: link.own_mailbox_number.clone(),
            ..FrontDeskView::default()
        };
        let desks = desks::of_phone(&self.node, phone);
        let config = self.node.session_config.load();
        let numbers = config.numbers(&link.name);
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
            let mut listed = Listed::default();
            for desk in &desks {
                let parked = &desk.callers.parked;
                // Two parking lots of one server may have the same space. Only a phone that has had the caller is known to
                // reach its lot.
                let is_unique = |space: &String| parked.iter().filter(|(other, _)| other == space).count() == 1;
                for (space, waiting) in parked {
                    if (is_known(waiting) || is_unique(space)) && listed.add(waiting) {
                        let id = self.parked_id(desk, waiting);
                        view.parked.push(ParkedCallView { id, space: space.clone(), caller: caller(waiting) });
                    }
                }
            }
            view.parked.sort_by(|one, other| one.space.cmp(&other.space));
        }

        let agent = Agent { desks: &desks, link, numbers, device: &phone.device };
        for name in queue_names(&desks) {
            let membership = agent.membership(name);
            let member = membership.map(|(.., member)| member);
            let queue =
                membership.map(|(_, queue, _)| queue).or_else(|| desks.iter().find_map(|desk| queue_at(desk, name)));
            let Some(queue) = queue else { continue };
            let log_in_number =
                if member.is_some_and(|member| member.is_fixed) { None } else { agent.log_in_number(queue) };
            let sees_queue = member.is_some() || self.is_front_desk(user);
            if !sees_queue && log_in_number.is_none() {
                continue;
            }
            view.queues.push(QueueView {
                name: self.node.name_of_group(&queue.name),
                is_logged_in: member.is_some(),
                is_paused: member.is_some_and(|member| member.is_paused),
                log_in_number,
                pause_number: agent.pause_number(queue),
                callers: if sees_queue {
                    callers_in(&desks, name).into_iter().map(caller).collect()
                } else {
                    Vec::new()
                },
                agents: if self.is_front_desk(user) { self.agents_in(&desks, name, numbers) } else { Vec::new() },
            });
        }
        view
    }

    /// An agent who is logged in at several servers is paused only if each of them has the pause.
    fn agents_in(&self, desks: &[Desk<'_>], queue: &str, numbers: Numbers<'_>) -> Vec<AgentView> {
        let mut is_paused: BTreeMap<(String, &str), bool> = BTreeMap::new();
        for member in desks.iter().filter_map(|desk| queue_at(desk, queue)).flat_map(|queue| &queue.members) {
            let name = Some(self.name_of(&numbers.shown(&member.phone))).filter(|name| !name.is_empty());
            let name = name.unwrap_or_else(|| member.phone.clone());
            *is_paused.entry((name, &member.phone)).or_insert(true) &= member.is_paused;
        }
        is_paused.into_iter().map(|((name, _), is_paused)| AgentView { name, is_paused }).collect()
    }
}

/// A phone in the queues of all servers.
pub(super) struct Agent<'a> {
    pub desks: &'a [Desk<'a>],
    pub link: &'a Cti,
    pub numbers: Numbers<'a>,
    pub device: &'a str,
}

impl<'a> Agent<'a> {
    /// The server that decides the phone's state in a queue. The phone counts as logged out or paused only if no server
    /// would ring it.
    pub fn membership(&self, name: &str) -> Option<(&'a Desk<'a>, &'a Queue, &'a QueueMember)> {
        let Numbers { user_index, system, .. } = self.numbers;
        let is_own = |member: &&QueueMember| user_index.device_of_number(&member.phone, system) == Some(self.device);
        let with_phone = self.desks.iter().filter(|desk| desk.is_own || desk.phone >= Presence::Served);
        let memberships = with_phone.filter_map(|desk| {
            let queue = queue_at(desk, name)?;
            Some((desk, queue, queue.members.iter().find(is_own)?))
        });
        memberships.min_by_key(|(desk, _, member)| (member.is_paused, !desk.is_own))
    }

    pub fn log_in_number(&self, queue: &Queue) -> Option<String> {
        queue_number(queue, queue.log_in_code.as_deref(), self.link.queue_log_in_code.as_deref())
    }

    pub fn pause_number(&self, queue: &Queue) -> Option<String> {
        queue_number(queue, queue.pause_code.as_deref(), self.link.queue_pause_code.as_deref())
    }
}

/// The callers who have a row. Two links to one server report each of them twice.
#[derive(Default)]
struct Listed<'a>(BTreeSet<(&'a str, &'a str)>);

impl<'a> Listed<'a> {
    /// False: the caller has a row already.
    fn add(&mut self, caller: &'a WaitingCaller) -> bool {
        self.0.insert((&caller.id, &caller.party.number))
    }
}

/// The queues of all servers, each once.
pub(super) fn queue_names<'a>(desks: &'a [Desk<'a>]) -> Vec<&'a str> {
    let mut names: Vec<&str> = Vec::new();
    for queue in desks.iter().flat_map(|desk| &desk.callers.queues) {
        if !names.iter().any(|name| name.eq_ignore_ascii_case(&queue.name)) {
            names.push(&queue.name);
        }
    }
    names
}

/// Asterisk ignores the case of a queue's name.
fn queue_at<'a>(desk: &'a Desk<'a>, name: &str) -> Option<&'a Queue> {
    desk.callers.queues.iter().find(|queue| queue.name.eq_ignore_ascii_case(name))
}

/// A queue's callers at all servers. Those of one server keep its order, and those of several are sorted by their wait.
fn callers_in<'a>(desks: &'a [Desk<'a>], name: &str) -> Vec<&'a WaitingCaller> {
    let mut listed = Listed::default();
    let mut callers: Vec<&WaitingCaller> = Vec::new();
    for queue in desks.iter().filter_map(|desk| queue_at(desk, name)) {
        let of_earlier_servers = callers.len();
        callers.extend(queue.callers.iter().filter(|caller| listed.add(caller)));
        if (1..callers.len()).contains(&of_earlier_servers) {
            callers.sort_by_key(|caller| caller.since);
        }
    }
    callers
}

/// A feature code followed by the queue's name. A code that the PBX reports overrides the configured one.
fn queue_number(queue: &Queue, reported: Option<&str>, configured: Option<&str>) -> Option<String> {
    let code = reported.or(configured)?;
    let number = format!("{code}{}", queue.name);
    is_dialable(&number).then_some(number)
}

/// The number that the phones of this phone system dial to reach a colleague there.
pub(super) fn extension(numbers: &Numbers<'_>, colleague: &str) -> Option<String> {
    let dialled = numbers.dialled(colleague).ok()?;
    let line = Tel::parse(&numbers.shown(&dialled)).ok()?;
    let is_colleague = numbers.user_index.device_of(&line, numbers.system).is_some();
    (is_colleague && is_dialable(&dialled)).then_some(dialled)
}
