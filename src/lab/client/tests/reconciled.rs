//! The view after events that the gateway has made from snapshots.

use lyncpin_core::session::call::{Call, Calls};
use lyncpin_core::session::reconcile::reconcile;
use lyncpin_protocol::csta::{DeviceRef, Event, LocalState};

use crate::client::{CallView, Party};

const LINE: &str = "tel:+14255550101;ext=5101";
const FAR: &str = "tel:+14255550202";

/// If SnapshotCall times out, the gateway reports a call by its state alone. The next snapshot has its parties.
#[test]
fn a_party_that_is_named_late_replaces_the_unknown_one() {
    let incoming = (LocalState::Alerting, FAR, LINE, LocalState::Connected);
    let answered = (LocalState::Connected, FAR, LINE, LocalState::Connected);
    let outgoing = (LocalState::Connected, LINE, FAR, LocalState::Alerting);
    let held = (LocalState::Hold, LINE, FAR, LocalState::Connected);
    for (local, calling, called, far) in [incoming, answered, outgoing, held] {
        let only = |call| Calls([("4711".to_owned(), call)].into());
        let unnamed = only(Call::new(local));
        let named = only(Call {
            calling: DeviceRef::device(calling),
            called: DeviceRef::device(called),
            parties: [(FAR.to_owned(), far)].into(),
            ..Call::new(local)
        });
        let mut view = CallView::new(LINE);
        for body in [reconcile(LINE, &Calls::default(), &unnamed), reconcile(LINE, &unnamed, &named)].concat() {
            view.apply(&Event { xref: "x".into(), body });
        }
        let call = &view.calls()[0];
        assert_eq!(call.parties, [Party { device: FAR.to_owned(), state: far }], "{local:?} from {calling}");
        assert_eq!((call.local, call.is_outgoing), (local, calling == LINE));
    }
}

/// The session has left a hanging server for one without the call, and returns.
#[test]
fn a_call_that_returns_with_its_server_is_shown_as_before() {
    let states = [LocalState::Alerting, LocalState::Connected, LocalState::Hold];
    let incoming = states.map(|local| (local, FAR, LINE, LocalState::Connected));
    let outgoing = states.map(|far| (LocalState::Connected, LINE, FAR, far));
    for (local, calling, called, far) in [incoming, outgoing].concat() {
        let call = Call {
            calling: DeviceRef::device(calling),
            called: DeviceRef::device(called),
            parties: [(FAR.to_owned(), far)].into(),
            ..Call::new(local)
        };
        let (at_primary, at_spare) = (Calls([("4711".to_owned(), call)].into()), Calls::default());
        let mut view = CallView::new(LINE);
        let mut calls_after = |from: &Calls, to: &Calls| {
            for body in reconcile(LINE, from, to) {
                view.apply(&Event { xref: "x".into(), body });
            }
            view.calls().to_vec()
        };
        let before = calls_after(&at_spare, &at_primary);
        assert_eq!(before.len(), 1);
        assert_eq!(calls_after(&at_primary, &at_spare), []);
        assert_eq!(calls_after(&at_spare, &at_primary), before, "{local:?} from {calling}");
    }
}
