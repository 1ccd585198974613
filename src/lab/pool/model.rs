//! The published presence of a pool's people, and the state that the server derives from it (MS-PRES 3.3).

use std::collections::{BTreeMap, BTreeSet};

use crate::clock::{Clock, utc};
use crate::machine::presence::LyncPresence;
use crate::machine::presence::document::{
    Categories, Category, ExpireType, Fault, Publication, State, StateKind, WRONG_VERSION, WrongVersion, class_of,
};

/// The instance of the server's own state.
const AGGREGATE: u32 = 1;
/// Containers from which the server computes what others see.
const INPUTS: [u32; 2] = [2, 3];
const OFFLINE: u32 = 18_500;

/// Category, container and instance.
type Key = (String, u32, u32);

/// The published values of one person.
#[derive(Default)]
pub(super) struct Published {
    values: BTreeMap<Key, Value>,
    /// Number of accepted publications: the version of the server's own state.
    changes: u32,
}

struct Value {
    version: u32,
    expire_type: ExpireType,
    /// The endpoint that has published it.
    endpoint: String,
    published_at: String,
    /// Values of other categories than `state` are counted, but not kept.
    state: Option<State>,
}

/// The server's clock: `2026-11-20T10:00:00.123`.
fn now() -> String {
    let at_ms = Clock::start().now().0;
    format!("{}.{:03}", utc(at_ms).replace(' ', "T"), at_ms % 1_000)
}

/// Why nothing of a request was published.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Unpublished {
    /// The same key twice in one request.
    Duplicate,
    WrongVersions(Fault),
}

/// The categories and containers that have changed.
pub(super) type Changed = BTreeSet<(String, u32)>;

impl Published {
    /// All or nothing.
    pub fn publish(&mut self, endpoint: &str, all: &[Publication]) -> Result<Changed, Unpublished> {
        let key =
            |publication: &Publication| (publication.category.clone(), publication.container, publication.instance);
        if all.iter().map(key).collect::<BTreeSet<_>>().len() < all.len() {
            return Err(Unpublished::Duplicate);
        }
        let versions = all.iter().zip(1..).filter_map(|(publication, index)| {
            let current = self.values.get(&key(publication)).map_or(0, |value| value.version);
            (publication.version != current).then_some(WrongVersion { index, sent: publication.version, current })
        });
        let versions: Vec<_> = versions.collect();
        if !versions.is_empty() {
            return Err(Unpublished::WrongVersions(Fault { code: WRONG_VERSION.to_owned(), versions }));
        }
        for publication in all {
            if publication.expires_s == Some(0) {
                self.values.remove(&key(publication));
                continue;
            }
            let value = Value {
                version: publication.version + 1,
                expire_type: publication.expire_type,
                endpoint: endpoint.to_owned(),
                published_at: now(),
                state: publication.state.clone(),
            };
            self.values.insert(key(publication), value);
        }
        self.changes += 1;
        Ok(all.iter().map(|publication| (publication.category.clone(), publication.container)).collect())
    }

    /// An endpoint is no longer registered. `is_last`: it was the person's last one.
    pub fn sign_out(&mut self, endpoint: &str, is_last: bool) -> Changed {
        let ends = |value: &Value| match value.expire_type {
            ExpireType::Endpoint => value.endpoint == endpoint,
            ExpireType::User => is_last,
            ExpireType::Static | ExpireType::Time => false,
        };
        let ended = self.values.iter().filter(|(_, value)| ends(value));
        let changed: Changed = ended.map(|((category, container, _), _)| (category.clone(), *container)).collect();
        self.values.retain(|_, value| !ends(value));
        self.changes += u32::from(!changed.is_empty());
        changed
    }

    /// Every category in every container.
    pub fn everything(&self) -> Changed {
        let of_values = self.values.keys().map(|(category, container, _)| (category.clone(), *container));
        of_values.chain(INPUTS.map(|container| ("state".to_owned(), container))).collect()
    }

    /// The person's own view: all values of these categories in these containers.
    pub fn own(&self, uri: &str, changed: &Changed) -> Categories {
        let mut all = Vec::new();
        for (category, container) in changed {
            let from = (category.clone(), *container, 0);
            let values =
                self.values.range(from..).take_while(|((name, held, _), _)| name == category && held == container);
            let before = all.len();
            all.extend(values.map(|((name, container, instance), value)| Category {
                name: name.clone(),
                instance: Some(*instance),
                container: Some(*container),
                version: value.version,
                expire_type: Some(value.expire_type),
                published_at: value.published_at.clone(),
                state: value.state.clone(),
            }));
            if category == "state" && INPUTS.contains(container) {
                all.push(Category {
                    container: Some(*container),
                    version: self.changes,
                    ..self.aggregate_category(*container)
                });
            } else if all.len() == before {
                // The last value was deleted.
                all.push(Category { name: category.clone(), container: Some(*container), ..Category::default() });
            }
        }
        Categories { uri: uri.to_owned(), all }
    }

    /// The presence that colleagues see.
    pub fn seen(&self, uri: &str) -> Categories {
        Categories { uri: uri.to_owned(), all: vec![self.aggregate_category(INPUTS[0])] }
    }

    fn aggregate_category(&self, container: u32) -> Category {
        let state = State { kind: StateKind::Aggregate, presence: self.aggregate(container) };
        Category { name: "state".to_owned(), instance: Some(AGGREGATE), state: Some(state), ..Category::default() }
    }

    /// Without a device that is on, the person is offline. Otherwise the least available state counts. An idle device
    /// makes a person less available, but leaves a busy one busy.
    pub fn aggregate(&self, container: u32) -> LyncPresence {
        let states =
            || self.values.iter().filter(|((_, held, _), _)| *held == container).filter_map(|(_, v)| v.state.as_ref());
        let of = |kind: StateKind| states().filter(move |state| state.kind == kind).map(|state| &state.presence);
        let device = of(StateKind::Machine).min_by_key(|presence| presence.availability);
        let Some(device) = device.filter(|presence| class_of(presence.availability) < 18_000) else {
            return LyncPresence { availability: OFFLINE, ..LyncPresence::default() };
        };
        let chosen = of(StateKind::User).next();
        let others = of(StateKind::Phone).chain(of(StateKind::Calendar));
        let least = chosen.into_iter().chain(others).max_by_key(|presence| presence.availability);
        match least {
            Some(least) if class_of(least.availability) > 3_000 => least.clone(),
            Some(least) if device.availability <= least.availability => least.clone(),
            _ => device.clone(),
        }
    }

    /// The present version of a value; 0: there is none.
    pub fn version(&self, category: &str, container: u32, instance: u32) -> u32 {
        self.values.get(&(category.to_owned(), container, instance)).map_or(0, |value| value.version)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::presence::document::USER_STATE;

    fn state(kind: StateKind, availability: u32) -> Option<State> {
        Some(State { kind, presence: LyncPresence { availability, ..LyncPresence::default() } })
    }

    fn publication(instance: u32, version: u32, state: Option<State>) -> Publication {
        let expire_type = if instance == USER_STATE { ExpireType::Static } else { ExpireType::Endpoint };
        let expires_s = if state.is_none() { Some(0) } else { None };
        Publication { category: "state".to_owned(), instance, container: 2, version, expire_type, expires_s, state }
    }

    #[test]
    fn aggregated_presence_needs_a_device_and_is_the_least_available() {
        for (device, user, phone, seen) in [
            (None, Some(3_500), None, OFFLINE),
            (Some(3_500), None, None, 3_500),
            (Some(3_500), Some(6_500), None, 6_500),
            (Some(3_500), Some(3_500), Some(6_500), 6_500),
            (Some(3_500), Some(9_500), Some(6_500), 9_500),
            (Some(5_000), Some(3_500), None, 5_000),
            (Some(15_500), Some(3_500), None, 15_500),
            (Some(15_500), Some(6_500), None, 6_500),
            (Some(18_500), Some(6_500), None, OFFLINE),
        ] {
            let mut published = Published::default();
            let states = [
                (1 << 28, StateKind::Machine, device),
                (USER_STATE, StateKind::User, user),
                (5, StateKind::Phone, phone),
            ];
            for (instance, kind, availability) in states {
                let Some(availability) = availability else { continue };
                published.publish("e", &[publication(instance, 0, state(kind, availability))]).expect("new");
            }
            assert_eq!(published.aggregate(2).availability, seen, "{device:?} {user:?} {phone:?}");
        }
    }

    #[test]
    fn a_wrong_version_publishes_nothing_and_a_deleted_value_begins_again() {
        let mut published = Published::default();
        let user = |version| publication(USER_STATE, version, state(StateKind::User, 3_500));
        published.publish("e", &[user(0)]).expect("new");
        let both = [publication(7, 0, state(StateKind::Machine, 3_500)), user(0)];
        let versions = vec![WrongVersion { index: 2, sent: 0, current: 1 }];
        let fault = Fault { code: WRONG_VERSION.to_owned(), versions };
        assert_eq!(published.publish("e", &both), Err(Unpublished::WrongVersions(fault)));
        assert_eq!(published.version("state", 2, 7), 0);
        assert_eq!(published.publish("e", &[user(1), user(1)]), Err(Unpublished::Duplicate));
        published.publish("e", &[publication(USER_STATE, 1, None)]).expect("the present version");
        published.publish("e", &[user(0)]).expect("new again");
    }

    #[test]
    fn a_device_ends_with_its_endpoint_and_a_choice_stays() {
        let mut published = Published::default();
        let device = publication(7, 0, state(StateKind::Machine, 3_500));
        published.publish("e", &[device, publication(USER_STATE, 0, state(StateKind::User, 6_500))]).expect("new");
        assert!(published.sign_out("other", false).is_empty());
        assert_eq!(published.sign_out("e", true), Changed::from([("state".to_owned(), 2)]));
        assert_eq!((published.version("state", 2, 7), published.version("state", 2, USER_STATE)), (0, 1));
    }
}
