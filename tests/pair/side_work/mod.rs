//! Side work cannot stop the service: files and outside services that hang, features that block, and large imports.

mod hangs;
mod site;

use std::cell::Cell;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use lyncpin_http::feature::status::{PEER_WAIT, PublishedStatus, Report};
use lyncpin_lab::accounts::users_csv;
use lyncpin_lab::client::RccUser;

use crate::support::http::Request;
use crate::support::pair::{PATIENCE, Pair, run, until};
use crate::support::retry::{insist, sign_in};
use crate::support::size;

/// Users who call all the time.
struct Callers {
    users: Vec<RccUser>,
    /// In each round, each user places one call and ends it.
    rounds: Cell<usize>,
}

impl Callers {
    async fn sign_in(pair: &mut Pair, count: usize) -> Self {
        let users = pair.users(count, 1).await;
        for user in &users {
            sign_in(user).await;
        }
        Self { users, rounds: Cell::new(0) }
    }

    /// Calls until `work` is done. A lost dialog or a failed command fails the test.
    async fn call_during(&self, work: impl Future<Output = ()>) {
        let is_done = Cell::new(false);
        let working = async {
            work.await;
            is_done.set(true);
        };
        let calling = async {
            let mut slowest = Duration::ZERO;
            while !is_done.get() {
                for user in &self.users {
                    let began_at = Instant::now();
                    let placed = insist(user, async || user.make_call("tel:+15035550100").await).await;
                    let call = &placed.call().unwrap_or_else(|| panic!("{placed:?}")).call;
                    assert!(insist(user, async || user.hang_up(call).await).await.is_done());
                    slowest = slowest.max(began_at.elapsed());
                }
                self.rounds.set(self.rounds.get() + 1);
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
            println!("{} rounds of calls so far; the slowest call took {slowest:?}", self.rounds.get());
        };
        tokio::join!(working, calling);
    }

    /// Waits for a whole round that begins after now.
    async fn until_all_have_called(&self) {
        let wanted = self.rounds.get() + 2;
        until("all users have called", || self.rounds.get() >= wanted).await;
    }
}

#[test]
fn users_call_during_an_import_that_fills_the_line_to_the_only_other_voter() {
    run(async {
        let mut pair = Pair::start_at("wan", 1, true).await;
        let callers = Callers::sign_in(&mut pair, 1).await;
        pair.end(2).await;
        pair.narrow(3, 2_000_000);
        let file = users_csv(20_000..20_000 + size(4_096, 10_000));
        let import = async {
            let request = Request::new(pair.admin_address(1), "POST", "/api/v1/users/import").operator("test");
            let response = request.bytes(file.as_bytes()).timeout(10 * PATIENCE).send_async().await.unwrap();
            let (status, answer) = response.status_and_json();
            assert!(status == 200 && answer["is_entered"] == true, "{answer}");
        };
        callers.call_during(import).await;
        assert!(callers.rounds.get() >= 4, "calls pass between the batches");
    });
}

#[test]
fn the_status_keeps_its_last_value_while_a_feature_blocks() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
    let feature = Arc::new(Mutex::new(1));
    let status = PublishedStatus::default();
    status.start(&feature, |feature| {
        let mut report = Report::default();
        report.figures.unused_entries = Some(*feature.lock().unwrap());
        report
    });
    let mut locked = feature.lock().unwrap();
    *locked = 2;
    runtime.block_on(status.refresh(PEER_WAIT));
    assert_eq!(status.latest().figures.unused_entries, Some(1));
    drop(locked);
    runtime.block_on(status.refresh(PATIENCE));
    assert_eq!(status.latest().figures.unused_entries, Some(2));
}

#[test]
fn the_status_names_a_store_whose_files_were_deleted() {
    run(async {
        let pair = Pair::start(1).await;
        std::fs::rename(pair.folder().join("data1"), pair.folder().join("gone")).unwrap();
        pair.until_status(2, |status| status.to_string().contains("store_missing")).await;
    });
}
