//! A phone system that exists only in this file: the gateway needs no other change to accept, check and use it.

use lyncpin_cti::csta::CstaDriver;
use lyncpin_proto::config::{Facts, check};

use super::rig::{Files, Wanted, is_clean, one_call, run};

lyncpin_cti::register_phone_system! {
    facts: Facts {
        scheme: "acme",
        port: 7100,
        tls_port: 7101,
        needs: &[("switch_name", "asks for its cabinet")],
        uses: &["switch_name"],
        is_contact_centre: false,
    },
    driver: |link, _| Box::new(CstaDriver::new(link)),
    connector: None,
}

#[test]
fn its_addresses_and_keys_are_checked() {
    let link = "[[cti]]\nname = \"cm\"\naddress = \"acme://pbx.contoso.com\"\n";
    let problems = format!("{:?}", check(link).unwrap_err());
    assert!(problems.contains("acme://pbx.contoso.com:7100 asks for its cabinet"), "{problems}");
    let config = check(&format!("{link}switch_name = \"a\"")).unwrap();
    assert_eq!(config.cti[0].address.system, SYSTEM);
}

#[test]
fn its_users_call_each_other() {
    let wanted = Wanted { cti: "address = \"acme://ADDRESS\"\nswitch_name = \"a\"", ..Wanted::default() };
    run(
        wanted,
        |_| {},
        Files::new(),
        async |rig| {
            let [alice, bob] = rig.sign_in().await;
            one_call(&alice, &bob).await;
            is_clean(&[&alice, &bob]);
        },
    );
}
