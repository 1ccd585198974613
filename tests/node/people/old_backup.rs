//! A restore passes the forms of releases before 0.9.0 through the migration.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;

use lyncpin_node::clock::wall_ms;
use lyncpin_node::store::backup::{Reader, write};
use lyncpin_node::store::{Change, Claims, MemoryStore, Records};
use lyncpin_protocol::sip::transaction::fingerprint;
use serde_json::{Value, json};

use super::site::{Site, WAIT_FOR_API, line};
use crate::support::voters::run;

/// Returns the bodies in a new backup of the site, by their keys.
fn back_up(site: &Site, name: &str) -> BTreeMap<String, Vec<u8>> {
    let (is_done, output) = site.node.ctl(&["backup", site.node.path(name).to_str().unwrap()]);
    assert!(is_done, "{output}");
    let mut reader = Reader::default();
    reader.push(&fs::read(site.node.path(name)).unwrap()).unwrap();
    reader.take_records().into_iter().map(|record| (record.key.to_string(), record.body.to_vec())).collect()
}

async fn backup_of(bodies: BTreeMap<String, Vec<u8>>) -> Vec<u8> {
    let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap();
    for (key, body) in bodies {
        let (writer, claims) = (records.incarnation(), Claims::default());
        records.propose(Change::Put { writer, key: key.into(), expected: 0, claims, body: body.into() }).await.unwrap();
    }
    write(records.snapshot(Vec::new()).0)
}

/// Anna has a missed call of version 0.6. Version 0.7 has closed Bert's page, and keeps his phone's call for Carl.
fn old_records() -> Vec<(String, u8, Value)> {
    let at_ms = wall_ms() - 60_000;
    let missed = [("+15035550101", at_ms), ("+15035550109", 1_000)].map(
        |(number, at_ms)| json!({ "id": number, "number": format!("tel:{number}"), "at_ms": at_ms, "is_seen": false }),
    );

    let bert = json!({ "first_address": "bert@contoso.test", "generation": 0 });
    let phone = json!({ "sip": "sip:bert@contoso.test", "line": line("10003"), "device": "10003", "partition": null, "licensed": true });
    let stay = json!({ "address": "bert@contoso.test", "from_ms": at_ms, "until_ms": u64::MAX });
    let record = json!({
        "address": "bert@contoso.test", "generation": 0,
        "holder": { "id": bert, "state": "listed", "marks": {}, "since_ms": 0, "closed_since_ms": at_ms },
        "kept_calls": [{ "person": bert, "stay": stay, "phone": phone, "other_lines": [], "is_watched": true }],
    });
    let call = json!({ "id": "1", "key": "1", "number": "tel:+15035550103", "started_ms": at_ms, "ended_ms": at_ms });
    vec![
        ("site/phones/anna@contoso.test".to_owned(), 30, json!({ "missed": missed })),
        (format!("site/people/{:016x}", fingerprint(b"bert@contoso.test")), 31, record),
        (
            "site/calls/back/1".to_owned(),
            94,
            json!({ "call": call, "owed_by": [{ "person": bert }], "settled_by": null }),
        ),
    ]
}

#[test]
fn an_old_backup_restores_its_missed_and_kept_calls_and_leaves_no_old_member() {
    run(async {
        let mut site = Site::open("").await;
        for (name, device) in [("anna", "10001"), ("bert", "10002"), ("carl", "10003")] {
            site.enter(name, device, true).await;
            site.add_account(name, name).await;
        }
        let mut bodies = back_up(&site, "present");
        for (key, kind, json) in old_records() {
            bodies.insert(key, [&[1, kind], json.to_string().as_bytes()].concat());
        }
        fs::write(site.node.path("old"), backup_of(bodies).await).unwrap();

        site.node.kill();
        fs::remove_dir_all(site.node.path("data")).unwrap();
        site.restart().await;
        let (is_done, output) = site.node.ctl(&["restore", site.node.path("old").to_str().unwrap()]);
        assert!(is_done && output.contains("2 call-backs") && !output.contains("migration"), "{output}");

        for (name, numbers) in [("anna", &["tel:+15035550101"][..]), ("carl", &["tel:+15035550103"]), ("bert", &[])] {
            let token = site.token(name).await;
            let has_calls = async || {
                let missed = site.phone(&token).await.1["missed"].take();
                missed.as_array().is_some_and(|rows| rows.iter().map(|row| &row["number"]).eq(numbers))
            };
            WAIT_FOR_API.until_async(format!("{name} has missed {numbers:?}"), has_calls).await;
        }
        let stored = Vec::from_iter(back_up(&site, "after").into_values()).concat();
        for text in ["\"missed\":", "+15035550109", "kept_calls", "closed_since_ms"] {
            assert!(!String::from_utf8_lossy(&stored).contains(text), "{text}");
        }
    });
}
