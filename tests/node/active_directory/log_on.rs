//! Refused connections and log-ons, each with its own explanation.

use lyncpin_people::active_directory::{Cause, LogOn};

use super::lab::{Lab, shared};

async fn cause(lab: &Lab, changes: &str) -> Cause {
    let mut directory = lab.directory(changes);
    let not_read = directory.read().await.expect_err(changes);
    assert_eq!(not_read.0.len(), 1, "{not_read}");
    not_read.0[0].1.clone()
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn a_refused_log_on_is_explained() {
    let lab = shared();
    let wrong = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(wrong.path(), "not this one").unwrap();
    let password = format!("password_file = {:?}", wrong.path());
    assert_eq!(cause(lab, &password).await, Cause::LogOn(LogOn::Wrong));
    for (account, why) in [
        ("nobody", LogOn::Wrong),
        ("disabled", LogOn::Disabled),
        ("expired", LogOn::Expired),
        ("locked", LogOn::Locked),
        ("mustchange", LogOn::PasswordMustChange),
    ] {
        let user = format!("user = \"{account}@contoso.test\"");
        assert_eq!(cause(lab, &user).await, Cause::LogOn(why), "{account}");
    }
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn a_certificate_of_another_authority_is_refused() {
    let lab = shared();
    let other = tempfile::NamedTempFile::new().unwrap();
    let authority = rcgen::generate_simple_self_signed(["dc1.contoso.test".to_owned()]).unwrap();
    std::fs::write(other.path(), authority.cert.pem()).unwrap();
    let authorities = format!("authorities = {:?}", other.path());
    assert_eq!(cause(lab, &authorities).await, Cause::UnknownIssuer);
    let start_tls = format!("servers = [\"ldap://{}\"]\n{authorities}", lab.address);
    assert_eq!(cause(lab, &start_tls).await, Cause::UnknownIssuer);
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn ldap_uses_start_tls_and_a_password_in_clear_is_refused() {
    let lab = shared();
    let servers = format!("servers = [\"ldap://{}\"]\nfilter = \"(sAMAccountName=user7)\"", lab.address);
    let mut directory = lab.directory(&servers);
    assert_eq!((directory.read().await, directory.users().count()), (Ok(true), 1));
    assert_eq!(cause(lab, &format!("{servers}\npassword_without_tls = true")).await, Cause::TlsRequired);
}

#[tokio::test]
#[ignore = "needs Samba and root"]
async fn a_wrong_container_or_group_is_explained() {
    let lab = shared();
    assert_eq!(cause(lab, "base = \"OU=Nowhere,DC=contoso,DC=test\"").await, Cause::NoBase);
    assert_eq!(cause(lab, "base = \"OU=Groups,DC=contoso,DC=test\"").await, Cause::NoAccountVisible);
    let group = "Phones)(cn=*".to_owned();
    assert_eq!(cause(lab, &format!("licensed_group = \"{group}\"")).await, Cause::NoGroup { group });
}
