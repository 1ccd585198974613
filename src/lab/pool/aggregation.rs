//! The state that colleagues see, computed from all published states (MS-PRES 3.8.5.1.2).
//!
//! 1. Of several computers, the most active one counts. Without any, the person is offline.
//! 2. A manual state hides all older states, but not the computer.
//! 3. The highest availability of the rest counts.
//! 4. An activity counts if its range holds that availability. The highest `minAvailability` wins, then the newest.
//!
//! The XML is read here, and not with the gateway's reader, so that the pool also checks what that reader leaves out.

use lyncpin_proto::csta::tree::{Element, Tree};
use lyncpin_proto::lync_presence::LyncPresence;
use lyncpin_proto::lync_presence::document::DOCUMENT_BYTES_MAX;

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
    use super::*;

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
