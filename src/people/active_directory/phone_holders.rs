//! Gives each phone to one account of the domain. By default, people can write any extension into their own entries.
//!
//! | the accounts that name a phone | who gets it |
//! |---|---|
//! | some have it already, in any source | those, for as long as they name it |
//! | none has it, but a person of another source does | none of them, except at the first read of the domain |
//! | there is one, or all have shared another phone until now | all of them |
//! | there are several | none of them |
//!
//! The stored list shows who has a phone, so the result is the same after a restart and at the other node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_config::Config;
use lyncpin_core::people::user_index::{Appearance, user_hash};
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::{CommitError, CommitRefused};
use lyncpin_protocol::sip::transaction::fingerprint;

use super::{LeftOut, WhyLeftOut};
use crate::files::phone::bare_number;
use crate::identity::Description;
use crate::user_list::source_rows::{self, SourceRow};
use crate::user_list::{UserList, UserRefused};

/// Returns the users who get their phones, and the accounts that are left out.
pub(super) async fn admit(
    list: &Arc<UserList>,
    users: Vec<ListedUser>,
) -> Result<(Vec<ListedUser>, Vec<LeftOut>), UserRefused> {
    list.records().store().catch_up().await.map_err(CommitRefused::from)?;
    let list = list.clone();
    let deciding = spawn_blocking(move || {
        let others = source_rows::manual_rows(&list).chain(source_rows::read_from(&list, Source::File));
        let stored = source_rows::read_from(&list, Source::ActiveDirectory).map(|row| row.user);
        decide(&list.config, users, stored, others)
    });
    Ok(deciding.await.map_err(|_| CommitRefused::from(CommitError::Closed))?)
}

/// Equal for all spellings of a phone's name: `5101`, `x5101`, `PJSIP/5101;partition=Lab`, or its whole number.
fn phone_hash(config: &Config, entry: &Appearance) -> u64 {
    let device = entry.device.split(';').next().unwrap_or_default();
    let device = bare_number(device.rsplit('/').next().unwrap_or_default().trim());
    let company = config.dial_plan.company_number.as_deref().unwrap_or_default();
    let device = device.trim_start_matches('+');
    let device = device.strip_prefix(company.trim_start_matches('+')).unwrap_or(device);
    let system = config.system_named(entry.system.as_deref()).unwrap_or_default();
    fingerprint(format!("{system}\n{device}").to_lowercase().as_bytes())
}

/// At Cisco, one number in two partitions is two lines. A number without a partition may be either.
fn are_in_one_partition(one: &Appearance, other: &Appearance) -> bool {
    match (&one.partition, &other.partition) {
        (Some(one), Some(other)) => one.eq_ignore_ascii_case(other),
        _ => true,
    }
}

fn is_same_person(row: &SourceRow, account: &ListedUser) -> bool {
    let (before, now) = (row.description(), Description::from(account));
    user_hash(&row.user.appearance.sip) == user_hash(&account.appearance.sip)
        || before.shared_key(&now).is_some()
        || before.may_be_corrected_by(&now)
}

/// Applies the table above. `stored`: the domain's users so far. `others`: the rows of the other sources.
fn decide(
    config: &Config,
    mut users: Vec<ListedUser>,
    stored: impl Iterator<Item = ListedUser>,
    others: impl Iterator<Item = SourceRow>,
) -> (Vec<ListedUser>, Vec<LeftOut>) {
    let mut claims: BTreeMap<u64, (Vec<&ListedUser>, Vec<SourceRow>)> = BTreeMap::new();
    for user in &users {
        claims.entry(phone_hash(config, &user.appearance)).or_default().0.push(user);
    }
    for row in others.filter(|row| row.user.appearance.licensed) {
        if let Some((_, rows)) = claims.get_mut(&phone_hash(config, &row.user.appearance)) {
            rows.push(row);
        }
    }
    claims.retain(|_, (accounts, rows)| accounts.len() > 1 || !rows.is_empty());
    if claims.is_empty() {
        return (users, Vec::new());
    }

    let former: BTreeMap<String, u64> = stored.map(|user| (user.id, phone_hash(config, &user.appearance))).collect();
    let mut refused = BTreeSet::new();
    for (phone, (accounts, rows)) in &claims {
        let former_phone = |account: &ListedUser| former.get(&account.id);
        let has_phone = |account: &ListedUser| {
            former_phone(account) == Some(phone) || rows.iter().any(|row| is_same_person(row, account))
        };
        for account in accounts.iter().filter(|account| !has_phone(account)) {
            let is_near = |other: &ListedUser| are_in_one_partition(&account.appearance, &other.appearance);
            let has_shared =
                |other: &ListedUser| former_phone(other).is_some() && former_phone(other) == former_phone(account);
            let is_rival = |other: &ListedUser| {
                other.id != account.id && is_near(other) && (has_phone(other) || !has_shared(other))
            };
            // The first read corrects imported people, who may have swapped their phones since.
            let is_of_other_source = !former.is_empty() && rows.iter().any(|row| is_near(&row.user));
            if is_of_other_source || accounts.iter().any(|other| is_rival(other)) {
                refused.insert(account.id.clone());
            }
        }
    }
    let left_out = users.extract_if(.., |user| refused.contains(&user.id));
    let left_out = left_out.map(|user| LeftOut { user: user.appearance.sip, why: WhyLeftOut::PhoneTaken }).collect();
    (users, left_out)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `anna=5101 bert=5102`
    fn users(text: &str) -> Vec<ListedUser> {
        let user = |(name, device): (&str, &str)| ListedUser {
            id: name.to_owned(),
            appearance: Appearance::new(format!("sip:{name}@contoso.com"), "tel:1", device),
            person: Default::default(),
        };
        text.split_whitespace().filter_map(|one| one.split_once('=')).map(user).collect()
    }

    #[test]
    fn a_phone_stays_with_the_person_who_has_it() {
        let mut config = Config::default();
        config.dial_plan.company_number = Some("+1425555".to_owned());
        for (stored, manual, read, admitted) in [
            ("anna=5101 bert=5102", "", "anna=5101 bert=5101", "anna"),
            ("anna=5101 bert=5102", "", "anna=5101 bert=X5101 carl=+14255555101 dora=5101;phone=SEP1", "anna"),
            ("anna=5101 bert=5102", "", "anna=5102 bert=5101", "anna bert"),
            ("anna=5101 bert=5102", "", "bert=5102 vera=5101", "bert vera"),
            ("anna=5101 bert=5101", "", "anna=5101 bert=5101 carl=5101", "anna bert"),
            ("anna=5101 bert=5101", "", "anna=5109 bert=5109", "anna bert"),
            ("bert=5102", "", "bert=5101 vera=5101", ""),
            ("", "", "anna=5101 bert=5101 carl=5103", "carl"),
            ("bert=5102", "anna=5101", "bert=5101", ""),
            ("anna=5101", "bert=5101", "anna=5101 bert=5101", "anna bert"),
            ("", "anna=5101", "anna=5101 bert=5101", "anna"),
            ("", "anna=5101 bert=5102", "anna=5102 bert=5101", "anna bert"),
        ] {
            let others = users(manual).into_iter().map(|user| SourceRow::new(Source::Manual, user, None));
            let (kept, left_out) = decide(&config, users(read), users(stored).into_iter(), others);
            assert_eq!(kept.len() + left_out.len(), users(read).len());
            assert_eq!(Vec::from_iter(kept.into_iter().map(|user| user.id)).join(" "), admitted, "{stored} -> {read}");
        }
    }
}
