//! Keeps out the people whose records have the answer "The former has left".
//!
//! The answer is a mark in the registry, which names the phones and closes the person's page. If a source lists the
//! person at such a phone, an exception without a licence replaces that row, so Lync is refused too.
//!
//! | the mark ends when | so that |
//! |---|---|
//! | an administrator licenses or removes the exception | the person has access again |
//! | the person's entries have only other phones | a mere move locks no person out |

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_list::Source;
use lyncpin_http::ApiError;
use lyncpin_node::runtime::run_blocking;
use lyncpin_protocol::sip::transaction::fingerprint;
use tracing::warn;

use super::People;
use super::machine::{AddressRecord, RegisteredPerson};
use super::moves::Draft;
use super::scope::Scope;
use crate::user_list::import::Plan;
use crate::user_list::source_rows::SourceRow;

fn has_left_phone(person: &RegisteredPerson, row: &Appearance) -> bool {
    // A row may name the default phone system, which the mark does not.
    let hashes = [row.phone_hash(), Appearance { system: None, ..row.clone() }.phone_hash()];
    hashes.iter().any(|hash| person.disputed.left_phones.contains(hash))
}

/// The calls that were credited to the person so far were the successor's.
fn end_mark(person: &mut RegisteredPerson, now_ms: u64) {
    person.disputed.left_phones.clear();
    person.disputed.withhold_calls_of(person.id.clone(), now_ms);
}

/// Returns the exceptions that are missing, by id, and ends the marks as in the table above.
pub(super) fn missing_exceptions(scope: &Scope, draft: &mut Draft) -> Vec<(String, Option<SourceRow>)> {
    let marked = draft.records.values().filter(|record| record.person.disputed.has_left());
    let mut leavers: BTreeMap<Address, Vec<SourceRow>> = marked.map(|one| (one.address.clone(), Vec::new())).collect();
    if leavers.is_empty() {
        return Vec::new();
    }
    for row in scope.rows() {
        // The first source overrides the others.
        if let Some(rows) = leavers.get_mut(&row.address())
            && rows.first().is_none_or(|first| first.source == row.source)
        {
            rows.push(row);
        }
    }

    let (now_ms, mut exceptions) = (draft.now_ms, Vec::new());
    // The mark of a person without a row stays, because the row may return.
    for (address, rows) in leavers.into_iter().filter(|(_, rows)| !rows.is_empty()) {
        let person = draft.person_mut(&address);
        let at_left_phones = Vec::from_iter(rows.iter().filter(|row| has_left_phone(person, &row.user.appearance)));
        if at_left_phones.iter().any(|row| row.is_exception != Some(true)) {
            warn!(user = address.as_str(), "this user was marked as having left, and gets an entry without a licence");
            exceptions.extend(rows.into_iter().map(|row| exception(person, row)));
        } else if at_left_phones.iter().all(|row| row.user.appearance.licensed) {
            end_mark(person, now_ms);
        }
    }
    exceptions
}

/// The entry that replaces one of a leaver's rows. Both nodes give it the same id.
fn exception(person: &RegisteredPerson, mut row: SourceRow) -> (String, Option<SourceRow>) {
    if row.source != Source::Manual {
        let Appearance { sip, line, .. } = &row.user.appearance;
        let identity = format!("{sip} {line} {}", row.user.appearance.phone_hash());
        row.user.id = format!("left.{:016x}", fingerprint(identity.as_bytes()));
    }
    row.user.appearance.licensed &= !has_left_phone(person, &row.user.appearance);
    row.is_exception = Some(true);
    (row.user.id.clone(), Some(row))
}

impl People {
    /// Withdraws the licence of the leavers' rows in an import, which would otherwise overwrite their exceptions.
    pub(super) async fn unlicense_leavers(&self, plan: &mut Plan) {
        let registry = self.registry.clone();
        let stated = plan.users.iter().map(|user| Address::of(&user.appearance.sip));
        let addresses: BTreeSet<Address> = stated.chain(plan.identities.moves.keys().cloned()).collect();
        let marked = run_blocking(move || {
            let records = addresses.iter().filter_map(|address| registry.load(address).ok());
            Vec::from_iter(records.filter(|one| one.person.disputed.has_left()))
        });
        for AddressRecord { address, person, .. } in marked.await {
            let next = plan.identities.moves.get(&address).and_then(Option::as_deref).map_or(address, Address::of);
            for row in plan.users.iter_mut().map(|user| &mut user.appearance) {
                row.licensed &= Address::of(&row.sip) != next || !has_left_phone(&person, row);
            }
        }
    }

    /// Ends the mark at this address. Call it before an entry is removed, or the next review adds it again.
    pub(super) async fn unmark_leaver(&self, address: &Address) -> Result<(), ApiError> {
        if !self.registry.address_record(address).person.disputed.has_left() {
            return Ok(());
        }
        self.prepare_change().await?;
        let unmark = |record: &mut AddressRecord| {
            end_mark(&mut record.person, self.clock.now().0);
            Ok::<_, !>(())
        };
        self.registry.edit(std::slice::from_ref(address), unmark).await.map_err(ApiError::failed)
    }
}
