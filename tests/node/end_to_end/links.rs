//! CTI links: several links, their features, and their recovery after a lost connection.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use lyncpin::gateway::Options;
use lyncpin_cti::{BoxedStream, Connecting, Connector, CtiAddress};
use lyncpin_lab::client::FrontEndOptions;
use lyncpin_lab::pbx::{Occurrence, PbxOptions, Request, SessionChange};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::rig::{Files, PATIENCE, Wanted, account, is_clean, one_call, run, talk};
use crate::support::wait::until;

#[test]
fn sessions_go_round_robin_over_the_links_that_are_up_and_stay_there() {
    run(
        Wanted { links: 3, ..Wanted::default() },
        |_| {},
        Files::new(),
        async |rig| {
            let front_end = rig.front_end(FrontEndOptions::front_end("fe01.contoso.com")).await;
            let users: Vec<_> = (0..8).map(|n| front_end.user(account(n))).collect();
            let links = || {
                let records = rig.gateway.node().records.load_all::<lyncpin_core::session::Session>("session/");
                let mut links: Vec<_> =
                    records.map(|session| session.unwrap().value).map(|s| (s.appearance.sip.clone(), s.link)).collect();
                links.sort();
                links
            };
            for user in &users[..6] {
                user.sign_in().await.unwrap();
            }
            let first: Vec<String> = links().into_iter().map(|(_, link)| link).collect();
            for link in ["cm0", "cm1", "cm2"] {
                assert_eq!(first.iter().filter(|own| *own == link).count(), 2, "{first:?}");
            }
            let before = links();
            rig.pbx_request(Request::Refuse { link: rig.pbx_link(1), on: true }).await;
            rig.pbx_request(Request::Drop { link: rig.pbx_link(1) }).await;
            until("the link is down", || !rig.gateway.node().links.iter().nth(1).unwrap().is_up()).await;
            for user in &users[6..] {
                user.sign_in().await.unwrap();
            }
            assert!(links().iter().skip(6).all(|(_, link)| link != "cm1"), "{:?}", links());
            rig.pbx_request(Request::Heal { link: None }).await;
            until("the link is back", || rig.gateway.node().links.iter().all(|link| link.is_up())).await;
            assert_eq!(links().iter().filter(|own| before.contains(own)).count(), 6, "no session has moved");
            one_call(&users[0], &users[1]).await;
            one_call(&users[1], &users[2]).await;
            is_clean(&users.iter().collect::<Vec<_>>());
        },
    );
}

pub(super) fn dmcc() -> Wanted<'static> {
    let cti = "address = \"dmcc://ADDRESS\"\nuser = \"lyncpin\"\npassword_file = \"FOLDER/password\"\n\
               switch_name = \"CM1\"\nbackoff_min_ms = 20\n";
    Wanted { cti, ..Wanted::default() }
}

pub(super) fn with_password() -> Files {
    let files = Files::new();
    std::fs::write(files.path("password"), "secret\n").unwrap();
    files
}

pub(super) fn credentials(pbx: &mut PbxOptions) {
    pbx.credentials = Some(("lyncpin".into(), "secret".into()));
}

/// How often an application session took this turn, according to the PBX.
async fn turns(rig: &super::rig::Rig, wanted: SessionChange) -> usize {
    let is_wanted =
        |description: &Occurrence| matches!(description, Occurrence::Session { change, .. } if *change == wanted);
    rig.history().await.iter().filter(|entry| is_wanted(&entry.kind)).count()
}

#[test]
fn a_lost_dmcc_connection_renews_each_monitor_once() {
    run(dmcc(), credentials, with_password(), async |rig| {
        let [alice, bob] = rig.sign_in().await;
        one_call(&alice, &bob).await;
        let (call, theirs) = talk(&alice, &bob).await;
        let monitors = rig.asked("MonitorStart").await;
        assert_eq!(monitors, 2);
        let ups = rig.gateway.node().counters.value("link", "up");
        rig.pbx_request(Request::Drop { link: rig.pbx_link(0) }).await;
        until("the link went and came", || rig.gateway.node().counters.value("link", "up") > ups).await;
        rig.pbx_request(Request::Hangup { device: "5102".into(), call: None }).await;
        for (user, id) in [(&alice, &call), (&bob, &theirs)] {
            user.until(PATIENCE, |view| view.phase(id).is_none().then_some(())).await.expect("the call ends");
        }
        assert_eq!(rig.asked("MonitorStart").await, 2 * monitors);
        one_call(&bob, &alice).await;
        is_clean(&[&alice, &bob]);
    });
}

#[test]
fn changes_during_a_dmcc_disconnection_are_reported_afterwards() {
    run(dmcc(), credentials, with_password(), async |rig| {
        let [alice, bob] = rig.sign_in().await;
        let (call, theirs) = talk(&alice, &bob).await;
        let link = rig.gateway.node().links.iter().next().unwrap().clone();
        for round in 1..=3 {
            let id = rig.pbx_link(0);
            rig.pbx_request(Request::Refuse { link: id.clone(), on: true }).await;
            rig.pbx_request(Request::Drop { link: id.clone() }).await;
            until("the link is down", || !link.is_up()).await;
            // A call arrives, and in the first round another one ends. No event reports it.
            rig.pbx_request(Request::Ring { device: "5101".into(), from: Some("+14165550199".into()) }).await;
            if round == 1 {
                rig.pbx_request(Request::Hangup { device: "5102".into(), call: None }).await;
            }
            rig.pbx_request(Request::Refuse { link: id, on: false }).await;
            let rings = alice.until(PATIENCE, |view| {
                view.calls().iter().find(|shown| shown.id != call).map(|shown| shown.id.clone())
            });
            let rings = rings.await.expect("it rings");
            for (user, id) in [(&alice, &call), (&bob, &theirs)] {
                user.until(PATIENCE, |view| view.phase(id).is_none().then_some(()))
                    .await
                    .expect("the old call is over");
            }
            rig.pbx_request(Request::Hangup { device: "5101".into(), call: Some(rings) }).await;
            alice.until(PATIENCE, |view| view.calls().is_empty().then_some(())).await.expect("the event of its end");
            one_call(&bob, &alice).await;
            assert_eq!(
                (turns(rig, SessionChange::Started).await, turns(rig, SessionChange::Resumed).await),
                (1 + round, 0)
            );
            assert_eq!(rig.asked("MonitorStart").await, 2 * (1 + round));
        }
        is_clean(&[&alice, &bob]);
    });
}

#[test]
fn clients_keep_their_sessions_through_a_restart_of_the_aes() {
    run(dmcc(), credentials, with_password(), async |rig| {
        let [alice, bob] = rig.sign_in().await;
        let (who, ups) = ((alice.remote_tag(), alice.xref()), rig.gateway.node().counters.value("link", "up"));
        rig.pbx_request(Request::Restart { link: None, forget_calls: false }).await;
        until("the link went and came", || rig.gateway.node().counters.value("link", "up") > ups).await;
        until("all are in service", || [&alice, &bob].iter().all(|user| user.with_view(|view| view.is_in_service)))
            .await;
        one_call(&alice, &bob).await;
        one_call(&bob, &alice).await;
        assert_eq!((alice.remote_tag(), alice.xref()), who);
        assert_eq!((turns(rig, SessionChange::Started).await, rig.asked("MonitorStart").await), (2, 4));
        is_clean(&[&alice, &bob]);
    });
}

#[test]
fn a_command_is_carried_out_while_its_phone_waits_for_its_turn_after_a_lost_link() {
    let cti = "address = \"csta://ADDRESS\"\nrecovery_window = 1\nbackoff_min_ms = 20\n";
    run(
        Wanted { cti, ..Wanted::default() },
        |_| {},
        Files::new(),
        async |rig| {
            let front_end = rig.front_end(FrontEndOptions::front_end("fe01.contoso.com")).await;
            let users = Vec::from_iter((0..8).map(|n| front_end.user(account(n))));
            for user in &users {
                user.sign_in().await.unwrap();
            }
            let ups = rig.gateway.node().counters.value("link", "up");
            rig.pbx_request(Request::Delay { link: rig.pbx_link(0), ms: 100 }).await;
            rig.pbx_request(Request::Drop { link: rig.pbx_link(0) }).await;
            until("the link went and came", || rig.gateway.node().counters.value("link", "up") > ups).await;
            one_call(&users[7], &users[6]).await;
            is_clean(&Vec::from_iter(&users));
        },
    );
}

#[test]
fn features_are_those_of_the_pbx() {
    run(
        Wanted::default(),
        |_| {},
        Files::new(),
        async |rig| {
            let front_end = rig.front_end(FrontEndOptions::front_end("fe01.contoso.com")).await;
            until("the features are known", || rig.gateway.node().links.iter().all(|link| link.features().is_some()))
                .await;
            let alice = front_end.user(account(0));
            let signed_in = alice.sign_in().await.unwrap();
            let offered = lyncpin_lab::pbx::features();
            let gateway = lyncpin_protocol::csta::Features::standard();
            assert_eq!(signed_in.features, gateway.without(&gateway.lacking(&offered)), "what both can do");
        },
    );
}

/// The PBX behind every link but the first does not offer DeflectCall: its name is replaced by an unknown one.
#[derive(Default)]
struct WithoutDeflect(OnceLock<u16>);

impl Connector for WithoutDeflect {
    fn connect(&self, address: &CtiAddress) -> Connecting {
        let is_first = *self.0.get_or_init(|| address.port) == address.port;
        let target = (address.host.clone(), address.port);
        Box::pin(async move {
            let pbx = tokio::net::TcpStream::connect(target).await?;
            if is_first {
                return Ok(Box::new(pbx) as BoxedStream);
            }
            let (ours, theirs) = tokio::io::duplex(64 * 1024);
            let (mut from_pbx, mut to_pbx) = tokio::io::split(pbx);
            let (mut from_us, mut to_us) = tokio::io::split(theirs);
            tokio::spawn(async move { tokio::io::copy(&mut from_us, &mut to_pbx).await });
            tokio::spawn(async move {
                // ECMA-323 Annex J.2: two bytes of version, then two of length. The length includes these four bytes.
                let mut head = [0; 4];
                while from_pbx.read_exact(&mut head).await.is_ok() {
                    let mut rest = vec![0; usize::from(u16::from_be_bytes([head[2], head[3]])) - head.len()];
                    from_pbx.read_exact(&mut rest).await?;
                    let found = rest.windows(11).position(|word| word == b"deflectCall");
                    found.into_iter().for_each(|at| rest[at..at + 11].copy_from_slice(b"xxflectCall"));
                    to_us.write_all(&[&head[..], &rest].concat()).await?;
                }
                std::io::Result::Ok(())
            });
            Ok(Box::new(ours) as BoxedStream)
        })
    }
}

#[test]
fn each_user_is_offered_what_the_pbx_of_its_own_link_offers() {
    let options =
        Options { arbiters: 2, cti_connector: Some(Arc::new(WithoutDeflect::default())), ..Options::default() };
    run(
        Wanted { links: 2, options, ..Wanted::default() },
        |_| {},
        Files::new(),
        async |rig| {
            until("both have answered", || rig.gateway.node().links.iter().all(|link| link.features().is_some())).await;
            let front_end = rig.front_end(FrontEndOptions::front_end("fe01.contoso.com")).await;
            let mut offers = BTreeMap::new();
            // Many attempts, because a session may receive the request before its link has reported its features.
            for n in 0..200 {
                let user = front_end.user(account(n % 4));
                let features = user.sign_in().await.unwrap().features;
                let key = format!("session/{}", user.remote_tag().unwrap());
                let session = rig.gateway.node().records.load::<lyncpin_core::session::Session>(&key).unwrap();
                let has = |leaf: &str| features.services.iter().any(|(_, leaves)| leaves.iter().any(|own| own == leaf));
                let link = session.unwrap().value.link;
                offers.entry(link).or_insert_with(Vec::new).push(["makeCall", "deflectCall", "xxflectCall"].map(has));
                user.sign_out().await.unwrap();
                is_clean(&[&user]);
            }
            let expected = [("cm0", [true, true, false]), ("cm1", [true, false, false])];
            assert_eq!(offers, expected.map(|(link, has)| (link.to_owned(), vec![has; 100])).into());
        },
    );
}
