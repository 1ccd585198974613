//! Decides what a credential may do now. Lync, both pages, their open streams and all tokens call [`decide`].
//!
//! An entrance only collects the facts, from this node's copy of the records. It asks neither a domain controller nor the
//! provider of single sign-on: periodic reviews store their answers.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::api_token::TokenScope;
use super::user_index::UserIndex;

/// The kind of proof that a request has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Credential {
    /// A listed front end vouches for the person.
    Lync,
    /// A sign-in to the phone page.
    PhonePage,
    /// A link with which a person chooses a password.
    Invitation,
    /// A token of a person or of the site.
    Token(TokenScope),
    /// A sign-in to the admin page.
    AdminPage(Role),
    /// The token in a machine's own file.
    MachineToken,
}

/// The state of the account or token that a credential came from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccountStatus {
    Valid,
    /// The domain or the provider must confirm the account again.
    Unconfirmed,
    /// It is removed, revoked or disabled, or has another password than at the sign-in.
    Ended,
}

/// The state of the person for whom a credential acts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PersonStatus {
    Active,
    /// The person's rows have changed, and it is not decided yet whose they are.
    InDoubt,
    /// The user list lacks the person, whose rows may return.
    Missing,
    /// The person is listed, but may not sign in.
    Blocked,
    /// The person was removed, or the address is another person's now.
    Removed,
}

/// The request, as far as it decides who may send it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Controls the person's phone, and sees its calls.
    UsePhone,
    ChoosePassword,
    /// A route for programs.
    CallApi(TokenScope),
    /// A route of the admin API that needs this role.
    Read(Role),
    Change(Role),
    /// Receives or sends the site's secrets. `has_quorum`: this node is sure to have the present accounts.
    UseSecrets {
        has_quorum: bool,
    },
}

/// Why a request is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Denial {
    /// The credential will never work again.
    Ended,
    Unconfirmed,
    InDoubt,
    Missing,
    Blocked,
    /// The credential is valid, but not for this request.
    NotPermitted,
    NoQuorum,
}

/// Returns whether `credential` may carry out `action` now. `person`: `None` if the credential acts for no listed person,
/// as a token for monitoring does, or a role from the domain.
///
/// The first row that fits decides:
///
/// | person | account | result | the same credential works again |
/// |---|---|---|---|
/// | removed | any | `Ended` | never |
/// | in doubt | any | `InDoubt` | if the rows turn out to be the person's |
/// | any | ended | `Ended` | never |
/// | any | unconfirmed | `Unconfirmed` | a token, when the account is confirmed |
/// | blocked | valid | `Blocked` | never, because the person registry ends it; a password does |
/// | missing | valid | `Missing` | if the rows return within a week |
/// | active, or none | valid | by the next table | |
///
/// | credential | may |
/// |---|---|
/// | Lync | use the phone |
/// | the phone page | use the phone, and the routes for programs |
/// | an invitation | choose a password |
/// | a token | use the routes of its scope. The scope `read` reads as a viewer |
/// | the admin page | do what its role allows. Secrets need an administrator and a quorum |
/// | a machine's token | use the whole admin API, also without a quorum |
pub fn decide(
    credential: Credential,
    account: AccountStatus,
    person: Option<PersonStatus>,
    action: Action,
) -> Result<(), Denial> {
    match (person, account) {
        (Some(PersonStatus::Removed), _) => return Err(Denial::Ended),
        (Some(PersonStatus::InDoubt), _) => return Err(Denial::InDoubt),
        (_, AccountStatus::Ended) => return Err(Denial::Ended),
        (_, AccountStatus::Unconfirmed) => return Err(Denial::Unconfirmed),
        (Some(PersonStatus::Blocked), AccountStatus::Valid) => return Err(Denial::Blocked),
        (Some(PersonStatus::Missing), AccountStatus::Valid) => return Err(Denial::Missing),
        (Some(PersonStatus::Active) | None, AccountStatus::Valid) => {}
    }
    let is_permitted = match (credential, action) {
        (Credential::Lync | Credential::PhonePage, Action::UsePhone)
        | (Credential::PhonePage, Action::CallApi(_))
        | (Credential::Invitation, Action::ChoosePassword)
        | (Credential::Token(TokenScope::Read), Action::Read(Role::Viewer))
        | (Credential::AdminPage(Role::Administrator), Action::UseSecrets { has_quorum: true })
        | (Credential::MachineToken, Action::Read(_) | Action::Change(_) | Action::UseSecrets { .. }) => true,
        (Credential::Token(scope), Action::CallApi(needed)) => scope == needed,
        (Credential::AdminPage(role), Action::Read(least) | Action::Change(least)) => role >= least,
        (Credential::AdminPage(Role::Administrator), Action::UseSecrets { has_quorum: false }) => {
            return Err(Denial::NoQuorum);
        }
        _ => false,
    };
    if is_permitted { Ok(()) } else { Err(Denial::NotPermitted) }
}

/// Whether Lync may act for this SIP address. Its front end has checked the account, so only the user list can object.
pub fn decide_for_lync(list: &UserIndex, user: &str) -> Result<(), Denial> {
    decide(Credential::Lync, AccountStatus::Valid, Some(PersonStatus::in_list(list, user)), Action::UsePhone)
}

impl AccountStatus {
    pub fn valid_if(is_valid: bool) -> Self {
        if is_valid { Self::Valid } else { Self::Ended }
    }
}

impl PersonStatus {
    /// The status as far as the user list alone shows it. A person is blocked only if no entry may sign in.
    pub fn in_list(list: &UserIndex, user: &str) -> Self {
        match list.appearances_of(user).map(|entry| entry.licensed).max() {
            Some(true) => Self::Active,
            Some(false) => Self::Blocked,
            None => Self::Missing,
        }
    }
}

/// A role has all rights of the ones before it.
///
/// A user only has the phone page. A viewer sees everything with numbers masked. An operator also traces, drains,
/// switches over, reloads and changes users.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    User,
    Viewer,
    Operator,
    Administrator,
}

impl Role {
    pub const ALL: [Self; 4] = [Self::User, Self::Viewer, Self::Operator, Self::Administrator];

    pub fn name(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::Viewer => "viewer",
            Self::Operator => "operator",
            Self::Administrator => "administrator",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::people::appearance::Appearance;

    const DIAL: Action = Action::CallApi(TokenScope::Dial);
    const EVENTS: Action = Action::CallApi(TokenScope::Events);
    const LOOK: Action = Action::Read(Role::Viewer);
    const CHANGE_OWN_PASSWORD: Action = Action::Change(Role::Viewer);
    const DRAIN: Action = Action::Change(Role::Operator);
    const LIST_ACCOUNTS: Action = Action::Read(Role::Administrator);
    const BACK_UP: Action = Action::UseSecrets { has_quorum: true };
    const BACK_UP_ALONE: Action = Action::UseSecrets { has_quorum: false };
    const ACTIONS: [Action; 10] = [
        Action::UsePhone,
        Action::ChoosePassword,
        DIAL,
        EVENTS,
        LOOK,
        CHANGE_OWN_PASSWORD,
        DRAIN,
        LIST_ACCOUNTS,
        BACK_UP,
        BACK_UP_ALONE,
    ];
    const RIGHTS: [(Credential, &[Action]); 11] = [
        (Credential::Lync, &[Action::UsePhone]),
        (Credential::PhonePage, &[Action::UsePhone, DIAL, EVENTS]),
        (Credential::Invitation, &[Action::ChoosePassword]),
        (Credential::Token(TokenScope::Dial), &[DIAL]),
        (Credential::Token(TokenScope::Events), &[EVENTS]),
        (Credential::Token(TokenScope::Read), &[LOOK]),
        (Credential::AdminPage(Role::User), &[]),
        (Credential::AdminPage(Role::Viewer), &[LOOK, CHANGE_OWN_PASSWORD]),
        (Credential::AdminPage(Role::Operator), &[LOOK, CHANGE_OWN_PASSWORD, DRAIN]),
        (Credential::AdminPage(Role::Administrator), &[LOOK, CHANGE_OWN_PASSWORD, DRAIN, LIST_ACCOUNTS, BACK_UP]),
        (Credential::MachineToken, &[LOOK, CHANGE_OWN_PASSWORD, DRAIN, LIST_ACCOUNTS, BACK_UP, BACK_UP_ALONE]),
    ];

    #[test]
    fn a_valid_credential_has_exactly_its_own_rights() {
        for (credential, rights) in RIGHTS {
            for person in [Some(PersonStatus::Active), None] {
                let is_permitted = |action: &Action| decide(credential, AccountStatus::Valid, person, *action).is_ok();
                assert_eq!(Vec::from_iter(ACTIONS.into_iter().filter(is_permitted)), rights, "{credential:?}");
            }
        }
    }

    #[test]
    fn no_credential_outlives_its_person_or_its_account() {
        use AccountStatus::{Ended, Unconfirmed, Valid};
        use PersonStatus::{Active, Blocked, InDoubt, Missing, Removed};
        for (person, account, denial) in [
            (Some(Removed), Valid, Denial::Ended),
            (Some(InDoubt), Valid, Denial::InDoubt),
            (Some(InDoubt), Ended, Denial::InDoubt),
            (Some(Missing), Valid, Denial::Missing),
            (Some(Missing), Ended, Denial::Ended),
            (Some(Blocked), Valid, Denial::Blocked),
            (Some(Active), Ended, Denial::Ended),
            (Some(Active), Unconfirmed, Denial::Unconfirmed),
            (None, Ended, Denial::Ended),
        ] {
            for (credential, _) in RIGHTS {
                let decisions = ACTIONS.map(|action| decide(credential, account, person, action));
                assert_eq!(decisions, [Err(denial); ACTIONS.len()], "{credential:?} {person:?} {account:?}");
            }
        }
    }

    #[test]
    fn one_line_that_may_sign_in_keeps_a_person_active() {
        let entry = |user: &str, phone: &str, licensed| Appearance {
            licensed,
            ..Appearance::new(format!("sip:{user}@contoso.com"), format!("tel:{phone}"), phone)
        };
        let rows = [entry("anna", "5101", false), entry("anna", "5102", true), entry("bert", "5103", false)];
        let list = UserIndex::new(rows).unwrap();
        let decisions = ["anna", "bert", "cora"].map(|user| decide_for_lync(&list, &format!("sip:{user}@contoso.com")));
        assert_eq!(decisions, [Ok(()), Err(Denial::Blocked), Err(Denial::Missing)]);
    }
}
