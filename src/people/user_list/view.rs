//! Users as administrators enter, import and export them.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};

use lyncpin_config::{Diagnostic, Encoding};
use lyncpin_core::people::user_index::Appearance;
use lyncpin_core::people::user_list::{ListedUser, Person, Source};
use lyncpin_http::view::schema::one_of;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::ObjectBuilder;

use crate::files::csv_of;

/// A user as an administrator enters it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct EnteredUser {
    /// The SIP address.
    pub user: String,
    /// The Line URI of the account.
    pub line: String,
    /// The phone's name in the phone system.
    pub device: String,
    #[serde(default)]
    pub partition: Option<String>,
    #[serde(default)]
    pub system: Option<String>,
    #[serde(default = "yes")]
    #[schema(default = true)]
    pub is_licensed: bool,
    #[serde(default)]
    pub name: String,
    #[serde(default)]
    pub department: String,
    #[serde(default)]
    pub title: String,
    #[serde(default)]
    pub mail: String,
    /// The mobile number, for the phone book.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub mobile: String,
}

/// A fault in one field of an entered user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FieldProblemView {
    /// The field's name in `EnteredUser`.
    pub field: String,
    #[serde(rename = "says")]
    pub message: String,
    pub remedy: String,
}

/// The result of an import, or its preview.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportView {
    /// The users were entered. `false`: this is a preview.
    pub is_entered: bool,
    /// The version of the list with which a preview has compared the file. Empty: this is no preview.
    #[serde(default)]
    #[schema(required)]
    pub version: String,
    /// Valid users of the file.
    pub users: usize,
    pub new: usize,
    pub changed: usize,
    pub unchanged: usize,
    /// Entries that the import removes: lines that its users no longer have, and other users if it replaces all.
    pub removed: usize,
    /// The first changes.
    pub changes: Vec<ImportChangeView>,
    /// Rows that are left out.
    pub faults: usize,
    /// The first faults and warnings, faults first.
    pub problems: Vec<RowProblemView>,
    /// The columns of the table, in order.
    #[serde(default)]
    #[schema(required)]
    pub columns: Vec<ImportColumnView>,
    /// The sheets of a workbook. The first one was read.
    #[serde(default)]
    #[schema(required)]
    pub sheets: Vec<String>,
    /// How a workbook was read, and what was left out.
    #[serde(default)]
    #[schema(required)]
    pub workbook: Vec<String>,
    /// If the encoding is stated: the first names with letters beyond ASCII, which show whether it is the right one.
    #[serde(default)]
    #[schema(required)]
    pub decoded: Vec<String>,
}

/// The version of these entries, as a preview or a form sends it back. It follows from their content in any order, so
/// both nodes have the same one.
pub(crate) fn version_of(entries: impl IntoIterator<Item = impl Hash>) -> String {
    format!("{:016x}", entries.into_iter().map(digest_of).fold(0, u64::wrapping_add))
}

/// A hash that is the same at both nodes.
pub(crate) fn digest_of(entry: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(entry)
}

/// The names for [`ImportView::decoded`]. A person whose name is ASCII may have another such text.
pub(crate) fn decoded_names<'p>(people: impl Iterator<Item = &'p Person>, stated: Option<Encoding>) -> Vec<String> {
    const NAMES_MAX: usize = 5;
    if stated.is_none() {
        return Vec::new();
    }
    let names = people.filter_map(|person| person.texts().into_iter().find(|text| !text.is_ascii()));
    names.take(NAMES_MAX).map(str::to_owned).collect()
}

/// A column of an imported table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportColumnView {
    pub name: String,
    /// The fields that it fills, such as `device`. Empty: it is ignored.
    pub fields: Vec<String>,
}

/// One user that an import enters, changes or removes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportChangeView {
    /// `new`, `changed` or `removed`.
    #[schema(schema_with = import_change)]
    pub change: String,
    pub user: String,
    /// Empty: the user has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The id of the person whom this changes. `None`: the entry is new.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub person: Option<String>,
    /// "tel:5101 at 5101" with a new user's mail address, and for a change the differences: "device: 5101 → 5102".
    pub details: Vec<String>,
}

/// A row of a file that cannot be used as it stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RowProblemView {
    /// The row is used all the same.
    pub is_warning: bool,
    /// `None`: the file as a whole.
    #[schema(required)]
    pub line: Option<usize>,
    pub field: String,
    #[schema(required)]
    pub value: Option<String>,
    #[serde(rename = "says")]
    pub message: String,
    pub remedy: String,
}

impl RowProblemView {
    pub(crate) fn from_diagnostic(diagnostic: &Diagnostic) -> Self {
        Self {
            is_warning: !diagnostic.is_fault(),
            line: diagnostic.line,
            field: diagnostic.key.clone(),
            value: diagnostic.value.clone(),
            message: diagnostic.allowed.clone(),
            remedy: diagnostic.remedy.clone(),
        }
    }
}

/// The table of an export.
pub fn users_csv(users: Vec<ListedUserView>) -> String {
    let users: Vec<ListedUser> = users.into_iter().map(entry_of).collect();
    csv_of(users.iter().map(|user| (&user.appearance, &user.person)))
}

fn yes() -> bool {
    true
}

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

fn import_change() -> ObjectBuilder {
    one_of(&["new", "changed", "removed"])
}
