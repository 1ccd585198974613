//! Problems that real users meet: all their recent calls, events or sign-ins have failed.

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::attempts::AllFailed;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::refusals::Attempt;
use lyncpin_protocol::text::counted;

pub(super) fn undelivered_events(node: &Node) -> Option<Alert> {
    let ((host, port), sessions) =
        node.hops.front_ends.unreached().into_iter().max_by_key(|(_, sessions)| *sessions)?;
    let message = format!(
        "it cannot connect to the front end {host} at port {port}, so the events of {} wait",
        counted(sessions, "session")
    );
    let remedy = format!(
        "check that the front end runs, its name in DNS, and that both nodes may connect to its port {port}. The \
         log has the reason"
    );
    Some(Alert::new(AlertKind::EventsUndelivered, message, remedy))
}

pub(super) fn alerts(node: &Node) -> impl Iterator<Item = Alert> {
    const SEE_REFUSALS: &str = "`lyncpin ctl refusals` lists each reason with its remedy";
    node.refusals.attempts.all_failed(node.clock.now()).into_iter().map(|(kind, AllFailed { people, last_cause })| {
        let (description, attempts, remedy) = match kind {
            Attempt::Call { link } => (
                AlertKind::CallsFail,
                format!("calls over {link}"),
                "test a phone with `lyncpin check-phones`, and check [dial_plan] and the phone system's log",
            ),
            Attempt::Event { front_end } => (
                AlertKind::EventsRefused,
                format!("events for the front end {front_end}"),
                "check that Lync trusts the nodes as an application, as docs/features/lync.md describes",
            ),
            Attempt::LyncSignIn => (AlertKind::SignInsFail, "sign-ins from Lync".to_owned(), SEE_REFUSALS),
            Attempt::PageSignIn => (AlertKind::SignInsFail, "sign-ins to the phone page".to_owned(), SEE_REFUSALS),
        };
        let message = format!("all recent {attempts} have failed, for {people} people; the last reason: {last_cause}");
        let remedy = format!("{remedy}. This ends with the next success, or after 5 minutes without a failure");
        Alert::new(description, message, remedy)
    })
}
