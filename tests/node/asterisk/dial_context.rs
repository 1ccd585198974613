//! A `dial_context` that Asterisk does not have: in the verdict, and when it is saved.

use serde_json::json;

use super::rig::{Wanted, block_on, refused, start_gateway, with_all};
use crate::support::asterisk::shared;
use crate::support::wait::{WAIT, until};

#[test]
#[ignore = "needs Asterisk and root"]
fn a_missing_context_is_critical_and_so_are_the_failed_calls_of_several_people() {
    with_all(Wanted { cti: "dial_context = \"from-internl\"", ..Wanted::default() }, async |site, [ann, bob]| {
        let health = || site.gateway.json("/api/v1/health");
        WAIT.every_ms(100).until("the verdict is critical", || health()["level"] == "bad").await;
        let expected =
            "node1: CTI link pbx: no number can be dialled: the context \"from-internl\" does not exist in Asterisk";
        assert_eq!(health()["headline"], expected);

        for (person, is_shown) in [(ann, false), (bob, true)] {
            for _ in 0..3 {
                assert_eq!(refused(person.make_call("tel:5104").await), "invalidCalledDeviceID");
            }
            let text = "all recent calls over pbx have failed, for 2 people; the last reason: invalidCalledDeviceID";
            assert_eq!(health().to_string().contains(text), is_shown, "{}", health());
        }
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_missing_context_is_not_saved() {
    let (lab, folder) = (shared(), tempfile::tempdir().unwrap());
    let secret = json!({ "text": "lab" });
    block_on(async {
        let gateway = start_gateway(
            &format!("[node]\nstored_settings = true\ndata_dir = {:?}\n", folder.path().join("data")),
            "lab",
        );
        until("it serves", || gateway.json("/api/v1/settings")["version"] == 0).await;
        for (base, context, expected) in [(0, "from-internl", 422), (0, "from-internal", 200), (1, "from-internl", 422)]
        {
            let is_in_use = || gateway.json("/api/v1/settings")["nodes"][0]["version"] == base;
            WAIT.every_ms(100).until("the version is in use", is_in_use).await;
            let address = format!("ami://lyncpin@{}", lab.hosts[0]);
            let link = json!({ "name": "pbx", "address": address, "password_file": secret, "dial_context": context });
            let change = json!({ "base": base, "sections": { "cti": [link] } });
            let (status, reply) = gateway.request("POST", "/api/v1/settings", change).await;
            assert_eq!(status, expected, "{context}: {reply}");
            assert_eq!(reply.to_string().contains("does not exist in Asterisk"), expected == 422, "{reply}");
        }
    });
}
