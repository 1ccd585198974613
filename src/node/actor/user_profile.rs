//! The records of people who use the phone page. Every node changes them, and follows the phone that a user has chosen.

use lyncpin_core::people::api_token::TokenScope;
use lyncpin_core::people::user_index::{Appearance, address_of_record};
use lyncpin_core::people::user_profile::{Choice, UserProfile, own_phones};
use tracing::warn;

use crate::actor::node::Node;
use crate::store::changes::Changed;
use crate::store::kinds::RecordType;
use crate::store::{RecordBody, Records};

/// Users of a shared phone to whom its calls are credited.
const SHARERS_MAX: usize = 16;

impl RecordBody for UserProfile {
    const KIND: u8 = RecordType::UserProfile as u8;
    const KEYS: &'static [&'static str] = &["/id"];
}

/// Prefix of the keys.
pub const PREFIX: &str = RecordType::UserProfile.prefix();

/// The key for a SIP address, in any of its spellings.
pub fn key(sip: &str) -> String {
    let (user, host) = address_of_record(sip).unwrap_or_default();
    format!("{PREFIX}{}@{}", user.to_lowercase(), host.to_lowercase())
}

/// The phone that this user has chosen. `None`: no phone, or the record cannot be read.
pub fn choice(records: &Records, sip: &str) -> Option<Choice> {
    match records.load::<UserProfile>(&key(sip)) {
        Ok(loaded) => loaded?.value.chosen,
        Err(error) => {
            warn!(user = sip, reason = %error, "the chosen phone cannot be read; the user's usual one is used");
            None
        }
    }
}

/// The user of this entry, and all who share the phone.
pub fn users_of_phone(node: &Node, phone: &Appearance) -> Vec<String> {
    let config = node.session_config.load();
    let mut users = vec![phone.sip.clone()];
    for entry in config.user_index.entries_of_device(&phone.device, phone.system.as_deref()) {
        if users.len() >= SHARERS_MAX || users.iter().any(|user| user == entry.sip) {
            continue;
        }
        let chosen = choice(&node.records, entry.sip);
        let phones = own_phones(&config.user_index, entry.sip, chosen.as_ref());
        if phones.iter().any(|own| own.phone_hash() == phone.phone_hash()) {
            users.push(entry.sip.to_owned());
        }
    }
    users
}

/// The users who get the calls of a phone. The first rule that applies decides:
///
/// 1. Of the users at the phone page, those with the latest shift get them. If the phone is not watched, a token for
///    events counts like a sign-in.
/// 2. If all phones are watched, all users get the calls. Otherwise those get them whose calls have a reader.
pub(crate) fn credited_users(node: &Node, phone: &Appearance, is_watched: bool) -> Vec<String> {
    let mut all = users_of_phone(node, phone);
    if is_watched && all.len() == 1 {
        return all;
    }
    let mut at_page: Vec<(String, Option<u64>)> = Vec::new();
    for user in &all {
        let Ok(Some(loaded)) = node.records.load::<UserProfile>(&key(user)) else { continue };
        let record = loaded.value;
        let has_reader = !is_watched && record.tokens.all.iter().any(|token| token.scope == TokenScope::Events);
        let is_signed_in = record.sign_ins(node.clock.now().0).next().is_some();
        if is_signed_in || has_reader {
            at_page.push((user.clone(), record.shift));
        }
    }
    let Some(latest_shift) = at_page.iter().map(|(_, shift)| *shift).max() else {
        let readers = node.call_feed.readers.load();
        all.retain(|user| is_watched || readers.as_ref().is_some_and(|readers| readers.contains(&key(user))));
        return all;
    };
    at_page.retain(|(_, shift)| *shift == latest_shift);
    at_page.into_iter().map(|(user, _)| user).collect()
}

/// The phones that users have chosen, each with the key of the user's record.
pub fn choices(records: &Records) -> impl Iterator<Item = (String, Choice)> {
    let people = records.load_partial::<UserProfile, UserProfile>(PREFIX).flatten();
    people.filter_map(|person| Some((person.key.to_string(), person.value.chosen?)))
}

/// Moves the sessions of this node to the phones that their users choose, at whichever node. Ends with the store.
/// `on_change` is called with the key of each changed record; `None`: any of them.
pub async fn follow_choices(node: &Node, on_change: impl Fn(Option<&str>)) {
    let mut changes = node.records.follow(PREFIX);
    while let Some(changed) = changes.next().await {
        let key = match &changed {
            Changed::Put(key) | Changed::Deleted(key) => Some(&**key),
            Changed::All => None,
        };
        node.routes.phone_chosen(key);
        on_change(key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_one_key() {
        for sip in ["sip:Alice@Contoso.com", "alice@contoso.com:5061", "SIP:alice@CONTOSO.com;gruu"] {
            assert_eq!(key(sip), "site/phones/alice@contoso.com");
        }
    }
}
