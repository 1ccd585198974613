//! Machines whose wall clock is wrong, and certificates outside their dates.

use std::fs;

use lyncpin_lab::client::RccUser;
use lyncpin_lab::workload;
use rcgen::{CertificateParams, Issuer, KeyPair, date_time_ymd};
use serde_json::{Value, json};

use crate::admin::rig::PASSWORD;
use crate::setup::machine::{Machine, POLL, tokens_in};
use crate::support::http::send_request;
use crate::support::pair::{self, PATIENCE, Pair};
use crate::support::programs::{Program, require, wrong_clock};
use crate::support::retry::sign_in;

const CERTIFICATE: &str = "data/pair/voter.pem";

#[test]
#[ignore = "needs libfaketime"]
fn a_node_with_a_wrong_clock_takes_over_and_ends_no_session_and_no_sign_in() {
    require(Program::Faketime);
    pair::run(async {
        let mut pair = Pair::start(2).await;
        pair.kill(2);
        let account = json!({ "name": "grace", "role": "administrator", "password": PASSWORD });
        pair.set_environment(2, wrong_clock("+3h"));
        pair.restart(2).await;
        let users = pair.users(2, 1).await;
        for user in &users {
            sign_in(user).await;
        }
        let tags: Vec<_> = users.iter().map(RccUser::remote_tag).collect();
        let shown = "its clock is 3 hours ahead of the other machines";
        pair.until_ctl(1, &["status"], |status| status.to_string().contains(shown)).await;
        assert_eq!(send_request(pair.admin_address(1), "", "POST", "/api/v1/accounts", account).await.0, 200);
        let credentials = json!({ "name": "grace", "password": PASSWORD });
        let (_, signed_in) = send_request(pair.admin_address(1), "", "POST", "/api/v1/sign-in", credentials).await;
        let token = signed_in["token"].as_str().unwrap();

        pair.kill(1);
        workload::talk(&users[0], &users[1], PATIENCE).await.unwrap();
        assert_eq!(users.iter().map(RccUser::remote_tag).collect::<Vec<_>>(), tags);
        assert_eq!(send_request(pair.admin_address(2), token, "GET", "/api/v1/accounts", Value::Null).await.0, 200);
    });
}

#[test]
#[ignore = "needs libfaketime"]
fn a_clock_that_jumps_a_year_ahead_deletes_no_history() {
    require(Program::Faketime);
    pair::run(async {
        let pair = Pair::start(1).await;
        let offset = pair.folder().join("offset");
        fs::write(&offset, "+0").unwrap();
        let mut environment = wrong_clock("");
        environment.retain(|(name, _)| name != "FAKETIME");
        let from_file = [("FAKETIME_TIMESTAMP_FILE", offset.to_str().unwrap()), ("FAKETIME_CACHE_DURATION", "1")];
        environment.extend(from_file.map(|(name, value)| (name.to_owned(), value.to_owned())));
        pair.kill(2);
        pair.set_environment(2, environment);
        pair.restart(2).await;
        let history = || {
            let files = fs::read_dir(pair.folder().join("data2/history")).into_iter().flatten().flatten();
            files.filter_map(|file| fs::read_to_string(file.path()).ok()).collect::<String>()
        };
        POLL.until("the start is written", || history().contains("started")).await;
        fs::write(&offset, "+400d").unwrap();
        pair.until_ctl(1, &["status"], |status| status.to_string().contains("400 days ahead")).await;
        pair.execute(2, "reload").await;
        POLL.until("the change is written", || history().contains("reloaded")).await;
        assert!(history().contains("started"));
    });
}

/// Gives a machine a certificate from the beginning of one year to that of another.
fn certify(machine: &Machine, number: u64, years: [i32; 2], signer: &Machine) {
    let key = |machine: &Machine, name| KeyPair::from_pem(&machine.read(name)).unwrap();
    let authority = signer.read("data/pair/authority.pem");
    let issuer = Issuer::from_ca_cert_pem(&authority, key(signer, "data/pair/authority.key")).unwrap();
    let mut params = CertificateParams::new([lyncpin_cluster::peer::node_name(number)]).unwrap();
    [params.not_before, params.not_after] = years.map(|year| date_time_ymd(year, 1, 1));
    let certificate = params.signed_by(&key(machine, "data/pair/machine.key"), &issuer).unwrap();
    fs::write(machine.path(CERTIFICATE), certificate.pem()).unwrap();
}

async fn until_status_has(machine: &Machine, text: &str) {
    machine.until("/api/v1/cluster", |cluster| cluster.to_string().contains(text)).await;
}

#[test]
#[ignore = "needs libfaketime"]
fn no_clock_and_no_early_certificate_locks_a_machine_out_and_an_expired_one_is_named() {
    require(Program::Faketime);
    pair::run(async {
        let (first, welcome) = Machine::set_up(&["init"]).await;
        let tokens = tokens_in(&welcome);
        let (mut second, _) = Machine::set_up(&["join", &tokens[0]]).await;
        let (mut witness, _) = Machine::set_up(&["join", &tokens[1]]).await;
        let certificate = second.read(CERTIFICATE);
        for (offset, shown) in [("+400d", "400 days ahead of"), ("-400d", "400 days behind")] {
            second.kill();
            second.start_in(wrong_clock(offset));
            until_status_has(&first, shown).await;
            first.until_redundant().await;
            assert_eq!(second.read(CERTIFICATE), certificate, "the others contradict the clock");
        }

        second.kill();
        certify(&second, 2, [2200, 2201], &first);
        let early = second.read(CERTIFICATE);
        second.start();
        POLL.until("the certificate is renewed", || second.read(CERTIFICATE) != early).await;
        first.until_redundant().await;

        witness.kill();
        certify(&witness, 3, [2020, 2021], &first);
        witness.start();
        until_status_has(&first, "TLS with node3 fails: its certificate has expired").await;
        witness.until("/api/v1/node", |node| node.to_string().contains("rejects this machine's certificate")).await;
    });
}
