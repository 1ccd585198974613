//! Presence on a pair in front of a contact centre and a Lync pool. Statuses change on both sides while each part fails.
//! Afterwards both sides agree, nothing is lost, and nothing comes back.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use lyncpin_lab::pbx::{PbxLab, Reply, Request, StatusSeen};
use lyncpin_lab::pool::{PoolLab, PoolOptions};
use lyncpin_presence::machine::LyncPresence;

use super::icws::{USERS, contact_centre, link};
use super::{all_sign_in, talk};
use crate::support::pair::{self, Pair, device, until};
use crate::support::wait::{WAIT, accept_if};

/// Whatever comes back does so within this time.
const QUIET: Duration = Duration::from_secs(3);

struct Site {
    pair: Pair,
    centre: PbxLab,
    pool: PoolLab,
    /// For each person the status and the availability that both sides must show.
    expected: BTreeMap<usize, (String, u32)>,
}

fn address(n: usize) -> String {
    format!("sip:user{}@contoso.com", device(n))
}

impl Site {
    /// `presence`: the table `[presence]`.
    async fn start(centre: PbxLab, folder: &Path, presence: &str) -> Self {
        let pool = PoolLab::start(PoolOptions::default()).await.unwrap();
        let pools = format!(
            "[[presence.pools]]\nname = \"pool01\"\naddress = \"tcp://{}\"\ndomain = \"contoso.com\"\n",
            pool.addresses()[0]
        );
        let text = link(&centre, folder) + presence + &pools;
        let pair = Pair::start_with("wan", USERS, false, Some((&|_| text.clone(), &|n| n.to_string()))).await;
        Self { pair, centre, pool, expected: BTreeMap::new() }
    }

    async fn statuses(&self) -> Vec<StatusSeen> {
        let users = (0..USERS).map(device).collect();
        match self.centre.control(Request::Statuses { users }).await {
            Reply::Statuses { statuses } => statuses,
            other => panic!("{other:?}"),
        }
    }

    /// The person chooses a status in the contact centre.
    async fn at_centre(&mut self, n: usize, status: &str, availability: u32) {
        let reply = self.centre.control(Request::SetStatus { user: device(n), status: status.to_owned() }).await;
        assert!(reply.is_ok(), "{reply:?}");
        self.expected.insert(n, (status.to_owned(), availability));
    }

    /// The person chooses a presence in Lync.
    fn in_lync(&mut self, n: usize, availability: u32, status: &str) {
        self.pool.choose(&address(n), &LyncPresence { availability, ..LyncPresence::default() });
        self.expected.insert(n, (status.to_owned(), availability));
    }

    async fn shown(&self) -> BTreeMap<usize, (String, u32)> {
        let statuses = self.statuses().await.into_iter().enumerate();
        let both = statuses.map(|(n, seen)| (n, (seen.status, self.pool.seen(&address(n)).availability)));
        both.filter(|(n, _)| self.expected.contains_key(n)).collect()
    }

    /// Statuses that were set, and publications.
    async fn sent(&self) -> (u64, u64) {
        let sets = self.statuses().await.iter().map(|seen| seen.sets).sum();
        (sets, self.pool.answers("SERVICE", 200))
    }

    /// Waits until both sides show what is expected, and then for a while that nothing changes any more.
    async fn agrees(&self, after: &str) {
        let is_shown = async || accept_if(self.shown().await, |shown| *shown == self.expected);
        WAIT.every_ms(10).until_async(format!("after {after} both sides show {:?}", self.expected), is_shown).await;
        let is_quiet = async || {
            let before = self.sent().await;
            tokio::time::sleep(QUIET).await;
            accept_if(self.sent().await, |sent| *sent == before)
        };
        WAIT.at_most_s(60).until_async(format!("after {after} nothing changes any more"), is_quiet).await;
        assert_eq!(self.shown().await, self.expected, "after {after}");
    }

    /// The node that does the work.
    fn working_node(&self) -> Option<u32> {
        (1..=2).find(|id| {
            self.pair.page(*id, "/metrics").is_ok_and(|page| page.text.contains("lyncpin_presence_pool_up{"))
        })
    }
}

#[test]
fn statuses_and_presences_agree_after_every_failure() {
    pair::run(async {
        let (centre, folder) = (contact_centre().await, tempfile::tempdir().unwrap());
        let mut site = Site::start(centre, folder.path(), "").await;

        for n in 0..USERS {
            site.at_centre(n, "Available", 3_500).await;
        }
        site.agrees("the start").await;
        site.at_centre(0, "At Lunch", 15_500).await;
        site.in_lync(1, 9_500, "Do Not disturb");
        let before = site.sent().await;
        site.agrees("a change on each side").await;
        let after = site.sent().await;
        // The second publication ends the device that we published for user 1, who uses one of their own now.
        assert_eq!((after.0 - before.0, after.1 - before.1), (1, 2), "each change was sent once");

        let working = site.working_node().expect("a node does the work");
        site.pair.kill(working);
        site.at_centre(2, "In a Meeting", 6_500).await;
        site.in_lync(3, 9_500, "Do Not disturb");
        site.agrees("the loss of the node").await;
        site.pair.restart(working).await;

        assert!(site.centre.control(Request::SwitchOver).await.is_ok());
        site.at_centre(0, "Available", 3_500).await;
        site.in_lync(1, 3_500, "Available");
        site.agrees("the switchover of the contact centre").await;

        site.pool.restart();
        site.at_centre(2, "Available", 3_500).await;
        site.in_lync(3, 15_500, "Away from desk");
        site.agrees("the restart of the pool").await;

        site.in_lync(1, 9_500, "Do Not disturb");
        site.agrees("a choice in Lync").await;
        site.pool.restart_without(|_| true);
        site.at_centre(2, "In a Meeting", 6_500).await;
        site.agrees("the loss of the pool's data").await;

        let working = site.working_node().expect("a node does the work");
        site.pair.kill(working);
        site.pool.restart_without(|person| person == address(1));
        site.agrees("the loss of one person's data and of the node").await;
        site.pair.restart(working).await;

        let working = site.working_node().expect("a node does the work");
        let (is_done, output) = site.pair.ctl(working, &["drain"]).await;
        assert!(is_done, "{output}");
        site.at_centre(3, "Available", 3_500).await;
        site.agrees("a drain").await;
        assert_eq!(site.working_node(), Some(3 - working));
        assert_eq!(site.pool.faults(), Vec::<String>::new());
        site.pair.stop();
    });
}

/// A phone system without a contact centre, and two Lync pools with the same domain.
#[test]
fn lync_shows_who_is_in_a_call_also_after_the_node_is_lost() {
    pair::run(async {
        let second = PoolOptions { listen: vec![SocketAddr::from(([127, 0, 0, 2], 0))], ..PoolOptions::default() };
        let second = PoolLab::start(second).await.unwrap();
        let elsewhere = vec![(address(3), "127.0.0.2".to_owned())];
        let first = PoolLab::start(PoolOptions { elsewhere, ..PoolOptions::default() }).await.unwrap();
        let table = |(name, pool): (&str, &PoolLab)| {
            let address = pool.addresses()[0];
            format!("[[presence.pools]]\nname = \"{name}\"\naddress = \"tcp://{address}\"\ndomain = \"contoso.com\"\n")
        };
        let presence: String = [("pool01", &first), ("pool02", &second)].into_iter().map(table).collect();
        let beside =
            pair::Beside { links: (1..=2).map(|id| (id, presence.clone())).collect(), ..pair::Beside::default() };
        let mut pair = Pair::start_beside("wan", 4, false, None, beside).await;
        let users = pair.users(4, 2).await;
        all_sign_in(&users).await;
        let home = |n: usize| if n == 3 { &second } else { &first };
        let is_in_call = |n: usize| home(n).seen(&address(n)).token == "on-the-phone";
        let (call, _) = talk(&users[0], &users[1]).await;
        until("Lync shows both in a call", || is_in_call(0) && is_in_call(1)).await;
        let is_reported = |id: u32| {
            let people = pair.page(id, "/api/v1/directory");
            people.is_ok_and(|people| people.text.matches("\"availability\":\"busy\"").count() == 2)
        };
        until("the phone book shows it at either node", || is_reported(1) && is_reported(2)).await;
        assert!(!is_in_call(2));
        pair.kill(1);
        talk(&users[2], &users[3]).await;
        assert!(users[0].hang_up(&call).await.unwrap().is_done());
        until("Lync shows the others", || !is_in_call(0) && !is_in_call(1) && is_in_call(2) && is_in_call(3)).await;
        pair.restart(1).await;
        pair.kill(2);
        assert!(is_in_call(2) && is_in_call(3));
        pair.stop();
    });
}

#[test]
fn a_changed_rules_file_applies_at_once_and_a_faulty_one_changes_nothing() {
    pair::run(async {
        let (centre, folder) = (contact_centre().await, tempfile::tempdir().unwrap());
        let (rules, shipped) = (folder.path().join("rules.xml"), include_str!("../../../deploy/presence.xml"));
        std::fs::write(&rules, shipped).unwrap();
        let mut site = Site::start(centre, folder.path(), &format!("[presence]\nrules = {rules:?}\n")).await;
        site.at_centre(0, "At Lunch", 15_500).await;
        site.at_centre(1, "Available", 3_500).await;
        site.agrees("the start").await;
        site.in_lync(1, 15_500, "Away from desk");
        site.agrees("a choice in Lync").await;

        let changed = shipped.replace("15500", "12500");
        std::fs::write(&rules, &changed).unwrap();
        site.expected.insert(0, ("At Lunch".to_owned(), 12_500));
        site.agrees("the change of the rules").await;

        let line = 1 + changed.lines().position(|line| line.contains("\"TwoWay\"")).unwrap();
        std::fs::write(&rules, shipped.replace("\"TwoWay\"", "\"Both\"")).unwrap();
        let names_line =
            |id| site.pair.page(id, "/api/v1/node").is_ok_and(|page| page.text.contains(&format!("line {line}")));
        until("both nodes name the faulty line", || names_line(1) && names_line(2)).await;
        site.at_centre(2, "At Lunch", 12_500).await;
        site.agrees("a faulty file").await;
        site.pair.stop();
    });
}
