//! A gateway with a link to a real Asterisk, and persons who each have a Lync client and a desk phone.

use std::collections::BTreeSet;
use std::ops::Deref;

use lyncpin_lab::accounts::{account, line_of};
use lyncpin_lab::client::{Call, CallView, FrontEnd, Phase, RccUser, Reply};
use lyncpin_lab::workload;

use super::requests::assert_only_listed_requests;
use super::site::Phone;
use crate::support::asterisk::{PATIENCE, lab_command, numbers, shared};
use crate::support::asterisk_lab::{Lab, PhoneCall};
use crate::support::node::Node;
use crate::support::users::number_in;
use crate::support::wait::{Lazy, until};

/// The set-up of a test.
#[derive(Clone, Copy)]
pub struct Wanted<'a> {
    pub phones: usize,
    /// The kind of phones, see `phones.py`.
    pub mode: &'a str,
    /// `ami`, or `amis` for TLS.
    pub scheme: &'a str,
    /// Whether the link goes through `relay.py`, so that the test can check what the gateway has sent.
    pub is_relayed: bool,
    /// The AMI account.
    pub account: &'a str,
    pub secret: &'a str,
    /// The link names FreePBX. Else it has to recognise it.
    pub is_freepbx: bool,
    /// Further lines of `[[cti]]`.
    pub cti: &'a str,
    /// Endpoints of `pjsip.conf` with the extensions of their users. They come before the other phones.
    pub special: &'a [(&'a str, usize)],
}

impl Default for Wanted<'_> {
    fn default() -> Self {
        Self {
            phones: 2,
            mode: "",
            scheme: "ami",
            is_relayed: false,
            account: "lyncpin",
            secret: "lab",
            is_freepbx: true,
            cti: "",
            special: &[],
        }
    }
}

pub struct Site<'a> {
    pub lab: &'a Lab,
    pub gateway: Node,
    pub people: Vec<Person<'a>>,
    /// The gateway's configuration.
    tables: String,
}

/// A user with a client and a phone.
pub struct Person<'a> {
    lab: &'a Lab,
    pub phone: String,
    client: RccUser,
}

impl Deref for Person<'_> {
    type Target = RccUser;

    fn deref(&self) -> &RccUser {
        &self.client
    }
}

/// Runs a test on the shared node. All persons are signed in. At the end no call may be left, and no client may
/// have seen a violation.
pub fn with<const N: usize>(mode: &str, test: impl AsyncFnOnce(&Site<'_>, &[Person<'_>; N])) {
    with_all(Wanted { mode, ..Wanted::default() }, test);
}

/// Like `with`, for any set-up.
pub fn with_all<const N: usize>(wanted: Wanted<'_>, test: impl AsyncFnOnce(&Site<'_>, &[Person<'_>; N])) {
    with_on(shared(), wanted, test);
}

/// Like `with_all`, on this node. The gateway may only send what the guide lists.
pub fn with_on<const N: usize>(lab: &Lab, wanted: Wanted<'_>, test: impl AsyncFnOnce(&Site<'_>, &[Person<'_>; N])) {
    let is_relayed = wanted.scheme == "ami";
    with_wanted(lab, Wanted { phones: N - wanted.special.len(), is_relayed, ..wanted }, async |site| {
        site.sign_in().await;
        let people = site.people.as_slice().try_into().expect("as many as wanted");
        test(site, people).await;
        site.is_quiet().await;
    });
    assert_only_listed_requests(lab);
}

/// Runs a test with a separate gateway. The link need not come up.
pub fn with_wanted(lab: &Lab, wanted: Wanted<'_>, test: impl AsyncFnOnce(&Site<'_>)) {
    block_on(async {
        let special = wanted.special.iter().map(|(device, extension)| ((*device).to_owned(), *extension));
        let phones: Vec<_> = special.chain(numbers(wanted.phones).map(|phone| (phone.to_string(), phone))).collect();
        let mut tables = link("pbx", lab, wanted);
        for (device, extension) in &phones {
            lab_command(lab, &format!("phone {device} {}", wanted.mode));
            tables += &user(*extension, "").replace(&format!("\"{extension}\""), &format!("\"{device}\""));
        }
        let gateway = start_gateway(&tables, wanted.secret);
        let front_end = gateway.front_end().await;
        let person = |(phone, extension)| Person { phone, ..Person::new(lab, extension, &front_end) };
        let people = phones.into_iter().map(person).collect();
        test(&Site { lab, gateway, people, tables }).await;
    });
}

/// Starts a single node with these `[[cti]]` and `[[user]]` tables. The links' password is in the file `secret`.
pub fn start_gateway(tables: &str, secret: &str) -> Node {
    Node::new(tables).with_file("secret", format!("{secret}\n")).start()
}

pub fn block_on(test: impl Future<Output = ()>) {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(test);
}

impl Site<'_> {
    pub async fn sign_in(&self) {
        until("the link is up", || self.gateway.is_up()).await;
        for person in &self.people {
            person.sign_in().await.unwrap();
        }
    }

    /// Another gateway with the same users, which has seen none of the calls so far, and its client for this person.
    pub async fn second_gateway<'a>(&self, person: &Person<'a>) -> (Node, Person<'a>) {
        let gateway = start_gateway(&self.tables, "lab");
        let again = Person::new(person.lab, person.phone.parse().unwrap(), &gateway.front_end().await);
        until("the link is up", || gateway.is_up()).await;
        again.sign_in().await.unwrap();
        (gateway, again)
    }

    /// Sends a command to the simulated outside line.
    pub fn outside(&self, command: &str) {
        lab_command(self.lab, &format!("outside {command}"));
    }

    /// How often Asterisk has called an outside number.
    pub fn dialled(&self, number: &str) -> u64 {
        lab_command(self.lab, "dialled")[number].as_u64().unwrap_or_default()
    }

    /// Waits until no client and no phone has a call, and checks that the clients have seen no violation.
    pub async fn is_quiet(&self) {
        for person in &self.people {
            person.phone_has(&[]).await;
            person.shows(&[]).await;
            assert_eq!(person.violations(), [], "{}", person.name());
        }
    }
}

/// A `[[cti]]` table.
pub fn link(name: &str, lab: &Lab, Wanted { scheme, is_relayed, account, is_freepbx, cti, .. }: Wanted<'_>) -> String {
    let host = format!("{}{}", lab.hosts[0], if is_relayed { ":5040" } else { "" });
    let astdb = if is_freepbx { "astdb = \"freepbx\"" } else { "" };
    format!(
        "[[cti]]\nname = \"{name}\"\naddress = \"{scheme}://{account}@{host}\"\npassword_file = \"secret\"\n\
         backoff_min_ms = 50\nbackoff_max_ms = 500\n{astdb}\n{cti}\n"
    )
}

/// A `[[user]]` table, with further lines `more`.
pub fn user(phone: usize, more: &str) -> String {
    let line = line_of(phone);
    format!("[[user]]\nsip = \"sip:user{phone}@contoso.com\"\nline = \"{line}\"\ndevice = \"{phone}\"\n{more}\n")
}

impl<'a> Person<'a> {
    pub fn new(lab: &'a Lab, phone: usize, front_end: &FrontEnd) -> Self {
        Self { lab, phone: phone.to_string(), client: front_end.user(account(phone)) }
    }

    /// Acts at the phone itself.
    pub fn at_phone(&self, command: &str) {
        lab_command(self.lab, &format!("{} {command}", self.phone));
    }

    pub fn phone_calls(&self) -> Vec<PhoneCall> {
        self.lab.calls_of(&self.phone).unwrap()
    }

    pub fn desk(&self) -> Phone<'a> {
        Phone::named(self.lab, &self.phone)
    }

    /// Waits until the phone has calls in these states, in any order.
    pub async fn phone_has(&self, states: &[&str]) {
        self.desk().has(states).await;
    }

    /// A person outside, with a number that no other test has. Calls to it are answered.
    pub fn customer(&self) -> Phone<'a> {
        Phone::outside(self.lab, &format!("030{}0", self.extension()))
    }

    pub fn extension(&self) -> String {
        number_in(&self.line())
    }

    /// Lets the customer call `prefix` and this person's extension, and answers at the phone.
    pub async fn takes_call(&self, prefix: &str) -> (Phone<'a>, String) {
        let customer = self.customer();
        customer.act("mode audio");
        customer.dial(&format!("{prefix}{}", self.extension()));
        let call = self.shows_one(Phase::Alerting).await;
        self.at_phone("answer");
        self.shows_call(&call, Phase::Talking).await;
        (customer, call)
    }

    /// Waits until Asterisk has joined the ends of all calls of this phone. Clients show a call as connected a moment
    /// earlier, and until then Asterisk refuses the phone's transfer key.
    pub async fn is_joined(&self) {
        let name = format!("PJSIP/{}-", self.phone);
        let joined = || {
            let channels = lab_command(self.lab, "channels");
            let mut own = channels
                .as_array()
                .into_iter()
                .flatten()
                .filter(|one| one["channel"].as_str().is_some_and(|channel| channel.starts_with(&name)))
                .peekable();
            own.peek().is_some() && own.all(|one| one["bridge"] != "")
        };
        until(
            Lazy(|| format!("the calls of phone {} are joined: {}", self.phone, lab_command(self.lab, "channels"))),
            joined,
        )
        .await;
    }

    /// Waits until the client shows calls in exactly these phases. Returns their ids in this order.
    pub async fn shows(&self, phases: &[Phase]) -> Vec<String> {
        let look = |view: &CallView| {
            let mut left: Vec<_> = view.calls().iter().map(|call| (call.phase(), call.id.clone())).collect();
            let mut take = |phase: &Phase| {
                let at = left.iter().position(|(own, _)| own == phase)?;
                Some(left.remove(at).1)
            };
            let found: Option<Vec<String>> = phases.iter().map(&mut take).collect();
            found.filter(|_| left.is_empty())
        };
        let found = self.until(PATIENCE, look).await;
        found.unwrap_or_else(|| panic!("{} shows {:#?}, not {phases:?}", self.name(), self.view().calls()))
    }

    /// Waits until the client shows one call, in this phase.
    pub async fn shows_one(&self, phase: Phase) -> String {
        self.shows(&[phase]).await.remove(0)
    }

    /// Waits until the client shows this call in this phase.
    pub async fn shows_call(&self, call: &str, phase: Phase) {
        let found = self.until(PATIENCE, |view| (view.phase(call)? == phase).then_some(())).await;
        assert!(found.is_some(), "{} shows {:#?}, and {call} is not {phase:?}", self.name(), self.view().calls());
    }

    /// Waits until the client shows one call, with exactly these parties.
    pub async fn talks_to(&self, others: &[&Self]) -> String {
        self.talks_to_numbers(&others.iter().map(|other| other.extension()).collect::<Vec<_>>()).await
    }

    pub async fn talks_to_numbers(&self, numbers: &[impl AsRef<str>]) -> String {
        let others: BTreeSet<String> = numbers.iter().map(|number| number.as_ref().to_owned()).collect();
        let found = self.until(PATIENCE, |view| match view.calls() {
            [call] if call.phase() == Phase::Talking && numbers_in(call) == others => Some(call.id.clone()),
            _ => None,
        });
        found.await.unwrap_or_else(|| panic!("{} shows {:#?}, not {others:?}", self.name(), self.view().calls()))
    }

    /// The events that the client has received for a call that it still shows.
    pub fn events_of(&self, call: &str) -> Vec<&'static str> {
        self.with_view(|view| view.call(call).map(|call| call.events.clone()).unwrap_or_default())
    }

    /// The numbers of the other parties of a call.
    pub fn parties_of(&self, call: &str) -> BTreeSet<String> {
        self.with_view(|view| view.call(call).map(numbers_in)).unwrap_or_default()
    }
}

fn numbers_in(call: &Call) -> BTreeSet<String> {
    call.parties.iter().map(|party| number_in(&party.device)).collect()
}

/// Asserts that the service was refused. Returns the reason.
pub fn refused(answer: Result<Reply, lyncpin_lab::client::Unanswered>) -> String {
    answer.unwrap().refusal().expect("a refusal").value().unwrap_or_default().to_owned()
}

/// Asserts that the service was carried out. Returns the id of its call, if any.
pub fn done(answer: Result<Reply, lyncpin_lab::client::Unanswered>) -> String {
    let reply = answer.unwrap();
    assert!(reply.is_done(), "{:?}", reply.refusal());
    reply.call().map(|call| call.call.clone()).unwrap_or_default()
}

/// Connects two persons in a call, and waits until both clients show it. Returns its id on either side.
pub async fn talk(caller: &Person<'_>, callee: &Person<'_>) -> (String, String) {
    workload::talk(caller, callee, PATIENCE).await.unwrap()
}
