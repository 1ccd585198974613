//! A restore never leaves a second copy of a site. `tests/setup/restore.sh` adds systemd, and the virtual IP.

use std::fs;
use std::net::{TcpListener, TcpStream};

use lyncpin_cluster::backup;
use serde_json::json;

use super::machine::{Machine, POLL, lyncpin, unused_address};
use super::{Callers, add_phones};
use crate::support::voters::run;

/// Returns the path of the backup.
async fn back_up(site: &Machine, name: &str) -> String {
    let path = site.path(name).display().to_string();
    site.operate(&["ctl", "backup", &path]).await;
    path
}

/// A copy without the list of the nodes, which an old backup lacks.
fn without_nodes(path: &str) -> String {
    let snapshot = backup::read(&fs::read(path).unwrap()).unwrap();
    let level = snapshot.feature_level();
    let mut records = backup::records_of(snapshot);
    records.retain(|record| &*record.key != "site/backup/store");
    let copy = format!("{path}.old");
    fs::write(&copy, backup::write(backup::snapshot_of(records, Vec::new(), level))).unwrap();
    copy
}

async fn assert_changes_nothing(spare: &Machine, options: &[&str], reason: &str) {
    let error = spare.run(&[&["init", "--no-start", "--restore"], options].concat()).await.unwrap_err().stderr;
    assert!(error.contains(reason), "{error}");
    assert!(!spare.config().exists());
    assert_eq!(fs::read_dir(spare.path("data")).into_iter().flatten().count(), 0);
}

#[test]
fn a_site_is_restored_only_when_it_no_longer_runs_and_may_get_another_name() {
    run(async {
        let (mut site, _) = Machine::set_up(&["init"]).await;
        let spare = Machine::new();
        let old = without_nodes(&back_up(&site, "first").await);
        assert_changes_nothing(&spare, &[&old], &format!("still answers at https://{}:", site.address)).await;

        // Its name now leads to a balancer, which accepts connections and passes none on.
        let balancer = unused_address();
        let _balancer = TcpListener::bind((balancer, 8443)).unwrap();
        let listen = ["tcp://0.0.0.0:5065", "tcp://0.0.0.0:5066"];
        let mut sip = json!({ "fqdn": balancer, "listen": listen, "trusted_peers": ["127.0.0.1"] });
        site.configure(json!({ "sip": sip })).await;
        let _phones = add_phones(&site).await;
        let _callers = Callers::sign_in(site.address).await;
        let file = back_up(&site, "second").await;
        let name = spare.address.to_string();
        let at_node = format!("still answers at {}:7400", site.address);
        assert_changes_nothing(&spare, &[&file, "--name", &name], &at_node).await;

        site.kill();
        let taken = TcpListener::bind((spare.address, 5066)).unwrap();
        assert_changes_nothing(&spare, &[&file], &format!("cannot listen on {name}:5066")).await;
        drop(taken);
        assert_changes_nothing(&spare, &[&file, "--pair-address", &name], "cannot have this address").await;

        let mut restored = spare;
        let command = ["init", "--restore", &file, "--name", &name];
        restored.start_set_up(&command).await;
        let refusal = restored.run(&["init", "--restore", &old]).await.unwrap_err().stderr;
        assert!(refusal.contains("set up already"), "another backup does not continue it: {refusal}");
        let output = restored.run(&command).await.unwrap();
        assert!(output.contains("2 entered users") && output.contains("2 sessions"), "{output}");
        let settings = restored.until("/api/v1/settings", |_| true).await;
        sip["fqdn"] = json!(name);
        assert_eq!(settings["sections"]["sip"], sip);
    });
}

#[test]
fn a_restore_that_fails_half_way_stops_its_service_and_removes_only_its_own_data() {
    run(async {
        let (mut site, _) = Machine::set_up(&["init"]).await;
        // The checks do not try a listener at a further address of the machine.
        let further = unused_address();
        let sip = json!({ "fqdn": site.address, "listen": [format!("tcp://{further}:5065")] });
        site.configure(json!({ "sip": sip })).await;
        let file = back_up(&site, "backup").await;
        site.kill();
        let _taken = POLL.until("the port is free", || TcpListener::bind((further, 5065))).await;

        let spare = Machine::new();
        let kept = spare.path("data/last.backup");
        fs::create_dir(spare.path("data")).unwrap();
        fs::copy(file, &kept).unwrap();
        let error = spare.run(&["init", "--restore", kept.to_str().unwrap()]).await.unwrap_err().stderr;
        assert!(error.contains("The restore was undone") && spare.path("lyncpin.log").exists(), "{error}");
        assert!(TcpStream::connect((spare.address, 8481)).is_err() && !spare.config().exists());
        let left: Vec<_> = fs::read_dir(spare.path("data")).unwrap().map(|entry| entry.unwrap().path()).collect();
        assert_eq!(left, [kept]);
    });
}

#[test]
fn check_backup_accepts_only_a_whole_backup_with_its_key() {
    run(async {
        let name = unused_address().to_string();
        let (site, _) = Machine::set_up(&["init", "--name", &name]).await;
        let output = lyncpin(&["check-backup", &back_up(&site, "plain").await], &[]).await.unwrap();
        assert!(output.contains("version 1 of the settings"), "also right after `init`: {output}");
        assert!(output.contains("1 account") && output.contains("needs no recovery key"), "{output}");

        // The only secret is outside the settings.
        let [chain, private, wrong] = ["chain", "private", "wrong"].map(|name| site.path(name).display().to_string());
        let made = rcgen::generate_simple_self_signed([name]).unwrap();
        fs::write(&chain, made.cert.pem()).unwrap();
        fs::write(&private, made.signing_key.serialize_pem()).unwrap();
        site.operate(&["ctl", "certificate", "install", &chain, &private]).await;
        let file = back_up(&site, "backup").await;
        let key = fs::read_dir(site.path("data/settings/keys")).unwrap().next().unwrap().unwrap();
        let right = key.path().display().to_string();
        let check = ["check-backup", &file, "--key"];
        assert!(lyncpin(&check, &[&right]).await.unwrap().contains("The recovery key fits"));

        fs::write(&wrong, format!("{}=", "A".repeat(43))).unwrap();
        let needed = key.file_name().into_string().unwrap();
        assert!(lyncpin(&check, &[&wrong]).await.unwrap_err().stderr.contains(&needed));
        assert_changes_nothing(&Machine::new(), &[&file, "--key", &wrong], &needed).await;

        let whole = fs::read(&file).unwrap();
        let mut flipped = whole.clone();
        flipped[whole.len() / 2] ^= 1;
        for damaged in [&flipped[..], &whole[..whole.len() - 1], &[]] {
            fs::write(&file, damaged).unwrap();
            assert!(lyncpin(&check, &[&right]).await.unwrap_err().stderr.contains("not a whole backup"));
            assert_changes_nothing(&Machine::new(), &[&file, "--key", &right], "not a whole backup").await;
        }
    });
}
