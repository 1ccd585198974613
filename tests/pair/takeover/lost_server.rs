//! One of two servers of a phone system is lost at both nodes, or answers without serving its phones.

use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_lab::client::{FrontEnd, FrontEndOptions, Phase, RccUser, UserOptions};
use lyncpin_lab::pbx::{Occurrence, Request};
use lyncpin_lab::pbx_control::{PbxControl, set_habits};
use lyncpin_protocol::csta::Service;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::{all_sign_in, identities};
use crate::support::pair::{PATIENCE, Pair, account, device, run, until};
use crate::support::voters::Phones;
use crate::support::wait::{accept_if, until_async};

const USERS: usize = 8;
/// A node repeats its standby monitors and trials twice in this time.
const TWO_RENEWALS: Duration = Duration::from_secs(7);

struct Site {
    pair: Pair,
    phones: Phones,
    users: Vec<RccUser>,
}

async fn change_habits(phones: &Phones, habits: Value) {
    let control = PbxControl::at(phones.pbx.control_address().unwrap());
    assert!(set_habits(&control, habits).await.unwrap().is_ok());
}

impl Site {
    async fn start(has_standby: bool) -> Self {
        Self::with_habits(has_standby, json!({})).await
    }

    async fn with_habits(has_standby: bool, habits: Value) -> Self {
        let phones = Phones::start(USERS).await;
        change_habits(&phones, habits).await;
        let mut links = String::new();
        for (n, address) in (1..).zip(phones.pbx.addresses()) {
            // Missed heartbeats alone would end a silent connection only after the test's patience.
            links += &format!(
                "[[cti]]\nname = \"pbx{n}\"\naddress = \"csta://{address}\"\nstandby_monitors = {has_standby}\n\
                 heartbeat_s = 600\nbackoff_max_ms = 250\n"
            );
        }
        let mut pair = Pair::start_with("wan", USERS, false, Some((&|_| links.clone(), &|n| n.to_string()))).await;
        for id in [1, 2] {
            pair.until_ctl(id, &["links"], |links| links[0]["state"] == "up" && links[1]["state"] == "up").await;
        }
        let users = pair.users(USERS, 1).await;
        all_sign_in(&users).await;
        Self { pair, phones, users }
    }

    async fn control(&self, request: Request) {
        let reply = self.phones.request(request).await;
        assert!(reply.is_ok(), "{reply:?}");
    }

    /// The server restarts, and has these habits afterwards.
    async fn restart(&self, link: &str, habits: Value) {
        change_habits(&self.phones, habits).await;
        self.control(Request::Restart { link: Some(link.into()), forget_calls: false }).await;
    }

    /// Waits until each node has one monitor for each phone, and the status allows a restart.
    async fn until_spread(&self) {
        let count = |links: &Value, n: usize| links[n]["monitors"].as_u64().unwrap_or(0) as usize;
        for id in [1, 2] {
            self.pair.until_ctl(id, &["links"], |links| count(links, 0) + count(links, 1) == USERS).await;
        }
        self.pair.until_ctl(1, &["status"], |status| status.to_string().contains("may be restarted")).await;
        let at_first =
            count(&self.pair.ctl(1, &["links"]).await.1, 0) + count(&self.pair.ctl(2, &["links"]).await.1, 0);
        assert_eq!(at_first, USERS, "each server has one monitor for each phone");
    }

    /// Each user sends a command as soon as the nodes have noticed that the first server has closed.
    async fn commands_wait_for_the_move(&self) {
        self.control(Request::Refuse { link: "pbx1".into(), on: true }).await;
        self.control(Request::Drop { link: "pbx1".into() }).await;
        for id in [1, 2] {
            self.pair.until_ctl(id, &["links"], |links| links[0]["state"] != "up").await;
        }
        for reply in join_all(self.users.iter().map(|user| user.make_call("tel:+15035550100"))).await {
            assert!(reply.as_ref().unwrap().is_done(), "{reply:?}");
        }
        assert_eq!(self.count(|service| matches!(service, Service::MakeCall { .. })).await, USERS);
        for n in 0..USERS {
            self.control(Request::Hangup { device: device(n), call: None }).await;
        }
    }

    async fn calls_are_shown(&self) {
        for (n, user) in self.users.iter().enumerate() {
            self.control(Request::Ring { device: device(n), from: Some("+14165550199".into()) }).await;
            assert!(user.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await.is_some(), "{}", user.name());
        }
    }

    /// Waits until the two links have these numbers of sessions or monitors, at both nodes together.
    async fn until_links_have(&self, member: &str, wanted: [usize; 2]) {
        let probe = async || {
            let nodes = [self.pair.ctl(1, &["links"]).await.1, self.pair.ctl(2, &["links"]).await.1];
            let sum = |link: usize| nodes.iter().filter_map(|links| links[link][member].as_u64()).sum::<u64>() as usize;
            accept_if([sum(0), sum(1)], |counts| *counts == wanted)
        };
        until_async(format!("the links have {wanted:?} {member}"), probe).await;
    }

    async fn count(&self, is_meant: fn(&Service) -> bool) -> usize {
        let history = self.phones.history(0).await;
        let is_counted =
            |description: &Occurrence| matches!(description, Occurrence::Service { service, .. } if is_meant(service));
        history.iter().filter(|entry| is_counted(&entry.kind)).count()
    }
}

#[test]
fn both_servers_can_be_lost_in_turn_when_the_status_allows_it() {
    run(async {
        let site = Site::start(true).await;
        let were = identities(&site.users);
        site.until_spread().await;
        site.commands_wait_for_the_move().await;
        // Both monitors of each phone are at the second server now, and must spread again.
        for id in [1, 2] {
            site.pair.until_ctl(id, &["links"], |links| links[1]["monitors"] == USERS).await;
        }
        site.control(Request::Heal { link: None }).await;
        site.until_spread().await;

        // Each session goes to its standby monitor, which is at the other node.
        let sessions_at = async |id| site.pair.ctl(id, &["links"]).await.1;
        let before = sessions_at(1).await[1]["sessions"].clone();
        site.control(Request::Freeze { link: "pbx2".into(), on: true }).await;
        site.calls_are_shown().await;
        assert_eq!(sessions_at(2).await[0]["sessions"], before);
        assert_eq!(identities(&site.users), were);
    });
}

#[test]
fn a_takeover_uses_the_standby_monitors_at_the_other_server() {
    run(async {
        let site = Site::start(true).await;
        site.until_spread().await;
        let is_start = |service: &Service| matches!(service, Service::MonitorStart { .. });
        let before = site.count(is_start).await;
        site.pair.kill(1);
        // This front end accepts no connections, so node 2 needs a request of each user.
        for user in &site.users {
            assert!(user.do_not_disturb().await.unwrap().is_done());
        }
        site.calls_are_shown().await;
        assert_eq!(site.count(is_start).await, before);
    });
}

#[test]
fn without_standby_monitors_the_sessions_change_their_link() {
    run(async {
        let site = Site::start(false).await;
        site.commands_wait_for_the_move().await;
        site.calls_are_shown().await;
    });
}

#[test]
fn a_node_that_starts_while_a_server_is_away_reports_no_unmonitored_phone() {
    run(async {
        let site = Site::start(false).await;
        site.commands_wait_for_the_move().await;
        site.pair.kill(2);
        site.pair.start_again(&[2]).await;
        let is_complete = |status: &Value| {
            let service = &status["node"]["service"];
            service["links_up"] == 1 && service["refused_phones"]["unmonitored"] == 0
        };
        site.pair.until_status(2, is_complete).await;
    });
}

#[test]
fn the_monitors_of_a_phone_with_sessions_at_both_nodes_spread_too() {
    run(async {
        let site = Site::start(true).await;
        site.commands_wait_for_the_move().await;
        let mut clients = Vec::new();
        for id in [1, 2] {
            let front_end = FrontEnd::new(FrontEndOptions::front_end(&format!("fe1{id}.contoso.com")));
            front_end.keep_connected(vec![site.pair.sip[&id].to_string()], 1);
            until("it is connected", || front_end.flows().len() == 1).await;
            let user = front_end.user(UserOptions { epid: format!("b00000000{id}"), ..account(0) });
            all_sign_in(std::slice::from_ref(&user)).await;
            clients.push((front_end, user));
        }
        site.control(Request::Heal { link: None }).await;
        site.until_spread().await;
        site.calls_are_shown().await;
        for (_, user) in clients {
            assert!(user.until(PATIENCE, |view| view.in_phase(Phase::Alerting)).await.is_some());
        }
    });
}

#[test]
fn phones_that_one_server_does_not_serve_use_the_other_which_must_not_be_restarted() {
    for habit in ["links_without_licences", "links_without_phones"] {
        run(async {
            let site = Site::with_habits(true, json!({ habit: ["pbx1"] })).await;
            site.until_links_have("sessions", [0, USERS]).await;
            let forbids = format!("Restart no server of the phone system yet: {USERS} standby monitors to go");
            site.pair.until_ctl(1, &["status"], |status| status.to_string().contains(&forbids)).await;
            // The standby's monitors have their answers by now, and these do not change the verdict.
            site.calls_are_shown().await;
            sleep(TWO_RENEWALS).await;
            assert!(site.pair.ctl(1, &["status"]).await.1.to_string().contains(&forbids), "{habit}");

            site.restart("pbx1", json!({})).await;
            site.until_spread().await;
        });
    }
}

#[test]
fn an_unplugged_phone_causes_no_requests_and_is_found_at_whichever_server_it_returns() {
    run(async {
        let site = Site::with_habits(false, json!({ "links_without_phones": ["pbx1", "pbx2"] })).await;
        site.until_links_have("monitors", [USERS, USERS]).await;
        let is_about_monitor =
            |service: &Service| matches!(service, Service::MonitorStart { .. } | Service::MonitorStop { .. });
        sleep(TWO_RENEWALS).await;
        assert_eq!(site.count(is_about_monitor).await, 2 * USERS);
        site.until_links_have("sessions", [USERS / 2, USERS / 2]).await;
        assert_eq!(site.pair.ctl(1, &["status"]).await.1["health"]["headline"], "All is well");

        site.restart("pbx2", json!({ "links_without_phones": ["pbx1"] })).await;
        site.until_links_have("sessions", [0, USERS]).await;
        site.calls_are_shown().await;
        site.until_links_have("monitors", [0, USERS]).await;
    });
}
