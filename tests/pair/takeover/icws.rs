//! A pair in front of a contact centre (ICWS). `tests/systems` has the usual calls and failovers, with one server.
//! This test adds a transfer across two failovers, and a call that ends while the second server takes over.

use std::path::Path;

use lyncpin_lab::client::Phase;
use lyncpin_lab::pbx::{DeviceRange, Did, Occurrence, PbxLab, Request};
use lyncpin_protocol::csta::{ConnectionId, LocalState, Service};

use super::{all_sign_in, identities, talk};
use crate::support::pair::{self, PATIENCE, Pair, device, until};
use crate::support::pbx::{self, calls};
use crate::support::users::{have_their_dialogs, sees};

pub const USERS: usize = 6;

pub async fn contact_centre() -> PbxLab {
    pbx::start_centre(vec![DeviceRange { first: device(0), count: USERS }]).await
}

/// The `[[cti]]` table of a node, with an account for each phone.
pub fn link(centre: &PbxLab, folder: &Path) -> String {
    let rows: String = (0..USERS).map(|n| format!("{0},{0},secret\n", device(n))).collect();
    pbx::centre_link(centre, folder, &format!("device,user,password\n{rows}"))
}

/// The numbers that the contact centre has dialled for users.
async fn dialled(centre: &PbxLab) -> Vec<String> {
    let number = |description| match description {
        Occurrence::Service { service: Service::MakeCall { called, .. }, did: Did::Call(_), .. } => Some(called),
        _ => None,
    };
    pbx::history(centre).await.into_iter().filter_map(|entry| number(entry.kind)).collect()
}

#[test]
fn calls_at_a_contact_centre_outlive_the_node_and_its_server() {
    pair::run(async {
        let centre = contact_centre().await;
        let folder = tempfile::tempdir().unwrap();
        let link = link(&centre, folder.path());
        let mut pair =
            Pair::start_with("wan", USERS, false, Some((&|_| link.clone(), &|extension| extension.to_string()))).await;
        for id in 1..=2 {
            until("the link is up", || pair.count_logged(id, "link up") > 0).await;
        }
        let users = pair.users(USERS, 2).await;
        all_sign_in(&users).await;
        let were = identities(&users);
        let [alice, bob, carol, ..] = &users[..] else { panic!() };
        let (call, theirs) = talk(alice, bob).await;
        let (other, _) = talk(&users[4], &users[5]).await;
        assert!(alice.hold(&call).await.unwrap().is_done());
        sees(alice, &call, Some(Phase::Held)).await;

        pair.kill(1);
        for user in &users {
            user.refresh().await.expect("the dialog answers");
        }
        // The surviving node gets the consultation from the contact centre alone.
        let second = alice.make_call(&carol.line()).await.unwrap().call().unwrap().call.clone();
        let consulted = carol.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await.expect("it rings");
        assert!(carol.answer(&consulted).await.unwrap().is_done());
        sees(alice, &second, Some(Phase::Talking)).await;
        let ups = pair.count_logged(1, "link up");
        pair.restart(1).await;
        // Without its link, the node would rightly refuse the transfer.
        until("the link is up again", || pair.count_logged(1, "link up") > ups).await;
        pair.kill(2);
        let both = (ConnectionId::new(call.as_str(), alice.line()), ConnectionId::new(second.as_str(), alice.line()));
        let done = alice.invoke(Service::TransferCall { held: both.0, active: both.1 }).await.unwrap();
        assert!(done.is_done(), "{:?}", done.refusal());
        sees(alice, &call, None).await;
        sees(alice, &second, None).await;
        sees(bob, &theirs, Some(Phase::Talking)).await;

        // The server of the contact centre fails, too, and a call ends meanwhile.
        for user in &users {
            user.refresh().await.expect("the dialog answers");
        }
        let ups = pair.count_logged(1, "link up");
        assert!(centre.control(Request::Refuse { link: "ic1".into(), on: true }).await.is_ok());
        assert!(centre.control(Request::Hangup { device: device(4), call: None }).await.is_ok());
        until("the link is up again", || pair.count_logged(1, "link up") > ups).await;
        sees(&users[4], &other, None).await;
        assert!(bob.hang_up(&theirs).await.unwrap().is_done());
        sees(bob, &theirs, None).await;
        sees(carol, &consulted, None).await;

        assert_eq!(calls(&centre).await, []);
        for user in &users {
            assert!(
                user.with_view(|view| view.calls().iter().all(|call| call.local == LocalState::Null)),
                "{}",
                user.name()
            );
        }
        have_their_dialogs(&users, &were);
        let mut numbers = dialled(&centre).await;
        let all = numbers.len();
        numbers.sort();
        numbers.dedup();
        assert_eq!(numbers.len(), all, "a number was dialled twice");
        pair.stop();
    });
}
