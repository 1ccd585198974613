//! `Session::check_invariants` names the relation that a damaged session has lost.

use lyncpin_core::dialog::outbox::Lane;
use lyncpin_core::session::{LyncClient, Session, SessionViolation};

use super::rig::Rig;

fn client(session: &mut Session) -> &mut LyncClient {
    session.client.as_mut().unwrap()
}

#[test]
fn a_damaged_session_violates_an_invariant() {
    type Damage = fn(&mut Session);
    let cases: [(Damage, SessionViolation); 6] = [
        (|session| session.pending_commands.push(session.pending_commands[0].clone()), SessionViolation::RequestTwice),
        (
            |session| session.pending_commands[0].reply_to.request_mut().unwrap().is_query = true,
            SessionViolation::CommandNotRecorded,
        ),
        (|session| client(session).monitors.clear(), SessionViolation::StrayMonitor),
        (|session| client(session).dialog.local_cseq = 0, SessionViolation::CSeqOutOfOrder),
        (|session| client(session).outbox.lane = Lane::Idle, SessionViolation::OutboxStalled),
        (|session| client(session).monitors[0].xref.clear(), SessionViolation::EventWithoutMonitor),
    ];
    let mut rig = Rig::new();
    rig.run("signed in");
    rig.run("event Delivered 4711/5101 5202>5101 alerting newCall");
    rig.run("event Established 4711/5101 5202>5101 connected");
    rig.run("info SetDoNotDisturb(device=$line doNotDisturbOn=true)");

    for (damage, violation) in cases {
        let mut session = rig.session().clone();
        damage(&mut session);
        assert_eq!(session.check_invariants(&[]), Err(violation));
    }
}
