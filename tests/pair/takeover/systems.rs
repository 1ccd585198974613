//! Two phone systems on one pair: an office with CSTA, and a plant with an Avaya (DMCC), with the same extensions.
//! Their users call each other over a trunk, which the test simulates.

use std::fs;

use lyncpin_lab::client::{Phase, RccUser, UserOptions};
use lyncpin_lab::pbx::{CallSeen, DeviceRange, PbxLab, PbxOptions, Reply, Request};
use lyncpin_protocol::csta::LocalState;
use tempfile::TempDir;

use super::{all_sign_in, identities, talk};
use crate::support::pair::{self, Beside, PATIENCE, Pair, device};
use crate::support::pbx::{calls, execute};
use crate::support::wait::until_async;

const USERS: usize = 4;

struct Site {
    pair: Pair,
    plant: PbxLab,
    office_users: Vec<RccUser>,
    plant_users: Vec<RccUser>,
    _password: TempDir,
}

pub fn plant_account(n: usize) -> UserOptions {
    let extension = device(n);
    let (user, line) =
        (format!("sip:plant{extension}@contoso.com"), format!("tel:{};ext={extension}", plant_number(n)));
    let mut options = UserOptions::new(user, line, "sip:rccgw@localhost");
    options.epid = format!("b{extension:0>9}");
    options
}

/// The user's row of the users file.
pub fn plant_row(n: usize) -> String {
    let UserOptions { user, line, .. } = plant_account(n);
    format!("{user},{line},{},plant\n", device(n))
}

fn office_number(n: usize) -> String {
    format!("+1425555{}", device(n))
}

fn plant_number(n: usize) -> String {
    format!("+1503555{}", device(n))
}

impl Site {
    /// The second node has another name for the plant's second link.
    async fn start() -> Self {
        let mut options = PbxOptions::with_links(2);
        options.devices = vec![DeviceRange { first: device(0), count: USERS }];
        options.credentials = Some(("lyncpin".into(), "secret".into()));
        options.model.ring_timeout_ms = None;
        options.model.outside_answer_after_ms = None;
        let plant = PbxLab::start(options).await.unwrap();
        let folder = tempfile::tempdir().unwrap();
        let password = folder.path().join("password");
        fs::write(&password, "secret\n").unwrap();
        let links = |second: &str| -> String {
            let link = |(name, address): (&str, &std::net::SocketAddr)| {
                format!(
                    "[[cti]]\nname = \"{name}\"\nsystem = \"Plant\"\naddress = \"dmcc://lyncpin@{address}\"\n\
                     password_file = \"{}\"\nswitch_name = \"CM1\"\nheartbeat_s = 1\nbackoff_min_ms = 20\n",
                    password.display()
                )
            };
            ["aes1", second].into_iter().zip(plant.addresses()).map(link).collect()
        };
        let beside = Beside {
            links: [(1, links("aes2")), (2, links("aes2-new"))].into(),
            users: (0..USERS).map(plant_row).collect(),
            ..Beside::default()
        };
        let mut pair = Pair::start_beside("wan", USERS, false, None, beside).await;
        let office_users = pair.users(USERS, 1).await;
        let plant_users: Vec<RccUser> = (0..USERS).map(|n| pair.user(plant_account(n))).collect();
        all_sign_in(&office_users).await;
        all_sign_in(&plant_users).await;
        Self { pair, plant, office_users, plant_users, _password: folder }
    }

    /// Simulates the trunk between the two: a number dialled at one system rings at the other, and an answer
    /// there is reported here.
    async fn carry(&self, from: &PbxLab, number: &str, to: &PbxLab, extension: &str, caller: &str) {
        let dialled = found(from, |call| call.parties.iter().any(|party| party.party == number)).await;
        let ring = Request::Ring { device: extension.into(), from: Some(caller.into()) };
        let Reply::Call { call } = to.control(ring).await else { panic!("{extension} does not ring") };
        let is_answered = |party: &lyncpin_lab::pbx::PartySeen| party.is_device && party.state == LocalState::Connected;
        found(to, |seen| seen.call == call && seen.parties.iter().any(is_answered)).await;
        execute(from, Request::Answer { device: None, call: Some(dialled.call) }).await;
    }

    /// A user of one system calls a user of the other, who answers. Returns the call's id on either side.
    async fn talk_across(
        &self,
        caller: &RccUser,
        callee: &RccUser,
        carried: impl Future<Output = ()>,
    ) -> (String, String) {
        let talking = async {
            let placed = caller.make_call(&callee.line()).await.unwrap();
            assert!(placed.is_done(), "{:?}", placed.refusal());
            let theirs = callee.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await.expect("it rings");
            assert!(callee.answer(&theirs).await.unwrap().is_done());
            (placed.call().unwrap().call.clone(), theirs)
        };
        let ((call, theirs), ()) = tokio::join!(talking, carried);
        for (user, id) in [(caller, &call), (callee, &theirs)] {
            user.until(PATIENCE, |view| (view.phase(id)? == Phase::Talking).then_some(())).await.expect("they talk");
        }
        (call, theirs)
    }
}

async fn found(pbx: &PbxLab, is_it: impl Fn(&CallSeen) -> bool) -> CallSeen {
    until_async("the phone system has such a call", async || calls(pbx).await.into_iter().find(&is_it)).await
}

#[test]
fn users_of_two_phone_systems_with_the_same_extensions_call_each_other() {
    pair::run(async {
        let site = Site::start().await;
        let (office, plant) = (&site.pair.phones.pbx, &site.plant);
        for n in 0..2 {
            let (here, there) = (&site.office_users[n], &site.plant_users[n]);
            let (device, here_number, there_number) = (device(n), office_number(n), plant_number(n));
            let carried = site.carry(office, &there_number, plant, &device, &here_number);
            let (call, theirs) = site.talk_across(here, there, carried).await;
            assert!(here.hang_up(&call).await.unwrap().is_done());
            assert!(there.hang_up(&theirs).await.unwrap().is_done());
            let carried = site.carry(plant, &here_number, office, &device, &there_number);
            site.talk_across(there, here, carried).await;
        }
        for user in site.office_users.iter().chain(&site.plant_users) {
            assert_eq!(user.violations(), [], "{}", user.name());
        }
        site.pair.stop();
    });
}

/// Half of the plant's sessions were on a link that has another name at the surviving node.
#[test]
fn a_takeover_keeps_each_user_on_their_own_phone_system() {
    pair::run(async {
        let site = Site::start().await;
        let all: Vec<RccUser> = site.office_users.iter().chain(&site.plant_users).cloned().collect();
        let were = identities(&all);
        let mut talking = Vec::new();
        for users in [&site.office_users, &site.plant_users] {
            for two in users.chunks(2) {
                talking.push((&two[0], talk(&two[0], &two[1]).await.0));
            }
        }
        for victim in [1, 2] {
            site.pair.kill(victim);
            for (user, was) in all.iter().zip(&were) {
                user.refresh().await.expect("the dialog answers");
                assert_eq!((user.remote_tag(), user.xref()), *was, "{}", user.name());
            }
            for (user, call) in &talking {
                assert!(user.hold(call).await.unwrap().is_done(), "{}", user.name());
            }
            // Each system shows its own two calls, held by the phones of its own users.
            for pbx in [&site.pair.phones.pbx, &site.plant] {
                let mut held: Vec<String> = Vec::new();
                for call in calls(pbx).await {
                    held.extend(
                        call.parties.into_iter().filter(|one| one.state == LocalState::Hold).map(|one| one.party),
                    );
                }
                held.sort();
                assert_eq!(held, [device(0), device(2)]);
            }
            for (user, call) in &talking {
                assert!(user.retrieve(call).await.unwrap().is_done(), "{}", user.name());
            }
            site.pair.restart(victim).await;
        }
        site.pair.stop();
    });
}
