//! The pair's user list, as the API returns it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::schema;
use crate::directory::active_directory::LeftOutAccounts;
use crate::directory::{Appearance, ImportColumn, csv_of};
use crate::machine::user_list::{ListedUser, Person, Source};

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
    /// Why the entry is not used as it stands, and how to fix it.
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
}

fn yes() -> bool {
    true
}

/// A fault in one field of an entered user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FieldProblemView {
    /// The field's name in `EnteredUser`.
    pub field: String,
    pub says: String,
    pub remedy: String,
}

/// The result of an import, or its preview.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportView {
    /// The users were entered. `false`: this is a preview.
    pub is_entered: bool,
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
}

/// A column of an imported table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportColumnView {
    pub name: String,
    /// The fields that it fills, such as `device`. Empty: it is ignored.
    pub fields: Vec<String>,
}

impl ImportColumnView {
    pub(crate) fn of(column: ImportColumn) -> Self {
        Self { name: column.name, fields: column.fields.into_iter().map(str::to_owned).collect() }
    }
}

/// One user that an import enters, changes or removes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportChangeView {
    /// `new`, `changed` or `removed`.
    #[schema(schema_with = schema::import_change)]
    pub change: String,
    pub user: String,
    /// Empty: the user has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// "tel:5101 at 5101", and for a change the differences: "device: 5101 → 5102".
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
    pub says: String,
    pub remedy: String,
}

/// An entry as the list shows it, to compare it with others.
pub(crate) fn entry_of(view: ListedUserView) -> ListedUser {
    let appearance = Appearance {
        sip: view.user,
        line: view.line,
        device: view.device,
        partition: view.partition,
        licensed: view.is_licensed,
        system: view.system,
    };
    let person = Person { name: view.name, department: view.department, title: view.title, mail: view.mail };
    ListedUser { id: view.id, appearance, person }
}

/// The table of an export.
pub(crate) fn users_csv(users: Vec<ListedUserView>) -> String {
    let users: Vec<ListedUser> = users.into_iter().map(entry_of).collect();
    csv_of(users.iter().map(|user| (&user.appearance, &user.person)))
}
