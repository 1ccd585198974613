//! The links to one phone system, and what each of their servers reports about each phone.
//!
//! This is the input of [`server_choice::choose`], which makes every choice of a link. Links are named by their position
//! in the configuration, and phones by their device at the phone system. With only one link, no phone is stored.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use lyncpin_config::LINKS_MAX;
use lyncpin_core::failover::server_choice::{self, LinkHealth, Presence, Requester, Server, Topology};
use lyncpin_core::people::user_index::Appearance;
use lyncpin_protocol::id::SessionId;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::Node;
use super::links::LinkEntry;

/// The link that serves this phone now, or that a new session of it would take. `None`: its phone system has no link.
pub fn link_of<'a>(node: &'a Node, phone: &Appearance) -> Option<&'a Arc<LinkEntry>> {
    link_of_device(node, phone.system.as_deref(), &node.session_config.load().device_id(phone))
}

/// The same for a device of a phone system.
pub fn link_of_device<'a>(node: &'a Node, system: Option<&str>, device: &str) -> Option<&'a Arc<LinkEntry>> {
    let system = node.links.system(system)?;
    Some(system.known_link(device).unwrap_or_else(|| system.for_new_session()))
}

/// The link that a session must use instead of the one named `present`. `None`: it stays.
pub(crate) fn replacement<'a>(
    node: &'a Node,
    phone: &Appearance,
    present: &str,
    requester: fn(usize) -> Requester,
) -> Option<&'a Arc<LinkEntry>> {
    let system = node.links.system(phone.system.as_deref())?;
    let mut chosen = None;
    if system.has_choice() {
        // A link that is not configured any more cannot be kept.
        let requester = node.links.position(present).map_or(Requester::New, requester);
        chosen = system.choose(&node.session_config.load().device_id(phone), requester, phone.phone_hash());
    }
    Some(chosen.unwrap_or(&system.links[0])).filter(|link| link.name != present)
}

/// A session uses a link for its phone while it keeps this.
pub(crate) struct LinkUse {
    pub session: SessionId,
    pub link: usize,
}

/// The links of one phone system, in configured order, with the phones that are in use there.
pub(crate) struct PhoneLinks {
    /// `None`: the default phone system.
    pub system: Option<String>,
    pub links: Vec<Arc<LinkEntry>>,
    /// Counts new sessions, which take turns over the servers of a cluster.
    turn: AtomicU64,
    places: Mutex<Places>,
    /// Notified when a phone needs a [`Review`].
    pub has_changed: Notify,
}

#[derive(Default)]
struct Places {
    /// Ordered, so that the simulator can repeat a run.
    all: BTreeMap<Arc<str>, Place>,
    /// The phones that need a review, those with calls first. A phone is listed once, and again for each new call.
    due: VecDeque<Arc<str>>,
}

/// One phone.
#[derive(Default)]
struct Place {
    presence: [Presence; LINKS_MAX],
    sessions: Vec<Weak<LinkUse>>,
    /// The link that a session or a standby monitor has taken last. Its monitor may have ended.
    last_link: Option<usize>,
    is_due: bool,
}

impl Place {
    /// Whether any server has answered about the phone.
    fn is_reported(&self) -> bool {
        self.presence != [Presence::Unknown; LINKS_MAX]
    }

    fn users(&self) -> impl Iterator<Item = Arc<LinkUse>> {
        self.sessions.iter().filter_map(Weak::upgrade)
    }
}

/// What must be done for some phones.
#[derive(Default)]
pub(crate) struct Review {
    /// Sessions that belong at another link than the one that they use.
    pub misplaced: Vec<Arc<LinkUse>>,
    /// Devices that every link must follow, so that the node learns which server has them.
    pub trials: Vec<Arc<str>>,
}

impl PhoneLinks {
    pub fn new(system: Option<String>, links: Vec<Arc<LinkEntry>>) -> Self {
        Self { system, links, turn: AtomicU64::new(0), places: Mutex::default(), has_changed: Notify::new() }
    }

    pub fn has_choice(&self) -> bool {
        self.links.len() > 1
    }

    pub fn topology(&self) -> Topology {
        if self.links.iter().all(|link| link.is_separate_server()) { Topology::Separate } else { Topology::Cluster }
    }

    /// The link for a new session whose phone is not known here. If no link is up, that is the first one.
    pub fn for_new_session(&self) -> &Arc<LinkEntry> {
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        self.choose("", Requester::New, turn).unwrap_or(&self.links[0])
    }

    /// The link for a phone that a session or a monitor of this node has already. A further session shares that monitor.
    pub fn known_link(&self, device: &str) -> Option<&Arc<LinkEntry>> {
        let servers = self.servers();
        let requester = {
            let places = self.places.lock();
            let place = places.all.get(device)?;
            match place.users().find(|user| servers[user.link].answers()) {
                Some(user) => Requester::Running(user.link),
                None if place.is_reported() => Requester::New,
                None => return None,
            }
        };
        self.choose(device, requester, 0)
    }

    /// See [`server_choice::choose`]. `turn` must be the same for each choice about one phone, so that a session finds the
    /// monitor that was prepared for it.
    pub fn choose(&self, device: &str, requester: Requester, turn: u64) -> Option<&Arc<LinkEntry>> {
        let presence = self.places.lock().all.get(device).map(|place| place.presence).unwrap_or_default();
        let mut servers = with_presence(self.servers(), presence);
        if matches!(requester, Requester::Standby { .. }) {
            for link in self.links.iter().filter(|link| !link.spreads_standby()) {
                servers[link.position] = Server::default();
            }
        }
        let chosen = server_choice::choose(self.topology(), &servers, requester, turn)?;
        self.links.iter().find(|link| link.position == chosen)
    }

    /// The links of other phone systems count as lost.
    fn servers(&self) -> [Server; LINKS_MAX] {
        let mut servers = [Server::default(); LINKS_MAX];
        for link in &self.links {
            servers[link.position].link = link.health();
        }
        servers
    }

    pub fn add_session(&self, device: &str, session: SessionId, link: usize) -> Arc<LinkUse> {
        let user = Arc::new(LinkUse { session, link });
        let mut places = self.places.lock();
        let place = places.all.entry(device.into()).or_default();
        place.sessions.retain(|session| session.strong_count() > 0);
        place.sessions.push(Arc::downgrade(&user));
        place.last_link = Some(link);
        // The link reports nothing new about a phone that it follows already.
        if place.presence[link] != Presence::Unknown {
            self.request_review(&mut places, device, false);
        }
        user
    }

    pub fn add_standby(&self, device: &Arc<str>, link: usize) {
        self.places.lock().all.entry(device.clone()).or_default().last_link = Some(link);
    }

    pub fn last_link(&self, device: &str) -> Option<usize> {
        self.places.lock().all.get(device)?.last_link
    }

    pub fn presence_at(&self, device: &str, link: usize) -> Presence {
        self.places.lock().all.get(device).map_or(Presence::Unknown, |place| place.presence[link])
    }

    /// Stores what the server of this link reports about a phone.
    pub fn report(&self, device: &Arc<str>, link: usize, presence: Presence) {
        let mut places = self.places.lock();
        let place = places.all.entry(device.clone()).or_default();
        let former = std::mem::replace(&mut place.presence[link], presence);
        if former != presence && presence != Presence::Unknown && !place.sessions.is_empty() {
            self.request_review(&mut places, device, presence == Presence::InCall);
        }
    }

    /// The link has a new actor, which follows no phone yet.
    pub fn forget_reports(&self, link: usize) {
        for place in self.places.lock().all.values_mut() {
            place.presence[link] = Presence::Unknown;
        }
    }

    fn request_review(&self, places: &mut Places, device: &str, is_urgent: bool) {
        let Some(place) = places.all.get_mut(device) else { return };
        let was_due = std::mem::replace(&mut place.is_due, true);
        if is_urgent {
            places.due.push_front(device.into());
        } else if !was_due {
            places.due.push_back(device.into());
        }
        self.has_changed.notify_one();
    }

    /// Reviews the phones that have changed, until this many sessions must move.
    pub fn review_changed(&self, moves_max: usize) -> Review {
        let (topology, servers) = (self.topology(), self.servers());
        let mut review = Review::default();
        let mut places = self.places.lock();
        while review.misplaced.len() < moves_max
            && let Some(device) = places.due.pop_front()
        {
            let Some(place) = places.all.get_mut(&device) else { continue };
            place.is_due = false;
            review.add(topology, servers, &device, place);
        }
        review
    }

    /// Returns all devices that need a trial, and forgets those that are not in use. A misplaced session gets its turn in
    /// [`Self::review_changed`]: the state of a link may have changed, which no phone reports.
    pub fn review_all(&self) -> Vec<Arc<str>> {
        let (topology, servers) = (self.topology(), self.servers());
        let mut review = Review::default();
        let Places { all, due } = &mut *self.places.lock();
        all.retain(|device, place| {
            review.add(topology, servers, device, place);
            if review.misplaced.drain(..).count() > 0 && !std::mem::replace(&mut place.is_due, true) {
                due.push_back(device.clone());
            }
            place.users().next().is_some() || place.is_reported()
        });
        review.trials
    }

    /// The number of phones that each of several separate servers serves, by the name of its link, and then those that
    /// none serves.
    pub fn phones_by_server(&self) -> Vec<(Option<String>, usize)> {
        if !self.has_choice() || self.topology() != Topology::Separate {
            return Vec::new();
        }
        let servers = self.servers();
        let (mut served, mut unserved) = ([0; LINKS_MAX], 0);
        for place in self.places.lock().all.values() {
            let servers = with_presence(servers, place.presence);
            match server_choice::choose(Topology::Separate, &servers, Requester::New, 0) {
                Some(link) if servers[link].serves() => served[link] += 1,
                _ => unserved += 1,
            }
        }
        let of_links = self.links.iter().map(|link| (Some(link.name.clone()), served[link.position]));
        of_links.chain((unserved > 0).then_some((None, unserved))).collect()
    }
}

impl Review {
    /// Separate servers follow every phone, because a call may arrive at any of them. A cluster does that only for a
    /// phone that its server declines.
    fn add(&mut self, topology: Topology, servers: [Server; LINKS_MAX], device: &Arc<str>, place: &Place) {
        let servers = with_presence(servers, place.presence);
        let mut needs_trial = false;
        for user in place.users() {
            let own = servers[user.link];
            needs_trial |= topology == Topology::Separate || own.declines();
            // A lost link moves its own sessions. Only a call at a separate server cannot wait for that.
            let has_call = servers.iter().any(|server| server.answers() && server.phone == Presence::InCall);
            let is_leaving = own.link == LinkHealth::Lost && !has_call;
            if !is_leaving
                && server_choice::choose(topology, &servers, Requester::Running(user.link), 0) != Some(user.link)
            {
                self.misplaced.push(user);
            }
        }
        if needs_trial {
            self.trials.push(device.clone());
        }
    }
}

fn with_presence(servers: [Server; LINKS_MAX], presence: [Presence; LINKS_MAX]) -> [Server; LINKS_MAX] {
    std::array::from_fn(|link| Server { phone: presence[link], ..servers[link] })
}
