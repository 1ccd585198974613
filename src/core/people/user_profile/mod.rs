//! The record of a person who uses the phone page: the chosen phone, favourites, contacts, sign-ins and tokens.

mod holders;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::holders::Owners;
use super::api_token::{ApiToken, Tokens};
use super::appearance::{Appearance, AppearanceRef, split_phone};
use super::person_id::PersonId;
use super::user_index::UserIndex;

/// The last missed calls that a page lists. An earlier call is listed only while its call-back is open.
pub const MISSED_MAX: usize = 50;
/// Open call-backs of one person. Of more, the oldest are removed.
pub const OPEN_CALL_BACKS_MAX: usize = 300;
const CONTACTS_MAX: usize = 200;
/// Places where a person is signed in. If there are more, the one that was unused for the longest time ends.
const SIGN_INS_MAX: usize = 8;
const FAVOURITES_MAX: usize = 40;

/// A sign-in ends after this time without a request.
const IDLE_MAX_MS: u64 = 3 * 24 * 3_600_000;
/// It ends after this time, unless it is renewed.
pub const SIGN_IN_MAX_MS: u64 = 30 * 24 * 3_600_000;
/// The time of the last request is stored this often at most: each time is a commit.
const USE_STORED_EVERY_MS: u64 = 2 * 3_600_000;

/// Times are in milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserProfile {
    /// The person to whom this record belongs. `None`: the present owner of its address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub person: Option<PersonId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chosen: Option<Choice>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    sign_ins: Vec<PhoneSignIn>,
    /// The last used of the sign-ins that have ended while the person kept the right to sign in. It gives no access.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    former_sign_in: Option<PhoneSignIn>,
    /// Ids of the last commands that have changed this record, or have dialled beside a node of 0.9.0. Newest first.
    #[serde(rename = "dialled", default, skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<String>,
    #[serde(rename = "holders", default, skip_serializing_if = "Owners::is_empty")]
    owners: Owners,
    /// SIP addresses and numbers, in the order in which they were added.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub favourites: Vec<String>,
    /// The people whom those addresses mean.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    favourite_people: BTreeMap<String, PersonId>,
    /// The names that the person has given to numbers, by `tel:` URI.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub contacts: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "CallMarks::is_empty")]
    pub marks: CallMarks,
    #[serde(default, skip_serializing_if = "Tokens::is_empty")]
    pub tokens: Tokens,
    /// The account behind all sign-ins and tokens of [`PhoneAccount::Provider`]. `None`: it is not known yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provided: Option<Provided>,
    /// The last consultations that 0.9.0 has begun. One may continue during an upgrade.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub consultations: Vec<Consultation>,
    /// Of the people who share a phone, the one with the highest number has taken it last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shift: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub absence: Option<Absence>,
}

/// What people have said about a forwarding or do not disturb. It is deleted when the phone has neither.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Absence {
    /// One line for the colleagues, which may be empty.
    pub text: String,
    /// The name of the person at the front desk who has made the last change. Empty: the person has.
    pub set_by: String,
    pub changed_ms: u64,
}

/// A call that the person has made to ask about a held one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consultation {
    pub id: String,
    pub held: String,
}

/// The line appearance that its user has chosen to control.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Choice {
    pub line: String,
    pub device: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub system: Option<String>,
}

impl Choice {
    pub fn of(appearance: &Appearance) -> Self {
        let Appearance { line, device, partition, system, .. } = appearance.clone();
        Self { line, device, partition, system }
    }

    /// Whether it is this entry, or this entry at one of the phones with its number.
    pub fn is(&self, entry: AppearanceRef<'_>) -> bool {
        self.line == entry.line
            && (self.device == entry.device || split_phone(&self.device).0 == entry.device)
            && self.partition.as_deref() == entry.partition
            && self.system.as_deref() == entry.system
    }
}

/// One browser's sign-in to the phone page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PhoneSignIn {
    /// The hash of its token.
    pub id: String,
    pub account: PhoneAccount,
    pub began_ms: u64,
    used_ms: u64,
    /// When the password of its domain account was set. A later one ends the sign-in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password_set_ms: Option<u64>,
    /// While its person changes the password here: `account` with the new one. The accounts are another record, and
    /// the sign-in must be valid before and after that one changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_account: Option<PhoneAccount>,
}

/// The account with which a person has signed in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PhoneAccount {
    /// An account of Active Directory, by its objectGUID.
    Domain(String),
    /// An account of the gateway. `password`: a hash that changes with its password, which ends the sign-in.
    Local { name: String, password: String },
    /// The person's account at the provider of single sign-on.
    Provider,
}

impl PhoneAccount {
    /// The objectGUID, if it is a domain account.
    pub fn domain(&self) -> Option<&str> {
        match self {
            Self::Domain(id) => Some(id),
            Self::Local { .. } | Self::Provider => None,
        }
    }
}

impl PhoneSignIn {
    pub fn new(id: String, account: PhoneAccount, now_ms: u64) -> Self {
        Self { id, account, began_ms: now_ms, used_ms: now_ms, password_set_ms: None, next_account: None }
    }

    fn is_valid(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.used_ms) < IDLE_MAX_MS && now_ms.saturating_sub(self.began_ms) < SIGN_IN_MAX_MS
    }

    /// Whether the time of a request now must be stored.
    pub fn is_use_due(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.used_ms) >= USE_STORED_EVERY_MS
    }
}

impl UserProfile {
    pub fn sign_in(&self, id: &str, now_ms: u64) -> Option<&PhoneSignIn> {
        self.sign_ins.iter().find(|sign_in| sign_in.id == id && sign_in.is_valid(now_ms))
    }

    /// The valid sign-ins.
    pub fn sign_ins(&self, now_ms: u64) -> impl Iterator<Item = &PhoneSignIn> {
        self.sign_ins.iter().filter(move |sign_in| sign_in.is_valid(now_ms))
    }

    pub fn begin(&mut self, sign_in: PhoneSignIn) {
        let now_ms = sign_in.began_ms;
        if std::mem::take(&mut self.marks.is_of_former_owner) {
            self.marks.cleared_ms = now_ms;
            self.marks.owner_since_ms = Some(now_ms);
        }
        self.sign_ins.retain(|other| other.is_valid(now_ms));
        while self.sign_ins.len() >= SIGN_INS_MAX {
            let longest_unused = self.sign_ins.iter().enumerate().min_by_key(|(_, other)| other.used_ms);
            let Some((at, _)) = longest_unused else { break };
            self.sign_ins.remove(at);
        }
        self.sign_ins.push(sign_in);
    }

    pub fn use_sign_in(&mut self, id: &str, now_ms: u64) {
        self.change_sign_in(id, |sign_in| sign_in.used_ms = now_ms);
    }

    pub fn change_sign_in(&mut self, id: &str, change: impl FnOnce(&mut PhoneSignIn)) {
        if let Some(sign_in) = self.sign_ins.iter_mut().find(|sign_in| sign_in.id == id) {
            change(sign_in);
        }
    }

    /// Withdraws the sign-ins for which this is true. They no longer count as a use of the page.
    pub fn end(&mut self, is_meant: impl Fn(&PhoneSignIn) -> bool) {
        self.sign_ins.retain(|sign_in| !is_meant(sign_in));
        self.former_sign_in.take_if(|former| is_meant(former));
    }

    /// Ends these sign-ins of a person who may sign in again, and then expects the calls of the time between.
    pub fn sign_out(&mut self, is_meant: impl Fn(&PhoneSignIn) -> bool) {
        let ended = self.sign_ins.extract_if(.., |sign_in| is_meant(sign_in));
        self.former_sign_in = ended.chain(self.former_sign_in.take()).max_by_key(|sign_in| sign_in.used_ms);
    }

    /// The accounts with which the person may have used the page since this time, whether or not they are still signed in.
    pub fn accounts_used_since(&self, since_ms: u64) -> impl Iterator<Item = &PhoneAccount> {
        let all = self.sign_ins.iter().chain(&self.former_sign_in);
        all.filter(move |one| one.used_ms.saturating_add(USE_STORED_EVERY_MS) > since_ms).map(|one| &one.account)
    }

    /// Has no effect if the list is full.
    pub fn add_favourite(&mut self, favourite: &str) {
        if self.favourites.len() < FAVOURITES_MAX && self.favourites.iter().all(|other| other != favourite) {
            self.favourites.push(favourite.to_owned());
        }
    }

    /// An empty name removes the contact. False: the list is full.
    pub fn name_number(&mut self, number: &str, name: &str) -> bool {
        self.contacts.remove(number);
        let has_room = self.contacts.len() < CONTACTS_MAX;
        if has_room && !name.is_empty() {
            self.contacts.insert(number.to_owned(), name.to_owned());
        }
        has_room || name.is_empty()
    }

    /// Adds the contacts whose numbers have no name here, as far as there is room.
    pub fn add_contacts(&mut self, contacts: &BTreeMap<String, String>) {
        for (number, name) in contacts {
            if !self.contacts.contains_key(number) {
                self.name_number(number, name);
            }
        }
    }
}

/// The phones whose calls are a user's own: the chosen one, or else one for each line.
pub fn own_phones(users: &UserIndex, user: &str, chosen: Option<&Choice>) -> Vec<Appearance> {
    if let Some(chosen) = chosen
        && let Some(profile) = users.entry_of(user, chosen)
    {
        return vec![profile];
    }
    let mut phones: Vec<Appearance> = Vec::new();
    for entry in users.appearances_of(user) {
        if entry.licensed && phones.iter().all(|profile| profile.line != entry.line) {
            phones.push(entry.into());
        }
    }
    phones
}

// How far a person has seen and cleared the list of recent calls. The calls are in the journals of the phones.

/// Times are milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CallMarks {
    /// Calls that had ended by this time are not listed, unless their call-backs are open.
    pub cleared_ms: u64,
    /// Missed calls until this time have been looked at.
    pub seen_ms: u64,
    /// The address has lost its owner. The next sign-in clears the list.
    #[serde(rename = "is_of_former_holder")]
    pub is_of_former_owner: bool,
    /// The time of that sign-in. Earlier call-backs were the former owner's.
    #[serde(rename = "holder_since_ms", skip_serializing_if = "Option::is_none")]
    pub owner_since_ms: Option<u64>,
}

impl CallMarks {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn of_former_owner() -> Self {
        Self { is_of_former_owner: true, ..Self::default() }
    }
}

impl UserProfile {
    pub fn clear_recent(&mut self, now_ms: u64) {
        let owner_since_ms = self.marks.owner_since_ms;
        self.marks = CallMarks { cleared_ms: now_ms, seen_ms: now_ms, owner_since_ms, ..CallMarks::default() };
    }
}

/// The last sign-in at the provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Provided {
    /// Identifies the provider, and Lyncpin's registration there. Empty: the access has ended, and the tokens rest until
    /// the next sign-in.
    pub registration: String,
    pub confirmed_ms: u64,
    /// The objectGUID of the same account in Active Directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,
}

impl ApiToken {
    pub fn is_provided(&self) -> bool {
        self.owner.as_ref().is_some_and(|owner| owner.account == PhoneAccount::Provider)
    }
}

impl UserProfile {
    pub fn has_provided_access(&self) -> bool {
        self.sign_ins.iter().any(|sign_in| sign_in.account == PhoneAccount::Provider)
            || self.tokens.all.iter().any(ApiToken::is_provided)
    }

    /// Sign-ins of another registration end, also if no review has noticed the change yet.
    pub fn confirm_provided(&mut self, provided: Provided) {
        if self.provided.as_ref().is_some_and(|former| former.registration != provided.registration) {
            self.suspend_provided();
        }
        self.provided = Some(provided);
    }

    pub fn suspend_provided(&mut self) {
        self.sign_out(|sign_in| sign_in.account == PhoneAccount::Provider);
        self.provided = Some(Provided { registration: String::new(), confirmed_ms: 0, domain: None });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: u64 = 24 * 3_600_000;

    fn begin(profile: &mut UserProfile, id: &str, now_ms: u64) {
        profile.begin(PhoneSignIn::new(id.to_owned(), PhoneAccount::Domain("a".to_owned()), now_ms));
    }

    #[test]
    fn a_choice_adds_a_phone_to_an_entry_and_nothing_else() {
        let entry = Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "5101");
        for (device, is_it) in [
            ("5101", true),
            ("5101;phone=CSF.alice_2", true),
            ("5102;phone=SEP1", false),
            ("5101;device=SEP1", false),
            ("5101;phone=SEP1;partition=South", false),
            ("5101;partition=South;phone=SEP1", false),
            ("5101;phone=*", false),
            ("5101;phone=", false),
        ] {
            let choice = Choice { device: device.to_owned(), ..Choice::of(&entry) };
            assert_eq!(choice.is(entry.borrowed()), is_it, "{device}");
        }
    }

    #[test]
    fn a_sign_in_ends_when_it_is_not_used_and_after_a_month_in_any_case() {
        let mut profile = UserProfile::default();
        begin(&mut profile, "1", DAY);
        assert!(profile.sign_in("1", 4 * DAY - 1).is_some() && profile.sign_in("1", 4 * DAY).is_none());
        for day in 2..31 {
            profile.use_sign_in("1", day * DAY);
            assert!(profile.sign_in("1", day * DAY).is_some(), "{day}");
        }
        assert!(profile.sign_in("1", 31 * DAY).is_none());
    }

    #[test]
    fn a_use_of_the_page_outlasts_its_sign_in_unless_that_is_withdrawn() {
        let is_used = |profile: &UserProfile, since_ms| profile.accounts_used_since(since_ms).next().is_some();
        let mut profile = UserProfile::default();
        begin(&mut profile, "1", DAY);
        begin(&mut profile, "2", 2 * DAY);
        assert!(is_used(&profile, 2 * DAY) && !is_used(&profile, 3 * DAY));
        for id in ["2", "1"] {
            profile.sign_out(|sign_in| sign_in.id == id);
            assert!(profile.sign_in(id, 2 * DAY).is_none() && is_used(&profile, 2 * DAY), "{id}");
        }
        profile.end(|sign_in| sign_in.account.domain() == Some("a"));
        assert_eq!(profile, UserProfile::default());
    }

    #[test]
    fn sign_ins_are_bounded() {
        let mut profile = UserProfile::default();
        for n in 0..20 {
            begin(&mut profile, &n.to_string(), n);
        }
        assert_eq!(profile.sign_ins(20).count(), SIGN_INS_MAX);
        assert!(profile.sign_in("11", 20).is_none() && profile.sign_in("12", 20).is_some());
    }
}
