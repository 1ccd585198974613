//! Restores the tokens of programs. A token that was revoked after the backup never comes back.

use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, Records, part_of};
use lyncpin_proto::machine::api_token::{TokenRefusal, Tokens};
use lyncpin_proto::machine::restore::{Skip, Tally};

/// Whether this right was removed after the backup.
pub(super) type IsRevoked = dyn Fn(&str) -> bool + Sync;

/// Restores those of the site.
pub(super) async fn restore_tokens(
    records: &Records,
    saved: Vec<Record>,
    is_revoked: &IsRevoked,
) -> Result<Tally, EditError<!>> {
    let mut tally = Tally::default();
    for record in saved {
        let Ok(saved) = part_of::<Tokens, Tokens>(&record) else {
            tally.skip(Skip::Unreadable, &record.key);
            continue;
        };
        let before = tally.clone();
        let decide = |present: Option<&Tokens>| {
            let mut tokens = present.cloned().unwrap_or_default();
            tally = merge(&mut tokens, &saved, is_revoked, before.clone());
            Ok(Edit::Put(tokens))
        };
        records.edit(&record.key, decide).await?;
    }
    Ok(tally)
}

pub(super) fn merge(tokens: &mut Tokens, saved: &Tokens, is_revoked: &IsRevoked, mut tally: Tally) -> Tally {
    for token in saved.all.iter().filter(|token| !is_revoked(&token.right())) {
        let is_present = tokens.find(&token.id).is_some();
        match tokens.add(token) {
            Ok(()) if is_present => tally.skip(Skip::Present, &token.name),
            Ok(()) => tally.restored += 1,
            Err(TokenRefusal::Limit) => tally.skip(Skip::Limit, &token.name),
            Err(TokenRefusal::Name | TokenRefusal::NameTaken) => tally.skip(Skip::Changed, &token.name),
        }
    }
    tally
}
