//! The pair's user list, as the API returns it.

use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::user_list::{ListedUser, Person, Source};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An entry of the user list: one user's right to one line on one phone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ListedUserView {
    /// Names the entry in a change.
    pub id: String,
    /// A change must name the version it was made from. 0: entries of this source cannot be changed here.
    pub version: u64,
    pub source: Source,
    /// The SIP address.
    pub user: String,
    pub name: String,
    pub department: String,
    #[serde(default)]
    #[schema(required)]
    pub title: String,
    #[serde(default)]
    #[schema(required)]
    pub mail: String,
    /// The mobile number, as it is written.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub mobile: String,
    /// The Line URI.
    pub line: String,
    /// The phone's name in the phone system.
    pub device: String,
    #[schema(required)]
    pub partition: Option<String>,
    /// The phone system. `None`: the default one.
    #[schema(required)]
    pub system: Option<String>,
    pub is_licensed: bool,
    /// Why the entry is not used as it stands, or who else has its phone, and how to fix it.
    #[schema(required)]
    pub problem: Option<String>,
    #[schema(required)]
    pub remedy: Option<String>,
}

/// The columns by which the list can be sorted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UserColumn {
    /// The name, or the address of a person without one.
    User,
    Line,
    Device,
    Source,
}

/// One source of the list, and whether it can be read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UserSourceView {
    pub source: Source,
    /// Entries of this source that are in use.
    pub users: usize,
    /// When its present users were read, in milliseconds since 1970. `None`: never.
    #[schema(required)]
    pub read_at_ms: Option<u64>,
    /// Why it cannot be read now, and how to fix it. Its last valid users stay in use.
    #[schema(required)]
    pub problem: Option<String>,
    #[schema(required)]
    pub remedy: Option<String>,
    /// Accounts of Active Directory with remote call control that are no users, by reason.
    #[serde(default)]
    #[schema(required)]
    pub left_out: Vec<LeftOutAccounts>,
}

/// An entry as the list shows it, to compare it with others.
pub fn entry_of(view: ListedUserView) -> ListedUser {
    let appearance = Appearance {
        sip: view.user,
        line: view.line,
        device: view.device,
        partition: view.partition,
        licensed: view.is_licensed,
        system: view.system,
    };
    let person = Person {
        name: view.name,
        department: view.department,
        title: view.title,
        mail: view.mail,
        mobile: view.mobile,
    };
    ListedUser { id: view.id, appearance, person }
}

/// Accounts with remote call control that cannot control a phone for the same reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeftOutAccounts {
    pub why: String,
    pub remedy: String,
    /// Their number.
    #[schema(minimum = 1)]
    pub accounts: usize,
    /// The SIP addresses of the first ones.
    pub named: Vec<String>,
}
