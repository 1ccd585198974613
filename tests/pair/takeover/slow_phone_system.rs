//! Planned moves and the status at a phone system that is slow, silent or strict.

use std::collections::BTreeSet;
use std::os::unix::net::UnixDatagram;

use futures_util::future::join_all;
use lyncpin_lab::client::{FrontEnd, Phase, RccUser};
use lyncpin_lab::pbx::{Occurrence, Request, limit_requests};
use lyncpin_protocol::csta::Service;
use serde_json::{Value, json};

use super::{all_go_on, all_sign_in, identities};
use crate::support::pair::{Beside, PATIENCE, Pair, account, device, run, until};
use crate::support::voters::Phones;

/// A pair whose node 1 serves all users.
struct Site {
    pair: Pair,
    users: Vec<RccUser>,
    _front_end: FrontEnd,
}

impl Site {
    async fn start(users: usize) -> Self {
        Self::sign_in(Pair::without_standby(users).await, users).await
    }

    async fn sign_in(pair: Pair, users: usize) -> Self {
        for id in [1, 2] {
            pair.until_status(id, |status| status["node"]["service"]["links_up"] == 2).await;
        }
        let front_end = pair.listening_front_end().await;
        let users: Vec<_> = (0..users).map(|n| front_end.user(account(n))).collect();
        for some in users.chunks(25) {
            all_sign_in(some).await;
        }
        pair.until_status(1, |status| status["cluster"]["ready_for_switchover"]["is_so"] == true).await;
        Self { pair, users, _front_end: front_end }
    }

    async fn history_end(&self) -> u64 {
        self.pair.history(0).await.last().map_or(0, |entry| entry.seq)
    }

    /// The number of phones whose snapshot was taken after this entry of the phone system's history.
    async fn phones_read(&self, after: u64) -> usize {
        let mut read = BTreeSet::new();
        for entry in self.pair.history(after).await {
            if let Occurrence::Service { service: Service::SnapshotDevice { device }, .. } = entry.kind {
                read.insert(device);
            }
        }
        read.len()
    }

    /// Waits until node 2 has all sessions. It must never have more of them than it has read phones.
    async fn until_moved_after_their_phones(&self, after: u64) {
        let mut moved = 0;
        while moved < self.users.len() {
            let status = self.pair.until_status(2, |status| sessions(status) > moved).await;
            moved = sessions(&status);
            let read = self.phones_read(after).await;
            assert!(moved <= read, "{moved} sessions have moved, but only {read} phones are followed");
        }
    }

    async fn all_see_a_call(&self) {
        for n in 0..self.users.len() {
            self.pair.pbx_request(Request::Ring { device: device(n), from: Some("+14165550199".into()) }).await;
        }
        let ringing = self.users.iter().map(|user| user.until(PATIENCE, |view| view.in_phase(Phase::Alerting)));
        assert!(join_all(ringing).await.iter().all(Option::is_some));
    }
}

fn sessions(status: &Value) -> usize {
    status["node"]["service"]["sessions"].as_u64().unwrap_or_default() as usize
}

#[test]
fn a_drain_moves_each_session_after_its_phone_and_shows_its_progress() {
    run(async {
        let site = Site::start(80).await;
        let (were, before) = (identities(&site.users), site.history_end().await);
        limit_requests(&site.pair.phones.pbx, 50);
        let mut command = site.pair.ctl_command(1);
        let drain = tokio::task::spawn_blocking(move || command.arg("drain").output().unwrap());
        site.until_moved_after_their_phones(before).await;
        let drain = drain.await.unwrap();
        assert!(drain.status.success() && String::from_utf8_lossy(&drain.stderr).contains(" left\n"), "{drain:?}");
        limit_requests(&site.pair.phones.pbx, 0);
        site.all_see_a_call().await;
        all_go_on(&site.pair, &site.users, &were).await;
    });
}

#[test]
fn a_stop_moves_each_session_after_its_phone_and_asks_systemd_for_time() {
    run(async {
        let pair = Pair::without_standby(60).await;
        let socket = pair.folder().join("notify");
        let systemd = UnixDatagram::bind(&socket).unwrap();
        let extended = std::thread::spawn(move || {
            systemd.set_read_timeout(Some(4 * PATIENCE)).unwrap();
            let mut message = [0; 256];
            while !message.starts_with(b"EXTEND_TIMEOUT_USEC=") {
                systemd.recv(&mut message).expect("a request for more time");
            }
        });
        pair.set_environment(1, vec![("NOTIFY_SOCKET".into(), socket.display().to_string())]);
        pair.kill(1);
        pair.restart(1).await;
        let site = Site::sign_in(pair, 60).await;
        let before = site.history_end().await;
        limit_requests(&site.pair.phones.pbx, 50);
        tokio::join!(site.pair.end(1), site.until_moved_after_their_phones(before));
        extended.join().unwrap();
        site.all_see_a_call().await;
    });
}

#[test]
fn with_one_monitor_for_each_phone_its_sessions_move_together_and_the_pause_includes_the_monitor() {
    const USERS: usize = 40;
    run(async {
        let links = [1, 2].map(|id| (id, "[calls]\nwatch = true\n".to_owned())).into();
        let pair =
            Pair::start_beside("wan", USERS, false, None, Beside { links, has_no_standby: true, ..Beside::default() })
                .await;
        until("all are watched", || {
            pair.metric(1, "lyncpin_sessions") + pair.metric(2, "lyncpin_sessions") == USERS as f64
        })
        .await;
        pair.until_ctl(2, &["switchover"], |reply| reply["stayed"] == 0).await;
        let site = Site::sign_in(pair, USERS).await;
        site.pair.until_ctl(2, &["links"], |links| links[0]["monitors"] == 0 && links[1]["monitors"] == 0).await;
        site.pair.phones.control_line(json!({ "op": "habits", "monitors_per_phone_max": 1 })).await;
        site.pair.delay(100).await;
        let before = site.history_end().await;
        let (is_done, reply) = site.pair.ctl(1, &["drain"]).await;
        assert!(is_done && reply["moved"] == 2 * USERS, "{reply:#}");
        assert_eq!(site.phones_read(before).await, USERS);
        assert!(reply["pause_max_ms"].as_u64() >= Some(200), "a monitor and a snapshot are delayed: {reply:#}");
        site.all_see_a_call().await;
    });
}

#[test]
fn a_drain_ends_early_if_the_other_node_is_refused_every_monitor() {
    run(async {
        let site = Site::start(60).await;
        site.pair.phones.control_line(json!({ "op": "habits", "forbidden": ["MonitorStart"] })).await;
        let (_, reply) = site.pair.ctl(1, &["drain"]).await;
        assert!(reply["stayed"].as_u64() > Some(0) && reply["drained"].is_null(), "{reply:#}");
        assert!(reply["done"].as_str().unwrap().contains("refuses its monitors"), "{reply:#}");
        site.pair.end(1).await;
        site.pair.until_status(2, |status| sessions(status) == 60).await;
    });
}

#[test]
fn a_drain_ends_and_its_users_return_if_the_other_node_loses_the_phone_system() {
    const USERS: usize = 150;
    run(async {
        // Both links of node 1 lead to pbx1, and those of node 2 to pbx2.
        let phones = Phones::start(USERS).await;
        let [first, second] = [0, 1].map(|at| format!("{}\"", phones.pbx.addresses()[at]));
        let links = |id| {
            let both = phones.links_without_standby();
            if id == 1 { both.replace(&second, &first) } else { both.replace(&first, &second) }
        };
        let mut pair = Pair::start_with("wan", USERS, false, Some((&links, &|number| number.to_string()))).await;
        pair.phones = phones;
        let site = Site::sign_in(pair, USERS).await;
        limit_requests(&site.pair.phones.pbx, 50);
        let losing = async {
            site.pair.until_status(2, |status| sessions(status) > 0).await;
            site.pair.pbx_request(Request::DropAnswers { link: "pbx2".into(), every: 1 }).await;
            limit_requests(&site.pair.phones.pbx, 0);
        };
        let ((_, reply), ()) = tokio::join!(site.pair.ctl(1, &["drain"]), losing);
        assert!(reply["stayed"].as_u64() > Some(0) && reply["drained"].is_null(), "{reply:#}");
        assert!(reply["done"].as_str().unwrap().contains("cannot monitor their phones"), "{reply:#}");
        site.pair.until_status(1, |status| sessions(status) == USERS).await;
        site.all_see_a_call().await;
    });
}

#[test]
fn phones_without_a_monitor_are_counted_and_prolong_the_reported_pause() {
    const USERS: usize = 60;
    run(async {
        let site = Site::start(USERS).await;
        let (pair, before) = (&site.pair, site.history_end().await);
        limit_requests(&pair.phones.pbx, 5);
        pair.kill(1);
        until("the metric counts them", || pair.metric(2, "lyncpin_phones_unmonitored") > 0.0).await;
        pair.until_ctl(2, &["check"], |health| health.to_string().contains("node2 does not monitor")).await;
        limit_requests(&pair.phones.pbx, 50);
        let status = pair.until_status(2, |status| status["node"]["service"]["last_takeover"].is_object()).await;
        assert_eq!(site.phones_read(before).await, USERS);
        let service = &status["node"]["service"];
        assert_eq!(service["refused_phones"]["unmonitored"], 0);
        assert!(service["last_takeover"]["gap_ms"].as_u64() >= Some(2_000), "120 requests at 50 a second: {service:#}");
    });
}
