//! Sign-ins in a forest with two domains, and in a domain that has never had Lync.

use super::site::{PASSWORD, Site};
use crate::active_directory::administrator::Administrator;
use crate::active_directory::lab::Lab;
use crate::support::voters::run;

#[test]
#[ignore = "needs Samba and root"]
fn in_a_global_catalogue_the_typed_domain_decides() {
    let lab = Lab::of("forest");
    run(async {
        Administrator::of(&lab).await.set_password(1, PASSWORD).await;
        let servers = format!("servers = [\"ldaps://{}:3269\"]", lab.address);
        let site = Site::open(&lab.settings(&format!("{servers}\nviewer_group = \"All Phones\""))).await;
        site.until_listed("user1", "10001").await;
        site.until_ready(&site.token(r"CONTOSO\user1").await, "10001").await;
        assert_eq!(site.role(&site.operator_token("user1").await).await, "viewer");
        let (at_phone, at_admin) = tokio::join!(
            site.sign_in(r"EMEA\user1", PASSWORD),
            site.sign_in_as_operator("user1@emea.contoso.test", PASSWORD)
        );
        assert_eq!((at_phone.0, at_admin.0), (401, 401));
    });
}

#[test]
#[ignore = "needs Samba and root"]
fn without_lync_the_log_on_name_is_the_address() {
    let lab = Lab::of("plain");
    run(async {
        let site = Site::open(&lab.settings("poll_s = 1\nlync = false\nline = \"telephoneNumber\"")).await;
        site.enter("carl", "10003", true).await;
        site.until_listed("bert", "5102").await;
        for name in ["bert", "carl"] {
            let token = site.token_with(name, "Reader-Passw0rd").await;
            assert_eq!(site.phone(&token).await.1["user"], format!("sip:{name}@contoso.test"));
        }
    });
}
