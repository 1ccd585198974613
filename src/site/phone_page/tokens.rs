//! Stores the tokens of programs: those of the site in one record, and a person's own in the person's record.

use lyncpin_admin::{NotDone, PhoneError, TokensChange};
use lyncpin_node::clock::now_ms;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_proto::machine::api_token::{ApiToken, Tokens};
use lyncpin_proto::machine::personal_phone::PersonalPhone;

use super::{PhonePage, not_stored};

pub(crate) const KEY: &str = RecordType::SiteTokens.prefix();

impl PhonePage {
    /// `None`: those of the site.
    pub(super) fn tokens_of(&self, user: Option<&str>) -> Result<Tokens, NotDone> {
        if let Some(user) = user {
            return Ok(self.record(user).tokens);
        }
        let loaded = self.node.records.load::<Tokens>(KEY).map_err(NotDone::failed)?;
        Ok(loaded.map(|loaded| loaded.value).unwrap_or_default())
    }

    pub(super) async fn edit_tokens(&self, user: Option<&str>, change: TokensChange) -> Result<(), PhoneError> {
        // The change could be lost when the node rejoins.
        if self.node.serves_alone {
            return Err(not_stored("this node serves alone"));
        }
        self.node.records.store().catch_up().await.map_err(not_stored)?;
        let before = self.tokens_of(user)?;
        let mut after = before.clone();
        change(&mut after)?;
        // A removal is noted before it is made, so that no restore undoes it.
        let removed: Vec<String> =
            before.all.iter().filter(|token| after.find(&token.id).is_none()).map(ApiToken::right).collect();
        self.node.records.note_removed(&removed, now_ms()).await.map_err(not_stored)?;
        match user {
            Some(user) => self.edit_record(user, &|phone: &mut PersonalPhone| change(&mut phone.tokens)).await,
            None => self.edit::<Tokens>(KEY, &change).await,
        }
    }
}
