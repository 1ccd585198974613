//! An administrator's requests to a phone system: its extensions, its queues, and a first call.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Cti, PhoneSystem};
use lyncpin_core::numbers::number::{Numbers, Source};
use lyncpin_core::people::phone_book::NamedPhone;
use lyncpin_cti::asterisk::{AsteriskDriver, ListOf};
use lyncpin_http::feature::peers::{AdminRequest, request_all};
use lyncpin_http::view::schema::one_of;
use lyncpin_http::{ApiError, Done, Trouble};
use lyncpin_node::actor::node::link_status::Results;
use lyncpin_node::actor::node::links::LinkMail;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_phone_page::target;
use lyncpin_protocol::csta::{Failure, Service};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use tokio::time::timeout;
use utoipa::ToSchema;
use utoipa::openapi::ObjectBuilder;

use super::conversation::{self, Conversation, refusal_at};
use super::{LinkTests, PhoneCheck, TestRefusal};

/// Asterisk needs one request for each phone.
const LISTING_TIMEOUT: Duration = Duration::from_secs(45);
/// At a larger site, the list of mailboxes would keep callers waiting: see [`ListOf::Mailboxes`].
const PHONES_WITH_MAIL_MAX: usize = 2_000;
const IMPORT_INSTEAD: &str = "export its extensions as a table, and import that file";

/// By the number of a mailbox: its mail address, or the reason why that is left out.
type Mails = BTreeMap<String, Result<String, &'static str>>;

impl PhoneCheck {
    /// The default one first.
    pub(crate) fn list(&self) -> Vec<PhoneSystemView> {
        let config = self.node.session_config.load();
        let mut systems: BTreeMap<Option<String>, Vec<String>> = BTreeMap::new();
        for link in self.node.links.iter() {
            systems.entry(config.systems.get(&link.name).cloned()).or_default().push(link.name.clone());
        }
        systems.into_iter().map(|(system, links)| PhoneSystemView { system, links }).collect()
    }

    /// The phones that the phone system has now, in the order of their numbers.
    pub(crate) async fn extensions(&self, link: String) -> Result<Vec<ExtensionView>, ApiError> {
        let (link, system) = self.link_tests.link(&link)?;
        let (mut phones, mails) =
            self.link_tests.exclusively(move || list_phones_and_mails(link)).await?.map_err(refused)?;
        phones.sort_by(|one, other| (one.number.len(), &one.number).cmp(&(other.number.len(), &other.number)));
        // The names of people who were just added are not in the phone book yet.
        let users = self.users.clone();
        let book = spawn_blocking(move || users.phone_book()).await;
        let users = self.users.clone();
        let without_address = spawn_blocking(move || users.manual_without_address()).await.unwrap_or_default();
        let in_use = self.users.in_use();
        let book = book.unwrap_or_else(|_| self.users.phone_book_at_hand());
        let view = |NamedPhone { device, name, number }| {
            let user = in_use.user_index.entries_of_device(&device, system.as_deref()).next();
            let used_by = user.map(|user| book.name_of(user.sip).unwrap_or(user.sip).to_owned());
            let (mail, mail_omitted_because) = match mails.get(&number) {
                Some(Ok(mail)) => (mail.clone(), String::new()),
                Some(Err(reason)) => (String::new(), (*reason).to_owned()),
                None => (String::new(), String::new()),
            };
            let can_add_mail = !mail.is_empty() && user.is_some_and(|user| without_address.contains(user.sip));
            ExtensionView { device, number, name, mail, mail_omitted_because, used_by, can_add_mail }
        };
        Ok(phones.into_iter().map(view).collect())
    }

    /// Lets a phone call a number, which is translated as a user's is.
    pub(crate) async fn call(
        &self,
        link: String,
        phone: String,
        number: String,
        source: Source,
    ) -> Result<Done, ApiError> {
        let (link, _) = self.link_tests.link(&link)?;
        let config = self.node.session_config.load_full();
        let number = digits_to_dial(config.numbers(&link.name), &number, source).map_err(ApiError::refused)?;
        let running = self.link_tests.running(&link.name);
        self.link_tests.exclusively(move || place_call(link, running, phone, number)).await?.map_err(refused)?;
        Ok(Done::new("the call was placed. If the calling phone rings first, pick it up"))
    }
}

impl LinkTests {
    /// The queues that the phone system has now, in the order of their numbers.
    pub(crate) async fn queues(&self, link: &str) -> Result<QueueNamesView, ApiError> {
        let (link, _) = self.link(link)?;
        let address = link.address_shown();
        let mut queues = self.exclusively(move || list_queues(link)).await?.map_err(refused)?;
        queues.sort_by(|one, other| (one.len(), one).cmp(&(other.len(), other)));
        Ok(QueueNamesView { address, queues })
    }
}

/// A text with several readings is refused, because a guess could call a stranger.
fn digits_to_dial(numbers: Numbers<'_>, text: &str, source: Source) -> Result<String, TestRefusal> {
    // This call cannot send a PIN. The dial plan refuses such a text, and names the fault of any other.
    let typed = match target::read(Some(numbers), text) {
        Ok(typed) if typed.pin.is_none() => typed,
        _ => target::TypedNumber::plain(text),
    };
    let mut readings = typed.readings(numbers, source).map_err(TestRefusal::BadNumber)?;
    match readings.targets.pop() {
        Some(target) if !readings.needs_choice => Ok(target.digits),
        _ => Err(TestRefusal::Ambiguous),
    }
}

pub(super) fn refused(trouble: Trouble) -> ApiError {
    ApiError::refused(TestRefusal::AtPhoneSystem(trouble))
}

/// The phones, and the mail address of each extension. People can be added without one, so a failure to read those is none.
async fn list_phones_and_mails(link: Cti) -> Result<(Vec<NamedPhone>, Mails), Trouble> {
    let phones = list_phones(link.clone()).await?;
    let mut mailboxes = Vec::new();
    if link.address.system == PhoneSystem::Asterisk && phones.len() <= PHONES_WITH_MAIL_MAX {
        mailboxes = list_rows(&link, ListOf::Mailboxes).await.ok().flatten().unwrap_or_default();
    }
    Ok((phones, personal_mails(&mailboxes)))
}

/// The mail addresses of the mailboxes. One gives access by single sign-on, so it counts only if it can only mean one person.
fn personal_mails(mailboxes: &[(String, String)]) -> Mails {
    let addresses = |text: &str| -> Vec<String> {
        text.split(['|', ',', ';', ' ']).filter(|one| !one.is_empty()).map(str::to_lowercase).collect()
    };
    let mut uses: BTreeMap<String, usize> = BTreeMap::new();
    for (number, text) in mailboxes {
        for key in addresses(text).into_iter().chain([number.clone()]) {
            *uses.entry(key).or_default() += 1;
        }
    }
    let mut mails = BTreeMap::new();
    for (number, text) in mailboxes {
        let mail = match &addresses(text)[..] {
            [] => continue,
            _ if uses[number] > 1 => Err("several mailboxes have this number"),
            [mail] if !mail.contains('@') => Err("the address has no domain"),
            [mail] if uses[mail] > 1 => Err("mailboxes share the address"),
            [mail] => Ok(mail.clone()),
            _ => Err("the mailbox has several addresses"),
        };
        mails.insert(number.clone(), mail);
    }
    mails
}

async fn list_phones(link: Cti) -> Result<Vec<NamedPhone>, Trouble> {
    let mut conversation = if link.address.system == PhoneSystem::Asterisk {
        Conversation::begin_with(&link, |password| Box::new(AsteriskDriver::new(&link, password).listing())).await?
    } else if link.address.system == PhoneSystem::Icws {
        Conversation::begin(&link).await?
    } else {
        let cause = format!("{} cannot list its extensions: only Asterisk and Genesys PureConnect can", link.name);
        return Err(Trouble::new(cause, IMPORT_INSTEAD));
    };
    let phones = conversation.phones(LISTING_TIMEOUT).await;
    conversation.end().await;
    let cause = match phones {
        Some(phones) if !phones.is_empty() => return Ok(phones),
        Some(_) => format!("{} lists no extensions", link.name),
        None => format!("{} has not listed its extensions within {} s", link.name, LISTING_TIMEOUT.as_secs()),
    };
    Err(Trouble::new(
        cause,
        format!("check the rights of the link's user (docs/phone-systems/overview.md), or {IMPORT_INSTEAD}"),
    ))
}

async fn list_queues(link: Cti) -> Result<Vec<String>, Trouble> {
    if link.address.system != PhoneSystem::Asterisk {
        let cause = format!("{} cannot list its queues", link.name);
        return Err(Trouble::new(cause, "only Asterisk's queues are shown on the phone page"));
    }
    let Some(rows) = list_rows(&link, ListOf::Queues).await? else {
        let cause = format!("{} has not listed its queues in time", link.name);
        return Err(Trouble::new(cause, "try again, or enter their names"));
    };
    Ok(rows.into_iter().map(|(name, _)| name).collect())
}

/// Reads a list of Asterisk, on a connection of its own. `None`: it has not arrived in time.
async fn list_rows(link: &Cti, of: ListOf) -> Result<Option<Vec<(String, String)>>, Trouble> {
    let (reply, mut listed) = mpsc::channel(1);
    let conversation = Conversation::begin_with(link, |password| {
        Box::new(AsteriskDriver::new(link, password).listing_rows(of, reply))
    })
    .await?;
    let rows = timeout(Duration::from_millis(link.request_timeout_ms), listed.recv()).await;
    conversation.end().await;
    Ok(rows.ok().flatten())
}

async fn place_call(link: Cti, running: Option<Arc<LinkMail>>, phone: String, called: String) -> Result<(), Trouble> {
    let mut conversation = Conversation::over(&link, running).await?;
    let placing = async {
        // As a client does: some phone systems accept commands only for a monitored phone.
        match conversation.monitor(&phone).await {
            // The other node has the only monitor.
            Err(conversation::ServiceError::Refused(failure))
                if failure == Failure::object_monitor_limit_exceeded() => {}
            Err(error) => return Err(error.trouble(&phone)),
            Ok(_) => {}
        }
        let calling = phone.clone();
        let auto_originate = Some("doNotPrompt".to_owned());
        match conversation.request(Service::MakeCall { calling, called, auto_originate, correlator: None }).await {
            Ok(_) => Ok(()),
            Err(conversation::ServiceError::Failed(error)) => {
                Err(Trouble::new(error.to_string(), "the call may have been placed, so look at the phone first"))
            }
            Err(refusal) => Err(refusal.trouble(&phone)),
        }
    };
    let placed = placing.await;
    conversation.end().await;
    placed
}

// The results of users' services at each link of the pair.

impl PhoneCheck {
    pub fn own_services(&self) -> Vec<ServiceResultsView> {
        let mut views = Vec::new();
        for (link, _) in &self.link_tests.links {
            let all = self.node.links.by_name(&link.name).map(|entry| entry.services.all()).unwrap_or_default();
            for (service, Results { done, refused, unanswered, last_refusal }) in all {
                let (node, service) = (self.node_name.clone(), service.to_owned());
                let last_refusal = last_refusal.map(|failure| refusal_at(link, &failure, "of that name"));
                views.push(ServiceResultsView {
                    link: link.name.clone(),
                    node,
                    service,
                    done,
                    refused,
                    unanswered,
                    last_refusal,
                });
            }
        }
        views
    }

    pub(super) async fn services(&self) -> Vec<ServiceResultsView> {
        let mut views = self.own_services();
        if let Some(pair) = &self.pair {
            let answers = request_all::<Vec<ServiceResultsView>>(pair, &AdminRequest::Services).await;
            views.extend(answers.into_iter().flat_map(|(_, answer)| answer.unwrap_or_default()));
        }
        views.sort_by_cached_key(|view| (view.link.clone(), view.service.clone(), view.node.clone()));
        views
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mailbox_brings_its_address_only_if_that_means_one_person() {
        let mailboxes = [
            ("101", "Anna@x"),
            ("102", "team@x"),
            ("600", "Team@x"),
            ("103", "bert@x|carl@x"),
            ("104", "carl@x"),
            ("105", "dora@x"),
            ("105", ""),
            ("106", "root"),
            ("107", " eve@x "),
        ];
        let mails = personal_mails(&mailboxes.map(|(number, mail)| (number.to_owned(), mail.to_owned())));
        let expected = [
            ("101", Ok("anna@x")),
            ("102", Err("mailboxes share the address")),
            ("600", Err("mailboxes share the address")),
            ("103", Err("the mailbox has several addresses")),
            ("104", Err("mailboxes share the address")),
            ("105", Err("several mailboxes have this number")),
            ("106", Err("the address has no domain")),
            ("107", Ok("eve@x")),
        ];
        let expected = expected.map(|(number, mail)| (number.to_owned(), mail.map(str::to_owned)));
        assert_eq!(mails, BTreeMap::from(expected));
    }
}
