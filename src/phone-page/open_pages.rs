//! The people who have a page open at this node, and the changes after which their pages are drawn again.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::dialog::sign_in::STATION;
use lyncpin_node::actor::record::WATCHES;
use lyncpin_node::actor::user_profile::key;
use lyncpin_node::store::Record;
use lyncpin_node::store::changes::Changed;
use parking_lot::Mutex;
use tokio::sync::{MutexGuard, watch};
use tokio::task::yield_now;
use tokio::time::{Instant, sleep};

use crate::PhonePage;

/// A page counts as closed after this time. Its person then yields a shared phone to Lync.
const LINGER: Duration = Duration::from_secs(60);
/// Least interval between two polls of any phones. With thousands of open pages, each is polled less often.
const POLL_GAP: Duration = Duration::from_millis(50);
/// If no page has connected for this long, all pages of a lost node have arrived.
const CONNECTING_GAP: Duration = Duration::from_millis(10);

#[derive(Default)]
pub(super) struct OpenPages {
    /// By the key of the person's record.
    all: Mutex<HashMap<String, Person>>,
    /// The pages queue here to poll their phones.
    polling: tokio::sync::Mutex<()>,
    /// The pages queue here to update their lists of people.
    listing: tokio::sync::Mutex<()>,
    /// When a page has last connected.
    connected_at: Mutex<Option<Instant>>,
}

struct Person {
    changed: watch::Sender<()>,
    used: Instant,
    is_polling: bool,
}

impl OpenPages {
    fn with<T>(&self, user: &str, work: impl FnOnce(&mut Person) -> T) -> T {
        let mut all = self.all.lock();
        let new = || Person { changed: watch::Sender::default(), used: Instant::now(), is_polling: false };
        let person = all.entry(key(user)).or_insert_with(new);
        person.used = Instant::now();
        work(person)
    }

    /// Notes that a page or a command of this person is active.
    pub fn touch(&self, user: &str) {
        self.with(user, |_| {});
    }

    pub fn subscribe(&self, user: &str) -> watch::Receiver<()> {
        *self.connected_at.lock() = Some(Instant::now());
        self.with(user, |person| person.changed.subscribe())
    }

    /// Waits until this page may update its lists of people. The pages do that one at a time, and not while further ones
    /// connect. So thousands of lists delay no phone and no command.
    pub async fn listing_turn(&self) -> MutexGuard<'_, ()> {
        let turn = self.listing.lock().await;
        let is_connecting = || self.connected_at.lock().is_some_and(|at| at.elapsed() < CONNECTING_GAP);
        while is_connecting() {
            sleep(CONNECTING_GAP).await;
        }
        yield_now().await;
        turn
    }

    pub fn is_open(&self, user: &str) -> bool {
        self.all.lock().get(&key(user)).is_some_and(|person| person.used.elapsed() <= LINGER)
    }

    pub fn forget_closed(&self) {
        self.all.lock().retain(|_, person| person.changed.receiver_count() > 0 || person.used.elapsed() <= LINGER);
    }
}

impl PhonePage {
    /// Draws the pages of the person with this key again; `None`: all pages.
    pub(super) fn changed(&self, key: Option<&str>) {
        let all = self.pages.all.lock();
        match key {
            Some(key) => all.get(key).into_iter().for_each(|person| person.changed.send_replace(())),
            None => all.values().for_each(|person| person.changed.send_replace(())),
        }
    }

    /// Has the phone's settings read when it is this person's turn.
    pub(super) async fn poll(self: Arc<Self>, user: String) {
        if self.pages.with(&user, |person| std::mem::replace(&mut person.is_polling, true)) {
            return;
        }
        let turn = self.pages.polling.lock().await;
        if let Some(person) = self.pages.all.lock().get_mut(&key(&user)) {
            person.is_polling = false;
        }
        if *self.is_closed.borrow() {
            return;
        }
        let pause = async move {
            sleep(POLL_GAP).await;
            drop(turn);
        };
        tokio::join!(pause, self.read_settings(&user));
    }

    pub(super) async fn read_settings(&self, user: &str) {
        if let Ok(phone) = self.own_phone(user) {
            self.control(phone).read_settings().await;
        }
    }

    /// Draws a person's pages again when the record of their watch changes. Ends with the store.
    pub(super) async fn follow_watches(&self) {
        let store = self.node.records.store();
        let person_of =
            |watch: &Record| Some(key(&watch.claims.iter().find(|claim| claim.name.starts_with(STATION))?.holder));
        let all =
            || store.scan(WATCHES).iter().filter_map(|watch| Some((watch.key.clone(), person_of(watch)?))).collect();
        let mut changes = self.node.records.follow(WATCHES);
        let mut people: HashMap<Arc<str>, String> = all();
        while let Some(changed) = changes.next().await {
            let (Changed::Put(watch) | Changed::Deleted(watch)) = changed else {
                people = all();
                self.changed(None);
                continue;
            };
            let person = store.read(&watch).as_ref().and_then(person_of);
            if person.as_ref() == people.get(&watch) {
                person.iter().for_each(|person| self.changed(Some(person)));
                continue;
            }
            for concerned in people.remove(&watch).iter().chain(&person) {
                self.person_changed(Some(concerned));
            }
            people.extend(person.map(|person| (watch, person)));
        }
    }
}
