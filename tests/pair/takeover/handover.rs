//! A node loses one of two phone systems. Each node has a link of its own to the plant; the office is not affected.

use std::collections::BTreeMap;

use lyncpin_lab::client::{Phase, RccUser};
use lyncpin_lab::pbx::{DeviceRange, PbxLab, PbxOptions, Request};

use super::systems::{plant_account, plant_row};
use super::{all_go_on, all_sign_in, identities};
use crate::support::pair::{Beside, PATIENCE, Pair, answers, device, run};
use crate::support::pbx::execute;
use crate::support::wait::{until, until_async};

const USERS: usize = 4;
const HANDED_OVER: &str = "its sessions are handed over";

struct Site {
    pair: Pair,
    plant: PbxLab,
    office_users: Vec<RccUser>,
    plant_users: Vec<RccUser>,
}

impl Site {
    /// The office's users are signed in.
    async fn start() -> Self {
        let mut options = PbxOptions::with_links(2);
        options.devices = vec![DeviceRange { first: device(0), count: USERS }];
        let plant = PbxLab::start(options).await.unwrap();
        // Missed heartbeats alone would end a silent connection only after the test's patience.
        let link = |address| {
            format!(
                "[[cti]]\nname = \"plant\"\nsystem = \"plant\"\naddress = \"csta://{address}\"\n\
                 heartbeat_s = 3\nheartbeat_misses_max = 10\nbackoff_max_ms = 250\n"
            )
        };
        let links = (1..).zip(plant.addresses().iter().map(link)).collect();
        let beside = Beside { links, users: (0..USERS).map(plant_row).collect(), ..Beside::default() };
        let mut pair = Pair::start_beside("wan", USERS, false, None, beside).await;
        let office_users = pair.users(USERS, 1).await;
        let plant_users = (0..USERS).map(|n| pair.user(plant_account(n))).collect();
        all_sign_in(&office_users).await;
        Self { pair, plant, office_users, plant_users }
    }

    async fn control(&self, request: Request) {
        execute(&self.plant, request).await;
    }

    async fn refuse(&self, node: u32) {
        self.control(Request::Refuse { link: format!("pbx{node}"), on: true }).await;
        self.control(Request::Drop { link: format!("pbx{node}") }).await;
    }

    async fn freeze(&self, node: u32) {
        self.control(Request::Freeze { link: format!("pbx{node}"), on: true }).await;
    }

    async fn heal(&self, node: u32) {
        self.control(Request::Heal { link: Some(format!("pbx{node}")) }).await;
    }

    /// The node of each user whose address begins like this.
    async fn owners(&self, begin: &str) -> BTreeMap<String, String> {
        let (_, found) = self.pair.ctl(1, &["sessions"]).await;
        let text = |value: &serde_json::Value| value.as_str().expect("a text").to_owned();
        let all = found["sessions"].as_array().expect("sessions").iter();
        all.map(|one| (text(&one["user"]), text(&one["node"]))).filter(|(user, _)| user.starts_with(begin)).collect()
    }

    async fn until_plant_is_at(&self, node: u32) {
        let is_there = async || self.owners("sip:plant").await.values().eq(&vec![format!("node{node}"); USERS]);
        until_async("the plant's sessions move", is_there).await;
    }

    /// Signs the plant's users in, and moves all sessions to node 1.
    async fn all_at_node_1(&self) {
        all_sign_in(&self.plant_users).await;
        until_async("a switchover", async || self.pair.ctl(2, &["switchover"]).await.0).await;
        self.until_plant_is_at(1).await;
    }

    async fn plant_users_are_served(&self) {
        for user in &self.plant_users {
            assert!(user.do_not_disturb().await.unwrap().is_done(), "{}", user.name());
        }
    }

    async fn is_ready(&self, node: u32) -> [bool; 2] {
        let readyz = self.pair.page(node, "/readyz").is_ok_and(|page| page.status == 200);
        [readyz, answers(self.pair.sip_address(node)).await]
    }
}

#[test]
fn the_users_of_a_refused_or_silent_phone_system_move_and_the_others_stay() {
    run(async {
        let site = Site::start().await;
        site.all_at_node_1().await;
        let (office, were) = (site.owners("sip:user").await, identities(&site.plant_users));
        let talker = &site.plant_users[0];
        site.control(Request::Ring { device: device(0), from: Some("+14165550199".into()) }).await;
        let call = talker.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await.expect("it rings");
        assert!(talker.answer(&call).await.unwrap().is_done());
        site.refuse(1).await;
        site.until_plant_is_at(2).await;
        assert!(talker.hold(&call).await.unwrap().is_done());
        assert_eq!(site.owners("sip:user").await, office);
        site.heal(1).await;
        site.freeze(2).await;
        site.until_plant_is_at(1).await;
        assert!(talker.retrieve(&call).await.unwrap().is_done());
        site.plant_users_are_served().await;
        assert_eq!(identities(&site.plant_users), were);
        all_go_on(&site.pair, &site.office_users, &identities(&site.office_users)).await;
    });
}

#[test]
fn sign_ins_go_to_the_node_that_reaches_the_phone_system() {
    run(async {
        let site = Site::start().await;
        site.all_at_node_1().await;
        for user in &site.plant_users[1..] {
            user.sign_out().await.expect("the user signs out");
        }
        site.refuse(1).await;
        until("node 1 has the other's report", || site.pair.count_logged(1, HANDED_OVER) == 1).await;
        // Every connection of the front end now leads to node 1.
        site.pair.leave(2);
        all_sign_in(&site.plant_users[1..]).await;
        site.until_plant_is_at(2).await;
        site.plant_users_are_served().await;
        assert_eq!(site.pair.count_logged(1, HANDED_OVER), 1, "no new session began at node 1");
        assert_eq!(site.is_ready(1).await, [true; 2], "it relays, and the front ends keep their connections");
    });
}

#[test]
fn nothing_moves_to_a_node_that_has_not_noticed_the_failure_yet() {
    run(async {
        let site = Site::start().await;
        site.all_at_node_1().await;
        site.freeze(2).await;
        site.refuse(1).await;
        // With a back-off of 125 ms at least, the grace is long over by then.
        until("node 1 keeps trying", || site.pair.count_logged(1, "link down") > 16).await;
        assert_eq!(site.pair.count_logged(1, HANDED_OVER), 0);
        site.heal(2).await;
        site.until_plant_is_at(2).await;
        site.plant_users_are_served().await;
    });
}

#[test]
fn a_restarted_node_is_ready_when_it_can_serve_or_no_other_node_can() {
    run(async {
        let site = Site::start().await;
        site.refuse(2).await;
        site.pair.end(2).await;
        site.pair.spawn(2);
        let waits = || site.pair.page(2, "/readyz").is_ok_and(|page| page.text.contains("it waits for its CTI links"));
        let has_tried = site.pair.count_logged(2, "link down");
        until("it keeps trying", || site.pair.count_logged(2, "link down") > has_tried + 4).await;
        assert_eq!((waits(), site.is_ready(2).await), (true, [false; 2]));
        site.refuse(1).await;
        until_async("the plant is down for both", async || site.is_ready(2).await == [true; 2]).await;
        assert_eq!(site.is_ready(1).await, [true; 2]);
        site.heal(1).await;
        until("node 1 serves again", waits).await;
        site.heal(2).await;
        until_async("its link is up", async || site.is_ready(2).await == [true; 2]).await;
    });
}

#[test]
fn a_drain_ends_when_only_the_drained_node_reaches_a_phone_system() {
    run(async {
        let site = Site::start().await;
        all_sign_in(&site.plant_users).await;
        until_async("a drain", async || site.pair.ctl(2, &["drain"]).await.0).await;
        site.refuse(1).await;
        site.until_plant_is_at(2).await;
        site.plant_users_are_served().await;
        let (is_done, reply) = site.pair.ctl(2, &["drain"]).await;
        let why = "no other node can take all users: node1 has no CTI link to the phone system \"plant\"";
        assert_eq!((is_done, reply["error"].as_str()), (false, Some(why)));
    });
}
