//! Calls through a gateway that is connected to a contact centre (ICWS) with a primary and a backup server.

mod agents;

use std::collections::BTreeMap;
use std::fs;
use std::time::Duration;

use lyncpin::gateway::{Gateway, Options, block_on};
use lyncpin_config::check;
use lyncpin_lab::client::{CallView, Phase, RccUser};
use lyncpin_lab::pbx::{DeviceRange, Did, Occurrence, PbxLab, Reply, Request};
use lyncpin_protocol::csta::{ConnectionId, Failure, LocalState, Outcome, Service};

use super::rig::{PATIENCE, account, is_clean, one_call, talk};
use crate::support::gateway::{self, users_of};
use crate::support::pbx;
use crate::support::users::{FRONT_ENDS, front_end, named_users};
use crate::support::wait::{WAIT, accept_if, until};

const USERS: usize = 5;
/// People without Lync. The contact centre's list of all users has more than one page.
const OTHERS: usize = 250;

struct Site {
    pbx: PbxLab,
    gateway: Gateway,
    users: Vec<RccUser>,
    folder: tempfile::TempDir,
}

fn accounts(changed: &[(usize, &str)]) -> String {
    let mut csv = String::from("device,user,password,station,remote_number\n");
    for n in 0..USERS {
        let usual = format!("{0},{0},secret,,", 5101 + n);
        csv += changed.iter().find(|(user, _)| *user == n).map_or(usual.as_str(), |(_, row)| row);
        csv.push('\n');
    }
    csv
}

impl Site {
    async fn start(accounts: &str, login_delay: Duration) -> Self {
        let phones = |first: &str, count: usize| DeviceRange { first: first.into(), count };
        let pbx = pbx::start_centre(vec![phones("5101", USERS), phones("7001", OTHERS)]).await;
        pbx.centre().set_login_delay(login_delay);
        let folder = tempfile::tempdir().unwrap();
        let link = pbx::centre_link(&pbx, folder.path(), accounts);
        let text = format!("[sip]\nlisten = [\"tcp://127.0.0.1:0\"]\n{FRONT_ENDS}{link}{}", named_users(USERS));
        let gateway = gateway::start(check(&text).unwrap(), Options::default()).await;
        until("the link is up", || gateway::links_are_up(&gateway)).await;
        let front_end = front_end(gateway.addresses()[0]).await;
        Self { pbx, gateway, users: (0..USERS).map(|n| front_end.user(account(n))).collect(), folder }
    }

    fn is_up(&self) -> bool {
        gateway::links_are_up(&self.gateway)
    }

    async fn pbx_request(&self, request: Request) -> Reply {
        pbx::execute(&self.pbx, request).await
    }

    /// Waits until each client shows its phone's calls, and no others.
    async fn views_are_true(&self) {
        let agree = async || {
            let mut actual: BTreeMap<String, Vec<LocalState>> = BTreeMap::new();
            let calls = pbx::calls(&self.pbx).await;
            for party in calls.into_iter().flat_map(|call| call.parties).filter(|party| party.is_device) {
                actual.entry(party.party).or_default().push(party.state);
            }
            let mut differ = Vec::new();
            for (n, user) in self.users.iter().enumerate() {
                let mut real = actual.remove(&(5101 + n).to_string()).unwrap_or_default();
                let mut shown: Vec<LocalState> =
                    user.with_view(|view| view.calls().iter().map(|call| call.local).collect());
                real.sort();
                shown.sort();
                if real != shown {
                    differ.push(format!("{}: shown {shown:?}, real {real:?}", user.name()));
                }
            }
            accept_if(differ, Vec::is_empty)
        };
        WAIT.every_ms(10).until_async("no view differs from the phone system", agree).await;
    }

    async fn count(&self, is_it: impl Fn(&Occurrence) -> bool) -> usize {
        pbx::history(&self.pbx).await.iter().filter(|entry| is_it(&entry.kind)).count()
    }

    /// How often the contact centre has dialled this number.
    async fn dialled(&self, number: &str) -> usize {
        let is_it = |description: &Occurrence| match description {
            Occurrence::Service {
                service: Service::MakeCall { called, .. } | Service::ConsultationCall { consulted: called, .. },
                did: Did::Ok | Did::Call(_),
                ..
            } => called.ends_with(number),
            _ => false,
        };
        self.count(is_it).await
    }

    async fn stop(self) {
        gateway::stop(self.gateway, self.pbx).await;
    }
}

fn run(accounts: &str, test: impl AsyncFnOnce(&Site)) {
    block_on(async {
        let site = Site::start(accounts, Duration::ZERO).await;
        test(&site).await;
        site.stop().await;
    });
}

async fn all_sign_in(site: &Site) {
    for user in &site.users {
        user.sign_in().await.unwrap_or_else(|why| panic!("{}: {why}", user.name()));
    }
}

fn at(call: &str, user: &RccUser) -> ConnectionId {
    ConnectionId::new(call, user.line())
}

async fn does(user: &RccUser, service: Service) -> Option<ConnectionId> {
    let name = service.name();
    let reply = user.invoke(service).await.unwrap_or_else(|why| panic!("{} {name}: {why}", user.name()));
    assert!(reply.is_done(), "{} {name}: {:?}", user.name(), reply.refusal());
    reply.call().cloned()
}

async fn sees(user: &RccUser, call: &str, phase: Option<Phase>) {
    let seen = user.until(PATIENCE, |view: &CallView| (view.phase(call) == phase).then_some(())).await;
    assert!(seen.is_some(), "{} sees {call} {:?}, not {phase:?}", user.name(), user.with_view(|view| view.phase(call)));
}

/// The id of the call that rings at the user's phone.
async fn rings(user: &RccUser) -> String {
    user.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await.expect("it rings")
}

#[test]
fn a_user_dials_answers_holds_and_sends_digits() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let [alice, bob, carol, ..] = &site.users[..] else { panic!() };
        one_call(alice, bob).await;
        let (call, theirs) = talk(alice, bob).await;
        does(alice, Service::GenerateDigits { connection: at(&call, alice), characters: "12#".into() }).await;
        does(alice, Service::HoldCall { call: at(&call, alice) }).await;
        sees(alice, &call, Some(Phase::Held)).await;
        // The phone takes another call, and the user goes back and forth.
        site.pbx_request(Request::Ring { device: "5101".into(), from: Some("+12065550199".into()) }).await;
        let second = rings(alice).await;
        assert!(alice.answer(&second).await.unwrap().is_done());
        sees(alice, &second, Some(Phase::Talking)).await;
        does(alice, Service::AlternateCall { held: at(&call, alice), active: at(&second, alice) }).await;
        sees(alice, &call, Some(Phase::Talking)).await;
        sees(alice, &second, Some(Phase::Held)).await;
        does(alice, Service::ReconnectCall { active: at(&call, alice), held: at(&second, alice) }).await;
        sees(alice, &second, Some(Phase::Talking)).await;
        sees(bob, &theirs, None).await;
        assert!(alice.hang_up(&second).await.unwrap().is_done());
        // A call that the user declines is not cut off at once: it would go to voicemail.
        let placed = carol.make_call(&bob.line()).await.unwrap().call().unwrap().call.clone();
        let declined = rings(bob).await;
        assert!(bob.hang_up(&declined).await.unwrap().is_done());
        sees(carol, &placed, None).await;
        site.views_are_true().await;
        is_clean(&[alice, bob, carol]);
    });
}

#[test]
fn a_user_transfers_redirects_and_makes_a_conference() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let [alice, bob, carol, dave, _] = &site.users[..] else { panic!() };
        // By consultation, and by a second call beside the one on hold.
        for consults in [true, false] {
            let (call, theirs) = talk(alice, bob).await;
            let second = match consults {
                true => {
                    let (existing, consulted) = (at(&call, alice), carol.line());
                    does(alice, Service::ConsultationCall { existing, consulted, correlator: None }).await.unwrap().call
                }
                false => {
                    does(alice, Service::HoldCall { call: at(&call, alice) }).await;
                    sees(alice, &call, Some(Phase::Held)).await;
                    alice.make_call(&carol.line()).await.unwrap().call().unwrap().call.clone()
                }
            };
            let consulted = rings(carol).await;
            assert!(carol.answer(&consulted).await.unwrap().is_done());
            sees(alice, &second, Some(Phase::Talking)).await;
            does(alice, Service::TransferCall { held: at(&call, alice), active: at(&second, alice) }).await;
            for gone in [&call, &second] {
                sees(alice, gone, None).await;
            }
            sees(bob, &theirs, Some(Phase::Talking)).await;
            sees(carol, &consulted, Some(Phase::Talking)).await;
            assert!(bob.hang_up(&theirs).await.unwrap().is_done());
            sees(carol, &consulted, None).await;
        }
        let (call, theirs) = talk(alice, bob).await;
        does(alice, Service::SingleStepTransferCall { active: at(&call, alice), to: carol.line() }).await;
        sees(alice, &call, None).await;
        let ringing = rings(carol).await;
        does(carol, Service::DeflectCall { call: at(&ringing, carol), to: dave.line() }).await;
        sees(carol, &ringing, None).await;
        let ringing = rings(dave).await;
        assert!(dave.answer(&ringing).await.unwrap().is_done());
        sees(bob, &theirs, Some(Phase::Talking)).await;
        assert!(dave.hang_up(&ringing).await.unwrap().is_done());

        let (call, theirs) = talk(alice, bob).await;
        let asked = Service::ConsultationCall { existing: at(&call, alice), consulted: carol.line(), correlator: None };
        let second = does(alice, asked).await.unwrap().call;
        let consulted = rings(carol).await;
        assert!(carol.answer(&consulted).await.unwrap().is_done());
        sees(alice, &second, Some(Phase::Talking)).await;
        let joined = Service::ConferenceCall { held: at(&call, alice), active: at(&second, alice) };
        let conference = does(alice, joined).await.unwrap().call;
        let parties =
            |view: &CallView| view.call(&conference).is_some_and(|call| call.parties.len() == 2).then_some(());
        alice.until(PATIENCE, parties).await.expect("both are in the conference");
        site.views_are_true().await;
        assert!(alice.hang_up(&conference).await.unwrap().is_done());
        sees(alice, &conference, None).await;
        // The others talk on.
        site.views_are_true().await;
        assert!(bob.hang_up(&theirs).await.unwrap().is_done());
        sees(carol, &consulted, None).await;
        site.views_are_true().await;
        is_clean(&[alice, bob, carol, dave]);
    });
}

#[test]
fn forwarding_and_do_not_disturb_are_statuses_of_the_user() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let [alice, bob, ..] = &site.users[..] else { panic!() };
        let disturb = async || alice.do_not_disturb().await.unwrap().outcome;
        assert!(alice.set_do_not_disturb(true).await.unwrap().is_done());
        assert_eq!(disturb().await, Outcome::GetDoNotDisturb { on: true });
        assert!(alice.forward(Some(&bob.line())).await.unwrap().is_done());
        assert_eq!(disturb().await, Outcome::GetDoNotDisturb { on: false });
        site.pbx_request(Request::Ring { device: "5101".into(), from: Some("+12065550199".into()) }).await;
        let ringing = rings(bob).await;
        assert!(bob.hang_up(&ringing).await.unwrap().is_done());
        assert!(alice.forward(None).await.unwrap().is_done());
        site.pbx_request(Request::Ring { device: "5101".into(), from: Some("+12065550199".into()) }).await;
        rings(alice).await;
        is_clean(&[alice, bob]);
    });
}

#[test]
fn the_sign_in_names_what_the_contact_centre_lacks() {
    let wrong = [
        (1, "5102,5102,wrong,,"),
        (2, "5103,5103unlicensed,secret,5103,"),
        (3, "5104,5104,secret,Desk9,"),
        (4, "5105,5105,secret,5101,\n5109,x,y,,"),
    ];
    run(&accounts(&wrong), async |site| {
        site.users[0].sign_in().await.unwrap();
        let expected = ["Cs_LogInRefused", "Cs_NoClientLicense", "Cs_StationNotFound", "Cs_StationInUseByAnotherUser"];
        for (user, name) in site.users[1..].iter().zip(expected) {
            let refused = user.sign_in().await.map(drop).unwrap_err().to_string();
            assert!(refused.contains(name), "{}: {refused}", user.name());
        }
        // As soon as the accounts are right, the users sign in. One works at a phone outside.
        fs::write(site.folder.path().join("accounts.csv"), accounts(&[(4, "5105,5105,secret,,+12065550111")])).unwrap();
        for user in &site.users[1..] {
            user.sign_in().await.unwrap_or_else(|why| panic!("{}: {why}", user.name()));
        }
        one_call(&site.users[4], &site.users[1]).await;
    });
}

#[test]
fn a_phone_needs_exactly_one_account() {
    let twice = accounts(&[(1, "5102,5102,secret,,\n5102,5103,secret,,")]);
    run(&twice, async |site| {
        let refused = site.users[1].sign_in().await.map(drop).unwrap_err().to_string();
        assert!(refused.contains("Cs_AccountNotFound"), "{refused}");
    });
}

#[test]
fn the_company_directory_has_the_names_of_all_users() {
    run(&accounts(&[]), async |site| {
        let directory = |search: &str| users_of(&site.gateway).phone_book_entries(search, None, 1);
        until("all people are listed", || directory("Agent").1 == USERS + OTHERS).await;
        // Of a user of Lync it is the name beside their address.
        let names = ["5101", "7250"].map(|number| directory(&format!("Agent {number}")).0.remove(0));
        assert_eq!(names.each_ref().map(|entry| entry.name.as_str()), ["Agent 5101", "Agent 7250"]);
        assert_eq!(names.each_ref().map(|entry| !entry.user.is_empty()), [true, false]);
    });
}

/// The calls continue at the backup server. One of them ends meanwhile, and no client keeps it.
#[test]
fn a_switchover_keeps_the_calls_and_leaves_no_ghost() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let [alice, bob, carol, dave, _] = &site.users[..] else { panic!() };
        let (call, theirs) = talk(alice, bob).await;
        talk(carol, dave).await;
        for fault in [
            Request::SwitchOver,
            Request::Refuse { link: "ic2".into(), on: true },
            Request::Drop { link: "ic1".into() },
        ] {
            let ups = site.gateway.node().links.iter().next().unwrap().times_up();
            let before = ups.load(std::sync::atomic::Ordering::Relaxed);
            site.pbx_request(fault.clone()).await;
            if fault == Request::SwitchOver {
                site.pbx_request(Request::Hangup { device: "5103".into(), call: None }).await;
            }
            // Broken connections alone do not end the session.
            if !matches!(fault, Request::Drop { .. }) {
                until("the link is up again", || ups.load(std::sync::atomic::Ordering::Relaxed) > before).await;
            }
            site.views_are_true().await;
            does(alice, Service::HoldCall { call: at(&call, alice) }).await;
            sees(alice, &call, Some(Phase::Held)).await;
            does(alice, Service::RetrieveCall { call: at(&call, alice) }).await;
            sees(alice, &call, Some(Phase::Talking)).await;
        }
        assert!(bob.hang_up(&theirs).await.unwrap().is_done());
        site.views_are_true().await;
        is_clean(&[alice, bob, carol, dave]);
    });
}

/// The connection breaks at some moment between the user's command and the contact centre's answer.
#[test]
fn a_number_is_dialled_at_most_once_when_the_connection_breaks() {
    run(&accounts(&[]), async |site| {
        all_sign_in(site).await;
        let alice = &site.users[0];
        for round in 0..12 {
            let number = format!("+1206555{:04}", 100 + round);
            let breaks = async {
                tokio::time::sleep(Duration::from_micros(round * 300)).await;
                site.pbx_request(Request::Drop { link: "ic1".into() }).await;
            };
            let (placed, ()) = tokio::join!(alice.make_call(&number), breaks);
            until("the link is up", || site.is_up()).await;
            site.views_are_true().await;
            let dialled = site.dialled(&number[1..]).await;
            let is_done = placed.is_ok_and(|reply| reply.is_done());
            assert!(dialled <= 1 && (!is_done || dialled == 1), "{number}: dialled {dialled} times, done: {is_done}");
            for call in alice.view().calls() {
                assert!(alice.hang_up(&call.id).await.unwrap().is_done());
            }
            site.views_are_true().await;
        }
    });
}

#[test]
fn a_refusal_has_the_contact_centres_error_name() {
    let failure = lyncpin_cti::icws::Refusal::NoClientLicense.failure();
    assert_eq!(failure, Failure::PrivateErrorCode("Cs_NoClientLicense".into()));
    for refusal in lyncpin_cti::icws::Refusal::ALL {
        assert!(
            refusal.advice().line.starts_with(refusal.name()) && refusal.advice().line.contains("; "),
            "{refusal:?}"
        );
    }
}
