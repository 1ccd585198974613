//! Computes the events that bring a client's view of its calls to their present state.
//!
//! A property test checks this for every view X and state Y: applying `reconcile(X, Y)` to X gives Y. It
//! removes ghost calls after a takeover, a lost link or a lost flow.

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::csta::{ConnectionId, DeviceRef, EventBody, LocalState, RedirectionRef};

use super::call::{Call, Calls};

/// Events that lead from `view` to `actual`, ended calls first. `local_device` is the monitored device.
pub fn reconcile(local_device: &str, view: &Calls, actual: &Calls) -> Vec<EventBody> {
    if mutant(Mutant::NoReconcile) {
        return Vec::new();
    }
    let mut events: Vec<EventBody> = view
        .0
        .keys()
        .filter(|id| !actual.contains(id))
        .map(|id| cleared(id, local_device, local_device, LocalState::Null))
        .collect();
    for (id, target) in &actual.0 {
        one_call(local_device, id, view.0.get(id), target, &mut events);
    }
    events
}

/// [`reconcile`] for a client that has missed events, such as those of a transfer. A party that begins to ring is
/// reported without an answer before it, which would only carry the call's new calling and called device.
pub(crate) fn catch_up(local_device: &str, view: &Calls, actual: &Calls) -> Vec<EventBody> {
    let mut view = view.clone();
    for (id, before) in &mut view.0 {
        // The Delivered of that party has both devices.
        if let Some(target) = actual.0.get(id)
            && is_up(before.local)
            && !before.parties.is_empty()
            && has_new_ringing(before, target)
        {
            before.calling = target.calling.clone();
            before.called = target.called.clone();
        }
    }

    let mut events = reconcile(local_device, &view, actual);
    for event in &mut events {
        name_late_ringing(local_device, &view, event);
    }
    events
}

pub(super) fn is_up(state: LocalState) -> bool {
    matches!(state, LocalState::Connected | LocalState::Hold)
}

fn has_new_ringing(before: &Call, target: &Call) -> bool {
    target
        .parties
        .iter()
        .any(|(device, state)| *state == LocalState::Alerting && before.parties.get(device) != Some(state))
}

/// Sets the cause when a further party rings in an answered call. Without one, the call would seem to begin again.
fn name_late_ringing(local_device: &str, view: &Calls, event: &mut EventBody) {
    let EventBody::Delivered { connection, calling, local, cause, .. } = event else { return };
    let before = view.0.get(&connection.call);
    if !local.is_some_and(is_up) || before.is_some_and(|call| call.parties.contains_key(&connection.device)) {
        return;
    }
    let is_incoming = calling.as_device().is_some_and(|caller| caller != local_device);
    if is_incoming || before.is_some_and(|call| call.parties.values().copied().any(is_up)) {
        *cause = "transfer".into();
    }
}

fn one_call(local_device: &str, id: &str, before: Option<&Call>, target: &Call, events: &mut Vec<EventBody>) {
    if before == Some(target) {
        return;
    }
    let mut seen = Calls::default();
    if let Some(before) = before {
        seen.0.insert(id.to_owned(), before.clone());
    }
    let is_same_side = |b: &Call| {
        b.local == target.local
            && b.is_offered == target.is_offered
            && b.calling == target.calling
            && b.called == target.called
    };
    let local_side = !before.is_some_and(is_same_side);
    if local_side {
        let opening = opening(local_device, id, before, target);
        for event in opening {
            seen.apply(local_device, &event);
            events.push(event);
        }
    }
    let Some(now) = seen.0.get(id) else { return };
    let (parties, local) = (now.parties.clone(), target.local);
    for device in parties.keys().filter(|device| !target.parties.contains_key(*device)) {
        events.push(cleared(id, device, device, local));
    }
    for (device, state) in target.parties.iter().filter(|(device, state)| parties.get(*device) != Some(state)) {
        events.push(moved(id, device, *state, target, local));
    }
}

/// Events for the monitored device's connection, as clients expect them: a ringing call is delivered, an
/// answered one is established, an outgoing one is originated.
fn opening(local_device: &str, id: &str, before: Option<&Call>, target: &Call) -> Vec<EventBody> {
    let is_outgoing = target.calling.as_device() == Some(local_device);
    let same_parties = before.is_some_and(|b| b.calling == target.calling && b.called == target.called);
    let was = before.map(|b| b.local);
    let connection = ConnectionId::new(id, local_device);
    let held = |local| EventBody::Held {
        connection: ConnectionId::new(id, local_device),
        holding: DeviceRef::device(local_device),
        local: Some(local),
        cause: "normal".into(),
    };
    // A call that was reported as answered, or that has other parties, is not originated again. Its calling or
    // called device was only reported late.
    let is_set_up = before
        .is_some_and(|b| is_up(b.local) && (b.calling.as_device() != Some(local_device) || !b.parties.is_empty()));
    match target.local {
        LocalState::Alerting if target.is_offered => vec![EventBody::Offered {
            connection,
            offered: DeviceRef::device(local_device),
            calling: target.calling.clone(),
            called: target.called.clone(),
            last_redirection: RedirectionRef::NotRequired,
            local: Some(LocalState::Alerting),
            cause: "normal".into(),
        }],
        LocalState::Alerting => vec![moved(id, local_device, LocalState::Alerting, target, LocalState::Alerting)],
        LocalState::Hold if same_parties && was == Some(LocalState::Connected) => vec![held(LocalState::Hold)],
        LocalState::Connected if same_parties && was == Some(LocalState::Hold) => vec![EventBody::Retrieved {
            connection,
            retrieving: DeviceRef::device(local_device),
            local: Some(LocalState::Connected),
            cause: "normal".into(),
        }],
        LocalState::Connected | LocalState::Hold if !is_outgoing || is_set_up => {
            let mut events = vec![moved(id, local_device, LocalState::Connected, target, LocalState::Connected)];
            if target.local == LocalState::Hold {
                events.push(held(LocalState::Hold));
            }
            events
        }
        local => {
            let originated = |local| EventBody::Originated {
                connection: ConnectionId::new(id, local_device),
                calling: target.calling.clone(),
                called: target.called.clone(),
                local: Some(local),
                cause: "normal".into(),
            };
            match local {
                LocalState::Hold => vec![originated(LocalState::Connected), held(LocalState::Hold)],
                local => vec![originated(local)],
            }
        }
    }
}

/// The event that puts one connection of the call into `state`. `local`: state of the monitored device.
fn moved(id: &str, device: &str, state: LocalState, call: &Call, local: LocalState) -> EventBody {
    let connection = ConnectionId::new(id, device);
    let subject = DeviceRef::device(device);
    let (calling, called) = (call.calling.clone(), call.called.clone());
    let (local, cause, last_redirection) = (Some(local), String::from("normal"), RedirectionRef::NotRequired);
    match state {
        LocalState::Alerting | LocalState::Initiated | LocalState::Null => {
            EventBody::Delivered { connection, alerting: subject, calling, called, last_redirection, local, cause }
        }
        LocalState::Connected => {
            EventBody::Established { connection, answering: subject, calling, called, last_redirection, local, cause }
        }
        LocalState::Hold => EventBody::Held { connection, holding: subject, local, cause },
        LocalState::Queued => EventBody::Queued {
            connection,
            queue: subject,
            calling,
            called,
            last_redirection,
            number_queued: None,
            local,
            cause,
        },
        LocalState::Fail => {
            EventBody::Failed { connection, failing: subject, calling, called, last_redirection, local, cause }
        }
    }
}

pub(crate) fn cleared(id: &str, device: &str, releasing: &str, local: LocalState) -> EventBody {
    EventBody::ConnectionCleared {
        connection: ConnectionId::new(id, device),
        releasing: DeviceRef::device(releasing),
        local: Some(local),
        cause: "normalClearing".into(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    const OWN: &str = "tel:+14255550101;ext=5101";

    fn local_state() -> impl Strategy<Value = LocalState> {
        prop_oneof![
            Just(LocalState::Initiated),
            Just(LocalState::Alerting),
            Just(LocalState::Connected),
            Just(LocalState::Hold),
            Just(LocalState::Queued),
            Just(LocalState::Fail),
        ]
    }

    /// Another party's connection is first reported when it rings, so it is never `Initiated`.
    fn far_state() -> impl Strategy<Value = LocalState> {
        prop_oneof![
            Just(LocalState::Alerting),
            Just(LocalState::Connected),
            Just(LocalState::Hold),
            Just(LocalState::Queued),
            Just(LocalState::Fail),
        ]
    }

    fn device() -> impl Strategy<Value = DeviceRef> {
        prop_oneof![
            3 => prop_oneof!["tel:\\+1425555020[0-3]"].prop_map(DeviceRef::Device),
            1 => Just(DeviceRef::device(OWN)),
            1 => Just(DeviceRef::NotKnown),
            1 => Just(DeviceRef::Restricted),
        ]
    }

    fn call() -> impl Strategy<Value = Call> {
        let parties = proptest::collection::btree_map("tel:\\+1425555020[0-3]", far_state(), 0..4);
        (local_state(), device(), device(), parties, any::<bool>()).prop_map(
            |(local, calling, called, parties, is_offered)| Call {
                local,
                calling,
                called,
                parties,
                is_offered: is_offered && local == LocalState::Alerting,
            },
        )
    }

    fn calls() -> impl Strategy<Value = Calls> {
        proptest::collection::btree_map("47[0-5]", call(), 0..5).prop_map(Calls)
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 1_000, ..ProptestConfig::default() })]

        #[test]
        fn reconciling_moves_any_view_to_any_snapshot(view in calls(), actual in calls()) {
            let mut client = view.clone();
            for event in reconcile(OWN, &view, &actual) {
                client.apply(OWN, &event);
            }
            prop_assert_eq!(client, actual);
        }

        #[test]
        fn catching_up_moves_any_view_to_any_snapshot(view in calls(), actual in calls()) {
            let mut client = view.clone();
            for event in catch_up(OWN, &view, &actual) {
                client.apply(OWN, &event);
            }
            prop_assert_eq!(client, actual);
        }

        #[test]
        fn reconciling_equal_views_sends_no_events(view in calls()) {
            prop_assert_eq!(reconcile(OWN, &view, &view), vec![]);
        }
    }

    #[test]
    fn a_call_that_rang_and_was_answered_elsewhere_is_reported_step_by_step() {
        let mut view = Calls::default();
        let mut ringing = Call::new(LocalState::Alerting);
        ringing.calling = DeviceRef::device("tel:+14255550202");
        ringing.called = DeviceRef::device(OWN);
        ringing.parties.insert("tel:+14255550202".into(), LocalState::Connected);
        view.0.insert("4711".into(), ringing.clone());
        let mut actual = Calls::default();
        actual.0.insert("4711".into(), Call { local: LocalState::Connected, ..ringing });
        let names: Vec<&str> = reconcile(OWN, &view, &actual).iter().map(EventBody::name).collect();
        assert_eq!(names, ["EstablishedEvent"]);
    }

    /// A client that ignores OfferedEvent has received no other event of the call.
    #[test]
    fn an_offered_call_that_rings_now_is_reported_as_delivered() {
        let ringing = |is_offered| {
            let caller = "tel:+14255550202";
            let (calling, parties) = (DeviceRef::device(caller), [(caller.to_owned(), LocalState::Connected)].into());
            let call = Call { calling, parties, is_offered, ..Call::new(LocalState::Alerting) };
            Calls(BTreeMap::from([("4711".to_owned(), call)]))
        };
        let names =
            |view, actual| -> Vec<&str> { reconcile(OWN, &view, &actual).iter().map(EventBody::name).collect() };
        assert_eq!(names(ringing(true), ringing(false)), ["DeliveredEvent"]);
        assert_eq!(names(Calls::default(), ringing(true)), ["OfferedEvent"]);
    }

    #[test]
    fn an_established_call_is_not_originated_when_its_parties_become_known() {
        // A snapshot of the call had no answer, so only its state was known (chaos sim, seed 1020).
        let reported = |local| Calls(BTreeMap::from([("4711".to_owned(), Call::new(local))]));
        let recorded = |local| {
            let remote = "tel:+14255550202";
            let parties = BTreeMap::from([(remote.to_owned(), LocalState::Connected)]);
            let (calling, called) = (DeviceRef::device(OWN), DeviceRef::device(remote));
            Calls(BTreeMap::from([("4711".to_owned(), Call { calling, called, parties, ..Call::new(local) })]))
        };
        let names =
            |view, actual| -> Vec<&str> { reconcile(OWN, &view, &actual).iter().map(EventBody::name).collect() };
        let (connected, held) = (LocalState::Connected, LocalState::Hold);
        assert_eq!(names(reported(held), recorded(held)), ["EstablishedEvent", "HeldEvent", "EstablishedEvent"]);
        assert_eq!(names(reported(connected), recorded(connected)), ["EstablishedEvent", "EstablishedEvent"]);
        assert_eq!(
            names(reported(LocalState::Initiated), recorded(connected)),
            ["OriginatedEvent", "EstablishedEvent"]
        );
        assert_eq!(names(Calls::default(), recorded(connected)), ["OriginatedEvent", "EstablishedEvent"]);
    }
}
