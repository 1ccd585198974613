//! The person who changes accounts in the domain.

use std::collections::HashSet;
use std::path::Path;

use ldap3::{Ldap, LdapConnAsync, LdapConnSettings, Mod, Scope, SearchEntry};
use lyncpin_node::transport::library_tls;

use super::lab::Lab;

pub struct Administrator(pub Ldap);

impl Administrator {
    pub async fn of(lab: &Lab) -> Self {
        Self::at(&lab.address, &lab.authority()).await
    }

    /// Works at the domain controller with this address.
    pub async fn at(address: &str, authority: &Path) -> Self {
        let settings = LdapConnSettings::new().set_config(library_tls(Some(authority)).unwrap());
        let url = format!("ldaps://{address}");
        let (connection, mut ldap) = LdapConnAsync::with_settings(settings, &url).await.unwrap();
        tokio::spawn(connection.drive());
        ldap.simple_bind("Administrator@contoso.test", "Admin-Passw0rd").await.unwrap().success().unwrap();
        Self(ldap)
    }

    /// For other objects than the accounts of `fill.py`.
    pub fn into_connection(self) -> Ldap {
        self.0
    }

    /// The distinguished name of `user7`.
    async fn name(&mut self, user: usize) -> String {
        let filter = format!("(sAMAccountName=user{user})");
        let found = self.0.search("DC=contoso,DC=test", Scope::Subtree, &filter, ["cn"]).await.unwrap();
        let mut entries = found.success().unwrap().0;
        SearchEntry::construct(entries.remove(0)).dn
    }

    pub async fn set(&mut self, user: usize, attribute: &str, value: &str) {
        let name = self.name(user).await;
        let change = Mod::Replace(attribute, HashSet::from([value]));
        self.0.modify(&name, vec![change]).await.unwrap().success().unwrap();
    }

    /// The first value of an attribute.
    pub async fn get(&mut self, user: usize, attribute: &str) -> Option<String> {
        let filter = format!("(sAMAccountName=user{user})");
        let found = self.0.search("DC=contoso,DC=test", Scope::Subtree, &filter, [attribute]).await.unwrap();
        let entry = SearchEntry::construct(found.success().unwrap().0.pop()?);
        entry.attrs.get(attribute)?.first().cloned()
    }

    /// Sets the password as RFC 4511 servers of Microsoft want it: in quotes and UTF-16.
    pub async fn set_password(&mut self, user: usize, password: &str) {
        let name = self.name(user).await;
        let bytes: Vec<u8> = format!("\"{password}\"").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let change = Mod::Replace(b"unicodePwd".to_vec(), HashSet::from([bytes]));
        self.0.modify(&name, vec![change]).await.unwrap().success().unwrap();
    }

    /// Gives the account another name and container.
    pub async fn move_to(&mut self, user: usize, name: &str, container: &str) {
        let old = self.name(user).await;
        self.0.modifydn(&old, name, true, Some(container)).await.unwrap().success().unwrap();
    }

    /// Moves a container, such as `OU=Berlin,…`, with all accounts in it.
    pub async fn move_container(&mut self, name: &str, parent: &str) {
        let own = name.split(',').next().unwrap();
        self.0.modifydn(name, own, true, Some(parent)).await.unwrap().success().unwrap();
    }

    pub async fn delete(&mut self, user: usize) {
        let name = self.name(user).await;
        self.0.delete(&name).await.unwrap().success().unwrap();
    }

    pub async fn leave_group(&mut self, user: usize, group: &str) {
        let member = self.name(user).await;
        let change = Mod::Delete("member", HashSet::from([member.as_str()]));
        self.0.modify(group, vec![change]).await.unwrap().success().unwrap();
    }
}
