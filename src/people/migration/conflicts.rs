//! Ends the questions of version 0.7 that are not held back. The keys decide them, as in any import.
//!
//! The review ends those about the users file and Active Directory by itself, because it does not ask them again.

use lyncpin_http::ApiError;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::Records;

use super::registry::ADDRESS;
use super::{all_with_names, rewrite, strip};
use crate::identity::IdentityConflict;
use crate::registry::People;
use crate::registry::records::PREFIX;
use crate::user_list::held_back;

/// The member of a holder with which a question closes the phone page.
const CLOSED: &str = "closed_since_ms";

fn has_waiting_rows(records: &Records) -> bool {
    held_back::conflicts(records)
        .iter()
        .any(|conflict: &IdentityConflict| conflict.is_of_import() && !conflict.is_held_back)
}

impl People {
    pub(super) async fn has_waiting_forms(&self) -> bool {
        let records = self.registry.0.clone();
        run_blocking(move || {
            let found = all_with_names::<ADDRESS>(&records, PREFIX, &[CLOSED, "kept_calls"]);
            let is_waiting = |json: &serde_json::Value| json.get("kept_calls").or(json["holder"].get(CLOSED)).is_some();
            found.iter().any(|(_, json)| is_waiting(json)) || has_waiting_rows(&records)
        })
        .await
    }

    /// A page opens last, when its person has lost the calls of a successor.
    pub(super) async fn finish_waiting_forms(&self) -> Result<(), ApiError> {
        let records = &self.registry.0;
        if has_waiting_rows(records) {
            self.import_waiting_rows(Vec::new()).await?;
        }
        // The other node may have carried out an answer. It removes the question last.
        let conflicts = held_back::conflicts(records);
        self.list.rebuild().await;
        self.review().await?;
        if !self.is_current().await || conflicts.iter().any(|conflict| !conflict.is_held_back) {
            return Ok(());
        }
        self.pass_kept_calls(&conflicts).await?;

        let all = records.clone();
        let closed = run_blocking(move || all_with_names::<ADDRESS>(&all, PREFIX, &[CLOSED])).await;
        let keys = Vec::from_iter(closed.into_iter().map(|(key, _)| key));
        rewrite::<ADDRESS>(records, &keys, |_, json| strip(json, "/holder", &[CLOSED])).await
    }
}
