//! `lyncpin check-teams`, and Microsoft's libraries, at the simulated tenant.

use super::tenant::Tenant;
use crate::support::programs::{Program, require};
use crate::support::size;

const ALICE: &str = "sip:Alice@contoso.com";

#[tokio::test]
async fn each_fault_of_the_set_up_has_its_remedy() {
    let mut tenant = Tenant::start().await;
    let good = tenant.settings.clone();
    for (right, wrong, remedy) in [
        ("[calls]", "[calls]\nwatch = false", "remove watch = false"),
        ("password_file", "key", "set password_file, or cert and key"),
        ("contoso.on", "../contoso.on", "a GUID or a domain"),
        ("contoso.on", "fabrikam.on", "directory (tenant) ID"),
        ("-aaaa-", "-eeee-", "to `client_id`"),
        ("teams-secret", "lyncpin.toml", "the value of the client secret"),
    ] {
        tenant.settings = good.replace(right, wrong);
        tenant.check(ALICE, Err(remedy)).await;
    }
    tenant.settings = good;
    for [granted, missing] in [["User.Read.All", "Presence.ReadWrite.All"], ["Presence.ReadWrite.All", "User.Read.All"]]
    {
        tenant.graph.grant(&[granted]);
        tenant.check(ALICE, Err(missing)).await;
    }
}

#[tokio::test]
async fn an_address_stays_text_and_finds_only_its_own_account() {
    let tenant = Tenant::start().await;
    let graph = &tenant.graph;
    graph.add_person("", ["o'neil+&#%27/ü')@x.com", "one@x.com", "shared@x.com"]);
    graph.add_person("", ["one@x.com", "two@x.com", "shared@x.com"]);
    graph.add_person("", ["", "three@x.com", "mail@x.com"]);
    tenant.check("sip:o'neil+&#%27/ü')@x.com", Ok("\"one@x.com\"")).await;
    tenant.check("sip:ONE@x.com", Ok("\"two@x.com\"")).await;
    tenant.check("three@x.com", Ok("\"three@x.com\"")).await;
    tenant.check("mail@x.com", Ok("\"three@x.com\"")).await;
    tenant.check("shared@x.com", Err("several have it")).await;
    let counts = graph.counts();
    assert_eq!((counts.lookups, counts.sets, counts.clears, counts.violations, graph.in_call().len()), (5, 4, 4, 0, 0));
}

#[tokio::test]
#[ignore = "needs OpenSSL and Microsoft's libraries"]
async fn the_tenant_accepts_microsofts_libraries_and_our_certificate() {
    require(Program::MicrosoftSdk);
    let mut tenant = Tenant::start().await;
    tenant.use_certificate().await;
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/teams/sdk.py");
    let (has_passed, output) = tenant.run("/var/tmp/lyncpin-graph-sdk/bin/python", &[script]).await;
    assert!(has_passed, "{output}");
    assert_eq!((tenant.graph.tokens_issued(), tenant.graph.counts().sets), (2, size(0, 1) as u64));
    tenant.check(ALICE, Ok("presence: cleared")).await;
    tenant.graph.register_certificate(Vec::new());
    tenant.check(ALICE, Err("upload the certificate")).await;
}
