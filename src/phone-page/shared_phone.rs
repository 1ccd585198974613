//! A phone that the user list gives to several people. One of them has it at a time, and only that person gets its calls.
//!
//! The claim of a session decides who has it. [`UserProfile::shift`] repeats that where the writers of calls can read it.

use std::time::Duration;

use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_profile::{Choice, UserProfile};
use lyncpin_core::session::Session;
use lyncpin_http::ApiError;
use lyncpin_node::actor::user_profile::users_of_phone;
use lyncpin_node::actor::watches::control::holder_of;
use lyncpin_node::clock::now_ms;
use lyncpin_node::logging::AUDIT;
use lyncpin_people::accounts::phone_problem::{PhoneError, PhoneErrorCode};
use lyncpin_protocol::id::Timestamp;
use tokio::time::{sleep, timeout};
use tracing::info;

use crate::PhonePage;

/// The longest wait until the former person has released the phone.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);
const RELEASE_POLL: Duration = Duration::from_millis(10);

/// The other people who use the phone of this entry, each with their record.
fn colleagues<'p>(page: &'p PhonePage, phone: &Appearance) -> impl Iterator<Item = (UserProfile, String)> + use<'p> {
    let own = Address::of(&phone.sip);
    let others = users_of_phone(&page.node, phone).into_iter().filter(move |user| Address::of(user) != own);
    others.map(|user| (page.record(&user), user))
}

/// The shift that shows that the person of this entry has its phone. `None`: that is known, or the phone is not shared.
fn next_shift(page: &PhonePage, phone: &Appearance) -> Option<u64> {
    let last = colleagues(page, phone).map(|(record, _)| record.shift).max()?;
    (page.record(&phone.sip).shift <= last).then(|| last.unwrap_or(0).saturating_add(1))
}

/// Whether the person's page controls a shared phone, and their record does not show that yet.
pub(super) fn lacks_shift(page: &PhonePage, phone: &Appearance) -> bool {
    next_shift(page, phone).is_some() && page.control(phone.clone()).session().is_ok()
}

pub(super) async fn begin_shift(page: &PhonePage, phone: &Appearance) -> Result<(), PhoneError> {
    let Some(shift) = next_shift(page, phone) else { return Ok(()) };
    page.change_record(&phone.sip, |record| record.shift = Some(shift)).await
}

/// Whether a colleague has taken this person's phone, and is still signed in. The person's programs then leave it.
pub(super) fn has_yielded(page: &PhonePage, user: &str, record: &UserProfile) -> bool {
    let Ok(phone) = page.own_phone(user) else { return false };
    let config = page.node.session_config.load();
    let mut listed = config.user_index.entries_of_device(&phone.device, phone.system.as_deref());
    listed.any(|entry| {
        let other = page.record(entry.sip);
        other.shift > record.shift && other.sign_ins(now_ms()).next().is_some()
    })
}

/// The colleague who has this person's phone, on the phone page or in Lync.
pub(super) async fn holder(page: &PhonePage, user: &str) -> Option<String> {
    let (_, holder) = page.rival_sessions(user, &page.own_phone(user).ok()?).await.pop()?;
    Some(holder)
}

/// Frees one of the person's phones by signing the others out. `choice`: `None` for the present phone.
pub(super) async fn take(page: &PhonePage, user: &str, choice: Option<Choice>) -> Result<(), PhoneError> {
    let phone = match choice {
        Some(choice) => page.node.session_config.load().user_index.entry_of(user, &choice),
        None => page.own_phone(user).ok(),
    };
    take_from(page, &phone.ok_or_else(|| PhoneErrorCode::NotYourPhone.refused())?, false).await
}

/// Frees a phone for Lync if the pages of its other people are closed. False: the phone stays taken.
pub(super) async fn take_for_lync(page: &PhonePage, phone: Appearance) -> bool {
    take_from(page, &phone, true).await.is_ok()
}

/// Whether the person has only a closed page. A program that needs their call events keeps the phone.
async fn is_closed_page(page: &PhonePage, user: &str) -> bool {
    let mut only_tokens = page.record(user);
    only_tokens.end(|_| true);
    !page.is_signed_in(user, &only_tokens) && !page.is_open_anywhere(user).await
}

/// Signs the other people at the phone of this entry out.
async fn take_from(page: &PhonePage, phone: &Appearance, needs_closed_pages: bool) -> Result<(), PhoneError> {
    let records = &page.node.records;
    records.store().catch_up().await.map_err(ApiError::failed)?;
    let rivals = page.rival_sessions(&phone.sip, phone).await;
    // A colleague who waits for the phone would get it first, so they are signed out too.
    let wants_it = |other: &str| page.own_phone(other).is_ok_and(|own| own.phone_hash() == phone.phone_hash());
    let waiting = colleagues(page, phone).filter(|(record, other)| wants_it(other) && page.is_signed_in(other, record));
    let mut others: Vec<String> = waiting.map(|(_, other)| other).collect();
    let mut held = Vec::new();
    for (key, holder) in &rivals {
        let Some(session) = records.load::<Session>(key).map_err(ApiError::failed)? else { continue };
        let session = session.value;
        // Lync would sign in again at once.
        if session.is_lync() {
            return Err(refuse(&phone.sip, holder, PhoneErrorCode::PhoneInLync));
        }
        if !session.calls.is_empty() {
            return Err(refuse(&phone.sip, holder, PhoneErrorCode::PhoneInCall));
        }
        if !others.contains(holder) {
            others.push(holder.clone());
        }
        held.push(page.control(session.appearance));
    }
    for other in others.iter().filter(|_| needs_closed_pages) {
        if !is_closed_page(page, other).await {
            return Err(PhoneErrorCode::PhoneTaken.refused());
        }
    }
    for other in &others {
        page.change_record(other, |record| record.sign_out(|_| true)).await?;
    }
    begin_shift(page, phone).await?;
    // If a program keeps a person signed in, this change has them reviewed with the new shift.
    for other in &others {
        page.change_record(other, |record| record.shift = None).await?;
    }
    let released = async {
        for rival in &held {
            while holder_of(&page.node, &rival.appearance)
                .is_some_and(|one| one.eq_ignore_ascii_case(&rival.appearance.sip))
            {
                // Ends a loan. Err: it has ended.
                let _ = rival.borrow(Timestamp(0)).await;
                sleep(RELEASE_POLL).await;
            }
        }
    };
    timeout(RELEASE_TIMEOUT, released).await.map_err(|_| PhoneErrorCode::TryAgain.failed())?;
    info!(target: AUDIT, user = phone.sip, from = others.join(" "), "audit: a person took a shared phone");
    Ok(())
}

/// Logs which colleague keeps a phone that `user` has asked for.
pub(super) fn refuse(user: &str, holder: &str, code: PhoneErrorCode) -> PhoneError {
    info!(user, holder, problem = ?code, "a shared phone stays with its present user");
    code.refused()
}
