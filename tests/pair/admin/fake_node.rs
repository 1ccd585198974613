//! A node in the test process, whose status the test sets.

use std::any::{Any, TypeId};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use argon2::{Algorithm, Argon2, Params, PasswordHasher, Version};
use futures_util::future::BoxFuture;
use lyncpin::gateway::api::API;
use lyncpin::gateway::routes::history_view::{HistoryFiguresView, HistoryView, NodePointsView};
use lyncpin::gateway::routes::status::SessionColumn;
use lyncpin_admin::Refusal;
use lyncpin_admin::auth::read_tokens::ReadTokens;
use lyncpin_admin::{
    AdminServer, Author, Backend, ClusterView, Done, LinkView, NodeCommand, NodeView, NotDone, NotReady, RefusalView,
    Role, SessionView,
};
use lyncpin_node::history::{Point, Query, Span};
use lyncpin_node::store::{FencedStore, MemoryStore, Records};
use lyncpin_proto::config::{Admin, Users};
use lyncpin_proto::machine::phone_book::{Contact, PhoneBook};
use lyncpin_proto::machine::sort_order::Order;
use lyncpin_proto::machine::user_list::{ListedUser, Person, Source};
use lyncpin_site::accounts::account_book::Account;
use lyncpin_site::accounts::records::SiteAccounts;
use lyncpin_site::phone_check::view::LinkTestView;
use lyncpin_users::phone_book_view::{
    Availability, DirectoryColumn, DirectoryEntryView, PhoneState, ShownPresenceView,
};
use lyncpin_users::view::{ListedUserView, UserColumn, UserSourceView};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::phone_backend::OnePhone;
use crate::support::http::admin_settings;

pub const PASSWORD: &str = "correct horse battery";

/// Every text in its views can be set.
pub struct FakeBackend(Mutex<Value>, pub SiteAccounts, OnePhone, Arc<ReadTokens>);

impl FakeBackend {
    fn part<T: DeserializeOwned>(&self, name: &str) -> T {
        serde_json::from_value(self.0.lock().unwrap()[name].clone()).unwrap_or_else(|why| panic!("{name}: {why}"))
    }

    pub fn change(&self, change: impl FnOnce(&mut Value)) {
        change(&mut self.0.lock().unwrap());
    }

    /// Changes the list of users as an administrator does.
    fn change_users(&self, command: AdminCommand) -> Result<Done, NotDone> {
        let mut users: Vec<ListedUserView> = self.part("users");
        let fits = |users: &[ListedUserView], id: &str, expected: u64| {
            let version = users.iter().find(|user| user.id == id).map_or(0, |user| user.version);
            let why = "another administrator has changed this user; look at the entry and decide again".to_owned();
            if version == expected { Ok(()) } else { Err(NotDone::Refused(why)) }
        };
        let done = match command {
            AdminCommand::SaveUser { user, expected } => {
                fits(&users, &user.id, expected)?;
                users.retain(|other| other.id != user.id);
                users.push(entry(*user, expected + 1));
                "the user was saved"
            }
            AdminCommand::RemoveUser { id, expected } => {
                fits(&users, &id, expected)?;
                users.retain(|user| user.id != id);
                "the user was removed"
            }
            AdminCommand::ImportUsers { users: imported, replaces } => {
                let has = |user: &ListedUserView| imported.iter().any(|other| other.appearance.sip == user.user);
                users.retain(|user| user.source != Source::Entered || !(replaces || has(user)));
                users.extend(imported.into_iter().map(|user| entry(user, 1)));
                "the users were entered"
            }
            command => return Err(NotDone::Refused(format!("{}: not now", command.name()))),
        };
        self.change(|views| views["users"] = json!(users));
        Ok(Done::new(done))
    }
}

fn entry(ListedUser { id, appearance, person }: ListedUser, version: u64) -> ListedUserView {
    ListedUserView {
        id: if id.is_empty() { format!("{} {}", appearance.sip, appearance.line) } else { id },
        version,
        source: Source::Entered,
        user: appearance.sip,
        name: person.name,
        department: person.department,
        title: person.title,
        mail: person.mail,
        mobile: person.mobile,
        line: appearance.line,
        device: appearance.device,
        partition: appearance.partition,
        system: appearance.system,
        is_licensed: appearance.licensed,
        problem: None,
        remedy: None,
    }
}

impl Backend for FakeBackend {
    fn node(&self) -> NodeView {
        self.part::<ClusterView>("cluster").nodes.remove(0).says.expect("its own words")
    }
    fn not_ready(&self) -> BoxFuture<'_, Vec<NotReady>> {
        Box::pin(async { Vec::new() })
    }
    fn cluster(&self) -> BoxFuture<'_, Option<ClusterView>> {
        Box::pin(async { Some(self.part("cluster")) })
    }
    /// Any order is that of devices. The same for users.
    fn sessions(&self, like: &str, order: Option<Order<SessionColumn>>, max: usize) -> (Vec<SessionView>, usize) {
        let mut found: Vec<SessionView> = self.part("sessions");
        found.retain(|session| session.user.contains(like) || session.device.contains(like));
        found.sort_by_key(|session| order.map(|order| order.place(Some(session.device.clone()))));
        let total = found.len();
        found.truncate(max);
        (found, total)
    }
    fn users(
        &self,
        like: &str,
        source: Option<Source>,
        order: Option<Order<UserColumn>>,
        max: usize,
    ) -> (Vec<ListedUserView>, usize) {
        let mut found: Vec<ListedUserView> = self.part("users");
        found.retain(|user| {
            let text = [&*user.user, &user.name, &user.line, &user.device].join("\n").to_lowercase();
            text.contains(&like.to_lowercase()) && source.is_none_or(|source| user.source == source)
        });
        found.sort_by_key(|user| (order.map(|order| order.place(Some(user.device.clone()))), user.user.clone()));
        let total = found.len();
        found.truncate(max);
        (found, total)
    }
    /// The people of the list. Their phones take each state in turn.
    fn directory(
        &self,
        search: &str,
        order: Option<Order<DirectoryColumn>>,
        limit: usize,
    ) -> (Vec<DirectoryEntryView>, usize) {
        let contact = |user: ListedUserView| Contact {
            person: Person {
                name: user.name,
                department: user.department,
                title: user.title,
                mail: user.mail,
                mobile: user.mobile,
            },
            sip: user.user,
            numbers: vec![user.line],
            phones: vec![user.device],
        };
        let users: Vec<ListedUserView> = self.part("users");
        let book = PhoneBook::new(users.into_iter().map(contact));
        let (found, total) = match order {
            Some(order) => book.find_in_order(search, limit, |contact| order.place(contact.numbers.first().cloned())),
            None => book.find(search, limit),
        };
        let states = [PhoneState::InCall, PhoneState::Ringing, PhoneState::Idle, PhoneState::DoNotDisturb];
        let entry = |(Contact { person, sip: user, numbers, .. }, state)| {
            let Person { name, department, title, mail, .. } = person;
            // Lync shows nothing of a person whose phone rings.
            let text = "At Lunch".to_owned();
            let shown = ShownPresenceView { availability: Availability::Away, text };
            let presence = (state != PhoneState::Ringing).then_some(shown);
            DirectoryEntryView { name, department, title, mail, user, numbers, state, presence }
        };
        (found.into_iter().zip(states.into_iter().cycle()).map(entry).collect(), total)
    }
    fn user_sources(&self) -> Vec<UserSourceView> {
        self.part("sources")
    }
    fn users_config(&self) -> Users {
        Users { users_max: 1_000, file_bytes_max: 64 * 1024, ..Users::default() }
    }
    fn links(&self) -> BoxFuture<'_, Vec<LinkView>> {
        Box::pin(async { self.part("links") })
    }
    fn refusals(&self) -> Vec<RefusalView> {
        self.part("refusals")
    }
    fn accounts(&self) -> Result<&dyn AccountStore, NotDone> {
        Ok(&self.1)
    }
    fn phone(&self) -> Result<&dyn PhoneBackend, NotDone> {
        Ok(&self.2)
    }
    fn find_feature(&self, kind: TypeId) -> Result<Arc<dyn Any + Send + Sync>, NotDone> {
        if kind != TypeId::of::<ReadTokens>() {
            return Err(Refusal::ServesNoUsers.into());
        }
        Ok(self.3.clone())
    }
    fn history(&self, _: Query) -> BoxFuture<'_, HistoryView> {
        Box::pin(async { self.part("history") })
    }
    fn history_figures(&self, span: Span) -> BoxFuture<'_, HistoryFiguresView> {
        Box::pin(async move { figures(span) })
    }
    fn test_link(&self, link: String, phone: Option<String>) -> BoxFuture<'_, Result<LinkTestView, NotDone>> {
        let mut found: LinkTestView = self.part("test");
        found.link = link;
        found.phones.truncate(usize::from(phone.is_some()));
        found.phones.iter_mut().for_each(|tested| tested.phone = phone.clone().unwrap_or_default());
        Box::pin(async { Ok(found) })
    }
    fn execute_at(&self, node: String, command: NodeCommand, by: Author) -> BoxFuture<'_, Result<Done, NotDone>> {
        Box::pin(async move { Ok(Done::new(format!("{node}: {command:?} for {}", by.name))) })
    }
    fn counters(&self) -> Vec<(&'static str, &'static str, u64)> {
        Vec::new()
    }
    fn backup(&self) -> BoxFuture<'_, Result<Vec<u8>, NotDone>> {
        Box::pin(async { Ok(Vec::new()) })
    }
    fn execute(&self, command: AdminCommand) -> BoxFuture<'_, Result<Done, NotDone>> {
        Box::pin(async move { self.change_users(command) })
    }
}

/// The same points at each request.
fn figures(span: Span) -> HistoryFiguresView {
    let begin_ms = 1_700_006_400_000;
    let points = |node: u64| {
        let point = |at: u64| Point {
            at_ms: begin_ms + at * span.step_s() * 1_000,
            sessions: if (at < 70) == (node == 1) { 180 + at % 40 } else { 0 },
            calls: (at * 7 + node) % 23,
            refusals: u64::from(at % 17 == node),
            takeovers: u64::from(at == 70 && node == 2),
            switchovers: u64::from(at == 20 && node == 1),
        };
        NodePointsView { node: format!("node{node}"), points: (0..144).map(point).collect() }
    };
    HistoryFiguresView { span, step_s: span.step_s(), nodes: vec![points(1), points(2)], missing: Vec::new() }
}

/// A healthy pair.
pub fn well() -> Value {
    let voters = json!({
        "1": { "name": "node1", "address": "10.0.0.1:7400", "role": "data" },
        "2": { "name": "node2", "address": "10.0.0.2:7400", "role": "data" },
        "3": { "name": "node3", "address": "10.0.0.3:7400", "role": "witness" },
    });
    let voter = |id: u64, role: &str| {
        json!({
            "id": id, "name": format!("node{id}"), "role": role, "leader": 1, "term": 3, "may_act": true, "incarnation": id,
            "applied": 90, "last": 90, "records": 2, "log_bytes": 1000, "disk_bytes": 2000, "voters": voters, "voting": [1, 2, 3],
            "feature_level": 1,
        })
    };
    let service = json!({
        "is_ready": true, "not_ready": [], "is_draining": false, "is_starting": false, "sessions": 1, "calls": 1, "flows": 1, "links_up": 2,
        "links": 2, "links_down": [], "backup": { "folder": "/backups", "files": 7, "newest_at_ms": 1 },
        "last_takeover": {
            "at_ms": 1, "is_planned": false, "from": "node2", "to": "node1", "moved": 1, "stayed": 1,
            "gap_ms": 41,
        },
    });
    let node = |id: u64, role: &str, service: Value| {
        json!({
            "id": id, "name": format!("node{id}"), "role": role, "address": format!("10.0.0.{id}:7400"), "lag": 0,
            "says": {
                "name": format!("node{id}"), "version": "0.9.0", "commit": "3028f06", "feature_level_max": 1, "uptime_s": 7200,
                "voter": voter(id, role), "service": service,
            },
        })
    };
    let link = |name: &str| {
        json!({
            "name": name, "address": "csta://10.0.0.9:1234", "state": "up", "generation": 1,
            "last_error": null, "next_try_in_ms": null, "sessions": 1, "monitors": 1, "recovering": 0, "outstanding": 0,
            "heartbeat_rtt_ms": 2,
        })
    };
    let call = |state: &str| json!({ "state": state, "with": ["xxx02"], "since_ms": 1_700_000_000_000_u64 });
    let session = |user: &str, calls: Value| {
        json!({
            "id": user, "user": format!("sip:{user}@contoso.com"), "device": "5101",
            "line": "tel:5101", "link": "cm1", "node": "node1",
            "client": "lync2013", "since_ms": 1_700_000_000_000_u64, "is_out_of_service": false, "monitors": 1,
            "calls": calls,
        })
    };
    let user = |id: &str, version: u64, source: &str, name: &str, number: u64| {
        json!({
            "id": id, "version": version, "source": source, "user": format!("sip:{}@contoso.com", name.to_lowercase()),
            "name": format!("{name} Ager"), "department": "Sales", "title": "", "mail": "",
            "line": format!("tel:+1425555{number};ext={number}"), "device": number.to_string(), "partition": null,
            "system": null, "is_licensed": true, "problem": null, "remedy": null,
        })
    };
    let happened = |at: u64, kind: &str, is_problem: bool, by: &str, says: &str| {
        let is_of_user = !matches!(kind, "takeover" | "node" | "link");
        let of_user = |text: &str| if is_of_user { text.to_owned() } else { String::new() };
        json!({
            "at_ms": 1_700_000_000_000_u64 + at * 1_000, "node": "node1", "kind": kind, "is_problem": is_problem,
            "user": of_user("sip:alice@contoso.com"), "by": by,
            "present_user": of_user("sip:alice@contoso.com"),
            "user_name": of_user("Alice Ager"), "device": of_user("5101"),
            "number": if kind == "call" { "xxx02" } else { "" },
            "name": if kind == "call" { "Bob Ager" } else { "" },
            "says": says, "reason": if kind == "refusal" { "line_unknown" } else { "" },
            "remedy": if kind == "refusal" { "give the line to a user here" } else { "" },
        })
    };
    let function = |name: &str, works: &str, is_needed: bool, trouble: Value| json!({ "name": name, "works": works, "is_needed": is_needed, "trouble": trouble });
    let source = |name: &str, problem: Option<&str>| json!({ "source": name, "users": 1, "read_at_ms": 1_700_000_000_000_u64, "remedy": problem, "problem": problem });
    let mut directory = source("active_directory", None);
    directory["left_out"] = json!([{
        "why": "there is no Line URI", "remedy": "enter it", "accounts": 7,
        "named": (1..=7).map(|user| format!("sip:left{user}@contoso.com")).collect::<Vec<_>>(),
    }]);
    let mut dave = user("guid-4", 0, "active_directory", "Dave", 5104);
    (dave["problem"], dave["remedy"]) = (json!("the phone is bob's"), json!("give him another"));
    json!({
        "users": [
            user("guid-1", 0, "active_directory", "Alice", 5101),
            user("5f0c27d1a3b94e66", 3, "entered", "Bob", 5102),
            user("file-3", 0, "file", "Carol", 5103),
            dave,
        ],
        "sources": [
            source("entered", None),
            source("file", Some("users.csv, line 7")),
            directory,
        ],
        "cluster": {
            "name": "contoso", "epoch": 0, "feature_level": 1, "leader": 1,
            "nodes": [node(1, "data", service.clone()), node(2, "data", service), node(3, "witness", Value::Null)],
            "spare_failures": 1, "ready_for_switchover": { "is_so": true, "reasons": [] },
            "ready_for_upgrade": { "is_so": true, "reasons": [] },
        },
        "links": [link("cm1"), link("cm2")],
        "sessions": [
            session("alice", json!([call("connected"), call("hold"), call("odd")])),
            session("bob", json!([call("alerting")])),
            session("carol", json!([])),
        ],
        "history": { "has_more": false, "missing": [], "entries": [
            happened(9, "takeover", true, "", "node1 was lost; node2 took over 34 sessions within 412 ms"),
            happened(8, "change", false, "grace", "changed a user"),
            happened(7, "call", false, "", "called, talked for 3 min 12 s"),
            happened(6, "session", false, "", "signed in with Lync 2013, link cm1"),
            happened(5, "refusal", true, "", "the sign-in was refused"),
            happened(4, "link", true, "", "cm2 is down: the connection was refused"),
            happened(3, "node", false, "", "started, version 0.9.0"),
        ] },
        "test": {
            "link": "", "system": null, "address": "csta://10.0.0.9:1234", "logged_in_ms": 12, "trouble": null,
            "advice": null, "phones": [{ "phone": "", "functions": [
                function("see calls", "yes", true, Value::Null),
                function("make calls", "offered", true, Value::Null),
                function("conference", "no", false, json!({
                    "cause": "the phone system does not offer it", "remedy": "look into the manual",
                })),
            ] }],
        },
        "refusals": [{
            "at_ms": 1_700_000_000_000_u64, "user": "sip:dave@contoso.com",
            "node": "node2", "line": "tel:+xxxxxxxxx99",
            "reason": "line_unknown", "remedy": "give the line to a user here",
            "client": "UCCAPI/16.0",
            "nearest": {
                "user": "sip:dave@contoso.com", "name": "Dave Ager", "line": "tel:+14255555104",
                "device": "5104", "source": "file",
            },
        }],
    })
}

pub struct AdminRig {
    pub backend: Arc<FakeBackend>,
    _server: AdminServer,
    config: Admin,
    _folder: TempDir,
}

impl AdminRig {
    pub async fn open() -> Self {
        Self::with_store(Arc::new(MemoryStore::new())).await
    }

    pub async fn with_store(store: Arc<dyn FencedStore>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut config = admin_settings(folder.path());
        let records = Records::join(store.clone(), "node1").await.unwrap();
        let tokens = Arc::new(ReadTokens::new(store));
        let backend =
            Arc::new(FakeBackend(Mutex::new(well()), SiteAccounts::new(records), OnePhone::default(), tokens));
        let server = AdminServer::start(&API, &config, backend.clone(), None).await.unwrap();
        config.listen = vec![format!("tcp://{}", server.addresses()[0]).parse().unwrap()];
        Self { backend, _server: server, config, _folder: folder }
    }

    /// An account with [`PASSWORD`]. The hash is cheap to compare, so that the tests are fast.
    pub async fn add_account(&self, name: &str, role: Role) {
        let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, Params::new(8, 1, 1, None).unwrap());
        let password = argon2.hash_password(PASSWORD.as_bytes()).unwrap().to_string();
        let account = Account { name: name.to_owned(), role, password, user: None };
        self.backend.1.change(Box::new(move |book| book.add(account.clone()))).await.unwrap();
    }

    pub fn url(&self) -> String {
        format!("http://{}/", self.config.listen[0].to_string().trim_start_matches("tcp://"))
    }

    pub fn address(&self) -> SocketAddr {
        self.url().trim_start_matches("http://").trim_end_matches('/').parse().unwrap()
    }
}
