//! A small domain of `sites.py` with its administrator, and the program that reads it.

use std::collections::HashSet;

use ldap3::{Mod, Scope, SearchEntry};
use serde_json::Value;
use tokio::runtime::Runtime;

use super::administrator::Administrator;
use super::lab::Lab;
use super::program::{check, text};
use crate::support::node::Node;

pub const PEOPLE: &str = "OU=People,DC=contoso,DC=test";
/// Those of `forest` in that container who can control a phone.
pub const USERS: [&str; 8] = ["user1", "user11", "user12", "user2", "user5", "user6", "user7", "user8"];

pub struct Site {
    administrator: Administrator,
    runtime: Runtime,
    pub lab: Lab,
}

/// The distinguished name of a person.
pub fn person(name: &str) -> String {
    format!("CN={name},{PEOPLE}")
}

pub fn group(name: &str) -> String {
    format!("CN={name},OU=Groups,DC=contoso,DC=test")
}

impl Site {
    /// `domain`: `plain` or `forest`.
    pub fn start(domain: &str) -> Self {
        let lab = Lab::of(domain);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        Self { administrator: runtime.block_on(Administrator::of(&lab)), runtime, lab }
    }

    pub fn add(&mut self, name: &str, values: &[(&str, &str)]) {
        let values = values.iter().map(|(attribute, value)| (*attribute, HashSet::from([*value]))).collect();
        self.runtime.block_on(self.administrator.0.add(name, values)).unwrap().success().unwrap();
    }

    /// Adds a global security group.
    pub fn add_group(&mut self, name: &str, member: &str) {
        self.add(&group(name), &[("objectClass", "group"), ("sAMAccountName", name), ("member", member)]);
    }

    /// An empty value removes the attribute.
    pub fn set(&mut self, name: &str, attribute: &str, value: &str) {
        let change = Mod::Replace(attribute, [value].into_iter().filter(|value| !value.is_empty()).collect());
        self.runtime.block_on(self.administrator.0.modify(name, vec![change])).unwrap().success().unwrap();
    }

    /// The account must be a member of the group. Active Directory then no longer lists it there.
    pub fn set_primary_group(&mut self, account: &str, group: &str) {
        let reading = self.administrator.0.search(group, Scope::Base, "(objectClass=*)", ["primaryGroupToken"]);
        let found = SearchEntry::construct(self.runtime.block_on(reading).unwrap().0.remove(0));
        self.set(account, "primaryGroupID", &found.attrs["primaryGroupToken"][0]);
    }

    /// `first`: the new first part of the name.
    pub fn rename(&mut self, name: &str, first: &str) {
        self.runtime.block_on(self.administrator.0.modifydn(name, first, true, None)).unwrap().success().unwrap();
    }

    pub fn delete(&mut self, name: &str) {
        self.runtime.block_on(self.administrator.0.delete(name)).unwrap().success().unwrap();
    }

    /// Runs `check-directory`. Returns whether it succeeded, and its output and errors.
    pub fn check(&self, settings: &str) -> (bool, String) {
        let output = check(&self.lab, settings, &["--all", "--numbers"]);
        (output.status.success(), [text(&output.stdout), text(&output.stderr)].concat())
    }

    /// Starts a node. `settings` as for [`Lab::settings`].
    pub fn node(&self, settings: &str) -> Reading {
        let node = Node::without_phones(&self.lab.settings(&format!("poll_s = 1\n{settings}"))).start();
        node.until_logged("listening for operators");
        Reading { node }
    }
}

/// A node that reads the domain.
pub struct Reading {
    pub node: Node,
}

impl Reading {
    pub fn get(&self, path: &str) -> String {
        self.node.get(path)
    }

    /// The sorted names, as in their addresses, of the users who fit.
    fn names(&self, fits: impl Fn(&Value) -> bool) -> Vec<String> {
        let list: Value = serde_json::from_str(&self.get("/api/v1/users?source=active_directory")).unwrap();
        let name = |user: &Value| user["user"].as_str().unwrap().replace("sip:", "").replace("@contoso.test", "");
        let mut names: Vec<String> =
            list["users"].as_array().unwrap().iter().filter(|user| fits(user)).map(name).collect();
        names.sort();
        names
    }

    pub fn until_users(&self, names: &[&str]) {
        self.node.until(&format!("the users {names:?}"), || self.names(|_| true) == names);
    }

    pub fn until_licensed(&self, names: &[&str]) {
        self.node.until(&format!("licenses for {names:?}"), || self.names(|user| user["is_licensed"] == true) == names);
    }

    /// Waits until the status and the metrics report a trouble with this text.
    pub fn until_trouble(&self, text: &str) {
        self.node.until(text, || self.node.ctl(&["status"]).1.contains(text) && !self.is_well());
    }

    /// Waits until Active Directory has been read without a trouble.
    pub fn until_well(&self) {
        let is_read = || self.get("/api/v1/users/sources").contains("active_directory");
        self.node.until("no trouble", || is_read() && self.is_well());
    }

    fn is_well(&self) -> bool {
        let is_zero = |line: &str| line.starts_with("lyncpin_input_broken") && line.ends_with(" 0");
        self.get("/metrics").lines().any(|line| is_zero(line) && line.contains("\"active_directory\""))
    }
}

/// These names without one.
pub fn without<'a>(names: &[&'a str], left: &str) -> Vec<&'a str> {
    names.iter().copied().filter(|name| *name != left).collect()
}

#[track_caller]
pub fn assert_has(report: &str, parts: &[&str]) {
    for part in parts {
        assert!(report.contains(part), "{part}\n{report}");
    }
}
