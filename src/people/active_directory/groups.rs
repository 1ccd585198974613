//! Groups that the configuration names, and who is a member.
//!
//! An account is a member in three ways: directly, through groups in the group, and through its primary group. Active
//! Directory lists the last kind in neither `member` nor `memberOf`. It only stores the group's number in the account.

use std::collections::BTreeSet;

use ldap3::ldap_escape;

use super::cause::Cause;
use super::entry::{Entry, Guid};
use super::forest::domain_of;
use super::reader::Controller;

/// LDAP_MATCHING_RULE_IN_CHAIN: follows groups in groups.
const IN_CHAIN: &str = "1.2.840.113556.1.4.1941";
/// Primary groups in one filter.
const NUMBERS_MAX: usize = 200;
/// In `groupType`.
const UNIVERSAL: i64 = 8;
/// The number of "Domain Users" in every domain.
const DOMAIN_USERS: u32 = 513;
const ATTRIBUTES: [&str; 4] = ["distinguishedName", "objectSid", "uSNChanged", "groupType"];

/// A group with all groups in it, as they were when it was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Group {
    named: Part,
    nested: BTreeSet<Part>,
}

/// One group object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Part {
    distinguished_name: String,
    /// The last part of its SID, which is unique in its domain only.
    number: Option<u32>,
    /// Rises when it gains or loses a member.
    usn: Option<i64>,
    is_universal: bool,
}

impl Group {
    /// Finds the group below `root` that `name` means: a distinguished name, or else `sAMAccountName` before `cn`, each
    /// also as `CONTOSO\name`. Only the first two are unique in a domain.
    ///
    /// After [`Cause::NoGroup`] and [`Cause::ManyGroups`] the connection is still usable.
    pub async fn find<C: Controller>(controller: &mut C, root: &str, name: &str) -> Result<Self, Cause> {
        let mut found = named(controller, root, name.trim()).await?;
        let named = found.pop_first().ok_or_else(|| Cause::NoGroup { group: name.to_owned() })?;
        if !found.is_empty() {
            return Err(Cause::ManyGroups { group: name.to_owned() });
        }
        let nested = groups(controller, root, &named.chain()).await?;
        Ok(Self { named, nested })
    }

    /// The members below `base` that also fit `condition`, which is one or more filters in brackets.
    ///
    /// An account whose `memberOf` and `primaryGroupID` may not be read is no member.
    pub async fn members<C: Controller>(
        &self,
        controller: &mut C,
        base: &str,
        condition: &str,
    ) -> Result<BTreeSet<Guid>, Cause> {
        let mut members = BTreeSet::new();
        let listed = format!("(&{condition}{})", self.named.chain());
        controller.search(base, &listed, &["objectGUID"], &mut |entry| members.extend(entry.guid())).await?;

        let primary: BTreeSet<(String, u32)> = self.parts().filter_map(Part::as_primary).collect();
        let numbers: Vec<String> = primary.iter().map(|(_, number)| format!("(primaryGroupID={number})")).collect();
        // In a global catalogue the filter also finds the accounts of other domains with the same number.
        let mut note = |entry: Entry| {
            if primary_group(&entry).is_some_and(|group| primary.contains(&group)) {
                members.extend(entry.guid());
            }
        };
        for numbers in numbers.chunks(NUMBERS_MAX) {
            let filter = format!("(&{condition}(|{}))", numbers.concat());
            controller.search(base, &filter, &["objectGUID", "primaryGroupID"], &mut note).await?;
        }
        Ok(members)
    }

    /// Passes the distinguished names in `member` of the group and of those in it to `found`. Unlike
    /// [`members`](Self::members), this needs no right at the accounts.
    pub async fn listed<C: Controller>(
        &self,
        controller: &mut C,
        found: &mut (dyn FnMut(&str) + Send),
    ) -> Result<(), Cause> {
        for part in self.parts() {
            // Windows sends at most 1500 values at a time.
            let mut next = Some(0);
            while let Some(first) = next.take() {
                let mut note = |entry: Entry| {
                    let (names, more) = entry.range("member");
                    names.into_iter().for_each(&mut *found);
                    next = more.filter(|more| *more > first);
                };
                let range = format!("member;range={first}-*");
                controller.search(&part.distinguished_name, "(objectClass=group)", &[&range], &mut note).await?;
            }
        }
        Ok(())
    }

    /// Whether it differs from an earlier copy after a change of its members.
    pub fn shows_changes(&self) -> bool {
        self.parts().all(|part| part.usn.is_some())
    }

    /// The first group whose members a server of this domain does not list. Of other domains, a global catalogue has
    /// only the members of universal groups. "Domain Users" needs no list.
    pub fn not_listed_by(&self, domain: &str) -> Option<String> {
        let is_listed = |part: &&Part| {
            part.is_universal
                || part.number == Some(DOMAIN_USERS)
                || domain_of(&part.distinguished_name) == domain_of(domain)
        };
        self.parts().find(|part| !is_listed(part)).map(|part| part.distinguished_name.clone())
    }

    fn parts(&self) -> impl Iterator<Item = &Part> {
        std::iter::once(&self.named).chain(&self.nested)
    }
}

impl Part {
    fn from_entry(entry: &Entry) -> Option<Self> {
        Some(Self {
            distinguished_name: entry.text("distinguishedName")?.to_owned(),
            number: entry.bytes("objectSid").and_then(<[u8]>::last_chunk).map(|last| u32::from_le_bytes(*last)),
            usn: entry.number("uSNChanged"),
            is_universal: entry.number("groupType").is_some_and(|kind| kind & UNIVERSAL != 0),
        })
    }

    /// The condition for everything that is listed in this group, or in a group in it.
    fn chain(&self) -> String {
        format!("(memberOf:{IN_CHAIN}:={})", ldap_escape(&self.distinguished_name))
    }

    /// See [`primary_group`].
    fn as_primary(&self) -> Option<(String, u32)> {
        Some((domain_of(&self.distinguished_name), self.number?))
    }
}

/// The domain and number of an account's primary group.
fn primary_group(account: &Entry) -> Option<(String, u32)> {
    Some((domain_of(account.text("distinguishedName")?), account.number("primaryGroupID")?.try_into().ok()?))
}

/// The groups that have this name in the first attribute in which any has it.
async fn named<C: Controller>(controller: &mut C, root: &str, mut name: &str) -> Result<BTreeSet<Part>, Cause> {
    let is_distinguished = !domain_of(name).is_empty();
    let attributes: &[&str] = if is_distinguished { &["distinguishedName"] } else { &["sAMAccountName", "cn"] };
    let mut domain = None;
    if !is_distinguished
        && let Some((prefix, rest)) = name.split_once('\\')
        && let Some(of) = controller.domains().await?.into_iter().find(|domain| domain.is_named(prefix))
    {
        name = rest;
        domain = Some(of.dns_name);
    }
    for attribute in attributes {
        let mut found = groups(controller, root, &format!("({attribute}={})", ldap_escape(name))).await?;
        found.retain(|group| domain.as_ref().is_none_or(|domain| *domain == domain_of(&group.distinguished_name)));
        if !found.is_empty() {
            return Ok(found);
        }
    }
    Ok(BTreeSet::new())
}

async fn groups<C: Controller>(controller: &mut C, root: &str, condition: &str) -> Result<BTreeSet<Part>, Cause> {
    let filter = format!("(&(objectClass=group){condition})");
    let mut found = BTreeSet::new();
    controller.search(root, &filter, &ATTRIBUTES, &mut |entry| found.extend(Part::from_entry(&entry))).await?;
    Ok(found)
}
