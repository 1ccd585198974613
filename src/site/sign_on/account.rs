//! An account of the provider, and how it is found in Active Directory.

use lyncpin_proto::config::sign_on::SignOn;
use lyncpin_users::active_directory::{DomainAccountStatus, DomainAccounts, NameKind, Person};

use super::error::SignOnError;
use crate::accounts::page_refusal::PageRefusal;

/// Its names are in lower case.
pub(crate) struct ProviderAccount {
    /// The hash of its stable id.
    pub subject: String,
    /// The subject that it has with the preset for Entra ID if another one is chosen, and the other way round.
    pub other_subject: String,
    /// For logs and lists.
    pub shown: String,
    /// The value of the address claim.
    pub name: Result<String, SignOnError>,
    /// The SID of the same account in Active Directory.
    pub sid: Option<String>,
    /// It may be unverified, so it only serves to refuse a person with another one.
    pub mail: Option<String>,
}

pub(crate) fn name_kind(settings: &SignOn) -> NameKind {
    match settings.address_claim() {
        "upn" | "preferred_username" | "unique_name" => NameKind::LogOn,
        "email" | "mail" => NameKind::Mail,
        _ => NameKind::Unknown,
    }
}

/// The only one of these accounts. Err: there are several, or it may not be used.
pub(crate) fn usable(mut people: Vec<Person>) -> Result<Option<Person>, PageRefusal> {
    match people.as_slice() {
        [_, _, ..] => Err(PageRefusal::NotCertain),
        [Person { status: DomainAccountStatus::Hidden(_), .. }] => Err(PageRefusal::DomainRefuses),
        [person] if !person.status.is_usable() => Err(PageRefusal::AccountDisabled),
        _ => Ok(people.pop()),
    }
}

impl ProviderAccount {
    /// The same account in Active Directory. `bound`: its objectGUID at the last sign-in, which outranks a name.
    pub async fn in_domain(
        &self,
        domain: &DomainAccounts,
        settings: &SignOn,
        bound: Option<&String>,
    ) -> Result<Option<Person>, PageRefusal> {
        let found = match (&self.sid, bound, &self.name) {
            (Some(sid), ..) => domain.find_provided(NameKind::Sid, sid).await,
            (_, Some(id), _) => domain.look_up(std::slice::from_ref(id), &[]).await.map(|answer| answer.people),
            (.., Ok(name)) => domain.find_provided(name_kind(settings), name).await,
            (.., Err(_)) => Ok(Vec::new()),
        };
        match usable(found.map_err(|_| PageRefusal::DomainDown)?)? {
            None if bound.is_some() => Err(PageRefusal::AccountDisabled),
            person => Ok(person),
        }
    }
}
