//! The published presence of a pool's people, and the state that the server derives from it (MS-PRES 3.3).

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::lync_presence::LyncPresence;
use lyncpin_node::clock::{Clock, utc};
use lyncpin_presence::document::{
    Categories, Category, DOCUMENT_BYTES_MAX, ExpireType, Fault, Publication, State, StateKind, WRONG_VERSION,
    WrongVersion,
};
use lyncpin_protocol::csta::tree::{Element, Tree};

/// The instance of the server's own state.
const AGGREGATE: u32 = 1;
/// Containers from which the server computes what others see.
const INPUTS: [u32; 2] = [2, 3];

/// Category, container and instance.
type Key = (String, u32, u32);

/// The published values of one person.
#[derive(Default)]
pub(super) struct Published {
    values: BTreeMap<Key, Value>,
    /// Number of accepted publications: the version of the server's own state.
    changes: u32,
    /// Time of the last publication. Each one is later than the one before.
    last_ms: u64,
}

struct Value {
    version: u32,
    expire_type: ExpireType,
    /// The endpoint that has published it.
    endpoint: String,
    published_ms: u64,
    /// Values other than states are counted, but not kept.
    state: Option<State>,
    input: Option<Input>,
}

/// `2026-11-20T10:00:00.123`.
fn publish_time(at_ms: u64) -> String {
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
    /// All or nothing. `body`: the document that holds `all`.
    pub fn publish(&mut self, endpoint: &str, all: &[Publication], body: &[u8]) -> Result<Changed, Unpublished> {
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
        self.last_ms = Clock::start().now().0.max(self.last_ms + 1);
        let mut inputs = Input::all_in(body).into_iter();
        for publication in all {
            let input = inputs.next().flatten().filter(|_| publication.category == "state");
            if publication.expires_s == Some(0) {
                self.values.remove(&key(publication));
                continue;
            }
            let value = Value {
                version: publication.version + 1,
                expire_type: publication.expire_type,
                endpoint: endpoint.to_owned(),
                published_ms: self.last_ms,
                input,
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
    pub fn self_categories(&self, uri: &str, changed: &Changed) -> Categories {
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
                published_at: publish_time(value.published_ms),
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

    /// The server's own state in one of the aggregation containers.
    pub fn aggregate(&self, container: u32) -> LyncPresence {
        let values = self.values.iter().filter(|((_, held, _), _)| *held == container);
        let states = values.filter_map(|(_, value)| Some((value.published_ms, value.input.as_ref()?)));
        aggregate(&states.collect::<Vec<_>>())
    }

    /// Whether calls from the members of this container are blocked. Only `dndState` counts, not the availability.
    pub fn blocks_calls(&self, container: u32) -> bool {
        let state = self.values.get(&("dndState".to_owned(), container, 0)).and_then(|value| value.state.as_ref());
        state.is_some_and(|state| state.presence.availability == 9_500)
    }

    /// The present version of a value; 0: there is none.
    pub fn version(&self, category: &str, container: u32, instance: u32) -> u32 {
        self.values.get(&(category.to_owned(), container, instance)).map_or(0, |value| value.version)
    }
}

// The state that colleagues see, computed from all published states (MS-PRES 3.8.5.1.2).
//
// 1. Of several computers, the most active one counts. Without any, the person is offline.
// 2. A manual state hides all older states, but not the computer.
// 3. The highest availability of the rest counts.
// 4. An activity counts if its range holds that availability. The highest `minAvailability` wins, then the newest.
//
// The XML is read here, and not with the gateway's reader, so that the pool also checks what that reader leaves out.

const OFFLINE: u32 = 18_500;

/// One `state`, as its publisher wrote it.
#[derive(Clone, Debug, Default)]
pub(super) struct Input {
    is_computer: bool,
    is_manual: bool,
    availability: u32,
    activities: Vec<Activity>,
}

#[derive(Clone, Debug)]
struct Activity {
    min: u32,
    max: u32,
    token: String,
    text: String,
}

impl Input {
    /// The state of each `publication` in the body of a SERVICE, in their order.
    pub fn all_in(body: &[u8]) -> Vec<Option<Self>> {
        let Ok(tree) = Tree::parse_within(body, DOCUMENT_BYTES_MAX) else { return Vec::new() };
        let all = tree.root().child("publications").into_iter().flat_map(Element::children);
        all.filter(|one| one.name() == "publication").map(|one| one.child("state").map(Self::read)).collect()
    }

    fn read(state: Element<'_, '_>) -> Self {
        let activity = |activity: Element<'_, '_>| {
            let bound = |name| activity.attribute(name).and_then(|number| number.parse().ok());
            let token = activity.attribute("token").unwrap_or_default().into_owned();
            let custom = activity.child("custom").filter(|_| token.is_empty());
            Activity {
                min: bound("minAvailability").unwrap_or(0),
                max: bound("maxAvailability").unwrap_or(u32::MAX),
                text: custom.map(|custom| custom.token().into_owned()).unwrap_or_default(),
                token,
            }
        };
        Self {
            is_computer: state.attribute("type").as_deref() == Some("machineState"),
            is_manual: matches!(state.attribute("manual").as_deref(), Some("true" | "1")),
            availability: state.child("availability").and_then(|number| number.token().parse().ok()).unwrap_or(0),
            activities: state.children().filter(|child| child.name() == "activity").map(activity).collect(),
        }
    }
}

/// `states`: those of one container, each with the time of its publication.
pub(super) fn aggregate(states: &[(u64, &Input)]) -> LyncPresence {
    let computers = states.iter().filter(|(_, state)| state.is_computer);
    let Some(computer) = computers.min_by_key(|(_, state)| state.availability) else {
        return LyncPresence { availability: OFFLINE, ..LyncPresence::default() };
    };
    let others = || states.iter().filter(|(_, state)| !state.is_computer);
    let chosen_at = others().filter(|(_, state)| state.is_manual).map(|(at, _)| *at).max().unwrap_or(0);
    let visible = || others().filter(|(at, _)| *at >= chosen_at).chain([computer]);
    let availability = visible().map(|(_, state)| state.availability).max().unwrap_or(OFFLINE);
    let activities = visible().flat_map(|(at, state)| state.activities.iter().map(move |activity| (*at, activity)));
    let in_range = activities.filter(|(_, activity)| (activity.min..=activity.max).contains(&availability));
    let winner = in_range.max_by_key(|(at, activity)| (activity.min, *at));
    let (text, token) = winner.map(|(_, activity)| (activity.text.clone(), activity.token.clone())).unwrap_or_default();
    LyncPresence { availability, text, token }
}

#[cfg(test)]
mod tests {
    use lyncpin_presence::document::{Publish, USER_STATE};

    use super::*;

    fn publish(published: &mut Published, all: &[Publication]) -> Result<Changed, Unpublished> {
        published.publish("e", all, &Publish { uri: String::new(), all: all.to_vec() }.write())
    }

    fn state(kind: StateKind, availability: u32) -> Option<State> {
        Some(State { kind, presence: LyncPresence { availability, ..LyncPresence::default() } })
    }

    fn publication(instance: u32, version: u32, state: Option<State>) -> Publication {
        let expire_type = if instance == USER_STATE { ExpireType::Static } else { ExpireType::Endpoint };
        let expires_s = if state.is_none() { Some(0) } else { None };
        Publication { category: "state".to_owned(), instance, container: 2, version, expire_type, expires_s, state }
    }

    #[test]
    fn a_wrong_version_publishes_nothing_and_a_deleted_value_begins_again() {
        let mut published = Published::default();
        let user = |version| publication(USER_STATE, version, state(StateKind::User, 3_500));
        publish(&mut published, &[user(0)]).expect("new");
        let both = [publication(7, 0, state(StateKind::Machine, 3_500)), user(0)];
        let versions = vec![WrongVersion { index: 2, sent: 0, current: 1 }];
        let fault = Fault { code: WRONG_VERSION.to_owned(), versions };
        assert_eq!(publish(&mut published, &both), Err(Unpublished::WrongVersions(fault)));
        assert_eq!(published.version("state", 2, 7), 0);
        assert_eq!(publish(&mut published, &[user(1), user(1)]), Err(Unpublished::Duplicate));
        publish(&mut published, &[publication(USER_STATE, 1, None)]).expect("the present version");
        publish(&mut published, &[user(0)]).expect("new again");
    }

    #[test]
    fn a_device_ends_with_its_endpoint_and_a_choice_stays() {
        let mut published = Published::default();
        let device = publication(7, 0, state(StateKind::Machine, 3_500));
        publish(&mut published, &[device, publication(USER_STATE, 0, state(StateKind::User, 6_500))]).expect("new");
        assert!(published.sign_out("other", false).is_empty());
        assert_eq!(published.sign_out("e", true), Changed::from([("state".to_owned(), 2)]));
        assert_eq!((published.version("state", 2, 7), published.version("state", 2, USER_STATE)), (0, 1));
    }

    /// `kind:availability[:token:min]`, the oldest first.
    fn seen(states: &str) -> String {
        let state = |state: &str| {
            let words: Vec<&str> = state.split(':').collect();
            let activity = match words[2..] {
                [token, min] => format!("<activity token='{token}' minAvailability='{min}' maxAvailability='8999'/>"),
                [token] => format!("<activity token='{token}'/>"),
                _ => String::new(),
            };
            let (kind, availability, is_manual) = (words[0], words[1], words[0] == "user");
            format!(
                "<publication><state type='{kind}State' manual='{is_manual}'>\
                 <availability>{availability}</availability>{activity}</state></publication>"
            )
        };
        let all: String = states.split(' ').map(state).collect();
        let all = Input::all_in(format!("<publish><publications>{all}</publications></publish>").as_bytes());
        let winner = aggregate(&(1..).zip(all.iter().flatten()).collect::<Vec<_>>());
        format!("{} {}", winner.availability, winner.token).trim().to_owned()
    }

    /// MS-PRES 3.8.5.1.2.
    #[test]
    fn states_are_aggregated_by_the_four_rules() {
        for (states, expected) in [
            ("user:3500", "18500"),
            ("machine:15500 machine:3500", "3500"),
            ("machine:3500 calendar:6500 phone:6500:call:6500 user:3500", "3500"),
            ("machine:3500 user:9500 user:3500", "3500"),
            ("machine:15500 user:9500", "15500"),
            ("machine:3500 user:3500 phone:6500:call:6500", "6500 call"),
            ("machine:3500 user:12500 phone:6500:call:6500", "12500"),
            ("machine:15500 user:3500:unbounded", "15500 unbounded"),
            ("machine:3500 phone:6500:call:6500 calendar:6500:meeting:6000", "6500 call"),
            ("machine:3500 phone:6500:call:6500 calendar:6500:meeting:6500", "6500 meeting"),
        ] {
            assert_eq!(seen(states), expected, "{states}");
        }
    }
}
