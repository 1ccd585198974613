//! Asks the domain controller who is in `licensed_group`.
//!
//! A new member changes the group and not the account. So the group and those in it are looked up after each change in
//! the domain, and all members are read again if one of them differs.

use std::collections::{BTreeMap, BTreeSet};

use super::super::account::{Account, name_hash};
use super::super::cause::Cause;
use super::super::entry::Guid;
use super::super::groups::Group;
use super::{Cache, Controller, Reader, State};
use crate::active_directory::forest::Gap;

/// `licensed_group` as it was looked up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum LicensedGroup {
    NotSet,
    Found(Group),
    /// It gives no license. The accounts are still read, so that a disabled one does not keep its phone.
    NotFound(Cause),
}

impl LicensedGroup {
    /// Whether it certainly lists the same members as before.
    pub fn is_as(&self, before: &Self) -> bool {
        self == before && !matches!(self, Self::Found(group) if !group.shows_changes())
    }
}

impl<C: Controller> Reader<C> {
    pub(super) async fn licensed_group(&mut self, state: &State) -> Result<LicensedGroup, Cause> {
        let Some(name) = &self.settings.licensed_group else { return Ok(LicensedGroup::NotSet) };
        match Group::find(&mut self.controller, &state.root, name).await {
            Ok(group) => Ok(LicensedGroup::Found(group)),
            Err(cause @ (Cause::NoGroup { .. } | Cause::ManyGroups { .. })) => Ok(LicensedGroup::NotFound(cause)),
            Err(cause) => Err(cause),
        }
    }

    /// The members below `base` that fit `condition`.
    pub(super) async fn members(
        &mut self,
        group: &LicensedGroup,
        base: &str,
        condition: &str,
    ) -> Result<BTreeSet<Guid>, Cause> {
        match group {
            LicensedGroup::Found(group) => group.members(&mut self.controller, base, condition).await,
            LicensedGroup::NotSet | LicensedGroup::NotFound(_) => Ok(BTreeSet::new()),
        }
    }

    /// The accounts that the group lists although they do not show that they are members.
    pub(super) async fn hidden_members(
        &mut self,
        group: &LicensedGroup,
        accounts: &BTreeMap<Guid, Account>,
    ) -> Result<BTreeSet<Guid>, Cause> {
        let others = accounts.iter().filter(|(_, account)| !account.is_member());
        let others: BTreeMap<u64, Guid> = others.map(|(guid, account)| (account.name_hash, *guid)).collect();
        let mut hidden = BTreeSet::new();
        if let LicensedGroup::Found(group) = group
            && !others.is_empty()
        {
            group
                .listed(&mut self.controller, &mut |name| hidden.extend(others.get(&name_hash(name)).copied()))
                .await?;
        }
        Ok(hidden)
    }

    pub(super) fn license_gaps(&self, cache: &Cache) -> Vec<Gap> {
        let any = |is_so: fn(&Account) -> bool| cache.accounts.values().any(is_so);
        let is_missed = any(|account| account.found.as_ref().is_ok_and(|user| !user.appearance.licensed));
        let mut gaps = Vec::new();
        match (&cache.group, &self.settings.licensed_group) {
            (LicensedGroup::NotFound(cause), _) => gaps.push(Gap::Group(cause.clone())),
            (LicensedGroup::Found(group), Some(name)) if is_missed => {
                gaps.extend(group.not_listed_by(&cache.state.domain).map(|group| Gap::NotInCatalog { group }));
                let is_hidden = |guid: &&Guid| cache.accounts.get(*guid).is_some_and(|account| !account.is_member());
                let accounts = cache.hidden_members.iter().filter(is_hidden).count();
                gaps.extend((accounts > 0).then_some(Gap::HiddenMembers { accounts }));
                if gaps.is_empty() && !any(Account::is_member) {
                    gaps.push(Gap::NoMember { group: name.clone() });
                }
            }
            _ => {}
        }
        if let Some(attribute) = self.settings.licensed_attribute.clone()
            && is_missed
            && !any(|account| account.shows_license)
        {
            gaps.push(Gap::NoValue { attribute });
        }
        gaps
    }
}

/// Gives and withdraws the licenses of the group. Returns whether an account has changed.
pub(super) fn grant(accounts: &mut BTreeMap<Guid, Account>, members: &BTreeSet<Guid>) -> bool {
    let mut has_changed = false;
    for (guid, account) in accounts {
        has_changed |= account.set_member(members.contains(guid));
    }
    has_changed
}
