//! The phone systems of a site, their services, extensions and queues, and the result of their test.

use lyncpin_admin::Trouble;
use lyncpin_admin::view::schema::one_of;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::ObjectBuilder;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct PhoneSystemView {
    /// As in a user's entry. `None`: the default one.
    #[schema(required)]
    pub system: Option<String>,
    /// The links that lead to it.
    pub links: Vec<String>,
}

/// The queues that a phone system lists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct QueueNamesView {
    /// The address of the link.
    pub address: String,
    /// Their names, as the link's key `queues` takes them.
    pub queues: Vec<String>,
}

/// A phone, as its phone system lists it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct ExtensionView {
    pub device: String,
    pub number: String,
    /// Empty: the phone system has none.
    pub name: String,
    /// The mail address of its mailbox at Asterisk. Empty: there is none, or it is left out.
    pub mail: String,
    /// Why that address is left out, in English. Empty: it is not.
    pub mail_omitted_because: String,
    /// The name or address of a user who has this phone already.
    #[schema(required)]
    pub used_by: Option<String>,
    /// That user was entered with a name, only this phone and no address, so an import of this row adds `mail`.
    pub can_add_mail: bool,
}

/// One service at one link of a node, since that node last started or applied settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ServiceResultsView {
    pub link: String,
    pub node: String,
    /// As CSTA names it.
    pub service: String,
    pub done: u64,
    pub refused: u64,
    pub unanswered: u64,
    #[schema(required)]
    pub last_refusal: Option<Trouble>,
}

/// The test of one link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkTestView {
    pub link: String,
    /// The phone system. `None`: the default one.
    #[schema(required)]
    pub system: Option<String>,
    pub address: String,
    /// Duration of the login; `None`: it failed.
    #[schema(required)]
    pub logged_in_ms: Option<u64>,
    #[schema(required)]
    pub trouble: Option<Trouble>,
    /// Settings that should be changed, although the link serves: one on each line.
    #[schema(required)]
    pub advice: Option<String>,
    pub phones: Vec<PhoneTestView>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PhoneTestView {
    pub phone: String,
    pub functions: Vec<FunctionView>,
}

/// Whether a function works, and how certain that is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Works {
    /// It was tried successfully.
    Yes,
    /// The phone system lists it as supported.
    Offered,
    /// The phone system does not list its services.
    Unknown,
    No,
}

/// Something that users do with their phone: "make calls".
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FunctionView {
    /// make calls, answer calls, ...
    pub name: String,
    #[schema(schema_with = works)]
    pub works: Works,
    /// Without it, Lync cannot be used with this phone.
    pub is_needed: bool,
    #[schema(required)]
    pub trouble: Option<Trouble>,
}

impl FunctionView {
    pub fn is_possible(&self) -> bool {
        self.works != Works::No || !self.is_needed
    }
}

fn works() -> ObjectBuilder {
    one_of(&["yes", "offered", "unknown", "no"])
        .description(Some("yes: it was tried; offered: the phone system lists it; unknown: it lists nothing."))
}
