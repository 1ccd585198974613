//! The responses of the simulated pool. It refuses what a real one refuses.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::lync_presence::LyncPresence;
use lyncpin_presence::document::{
    BATCH_TYPE, Batch, CATEGORIES_TYPE, CONTAINERS, FAULT_TYPE, PRESENCE, PUBLISH_TYPE, Publish, RLMI_TYPE,
    ROAMING_SELF, ROAMING_SELF_TYPE, ResourceList, RoamingData, SubscriptionResult, related, roaming_list_types,
};
use lyncpin_protocol::csta::writer::Writer;
use lyncpin_protocol::sip::{Message, reason_of};
use tokio::time::Instant;

use super::model::{Changed, Published, Unpublished};
use super::subscriptions::{Subscription, Topic};
use super::{FrontEnds, Mishaps};

pub(super) const ROAMING_CONTACTS: &str = "vnd-microsoft-roaming-contacts";
const CONTACTS_TYPE: &str = "application/vnd-microsoft-roaming-contacts+xml";
/// More complaints about clients are not kept.
const FAULTS_MAX: usize = 1_000;

/// Messages to send, each with its connection.
pub(super) type Outgoing = Vec<(u64, Message)>;

#[derive(Default)]
pub(super) struct Inside {
    pub domain: String,
    pub front_ends: FrontEnds,
    pub mishaps: Mishaps,
    /// The contact list of each person.
    pub contacts: Vec<String>,
    /// People at home in another pool, in lower case, with that pool's host name.
    pub elsewhere: BTreeMap<String, String>,
    /// Whether clients must send a password, like an application that is not in the topology.
    pub is_strange: bool,
    /// Sends no notifications, like a busy server.
    pub is_mute: bool,
    /// The answers to the next requests.
    pub refusals: Vec<u16>,
    /// Faults of clients that could not be answered with a refusal.
    pub faults: Vec<String>,
    /// Requests answered, by method and status: `SERVICE 409`.
    pub answers: BTreeMap<String, u64>,
    /// By address, in lower case.
    pub people: BTreeMap<String, Person>,
    pub subscriptions: BTreeMap<String, Subscription>,
    tags: u64,
}

#[derive(Default)]
pub(super) struct Person {
    pub published: Published,
    /// By epid.
    pub endpoints: BTreeMap<String, Endpoint>,
}

pub(super) struct Endpoint {
    pub flow: u64,
    pub until: Instant,
}

/// The caller of a request, from its From header.
pub(super) struct Caller {
    pub person: String,
    pub endpoint: String,
    pub flow: u64,
}

impl Inside {
    /// Handles a message that a client has sent to this server.
    pub fn received(&mut self, server: usize, flow: u64, message: &Message) -> Outgoing {
        if flow <= self.mishaps.silent_flows {
            return Vec::new();
        }
        let Some(method) = message.method() else {
            if message.headers.cseq().is_ok_and(|cseq| cseq.method == "BENOTIFY") {
                self.record_fault("a BENOTIFY was answered".to_owned());
            }
            return Vec::new();
        };
        if method == "ACK" {
            return Vec::new();
        }
        let (mut answer, then) = match self.refusals.pop() {
            Some(status) => (self.answer(message, status), Vec::new()),
            None if self.is_strange => (self.challenge(message), Vec::new()),
            None => self.on_request(server, flow, method, message),
        };
        answer.headers.push("Server", "RTC/5.0");
        *self.answers.entry(format!("{method} {}", answer.status().unwrap_or(0))).or_default() += 1;
        std::iter::once((flow, answer)).chain(then).collect()
    }

    fn record_fault(&mut self, fault: String) {
        if self.faults.len() < FAULTS_MAX {
            self.faults.push(fault);
        }
    }

    pub fn answer(&mut self, request: &Message, status: u16) -> Message {
        let mut answer = Message::reply_to(request, status, reason_of(status));
        self.tags += 1;
        answer.headers.tag_to(&format!("pool{}", self.tags));
        answer
    }

    pub fn refuse(&mut self, request: &Message, status: u16, reason: &str) -> (Message, Outgoing) {
        let mut answer = self.answer(request, status);
        answer.headers.push("ms-diagnostics", format!("2000;reason=\"{reason}\";source=\"pool.{}\"", self.domain));
        (answer, Vec::new())
    }

    fn challenge(&mut self, request: &Message) -> Message {
        let mut answer = self.answer(request, 401);
        let challenge = "NTLM realm=\"SIP Communications Service\", targetname=\"pool\", version=4";
        answer.headers.push("WWW-Authenticate", challenge);
        answer
    }

    fn on_request(&mut self, server: usize, flow: u64, method: &str, request: &Message) -> (Message, Outgoing) {
        let Ok(from) = request.headers.from() else { return self.refuse(request, 400, "no From") };
        let caller = Caller {
            person: from.uri.text.to_ascii_lowercase(),
            endpoint: from.param("epid").unwrap_or_default().to_owned(),
            flow,
        };
        if from.tag().is_none() || caller.endpoint.is_empty() {
            return self.refuse(request, 400, "From needs a tag and an epid");
        }
        if !caller.person.ends_with(&format!("@{}", self.domain)) {
            return self.refuse(request, 404, "the user does not exist");
        }
        if let Some(status) = self.mishaps.refusal(method, &caller.person) {
            return (self.answer(request, status), Vec::new());
        }
        match method {
            "REGISTER" => self.register(server, &caller, request),
            "SUBSCRIBE" | "SERVICE" if !self.is_registered(&caller) => {
                self.refuse(request, 488, "the endpoint is not registered")
            }
            "SUBSCRIBE" => self.subscribe(&caller, request),
            "SERVICE" => self.service(&caller, request),
            "OPTIONS" => (self.answer(request, 200), Vec::new()),
            _ => self.refuse(request, 405, "the method is not supported"),
        }
    }

    fn subscribe(&mut self, caller: &Caller, request: &Message) -> (Message, Outgoing) {
        let event = request.headers.get("Event").unwrap_or_default().to_ascii_lowercase();
        let call_id = request.headers.call_id().unwrap_or_default().to_owned();
        let is_within = request.headers.to().is_ok_and(|to| to.tag().is_some());
        if is_within && !self.subscriptions.get(&call_id).is_some_and(|held| held.continues(request)) {
            return self.refuse(request, 481, "no such subscription");
        }
        if is_within && request.headers.get("Expires").is_some_and(|seconds| seconds.trim() == "0") {
            self.subscriptions.remove(&call_id);
            return (self.answer(request, 200), Vec::new());
        }
        let answered = match event.as_str() {
            ROAMING_SELF => self.local_data(caller, request),
            ROAMING_CONTACTS => Ok((Topic::Contacts, CONTACTS_TYPE, self.contact_list())),
            PRESENCE => return self.subscribe_to_people(caller, &call_id, request),
            _ => Err((489, "the event is not supported")),
        };
        let (topic, content_type, body) = match answered {
            Ok(answered) => answered,
            Err((status, reason)) => return self.refuse(request, status, reason),
        };
        let mut answer = self.accept(request);
        answer.headers.push("Content-Type", content_type);
        answer.body = body.into();
        // One subscription of each kind for an endpoint (MS-PRES): a new one replaces the former.
        let same = |held: &Subscription| {
            held.person == caller.person && held.endpoint == caller.endpoint && held.topic == topic
        };
        let is_second = !is_within && self.subscriptions.values().any(|held| same(held) && held.flow == caller.flow);
        if is_second && topic == Topic::RoamingSelf {
            self.record_fault(format!("an endpoint of {} has opened a second subscription to own data", caller.person));
        }
        self.subscriptions.retain(|_, held| !same(held));
        if let Some(subscription) = Subscription::new(request, &answer, caller.flow, topic) {
            self.subscriptions.insert(call_id, subscription);
        }
        (answer, Vec::new())
    }

    /// A 200 with the first notification.
    fn accept(&mut self, request: &Message) -> Message {
        let mut answer = self.answer(request, 200);
        for (name, value) in [
            ("Contact", format!("<sip:pool.{}:5061;transport=tls>", self.domain)),
            ("Event", request.headers.get("Event").unwrap_or_default().to_owned()),
            ("Expires", "28800".to_owned()),
            ("Supported", "ms-piggyback-first-notify".to_owned()),
            ("ms-piggyback-cseq", "1".to_owned()),
            ("subscription-state", "active;expires=28800".to_owned()),
        ] {
            answer.headers.push(name, value);
        }
        answer
    }

    fn local_data(
        &self,
        caller: &Caller,
        request: &Message,
    ) -> Result<(Topic, &'static str, Vec<u8>), (u16, &'static str)> {
        if request.headers.to().is_ok_and(|to| to.uri.text.to_ascii_lowercase() != caller.person) {
            return Err((403, "these data belong to another person"));
        }
        // A refresh needs no list.
        if !request.body.is_empty() {
            if !request.headers.is_content_type(ROAMING_SELF_TYPE) {
                return Err((415, "the body has the wrong type"));
            }
            if !roaming_list_types(&request.body).is_ok_and(|types| types.iter().any(|kind| kind == "categories")) {
                return Err((400, "the list does not ask for categories"));
            }
        }
        let published = self.people.get(&caller.person).map(|person| &person.published);
        let categories =
            published.map(|held| held.self_categories(&caller.person, &held.everything())).unwrap_or_default();
        // Colleagues see the person, so clients have nothing to set up.
        let members = vec![(200, "sameEnterprise"), (100, "federated")];
        Ok((Topic::RoamingSelf, ROAMING_SELF_TYPE, RoamingData { categories, members }.write()))
    }

    fn contact_list(&self) -> Vec<u8> {
        Writer::fragment(|writer| {
            writer.tagged("contactList", &[("deltaNum", "1")], |writer| {
                writer.tagged("group", &[("id", "1"), ("name", "~")], |_| {});
                for contact in &self.contacts {
                    let uri = contact.trim_start_matches("sip:");
                    let attributes = [("uri", uri), ("name", ""), ("groups", "1"), ("subscribed", "true")];
                    writer.tagged("contact", &attributes, |_| {});
                }
            });
        })
    }

    fn subscribe_to_people(&mut self, caller: &Caller, call_id: &str, request: &Message) -> (Message, Outgoing) {
        let to = request.headers.to().map(|to| to.uri.text.to_ascii_lowercase()).unwrap_or_default();
        if !request.headers.has_token("Require", "adhoclist") && to == caller.person {
            return self.refuse(request, 421, "a list needs the extension adhoclist");
        }
        let mut people = match self.subscriptions.get(call_id).map(|held| &held.topic) {
            Some(Topic::Presence(people)) => people.clone(),
            _ => BTreeSet::new(),
        };
        let mut new = Vec::new();
        if !request.body.is_empty() {
            if !request.headers.is_content_type(BATCH_TYPE) {
                return self.refuse(request, 415, "the body has the wrong type");
            }
            let Ok(batch) = Batch::read(&request.body) else {
                return self.refuse(request, 400, "the list is malformed");
            };
            if batch.watcher.to_ascii_lowercase() != caller.person {
                return self.refuse(request, 403, "the list belongs to another person");
            }
            for action in batch.actions {
                for person in action.people {
                    let key = person.to_ascii_lowercase();
                    if action.subscribes {
                        people.insert(key);
                        new.push(person);
                    } else if !people.remove(&key) {
                        return self.refuse(request, 400, "the person was not in the list");
                    }
                }
            }
        }
        let mut answer = self.accept(request);
        let mut documents = Vec::new();
        let mut fates = Vec::new();
        for person in new {
            let key = person.to_ascii_lowercase();
            let home = self.elsewhere.get(&key).filter(|pool| to != format!("sip:{pool}"));
            if let Some(pool) = home {
                people.remove(&key);
                fates.push((person, SubscriptionResult::Resubscribe { pool: Some(pool.clone()) }));
            } else if !key.ends_with(&format!("@{}", self.domain)) {
                people.remove(&key);
                fates.push((person, SubscriptionResult::Terminated { reason: "noresource".to_owned() }));
            } else {
                let seen = self.people.entry(key).or_default().published.seen(&person);
                documents.push((CATEGORIES_TYPE, person.trim_start_matches("sip:").to_owned(), seen.write()));
            }
        }
        if documents.len() + fates.len() > 0 {
            let list = ResourceList { watcher: caller.person.clone(), people: fates }.write();
            documents.insert(0, (RLMI_TYPE, "resourceList".to_owned(), list));
            answer.headers.push("Require", "eventlist");
            answer.body = related(&mut answer.headers, &documents).into();
        }
        if let Some(subscription) = Subscription::new(request, &answer, caller.flow, Topic::Presence(people)) {
            self.subscriptions.insert(call_id.to_owned(), subscription);
        }
        (answer, Vec::new())
    }

    fn service(&mut self, caller: &Caller, request: &Message) -> (Message, Outgoing) {
        if !request.headers.is_content_type(PUBLISH_TYPE) {
            return self.refuse(request, 415, "the body has the wrong type");
        }
        let Ok(publish) = Publish::read(&request.body) else {
            return self.refuse(request, 400, "the publication is malformed");
        };
        if publish.uri.to_ascii_lowercase() != caller.person || publish.all.is_empty() {
            return self.refuse(request, 403, "the publication belongs to another person, or is empty");
        }
        let person = self.people.entry(caller.person.clone()).or_default();
        let published = match self.mishaps.conflict(&caller.person, &publish.all) {
            Some(fault) => Err(Unpublished::WrongVersions(fault)),
            None => person.published.publish(&caller.endpoint, &publish.all, &request.body),
        };
        match published {
            Ok(changed) => {
                let categories = person.published.self_categories(&caller.person, &changed);
                let mut answer = self.answer(request, 200);
                answer.headers.push("Content-Type", ROAMING_SELF_TYPE);
                answer.body = RoamingData { categories, members: Vec::new() }.write().into();
                let then = self.notify(&caller.person, &changed);
                (answer, then)
            }
            Err(Unpublished::Duplicate) => self.refuse(request, 400, "the same key twice"),
            Err(Unpublished::WrongVersions(fault)) => {
                let (mut answer, then) = self.refuse(request, 409, "a version is not the present one");
                answer.headers.push("Content-Type", FAULT_TYPE);
                answer.body = fault.write().into();
                (answer, then)
            }
        }
    }

    /// Notifies the person's endpoints and subscribers.
    pub fn notify(&mut self, person: &str, changed: &Changed) -> Outgoing {
        let Some(published) = self.people.get(person).map(|held| &held.published) else { return Vec::new() };
        let roaming_self =
            RoamingData { categories: published.self_categories(person, changed), members: Vec::new() }.write();
        let seen = published.seen(person).write();
        let is_seen = changed.iter().any(|(category, _)| category == "state");
        let mut outgoing = Vec::new();
        if self.is_mute {
            return outgoing;
        }
        for (call_id, held) in &mut self.subscriptions {
            let (content_type, body) = match &held.topic {
                Topic::RoamingSelf if held.person == person && !changed.is_empty() => {
                    (ROAMING_SELF_TYPE, roaming_self.clone())
                }
                Topic::Presence(people) if is_seen && people.contains(person) => (CATEGORIES_TYPE, seen.clone()),
                _ => continue,
            };
            outgoing.push((held.flow, held.notify(call_id, content_type, body)));
        }
        outgoing
    }

    /// A person's presence as colleagues see it.
    pub fn seen(&self, person: &str) -> LyncPresence {
        let person = self.people.get(&person.to_ascii_lowercase());
        person.map(|person| person.published.aggregate(CONTAINERS[0])).unwrap_or_default()
    }

    /// Endpoints of a person that are registered.
    pub fn endpoints(&self, person: &str) -> usize {
        self.people.get(&person.to_ascii_lowercase()).map_or(0, |person| person.endpoints.len())
    }
}
