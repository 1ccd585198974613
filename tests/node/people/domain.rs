//! The part of a shared domain that one test has for itself. The domain locks an account after five wrong passwords.

use std::collections::HashSet;
use std::sync::OnceLock;

use ldap3::controls::RawControl;
use ldap3::{Ldap, Mod, Scope, SearchEntry};

use super::site::{PASSWORD, Site, line};
use crate::active_directory::administrator::Administrator;
use crate::active_directory::lab::Lab;
use crate::support::programs::{Program, require};

const DOMAIN: &str = "DC=contoso,DC=test";
/// The schemaIDGUID of `userAccountControl`.
const CONTROL_ID: [u8; 16] = *b"\x68\x7a\x96\xbf\xe6\x0d\xd0\x11\xa2\x85\x00\xaa\x00\x30\x49\xe2";

pub struct Domain {
    pub lab: &'static Lab,
    ldap: Ldap,
    container: String,
}

fn values(value: impl AsRef<[u8]>) -> HashSet<Vec<u8>> {
    Some(value.as_ref().to_vec()).into_iter().filter(|value| !value.is_empty()).collect()
}

fn unicode(password: &str) -> Vec<u8> {
    format!("\"{password}\"").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

impl Domain {
    /// Creates a container with this name.
    pub async fn part(name: &str) -> Self {
        static LAB: OnceLock<Lab> = OnceLock::new();
        require(Program::Samba);
        let lab = LAB.get_or_init(Lab::start);
        let ldap = Administrator::of(lab).await.into_connection();
        let mut domain = Self { lab, ldap, container: format!("OU={name},{DOMAIN}") };
        domain.modify(DOMAIN, &[("lockoutThreshold", b"5")]).await;
        domain.create(&domain.container.clone(), &[("objectClass", b"organizationalUnit")]).await;
        domain
    }

    /// A node that reads this container.
    pub async fn site(&self, settings: &str) -> Site {
        Site::open(&self.lab.settings(&format!("poll_s = 1\nbase = {:?}\n{settings}", self.container))).await
    }

    pub fn name(&self, cn: &str) -> String {
        format!("CN={cn},{}", self.container)
    }

    async fn create(&mut self, name: &str, attributes: &[(&str, &[u8])]) {
        let attributes = attributes.iter().map(|(name, value)| (name.as_bytes().to_vec(), values(value))).collect();
        self.ldap.add(name, attributes).await.unwrap().success().unwrap();
    }

    async fn modify(&mut self, name: &str, attributes: &[(&str, &[u8])]) {
        let changes = attributes.iter().map(|(name, value)| Mod::Replace(name.as_bytes().to_vec(), values(value)));
        self.ldap.modify(name, changes.collect()).await.unwrap().success().unwrap();
    }

    /// An empty value removes the attribute.
    pub async fn set(&mut self, cn: &str, attributes: &[(&str, &str)]) {
        let attributes: Vec<_> = attributes.iter().map(|(name, value)| (*name, value.as_bytes())).collect();
        self.modify(&self.name(cn), &attributes).await;
    }

    /// An account without Lync. `name`: its log-on name, before the `@`.
    pub async fn add_account(&mut self, cn: &str, name: &str) {
        let (principal, password) = (format!("{name}@contoso.test"), unicode(PASSWORD));
        let attributes: [(&str, &[u8]); 5] = [
            ("objectClass", b"user"),
            ("sAMAccountName", cn.as_bytes()),
            ("userPrincipalName", principal.as_bytes()),
            ("userAccountControl", b"512"),
            ("unicodePwd", &password),
        ];
        self.create(&self.name(cn), &attributes).await;
    }

    /// An account with remote call control, whose names are all the same.
    pub async fn add_person(&mut self, cn: &str, device: &str) {
        self.add_account(cn, cn).await;
        self.give_phone(cn, cn, device).await;
    }

    /// `name`: its SIP address, before the `@`.
    pub async fn give_phone(&mut self, cn: &str, name: &str, device: &str) {
        let (sip, line) = (format!("sip:{name}@contoso.test"), line(device));
        let lync = [("msRTCSIP-UserEnabled", "TRUE"), ("msRTCSIP-OptionFlags", "272"), ("msRTCSIP-Line", &line)];
        self.set(cn, &[lync.as_slice(), &[("msRTCSIP-PrimaryUserAddress", &sip)]].concat()).await;
    }

    pub async fn set_password(&mut self, cn: &str, password: &str) {
        self.modify(&self.name(cn), &[("unicodePwd", &unicode(password))]).await;
    }

    /// `short_name`: its `sAMAccountName`.
    pub async fn add_group(&mut self, cn: &str, short_name: &str, member: &str) {
        let member = self.name(member);
        let attributes: [(&str, &[u8]); 3] =
            [("objectClass", b"group"), ("sAMAccountName", short_name.as_bytes()), ("member", member.as_bytes())];
        self.create(&self.name(cn), &attributes).await;
    }

    pub async fn delete(&mut self, cn: &str) {
        self.ldap.delete(&self.name(cn)).await.unwrap().success().unwrap();
    }

    /// Also an attribute that the domain controller computes.
    pub async fn get(&mut self, cn: &str, attribute: &str) -> String {
        let found = self.ldap.search(&self.name(cn), Scope::Base, "(objectClass=*)", [attribute]).await.unwrap();
        let entry = SearchEntry::construct(found.success().unwrap().0.remove(0));
        entry.attrs.get(attribute).map_or_else(String::new, |values| values[0].clone())
    }

    /// The wrong passwords that the domain has counted.
    pub async fn failures(&mut self, cn: &str) -> u32 {
        self.get(cn, "badPwdCount").await.parse().unwrap()
    }

    /// Whether guests, such as the gateway's account, may read `userAccountControl` of this account. [MS-DTYP] §2.4.6.
    pub async fn show_control(&mut self, cn: &str, is_shown: bool) {
        let everyone = b"\x01\x01\0\0\0\0\0\x01\0\0\0\0";
        let guests = b"\x01\x02\0\0\0\0\0\x05\x20\0\0\0\x22\x02\0\0";
        let allow_all = [b"\x00\x00\x14\x00\xff\x01\x0f\x00".as_slice(), everyone].concat();
        let deny_reading = [b"\x06\x00\x2c\x00\x10\0\0\0\x01\0\0\0".as_slice(), &CONTROL_ID, guests].concat();
        let rules = if is_shown { vec![allow_all] } else { vec![deny_reading, allow_all] };
        let list = [4, 0, 8 + rules.concat().len() as u8, 0, rules.len() as u8, 0, 0, 0];
        let header = b"\x01\x00\x04\x90\0\0\0\0\0\0\0\0\0\0\0\0\x14\0\0\0";
        let descriptor = [header.as_slice(), &list, &rules.concat()].concat();
        // LDAP_SERVER_SD_FLAGS_OID: only the access list changes.
        let val = Some(b"\x30\x03\x02\x01\x04".to_vec());
        self.ldap.with_controls(RawControl { ctype: "1.2.840.113556.1.4.801".to_owned(), crit: true, val });
        self.modify(&self.name(cn), &[("nTSecurityDescriptor", &descriptor)]).await;
    }
}
