//! The people's own Lync clients, which the laboratory plays.

use super::model::{Changed, Published};
use super::requests::{Inside, Outgoing};
use crate::machine::presence::LyncPresence;
use crate::machine::presence::document::{CONTAINERS, ExpireType, Publication, State, StateKind, USER_STATE};

/// The endpoint of each person's own client.
const OWN_CLIENT: &str = "own-client";
const OWN_DEVICE: u32 = 0x3ccc_cccc;
const AVAILABLE: u32 = 3_500;
/// A client publishes the person's contact card once, for colleagues.
const CARD: (&str, u32) = ("contactCard", 200);

/// Publishes these values, whatever their present versions are. Without a state, a `state` is deleted.
fn publish(published: &mut Published, values: impl IntoIterator<Item = (u32, ExpireType, Option<State>)>) -> Changed {
    let values = values.into_iter().flat_map(|(instance, expire_type, state)| {
        CONTAINERS.map(|container| Publication {
            category: "state".to_owned(),
            instance,
            container,
            version: 0,
            expire_type,
            expires_s: if state.is_none() { Some(0) } else { None },
            state: state.clone(),
        })
    });
    let card = Publication {
        category: CARD.0.to_owned(),
        instance: 0,
        container: CARD.1,
        version: 0,
        expire_type: ExpireType::Static,
        expires_s: None,
        state: None,
    };
    let card = Some(card).filter(|_| published.version(CARD.0, CARD.1, 0) == 0);
    let mut all: Vec<_> = values.chain(card).collect();
    for publication in &mut all {
        publication.version = published.version(&publication.category, publication.container, publication.instance);
    }
    published.publish(OWN_CLIENT, &all).unwrap_or_default()
}

fn device() -> (u32, ExpireType, Option<State>) {
    let presence = LyncPresence { availability: AVAILABLE, ..LyncPresence::default() };
    (OWN_DEVICE, ExpireType::Endpoint, Some(State { kind: StateKind::Machine, presence }))
}

impl Inside {
    /// The person uses their own Lync client, which is signed in from then on. Availability 0: they take back what they
    /// have chosen.
    pub fn choose(&mut self, person: &str, presence: &LyncPresence) -> Outgoing {
        let person = person.to_ascii_lowercase();
        let published = &mut self.people.entry(person.clone()).or_default().published;
        let state = State { kind: StateKind::User, presence: presence.clone() };
        let chosen = Some(state).filter(|state| state.presence.availability > 0);
        let changed = publish(published, [(USER_STATE, ExpireType::Static, chosen), device()]);
        self.notify(&person, &changed)
    }

    /// The publications of these people are lost. Their own clients sign in again, and do not restore the choice.
    pub fn lose(&mut self, is_lost: impl Fn(&str) -> bool) {
        for (_, person) in self.people.iter_mut().filter(|(address, _)| is_lost(address)) {
            let was_signed_in = person.published.version("state", CONTAINERS[0], OWN_DEVICE) > 0;
            person.published = Published::default();
            if was_signed_in {
                publish(&mut person.published, [device()]);
            }
        }
    }
}
