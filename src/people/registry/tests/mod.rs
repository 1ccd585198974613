//! The real readers, list and register over a store in memory.

mod cases;
mod company;
mod held;
mod history;
mod leavers;
mod misread;
mod model;
mod scopes;
mod stories;
mod successors;
mod unreadable;

use lyncpin_config::Config;
use lyncpin_core::call_records::call_journal::PhoneCall;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_http::Role;
use lyncpin_node::store::{FencedStore, MemoryStore, Records};

use super::*;
use crate::accounts::account_book::Account;
use crate::files::{self, FileUsers, ImportRules};
use crate::identity::{Answers, RegistryAccess};
use crate::user_list::FileRead;
use crate::user_list::import::{Plan, Terms};

fn answers(word: &str, ids: &str) -> Answers {
    serde_json::from_value(serde_json::json!({ word: ids })).unwrap()
}

impl People {
    async fn in_memory() -> Self {
        Self::with_store(Arc::new(MemoryStore::new()), &Config::default()).await
    }

    pub(crate) async fn with_store(store: Arc<dyn FencedStore>, config: &Config) -> Self {
        let records = Records::join(store, "node1").await.unwrap();
        let clock = Clock::start();
        let list = UserList::open(
            records.clone(),
            config,
            "node1".into(),
            false,
            FileUsers::default(),
            FileRead::WhileRunning,
        );
        let list = list.await;
        Self {
            rights: Rights::default(),
            migration: Migration::new(&records, false),
            names: Arc::new(Names::new(list.clone())),
            list,
            file: Arc::new(UsersFileWatch::open(&Config::default(), &Default::default()).unwrap().0),
            accounts: Arc::new(SiteAccounts::new(records.clone())),
            calls: CallFeed::new(records.clone(), clock, config),
            tracker: Arc::new(Tracker::new(records.clone())),
            registry: PersonRegistry(records),
            clock,
            serves_alone: false,
            accepts_passwords: true,
            page_url: Some("https://phone.x.test".into()),
            registration: None,
            notices: AtomicU64::default(),
            whole_reviews: AtomicU64::default(),
            reviewed: tokio::sync::Mutex::default(),
            last_review: parking_lot::Mutex::default(),
            answering: tokio::sync::Mutex::default(),
            newest: NewestList { list: Weak::new(), awaited_until: Instant::now() }.into(),
        }
    }

    /// Forgets all that a node has only in memory, except its user list.
    pub fn restart(&mut self, registration: Option<&str>) {
        self.migration = Migration::new(&self.registry.0, false);
        self.registration = registration.map(str::to_owned);
        self.tracker = Arc::new(Tracker::new(self.registry.0.clone()));
        self.reviewed = tokio::sync::Mutex::default();
        self.last_review = parking_lot::Mutex::default();
    }

    /// Answers questions as the route does.
    pub(crate) async fn give_answers(&self, word: &str, ids: &str) {
        self.answer(&answers(word, ids)).await.unwrap();
    }

    /// The plan for a table without faults.
    fn preview(&self, table: &str, replace: bool, answers: &Answers) -> Plan {
        let plan = self.plan(table, replace, answers);
        assert_eq!(plan.view.faults, 0, "{:?}", plan.view.problems);
        plan
    }

    fn plan(&self, table: &str, replace: bool, answers: &Answers) -> Plan {
        let rules = ImportRules {
            bytes_max: usize::MAX,
            users_max: 1_000,
            encoding: None,
            columns: &Default::default(),
            plan: &Default::default(),
        };
        let terms = Terms { replace, accept_loss: true, ..Terms::default() };
        let plan = Plan::new(self.present_list(), ("users.csv", table.into()), &rules, answers, terms).unwrap();
        if !replace {
            let (rows, diagnostics, columns) = files::import_rows("users.csv", table.into(), &rules);
            let mut whole = Plan::of_rows(&self.present_list(), (rows, diagnostics), &rules, answers, terms).unwrap();
            whole.view.columns = columns;
            let [narrow, whole] = [&plan, &whole]
                .map(|one| format!("{:?}", (&one.view, &one.users, &one.identities, &one.conflicts, one.manual_after)));
            assert_eq!(narrow, whole, "the comparison with the whole list has another result");
        }
        plan
    }

    async fn import_table(&self, table: &str, replace: bool, answers: &Answers) {
        self.update().await.unwrap();
        self.import(self.preview(table, replace, answers)).await.unwrap();
    }

    /// An empty table stands for no file.
    pub(crate) async fn read_file(&self, table: &str) {
        self.take_file(table).await;
        self.review().await.unwrap();
    }

    /// Reads the users file without a review.
    pub(crate) async fn take_file(&self, table: &str) {
        let file = tempfile::NamedTempFile::with_suffix(".csv").unwrap();
        std::fs::write(&file, table).unwrap();
        let mut config = Config::default();
        config.users.file = (!table.is_empty()).then(|| file.path().to_owned());
        let previous = || {
            let rows = Vec::from_iter(crate::user_list::source_rows::read_from(&self.list, Source::File));
            let people = rows.iter().map(|row| (&row.user.person, row.employee_id.as_deref()));
            FileUsers {
                user_index: files::UserIndex::new(rows.iter().map(|row| row.user.appearance.clone())).unwrap().into(),
                people: lyncpin_core::people::user_list::People::with_employee_ids(people).into(),
            }
        };
        let users = files::load_after(&config, &Default::default(), &previous, Default::default()).unwrap().users;
        self.list.take_file(users, FileRead::WhileRunning).await;
    }

    /// The column `title` has the id of each account.
    async fn read_domain(&self, table: &str) {
        let rows = files::import("users.csv", table.as_bytes(), 100).users.into_iter();
        let accounts = rows.map(|(appearance, person)| ListedUser { id: person.title.clone(), appearance, person });
        self.list.replace(Source::ActiveDirectory, accounts.collect(), Vec::new()).await.unwrap();
        self.list.rebuild().await;
        self.review().await.unwrap();
    }

    /// Replaces all rows of a source.
    pub async fn publish(&self, source: Source, table: &str) {
        match source {
            Source::Manual => self.import_table(table, true, &Answers::default()).await,
            Source::File => self.read_file(table).await,
            Source::ActiveDirectory => self.read_domain(table).await,
        }
    }

    pub fn users_at(&self, phone: &str) -> Vec<Address> {
        let in_use = self.list.in_use();
        in_use.user_index.iter().filter(|entry| entry.device == phone).map(|entry| Address::of(entry.sip)).collect()
    }

    /// The only user of a phone.
    pub(crate) fn user_at(&self, phone: &str) -> Address {
        let mut users = self.users_at(phone);
        assert_eq!(users.len(), 1, "{phone}: {users:?}");
        users.remove(0)
    }

    /// Stands in for the writer of calls.
    fn miss_call(&mut self, phone: &str) -> PhoneCall {
        let started_ms = self.clock.now().0 + 1_000;
        self.clock = self.clock.ahead(2_000);
        let users = self.users_at(phone);
        PhoneCall {
            id: format!("{phone}-{started_ms}"),
            users: users.iter().map(Address::sip).collect(),
            people: users.iter().filter_map(|user| self.registry.address_record(user).present_person()).collect(),
            started_ms,
            ..PhoneCall::default()
        }
    }

    /// Returns whether the phone page of an account shows a call.
    pub(crate) fn page_of(&self, name: &str) -> impl Fn(&PhoneCall) -> bool + use<> {
        let is_open = !self.phones_of(name).is_empty();
        let record = self.address_of_account(name).map(|address| self.registry.address_record(&address));
        move |call: &PhoneCall| {
            let Some(super::machine::AddressRecord { address, person, .. }) = &record else { return false };
            let mut stays = person.stays_with_calls(address);
            is_open && stays.any(|stay| call.users.contains(&stay.address.sip()) && person.has_made(call, &stay))
        }
    }

    pub(crate) async fn add_account(&self, name: &str, phone: &str) {
        let account = Account {
            name: name.into(),
            role: Role::User,
            password: "x".into(),
            user: Some(self.user_at(phone).sip()),
        };
        self.accounts.change(move |book| book.add(account.clone())).await.unwrap();
        self.review().await.unwrap();
    }

    pub(crate) fn address_of_account(&self, name: &str) -> Option<Address> {
        self.accounts.load().unwrap().account(name)?.user.as_deref().map(Address::of)
    }

    /// The phones that an account opens, sorted.
    pub(crate) fn phones_of(&self, name: &str) -> Vec<String> {
        let address = self.address_of_account(name).filter(|one| !self.registry.address_record(one).person.is_closed());
        let in_use = self.list.in_use();
        let entries = address.iter().flat_map(|address| in_use.user_index.appearances_of(address.as_str()));
        let mut phones: Vec<String> = entries.map(|entry| entry.device.to_owned()).collect();
        phones.sort();
        phones
    }

    pub(crate) async fn asked(&self) -> usize {
        self.open_conflicts().await.unwrap().len()
    }
}
