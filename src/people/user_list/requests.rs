//! The administrators' requests that read and change the user list.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::people::phone_book::Search;
use lyncpin_core::people::user_index::{Appearance, Fault, USERS_MAX, user_hash};
use lyncpin_core::people::user_list::{ListedUser, Person, Source};
use lyncpin_core::sort_order::{SortOrder, first_page};
use lyncpin_http::{ApiError, Backend, Done, Refusal, is_masked_id};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::site::EditError;
use lyncpin_node::store::{CommitRefused, Loaded, Unreadable};

use super::alerts::users_file_alert;
use super::feature::Users;
use super::index::RowSummary;
use super::records::{ManualUser, manual_key};
use super::view::{ListedUserView, UserColumn, UserSourceView};
use super::{Head, InUse, ListedEntry, SourceTrouble, UserList, source_rows};

/// Entries of one response that are checked for a shared phone. An export needs no such note.
const CHECKED_MAX: usize = 1_000;

/// Alerts about the sources that all nodes share.
pub(crate) fn source_alerts(users: &UserList) -> Vec<Alert> {
    let Head { count, trouble: failure, gaps, .. } = users.head(Source::ActiveDirectory).unwrap_or_default();
    let view = |state: &str, failure: SourceTrouble| {
        Alert::new(AlertKind::ActiveDirectory, format!("{state}: {}", failure.problem), failure.remedy)
    };
    match failure {
        Some(failure) => {
            vec![view(&format!("Active Directory cannot be read, its last {count} users stay in use"), failure)]
        }
        None => gaps.into_iter().map(|gap| view("Active Directory", gap)).collect(),
    }
}

fn view(entry: ListedEntry, in_use: &InUse) -> ListedUserView {
    let ListedEntry { source, user, revision } = entry;
    let at = in_use.conflicts.binary_search_by(|one| (one.source, &one.id).cmp(&(source, &user.id)));
    let conflict = at.ok().map(|at| &in_use.conflicts[at]);
    ListedUserView {
        id: user.id,
        version: revision,
        source,
        user: user.appearance.sip,
        name: user.person.name,
        department: user.person.department,
        title: user.person.title,
        mail: user.person.mail,
        mobile: user.person.mobile,
        line: user.appearance.line,
        device: user.appearance.device,
        partition: user.appearance.partition,
        system: user.appearance.system,
        is_licensed: user.appearance.licensed,
        problem: conflict.map(|conflict| conflict.problem()),
        remedy: conflict.map(|conflict| conflict.remedy()),
    }
}

/// Names another person who has the phone of this entry. It may build the phone book, so it can block.
pub fn shared_phone(list: &UserList, mut entry: Appearance) -> Option<String> {
    entry.system = list.config.system_named(entry.system.as_deref());
    let in_use = list.in_use();
    let mut others = in_use.user_index.entries_of_device(&entry.device, entry.system.as_deref()).map(Appearance::from);
    let other = others.find(|other| {
        other.licensed && other.phone_hash() == entry.phone_hash() && user_hash(&other.sip) != user_hash(&entry.sip)
    })?;
    let name = list.phone_book().name_of(&other.sip).unwrap_or_default().to_owned();
    Some(
        ListedUser { id: String::new(), appearance: other, person: Person { name, ..Person::default() } }
            .shares_phone(),
    )
}

/// Like [`view`], and a shared phone counts as a problem if there is no other.
fn checked_view(entry: ListedEntry, list: &UserList) -> ListedUserView {
    let phone = entry.user.appearance.clone();
    let mut view = view(entry, &list.in_use());
    if view.problem.is_none()
        && let Some(warning) = shared_phone(list, phone)
    {
        view.problem = Some(warning);
        view.remedy = Some("if they do not share it, correct or remove one of them".to_owned());
    }
    view
}

/// `failure`: the source's problem and its remedy.
fn source_view(
    source: Source,
    head: Option<Head>,
    failure: Option<(String, String)>,
    in_use: &InUse,
) -> UserSourceView {
    let (problem, remedy) = failure.unzip();
    let Head { read_at_ms, left_out, .. } = head.unwrap_or_default();
    let read_at_ms = (read_at_ms > 0).then_some(read_at_ms);
    let users = in_use.counts.get(&source).copied().unwrap_or_default();
    UserSourceView { source, users, read_at_ms, problem, remedy, left_out }
}

impl UserList {
    /// The first page of the [entries](Self::entries) that pass a test, and the number of all. Decodes only that page.
    fn first_entries(
        &self,
        is_found: impl Fn(&RowSummary) -> bool,
        order: Option<SortOrder<UserColumn>>,
        max: usize,
    ) -> (Vec<ListedEntry>, usize) {
        let mask = self.in_use().basis.mask.clone();
        let kept = Vec::from_iter(mask.kept_rows().map(|row| RowSummary::new(None, &row)));
        let mut index = self.index();
        let rows = index.catalogue().rows().iter().filter(|row| !mask.hides(row.source, row.address())).chain(&kept);
        let places = rows.filter(|row| is_found(row)).map(|row| {
            (order.map(|order| order.place(row.key_in(order.column))), row.address(), row.source, &*row.id, row.user)
        });
        let (page, total) = first_page(places, max);
        let users = page.iter().map(|(.., user)| *user).collect();
        let page = Vec::from_iter(page.into_iter().map(|(_, _, source, id, _)| (source, id.to_owned())));
        drop(index);

        let rows = source_rows::masked_of(self, &users).into_iter();
        let mut entries = BTreeMap::from_iter(rows.map(|row| ((row.source, row.user.id.clone()), row.into())));
        (page.iter().filter_map(|id| entries.remove(id)).collect(), total)
    }
}

impl Users {
    /// The running feature, for a request that changes the list.
    pub fn for_change(backend: &dyn Backend) -> Result<Arc<Self>, ApiError> {
        backend.feature_or(Refusal::WitnessHasNoUserList)
    }

    /// The entries whose address, name, device or line contains `like`: at most `max`, and the total number. They are in
    /// the wanted order, and then in that of addresses. Call it on a thread that serves no other request.
    pub fn listed_users(
        &self,
        like: &str,
        source: Option<Source>,
        order: Option<SortOrder<UserColumn>>,
        max: usize,
    ) -> (Vec<ListedUserView>, usize) {
        let (names, like) = (Search::new(like), like.to_lowercase());
        let is_found =
            |row: &RowSummary| source.is_none_or(|source| source == row.source) && row.is_like(&like, &names);
        let (found, total) = self.list.first_entries(is_found, order, max);
        let in_use = self.list.in_use();
        let mut found = found.into_iter();
        let mut views = Vec::from_iter(found.by_ref().take(CHECKED_MAX).map(|entry| checked_view(entry, &self.list)));
        views.extend(found.map(|entry| view(entry, &in_use)));
        (views, total)
    }

    pub fn listed_user(&self, id: &str) -> Option<ListedUserView> {
        let found = match self.list.records().load::<ManualUser>(&manual_key(id)) {
            Ok(Some(Loaded { value: ManualUser { user, revision, .. }, .. })) => {
                ListedEntry { source: Source::Manual, user, revision }
            }
            _ => self.list.first_entries(|row| *row.id == *id || is_masked_id(id, &row.id), None, 1).0.pop()?,
        };
        Some(checked_view(found, &self.list))
    }

    pub fn sources(&self) -> Vec<UserSourceView> {
        let in_use = self.list.in_use();
        // Another thread may just have merged it.
        self.use_list();

        let of_file = users_file_alert(&self.file).map(|failure| (failure.message, failure.remedy));
        let mut sources = vec![
            source_view(Source::Manual, None, None, &in_use),
            source_view(Source::File, self.list.head(Source::File), of_file, &in_use),
        ];
        if let Some(head) = self.list.head(Source::ActiveDirectory) {
            let failure =
                head.trouble.as_ref().or(head.gaps.first()).cloned().map(|failure| (failure.problem, failure.remedy));
            sources.push(source_view(Source::ActiveDirectory, Some(head), failure, &in_use));
        }
        sources
    }

    /// The number of users of each source, for the metrics.
    pub(crate) fn users_by_source(&self) -> Vec<(&'static str, u64)> {
        let in_use = self.list.in_use();
        let count = |source| in_use.counts.get(&source).copied().unwrap_or_default() as u64;
        [(Source::Manual, "entered"), (Source::File, "file"), (Source::ActiveDirectory, "active_directory")]
            .map(|(source, name)| (name, count(source)))
            .to_vec()
    }

    pub async fn save_user(&self, user: ListedUser, expected: u64) -> Result<Done, ApiError> {
        let (list, entry) = (self.list.clone(), user.appearance.clone());
        let mut parts = vec![format!("{} is in the list", entry.sip)];
        parts.extend(run_blocking(move || shared_phone(&list, entry)).await);
        self.list.save(user, expected).await.map_err(api_error)?;
        Ok(self.changed(parts.join("; ")).await)
    }

    pub async fn remove_user(&self, id: String, expected: u64) -> Result<Done, ApiError> {
        self.list.remove(&id, expected).await.map_err(api_error)?;
        Ok(self.changed(format!("{id} is removed from the entered users")).await)
    }

    /// The administrator's next request, and the user's, find the change on this node.
    async fn changed(&self, done: String) -> Done {
        self.list.rebuild().await;
        self.use_list();
        Done::new(done)
    }
}

/// Tells a failure of the store from a refusal.
pub fn api_error(error: UserRefused) -> ApiError {
    match error {
        UserRefused::Store(_) | UserRefused::Unreadable(_) => ApiError::failed(error),
        _ => ApiError::refused(error),
    }
}

/// Each text names the remedy.
#[derive(Debug, thiserror::Error)]
pub enum UserRefused {
    /// Nothing changed.
    #[error("nothing was changed: {}", listed(.0))]
    Faulty(Vec<FaultyUser>),
    #[error("the id of an entry has 1 to {} bytes and no control characters", super::manual_users::ID_BYTES_MAX)]
    Id,
    /// The change was made from an older state of the entry.
    #[error("another administrator has changed this user at {node} meanwhile: {}. Reload the entry and change it again", listed(.differences))]
    Changed { node: String, differences: Vec<Difference> },
    /// The removal was made from an older state of the entry.
    #[error(
        "another administrator has changed this user at {node} meanwhile, who has now {line} at the phone {device}. Reload the entry and remove it again if that is still right"
    )]
    ChangedBefore { node: String, line: String, device: String },
    #[error("another administrator has removed this user meanwhile. Add the user again if that was wrong")]
    Removed,
    #[error("this user was entered already at {node}, with {line} at the phone {device}. Change that entry")]
    Exists { node: String, line: String, device: String },
    #[error("the list holds {USERS_MAX} entered users. Remove some, or divide them between several pairs")]
    TooMany,
    #[error(transparent)]
    Unreadable(#[from] Unreadable),
    #[error("{}: {}", outcome(.0), .0)]
    Store(#[from] CommitRefused),
}

/// An entry of an import that cannot be used. `row`: from 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultyUser {
    pub row: usize,
    pub sip: String,
    pub fault: Fault,
}

/// A field that differs between the stored entry and the one that was sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    pub field: &'static str,
    pub stored: String,
    pub sent: String,
}

/// Entries that an error text names. The rest is counted.
const NAMED_MAX: usize = 5;

fn outcome(reason: &CommitRefused) -> &'static str {
    if reason.is_definite() { "nothing was changed" } else { "it is not known whether this was done; look at the list" }
}

fn listed(all: &[impl fmt::Display]) -> String {
    let named: Vec<String> = all.iter().take(NAMED_MAX).map(ToString::to_string).collect();
    let more = all.len().saturating_sub(NAMED_MAX);
    let more = if more > 0 { format!("; and {more} more") } else { String::new() };
    format!("{}{more}", named.join("; "))
}

impl fmt::Display for FaultyUser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "entry {} ({:?}): its {} {}", self.row, self.sip, self.fault.field().unwrap_or("text"), self.fault)
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "its {} is {:?}, you sent {:?}", self.field, self.stored, self.sent)
    }
}

impl Difference {
    pub(crate) fn between(stored: &ListedUser, sent: &ListedUser) -> Vec<Self> {
        let yes_or_no = |is_so: bool| if is_so { "yes" } else { "no" }.to_owned();
        let fields = |user: &ListedUser| {
            let appearance = user.appearance.clone();
            let person = user.person.clone();
            [
                ("address", appearance.sip),
                ("line", appearance.line),
                ("phone", appearance.device),
                ("partition", appearance.partition.unwrap_or_default()),
                ("phone system", appearance.system.unwrap_or_default()),
                ("licence", yes_or_no(appearance.licensed)),
                ("name", person.name),
                ("department", person.department),
                ("title", person.title),
                ("mail address", person.mail),
                ("mobile", person.mobile),
            ]
        };
        let both = fields(stored).into_iter().zip(fields(sent));
        both.filter(|((_, stored), (_, sent))| stored != sent)
            .map(|((field, stored), (_, sent))| Self { field, stored, sent })
            .collect()
    }
}

impl From<EditError<UserRefused>> for UserRefused {
    fn from(error: EditError<Self>) -> Self {
        match error {
            EditError::Rejected(reason) => reason,
            EditError::Unreadable(reason) => reason.into(),
            EditError::Store(reason) => reason.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_config::Config;
    use lyncpin_node::store::{MemoryStore, Records};

    use super::*;
    use crate::files::FileUsers;
    use crate::user_list::FileRead;

    #[tokio::test]
    async fn the_list_is_sorted_by_any_column_and_then_by_address() {
        let records = Records::join(Arc::new(MemoryStore::new()), "node1").await.unwrap();
        let (config, file) = (Config::default(), FileUsers::default());
        let list = UserList::open(records, &config, "node1".into(), false, file, FileRead::WhileRunning).await;
        let user = |sip: &str, name: &str, device: &str| {
            let appearance = Appearance::new(format!("sip:{sip}@contoso.com"), "tel:5101", device);
            ListedUser { id: sip.to_owned(), appearance, person: Person { name: name.to_owned(), ..Person::default() } }
        };
        list.save(user("bob", "Pauli, Bob", "5101"), 0).await.unwrap();
        let accounts = vec![user("zoe", "Österberg, Zoe", "5103"), user("anna", "", "5103")];
        list.replace(Source::ActiveDirectory, accounts, Vec::new()).await.unwrap();

        let sorted = |column: Option<(UserColumn, bool)>| {
            let order = column.map(|(column, is_descending)| SortOrder { column, is_descending });
            Vec::from_iter(list.first_entries(|_| true, order, 3).0.into_iter().map(|entry| entry.user.id))
        };
        assert_eq!(sorted(None), ["anna", "bob", "zoe"]);
        assert_eq!(sorted(Some((UserColumn::User, false))), ["anna", "zoe", "bob"]);
        assert_eq!(sorted(Some((UserColumn::Device, true))), ["anna", "zoe", "bob"]);
        assert_eq!(sorted(Some((UserColumn::Source, true))), ["bob", "anna", "zoe"]);
    }
}
