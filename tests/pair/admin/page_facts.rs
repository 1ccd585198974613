//! The admin page repeats some facts of the program. `tests/admin_page` compares the page with the same file.

use lyncpin_config::PhoneSystem;
use lyncpin_people::active_directory::Cause;
use serde_json::{Value, json};

#[test]
fn the_facts_for_the_page_are_those_of_the_program() {
    let file: Value = serde_json::from_str(include_str!("../../admin_page/facts.json")).unwrap();
    for facts in PhoneSystem::ALL.into_iter().map(PhoneSystem::facts) {
        assert_eq!(file["drivers"][facts.scheme], json!({ "ports": [facts.port, facts.tls_port], "uses": facts.uses }));
    }
    let remedies = json!({
        "unknown_issuer": Cause::UnknownIssuer.remedy(),
        "no_rights": Cause::NoRights.remedy(),
        "tls_required": Cause::TlsRequired.remedy(),
    });
    assert_eq!(file["remedies"], remedies);
}
